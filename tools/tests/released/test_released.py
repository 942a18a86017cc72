"""Runs today's programs on the data and the command lines of releases and of the original."""

import json
import subprocess
import tarfile
import time
import unittest
from pathlib import Path

from tinykv import cli
from tinykv.ports import free_ports
from tinykv.workspace import here

from ..helpers import ScratchTest
from .servers import SECONDS_MAX, Servers

PROGRAMS = here().build("release") / "bin"
NAMES = [*(f"stage{n}-server" for n in (1, 2, 3, 4)), "tinyscheduler-server", "tinykv-ctl"]
needs_build = unittest.skipUnless(
    all((PROGRAMS / name).exists() for name in NAMES), "needs ./tinykv build"
)


@needs_build
class ReleasedDataTest(ScratchTest):
    def unpack(self, stage):
        with tarfile.open(Path(__file__).with_name("30b629e.tar.xz")) as tar:
            tar.extractall(self.root)
        folder = self.root / f"stage{stage}"
        return folder, json.loads((folder / "answers.json").read_text())

    def test_each_stage_opens_its_data_and_gives_the_same_answers(self):
        for stage in (1, 2, 3, 4):
            folder, answers = self.unpack(stage)
            with self.subTest(stage=stage), Servers(PROGRAMS, folder) as servers:
                servers.start_stage(stage)
                for words, status, output in answers:
                    self.assertEqual(servers.ctl(*words), (status, output), words)
                self.assertEqual(servers.ctl("put", "key/007", "changed")[0], 0)
                if stage == 4:
                    self.assertEqual(servers.ctl("get", "committed/2"), (0, "yes\n"))
                    self.assertEqual(servers.ctl("get", "abandoned/2")[0], 1)

    def test_a_backup_is_restored(self):
        folder, answers = self.unpack(2)
        with Servers(PROGRAMS, self.root) as servers:
            backup = str(folder / "store/backups/old")
            servers.start_stage(2, "--cluster.new", "true", "--cluster.restore", backup)
            self.assertEqual(servers.ctl("dump"), (0, answers[-1][2]))

    def test_a_dump_is_loaded(self):
        dump = self.unpack(4)[1][-1][2]
        self.file("dump.tsv", dump)
        with Servers(PROGRAMS, self.root) as servers:
            servers.start_stage(4, "--cluster.new", "true")
            self.assertEqual(servers.ctl("load", "dump.tsv")[0], 0)
            self.assertEqual(servers.ctl("dump"), (0, dump))


@needs_build
class CommandLinesTest(ScratchTest):
    def test_the_flags_of_the_original_work_in_any_order_and_after_a_restart(self):
        first = free_ports(24)
        store, scheduler = f"127.0.0.1:{first}", f"127.0.0.1:{first + 1}"
        for words in (["put", "a", "1"], ["get", "a"]):
            with Servers(PROGRAMS, self.root) as servers:
                flags = ["-path=data", "-addr", store, f"-scheduler={scheduler}", "-loglevel=warn"]
                servers.start("stage4-server", *flags)
                self.wait_for_log("waits for the scheduler")
                flags = ["-data-dir=pd", f"--client-urls=http://{scheduler}", "-L", "fatal"]
                servers.start("tinyscheduler-server", *flags)
                servers.wait_until("--address", store, *words)

    def wait_for_log(self, text):
        deadline = time.monotonic() + SECONDS_MAX
        while text not in (log := (self.root / "log").read_text()):
            self.assertLess(time.monotonic(), deadline, log)
            time.sleep(0.1)

    def test_three_stores_without_a_cluster_id_elect_a_leader_despite_a_proxy(self):
        first = free_ports(3)
        places = {number: f"127.0.0.1:{first + number - 1}" for number in (1, 2, 3)}
        stores = ",".join(f"{number}={place}" for number, place in places.items())
        with Servers(PROGRAMS, self.root) as servers:
            for number, place in places.items():
                own = [f"--data={number}", f"--listen={place}", f"--cluster.store-id={number}"]
                shared = ["--status-listen=127.0.0.1:0", f"--cluster.stores={stores}"]
                servers.start("stage2-server", *own, *shared, "--cluster.new=true")
            servers.wait_until("--address", places[1], "put", "a", "1")
            servers.wait_until("--address", places[2], "get", "a")

    def test_all_programs_print_the_version(self):
        number = cli.version(here()).split()[0]
        for name in NAMES:
            done = subprocess.run([PROGRAMS / name, "--version"], capture_output=True, check=True)
            self.assertRegex(done.stdout.decode(), rf"^{name} {number}\n(commit \w{{7}}\n)?$")
