"""Runs the files of the archive with the release build, without a PATH."""

import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from tests.manual.tests.test_links import LINK
from tools.packaging.package import archive, debs, launcher
from tests.tools.helpers import ScratchTest
from tinykv import packages, setup
from tinykv.cluster import installed, last_flags, plans, server, state
from tinykv.cluster.plans import Options
from tinykv.console import Failure
from tinykv.ports import HOST, free_ports
from tinykv.workspace import Workspace, here

PROGRAMS = {name: here().program("release", target) for name, target in debs.PROGRAMS.items()}
SECONDS_MAX = 300


@unittest.skipUnless(all(path.exists() for path in PROGRAMS.values()), "needs ./tinykv build")
class ProgramsTest(ScratchTest):
    @classmethod
    def setUpClass(cls):
        try:
            setup.ensure({"patchelf": packages.DEB["patchelf"]})
        except Failure as failure:
            raise unittest.SkipTest(str(failure)) from failure
        if shutil.which("patchelf") is None:  # The user provides all packages.
            raise unittest.SkipTest("needs patchelf")
        scratch = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        copies = archive.add_programs(here(), PROGRAMS, scratch / "made")
        archive.add_libraries(copies, scratch / "made")
        archive.add_documents(here(), scratch / "made")
        cls.archive = (scratch / "made").rename(scratch / "the archive")

    def setUp(self):
        super().setUp()
        self.folder = self.root / "my cluster"
        self.folder.mkdir()
        self.port = free_ports(12)
        self.up = ["tinykv", "up", "--scheduler-listen", f"{HOST}:{self.port}"]
        self.up += ["--listen", f"{HOST}:{self.port + 4}"]
        self.up += ["--status-listen", f"{HOST}:{self.port + 8}"]
        self.addCleanup(self.kill, "")

    def start(self, name, *words):
        # A PYTHONHOME without a library would stop an interpreter that reads it.
        environment = {"PATH": "/nowhere", "PYTHONHOME": "/nowhere"}
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "encoding": "utf-8"}
        command = [self.archive / "bin" / name, *words]
        return subprocess.Popen(command, cwd=self.folder, env=environment, **pipes)

    def output(self, *words, status=0):
        process = self.start(*words)
        text = process.communicate(timeout=SECONDS_MAX)[0]
        self.assertEqual(process.returncode, status, text)
        return text

    def kill(self, name):
        cluster = state.load(Workspace(self.folder))
        for member in cluster.members if cluster else []:
            if member.name.startswith(name):
                server.send(member, signal.SIGKILL)
                server.gone_within(member, SECONDS_MAX)

    def put(self, key):
        self.output("tinykv-ctl", "--deadline", "2m", "put", key, "kept")

    def test_data_survives_a_kill_and_a_move(self):
        text = self.output(*self.up, "--config", self.archive / "examples/up.toml")
        self.assertIn("the cluster is up\n", text)
        self.assertIn(f"raw clients use {HOST}:{self.port + 1}\n", text)
        script = shlex.quote(str(self.archive / "bin/tinykv"))
        self.assertIn(f"stop it with {script} down\n", text)
        self.put("before")
        self.assertIn("up already", self.output("tinykv", "up"))
        self.kill("store-2")
        self.assertIn("store-2  has died", self.output("tinykv", "status", status=1))
        self.put("during")
        self.output("tinykv", "up")
        self.kill("")
        self.assertIn(f"scheduler-1  {HOST}:{self.port} ", self.output("tinykv", "up"))
        self.assertEqual(json.loads(self.output("tinykv", "status", "--json"))["state"], "serving")

        self.folder = self.folder.rename(self.root / "moved")
        self.assertIn("this folder was moved", self.output("tinykv", "up", status=1))
        self.output("tinykv", "down")
        self.assertIn("https://", self.output(*self.up, "--tls"))
        found = self.output("tinykv-ctl", "--deadline", "2m", "scan")
        self.assertEqual(found.split()[:4], ["before", "kept", "during", "kept"])

    def test_a_later_start_keeps_the_flags(self):
        self.output(*self.up, "--tls", "--stores", "1", "--data", "my data")
        self.put("first")
        self.kill("")
        self.output("tinykv", "up", "--config", self.file("wrong.toml", "="), status=2)
        self.folder = self.folder.rename(self.root / "moved")
        text = self.output("tinykv", "up", "--config", self.archive / "examples/up.toml")
        self.assertIn("as at the last start: --tls --data my data --listen", text)
        self.assertIn(f"https://{HOST}:{self.port + 8}/", text)
        self.output("tinykv", "down")
        self.assertNotIn("empty cluster", self.output("tinykv", "up"))
        self.assertEqual(self.output("tinykv-ctl", "--deadline", "2m", "get", "first"), "kept\n")

        self.output("tinykv", "down")
        self.assertIn("creates a new, empty cluster", self.output("tinykv", "up", "--standalone"))
        self.output("tinykv", "down")
        self.assertIn("data     .tinykv/standalone/", self.output("tinykv", "up"))

    def test_down_in_a_copy_leaves_the_original_alone(self):
        self.output(*self.up, "--stores", "1")
        original, self.folder = self.folder, self.root / "copy"
        shutil.copytree(original, self.folder, ignore=shutil.ignore_patterns("data"))
        try:
            self.assertIn(f"is a copy of {original}", self.output("tinykv", "down"))
            self.assertIn("nothing is up", self.output("tinykv", "status", status=1))
        finally:
            self.folder = original
        self.assertIn("the cluster is serving", self.output("tinykv", "status"))

    def test_closing_the_terminal_during_up_leaves_no_server(self):
        # The tests may run under nohup.
        self.addCleanup(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_DFL))
        with self.start(*self.up) as process:
            next(line for line in process.stdout if line.startswith("starting scheduler-1"))
            members = state.load(Workspace(self.folder)).members
            process.send_signal(signal.SIGHUP)
            self.assertIn("interrupted", process.stdout.read())
        self.assertEqual([member.name for member in members if member.alive()], [])
        self.assertIn("nothing is up", self.output("tinykv", "status", status=1))

    def test_a_port_in_use_leaves_no_server_and_no_data(self):
        with socket.create_server((HOST, self.port)):
            text = self.output(*self.up, status=1)
        self.assertRegex(text, f"tinykv-scheduler: .*{self.port}.* with --scheduler-listen")
        self.assertEqual(list(self.folder.glob(".tinykv/*/data/*")), [])
        self.assertIn("nothing is up", self.output("tinykv", "status", status=1))

    def test_commands_that_start_nothing_write_nothing(self):
        self.assertEqual(self.output("tinykv", "down"), "nothing is up\n")
        self.assertIn("did you mean 'status'?", self.output("tinykv", "stauts", status=2))
        self.assertIn("must be 4, or 3", self.output("tinykv", "up", "--stage", "2", status=2))
        for command in ("up", "status"):
            self.assertNotIn("--solution", self.output("tinykv", command, "-h"))
        self.assertRegex(self.output("tinykv", "--version"), r"^tinykv \d")
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_configure_needs_no_other_program(self):
        self.output("tinykv", "configure", "--dir", "files", "a", "b", "c")
        self.assertIn("CERTIFICATE", (self.folder / "files/hosts/c/store.crt").read_text())
        self.assertTrue((self.folder / "files/clients/admin/admin.p12").exists())

    def test_servers_use_the_names_of_their_files_and_not_of_links(self):
        for target, name in installed.NAMES.items():
            self.assertIn(f"Usage: {name} ", self.output(name, "--help"))
            self.assertRegex(self.output(name, "--lisen", status=2), f"^{name}: unknown flag")
            link = self.root / name
            link.symlink_to(PROGRAMS[name])
            self.assertEqual(self.output(link, "--version").split()[0], target)

    def test_a_scheduler_says_that_there_is_no_store_yet(self):
        address = f"{HOST}:{self.port}"
        words = ["--listen", address, "--status-listen", f"{HOST}:0", "--log-level", "off"]
        scheduler = self.enterContext(self.start("tinykv-scheduler", *words))
        self.addCleanup(scheduler.kill)
        self.assertEqual(scheduler.stdout.readline(), f"{address}\n")
        for command in ("put a 1", "raw get a", "txn get a"):
            words = ["--address", address, "--deadline", "2m", *command.split()]
            text = self.output("tinykv-ctl", *words, status=2)
            self.assertIn("tinykv-ctl: there is no store yet; start one", text)
        if shutil.which("curl"):  # Other clients get the answer of the scheduler itself.
            words = ["curl", "-si", "--noproxy", "*", "--http2-prior-knowledge"]
            words += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
            words += ["--data-binary", "@-", f"http://{address}/tinykvpb.TinyKv/RawPut"]
            answer = subprocess.run(words, input=bytes(5), capture_output=True).stdout
            self.assertRegex(answer, b"this is a scheduler; .* no store yet")


class DocumentsTest(ScratchTest):
    def test_links_and_paths_lead_to_files_of_the_archive(self):
        archive.add_documents(here(), self.root)
        for name in PROGRAMS:
            self.file(f"bin/{name}")
        wanted = [
            page.parent / match["path"]
            for page in self.root.rglob("*.md")
            for match in LINK.finditer(page.read_text())
        ]
        for file in (*self.root.glob("systemd/*"), *self.root.glob("examples/*")):
            self.assertNotIn("/usr/", file.read_text())
            wanted += [self.root / to for to in re.findall(r"/opt/tinykv/(\S+)", file.read_text())]
        readme = (self.root / "README.md").read_text()
        for pattern in re.findall(r"(?:docs|examples)/[\w.*/]+", readme):
            wanted += list(self.root.glob(pattern)) or [self.root / pattern]
        wanted += [self.root / "docs" / name for name in archive.DOCS if "*" not in name]
        self.assertIn(self.root / "bin/tinykv-server", wanted)
        self.assertEqual([path for path in wanted if not path.exists()], [])

    def test_commands_need_no_checkout(self):
        archive.add_documents(here(), self.root)
        (self.root / "docs/book/early-stages.md").unlink()
        text = "".join(page.read_text() for page in self.root.glob("docs/**/*.md"))
        of_checkout = r"(?m)\./tinykv (?:up|down|status|dev)|build/release/bin/|^stage[34]-server"
        self.assertEqual(re.findall(of_checkout, text), [])
        self.assertIn("\ntinykv-scheduler --data", text)
        self.assertIn("`tinykv-server` (`stage4-server`)", text)
        self.assertTrue((self.root / "examples/job_queue.py").exists())


class LastFlagsTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.object(installed, "ROOT", self.root / "archive"))
        self.enterContext(mock.patch.object(last_flags, "say"))
        self.enterContext(mock.patch.object(last_flags, "warn"))
        self.place = Workspace(self.root)
        self.place.state.mkdir(exist_ok=True)
        self.data = self.file("one/store-1/IDENTITY").parents[1]

    def after(self, last, **flags):
        last_flags.save(self.place, Options(**{"stage": 4, **last}))
        return last_flags.added_to(self.place, Options(**{"stage": 4, **flags}))

    def test_new_flags_win(self):
        self.assertEqual(self.after({"tls": True}, insecure=True), Options(4, insecure=True))
        alone = {"stores": 1, "schedulers": 0, "data": self.data}
        self.assertEqual(self.after(alone), Options(4, **alone))
        self.assertEqual(self.after(alone, stores=3), Options(4, stores=3))
        self.assertEqual(self.after({"data": self.data}, stage=3), Options(3))

    def test_the_data_tells_the_number_of_servers_with_a_scheduler(self):
        last = {"stores": 3, "schedulers": 3, "data": self.data}
        self.assertEqual(self.after(last), Options(4, data=self.data))
        self.assertEqual(self.after(last, stores=4), Options(4, 4, data=self.data))

    def test_a_new_configuration_wins(self):
        config = self.file("new.toml", 'data = "two"\n[security]\nca = "ca.crt"\n')
        found = self.after({"data": self.data, "tls": True}, config=config)
        self.assertEqual(found, Options(4, config=config))
        self.assertEqual(plans.data_of(self.place, found), self.root / "two")

    def test_a_standalone_server_keeps_its_folder(self):
        for schedulers, folder in ((0, self.data), (1, None)):
            self.after({"stores": 1, "schedulers": schedulers, "data": self.data})
            self.assertEqual(last_flags.standalone_data(self.place), folder)

    def test_a_missing_disk_gets_no_new_cluster(self):
        gone = self.root / "gone"
        with self.assertRaisesRegex(Failure, "has no data any more"):
            self.after({"data": gone})
        self.assertEqual(self.after({"data": gone}, data=gone), Options(4, data=gone))

    def test_a_damaged_file_is_refused(self):
        for text in ("", "[]", '{"tls": "no"}', '{"data": 1}', '{"listen": "x"}', '{"other": 1}'):
            last_flags.path(self.place).write_text(text)
            with self.subTest(text), self.assertRaisesRegex(Failure, "flags.json is damaged"):
                last_flags.load(self.place)


class FolderTest(ScratchTest):
    def found(self):
        return launcher.workspace_of(self.root / "a/b").root

    def test_a_parent_counts_if_it_has_servers_or_data(self):
        self.file("a/.tinykv/stage4/scheduler-1.log")
        self.assertEqual(self.found(), self.root / "a/b")
        self.file(".tinykv/cluster.json")
        self.assertEqual(self.found(), self.root)
        self.file("a/.tinykv/stage4/data/cluster-id")
        self.assertEqual(self.found(), self.root / "a")

    def test_the_cluster_of_another_user_or_of_a_checkout_does_not_count(self):
        self.file(".tinykv/cluster.json")
        with mock.patch.object(os, "geteuid", return_value=os.geteuid() + 1):
            self.assertEqual(self.found(), self.root / "a/b")
        self.file("tools/tinykv/cli.py")
        self.assertEqual(self.found(), self.root / "a/b")

    def test_only_the_owner_starts_servers(self):
        self.file(".tinykv/cluster.json")
        with mock.patch.object(os, "geteuid", return_value=os.geteuid() + 1):
            launcher.check(Workspace(self.root), writes=False)
            with self.assertRaisesRegex(Failure, "run up as that user"):
                launcher.check(Workspace(self.root), writes=True)
