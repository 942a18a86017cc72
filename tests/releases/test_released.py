"""Runs today's programs on the data and the command lines of releases and of the original."""

import csv
import json
import os
import subprocess
import tarfile
import tomllib
import unittest
from collections import OrderedDict
from pathlib import Path

from teaching.grade_class.tests.stand_in import SIGNING, require_sandbox, write
from tinykv import install
from tests.clients import own_client
from tests.tools.helpers import ScratchTest
from tinykv import cli, course
from tinykv.grade import points
from tinykv.ports import free_ports
from tinykv.workspace import here

from .record import ASYNC_KEYS, RESERVED, WITHOUT, grade_class
from .servers import Servers

PROGRAMS = here().build("release") / "bin"
NAMES = [*(f"stage{n}-server" for n in (1, 2, 3, 4)), "tinyscheduler-server", "tinykv-ctl"]
# These commands print sentences or tables for people, which may change.
FOR_PEOPLE = [["directory", "show"], ["directory", "verify"]]

# The archives between the first and the last one of format level 4 seldom find anything more.
only_in_long_checks = unittest.skipUnless(
    os.environ.get("TINYKV_ALL_RELEASES"), "needs TINYKV_ALL_RELEASES=1"
)


def needs(names):
    is_built = all((PROGRAMS / name).exists() for name in names)
    return unittest.skipUnless(is_built, "needs ./tinykv build")


class ReleaseTest(ScratchTest):
    release = "7bcb23e7"

    def setUp(self):
        super().setUp()
        with tarfile.open(Path(__file__).with_name(f"{self.release}.tar.xz")) as tar:
            tar.extractall(self.root)

    def answers(self, stage, name="answers"):
        return json.loads((self.root / f"stage{stage}/{name}.json").read_text())

    def compare(self, servers, answers):
        """Repeats recorded commands. They must find the same data, but may say more about it."""
        for words, status, recorded in answers:
            lacks_flag = "dump" in words and WITHOUT not in words  # It is new in 2.0.
            done = servers.ctl(*words, *([WITHOUT] if lacks_flag else []))
            self.assertEqual(done.returncode, status, done)
            if "--json" in words:
                old, new = ([*map(json.loads, one.splitlines())] for one in (recorded, done.stdout))
                self.assertEqual(len(new), len(old), words)
                for before, now in zip(old, new, strict=True):
                    self.assertEqual({name: now.get(name) for name in before}, before, words)
            elif words[:2] not in FOR_PEOPLE:
                self.assertEqual(done.stdout, recorded, words)  # It has only keys and values.


@needs(NAMES)
class ReleasedDataTest(ReleaseTest):
    release = "30b629e"
    stages = (1, 2, 3, 4)

    def test_each_stage_opens_its_data_and_gives_the_same_answers(self):
        for stage in self.stages:
            folder = self.root / f"stage{stage}"
            with self.subTest(stage=stage), Servers(PROGRAMS, folder) as servers:
                servers.start_stage(stage)
                self.compare(servers, self.answers(stage))
                servers.ctl.must("put", "key/007", "changed")
                if stage == 4:
                    self.assertEqual(servers.ctl.must("get", "committed/2"), "yes\n")
                    self.assertEqual(servers.ctl("get", "abandoned/2").returncode, 1)

    def test_a_backup_is_restored(self):
        with Servers(PROGRAMS, self.root) as servers:
            backup = str(self.root / "stage2/store/backups/old")
            servers.start_stage(2, "--cluster.new", "true", "--cluster.restore", backup)
            self.compare(servers, self.answers(2))

    def test_a_dump_is_loaded(self):
        dump = self.answers(self.stages[-1])[-1][2]
        self.file("dump.tsv", dump)
        with Servers(PROGRAMS, self.root) as servers:
            servers.start_stage(4, "--cluster.new", "true")
            servers.ctl.must("load", "dump.tsv")
            self.assertEqual(servers.ctl.must("dump"), dump)


class FirstDataTest(ReleasedDataTest):
    """The stores and the backup of this release have logs, tables and manifests of version 1."""

    release = "f26add2"
    stages = (1, 2)

    def test_the_data_survives_the_new_manifest(self):
        for stage in self.stages:
            for _ in range(2):
                with Servers(PROGRAMS, self.root / f"stage{stage}") as servers:
                    servers.start_stage(stage)
                    self.compare(servers, self.answers(stage))


class LaterDataTest(ReleasedDataTest):
    release = "ea0b741b"


@only_in_long_checks
class Version10DataTest(ReleasedDataTest):
    release = "71fa1504"
    test_a_dump_is_loaded = None  # The dump has the same bytes as that of ea0b741b.


class Version11DataTest(Version10DataTest):
    release = "d11efada"


class Version12DataTest(ReleasedDataTest):
    release = "119de00d"
    test_a_dump_is_loaded = None  # Its dump has the same bytes, too.

    def test_the_continuous_backup_has_each_moment(self):
        folder = self.root / "continuous"
        dumps = json.loads((folder / "dumps.json").read_text())
        self.assertEqual(len(set(dumps.values())), 3)
        with Servers(PROGRAMS, folder) as servers:
            servers.ctl.must("verify-backup", "backup")
            for moment, dump in dumps.items():
                self.assertEqual(servers.ctl.must("dump", "--backup=backup", "--at", moment), dump)
            servers.start_stage(4, "--cluster.new", "true")
            servers.wait_for_highest_level()
            servers.ctl.must("restore", "backup")
            self.assertEqual(servers.ctl.must("dump"), dumps[max(dumps, key=int)])


@needs(NAMES[3:])
class LevelThreeDataTest(ReleaseTest):
    level = 3

    def test_the_stopped_store_and_the_backups_are_described_as_before(self):
        for server in ("store", "scheduler"):
            identity = (self.root / f"stage4/{server}/IDENTITY").read_text()
            self.assertIn(f"\nformat {self.level}\n", identity)
        self.compare(Servers(PROGRAMS, self.root / "stage4"), self.answers(4, "offline"))

    def test_the_merge_ends_and_the_cluster_gives_the_same_answers(self):
        with Servers(PROGRAMS, self.root / "stage4") as servers:
            servers.start_stage(4)
            # This is the recorded merge, because a new one would begin only after ten minutes.
            servers.wait_for_log("merged two regions|gave up a merge")
            self.compare(servers, self.answers(4))
            self.assertIn("audit", servers.ctl.must("gc", "show"))
            self.check_lease(servers)

    def test_the_locks_are_resolved(self):
        with Servers(PROGRAMS, self.root / "stage4") as servers:
            servers.start_stage(4)
            self.assertEqual(servers.ctl.must("locks").count("pessimistic"), len(RESERVED))
            servers.ctl.must("put", RESERVED[0], "new")
            script = f"begin\nget-for-update {RESERVED[1]}\nput {RESERVED[1]} new\ncommit\n"
            servers.ctl.must("txn", typed=script)
            for key in RESERVED:
                self.assertEqual(servers.ctl.must("get", key), "new\n")
            left = servers.ctl.must("scan", "a", "--end", "d")
            self.assertEqual(left, "committed/1\tyes\ncommitted/2\tyes\n")
            self.check_that_no_locks_remain(servers)

    def check_that_no_locks_remain(self, servers):
        servers.ctl.until("no locks remain", lambda: servers.ctl.insist("locks") == "no locks\n")

    def test_a_backup_is_restored_with_its_increment(self):
        with Servers(PROGRAMS, self.root) as servers:
            servers.start_stage(4, "--cluster.new", "true")
            servers.wait_for_highest_level()
            servers.ctl.must("restore", "stage4/tuesday")
            self.compare(servers, self.answers(4, "restored"))
            self.check_lease(servers)

    def check_lease(self, servers):
        left = json.loads(servers.ctl.must("--json", "ttl", "lease"))["ttl_seconds"]
        self.assertGreater(left, 365 * 86_400)


class LevelFourDataTest(LevelThreeDataTest):
    release = "ea0b741b"
    level = 4

    def check_that_no_locks_remain(self, servers):
        self.check_async_commits(servers)
        super().check_that_no_locks_remain(servers)

    def check_async_commits(self, servers):
        """A transaction that had locked all its keys must commit, at its recorded timestamp."""
        commits = self.answers(4, "async")
        self.assertEqual(list(filter(commits.get, ASYNC_KEYS)), ["complete", "half-committed"])
        for name, commit in commits.items():
            for key in ASYNC_KEYS[name]:
                self.assertEqual(servers.ctl.must("get", key), "new\n" if commit else "old\n", key)
                for at, value in ((commit - 1, "old\n"), (commit, "new\n")) if commit else ():
                    self.assertEqual(servers.ctl.must("get", key, "--at", str(at)), value, key)

    def test_a_writer_of_the_secondary_ends_an_async_commit(self):
        commits = self.answers(4, "async")
        with Servers(PROGRAMS, self.root / "stage4") as servers:
            servers.start_stage(4)
            locks = servers.ctl.must("locks")
            for name, (primary, secondary) in ASYNC_KEYS.items():
                self.assertIn(name, locks)
                servers.ctl.must("put", secondary, "newer")
                value = "new\n" if commits[name] else "old\n"
                self.assertEqual(servers.ctl.must("get", primary), value, name)
                self.assertEqual(servers.ctl.must("get", secondary), "newer\n", name)

    def test_a_dump_keeps_a_first_record_that_looks_like_titles(self):
        dump = (self.root / "stage4/dump.tsv").read_text()
        self.assertTrue(dump.startswith("key\tvalue\n"))
        with Servers(PROGRAMS, self.root) as servers:
            servers.start_stage(4, "--cluster.new", "true")
            for file in ("stage4/dump.tsv", "-"):  # Only the file has a sum.
                servers.ctl.must("load", file, typed=dump)
                self.assertEqual(servers.ctl.must("dump"), dump)
                servers.ctl.must("delete", "key")


@only_in_long_checks
class Version10LevelFourDataTest(LevelFourDataTest):
    release = "71fa1504"
    # The dump and its sum have the same bytes as those of ea0b741b, and so have those of 7bcb23e7.
    test_a_dump_keeps_a_first_record_that_looks_like_titles = None


class Version11LevelFourDataTest(Version10LevelFourDataTest):
    release = "d11efada"


class Version12LevelFourDataTest(LevelFourDataTest):
    release = "119de00d"
    test_a_dump_keeps_a_first_record_that_looks_like_titles = None  # for the same reason

    def test_the_python_program_runs_with_todays_package(self):
        try:
            # test_package runs at the same time, and uses the default name.
            python = own_client.installed(here(), f"{own_client.NAME}-releases")
        except install.Unavailable as reason:
            self.skipTest(str(reason))
        with Servers(PROGRAMS, self.root / "stage4") as servers:
            servers.start_stage(4)
            program = Path(__file__).with_name(f"{self.release}.py")
            command = [python, program, servers.scheduler.address]
            done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
            self.assertEqual((done.returncode, done.stdout), (0, "all checks hold\n"), done.stderr)
            self.check_async_commits(servers)


class ReleasedCourseTest(ReleaseTest):
    def test_the_settings_are_valid_and_are_written_again(self):
        file = self.root / "course/course.toml"
        settings = course.read(file)
        settings.check([part.id for part in points.load(here()).parts])
        old, new = tomllib.loads(file.read_text()), tomllib.loads(settings.text())
        self.assertEqual({key: new[key] for key in old}, old)

    def test_the_class_gets_the_same_gradebook(self):
        require_sandbox()
        folder = self.root / "course"
        old = gradebook(folder / "marks/grades.csv")
        self.assertEqual([row["points"] for row in old], ["25", "10", ""])
        write(folder / "release", SIGNING)  # The recorded grader is a stand-in that cannot sign.
        grade_class(here().root, folder)
        self.assertEqual(gradebook(folder / "marks/grades.csv"), old)


class LaterCourseTest(ReleasedCourseTest):
    release = "ea0b741b"


@only_in_long_checks
class Version10CourseTest(ReleasedCourseTest):
    release = "71fa1504"


class Version11CourseTest(Version10CourseTest):
    release = "d11efada"


class Version12CourseTest(ReleasedCourseTest):
    release = "119de00d"


def gradebook(file):
    """Returns the rows of a grades.csv, without the times."""
    text = file.read_text(encoding="utf-8")  # The byte order mark stays in the first title.
    return [OrderedDict(row, processor_seconds="") for row in csv.DictReader(text.splitlines())]


@needs(NAMES)
class CommandLinesTest(ScratchTest):
    def test_the_flags_of_the_original_work_in_any_order_and_after_a_restart(self):
        first = free_ports(24)
        store, scheduler = f"127.0.0.1:{first}", f"127.0.0.1:{first + 1}"
        for words in (["put", "a", "1"], ["get", "a"]):
            with Servers(PROGRAMS, self.root) as servers:
                flags = ["-path=data", "-addr", store, f"-scheduler={scheduler}", "-loglevel=warn"]
                servers.store.flags = flags
                servers.store.spawn(cwd=self.root)
                servers.wait_for_log("waits for the scheduler")
                flags = ["-data-dir=pd", f"--client-urls=http://{scheduler}", "-L", "fatal"]
                servers.scheduler.flags = flags
                servers.scheduler.spawn(cwd=self.root)
                servers.ctl.insist("--address", store, *words)

    def test_three_stores_elect_a_leader_despite_a_proxy(self):
        with Servers(PROGRAMS, self.root) as servers:
            stores = servers.add_members("store", "stage2-server", 3)
            for store in stores:
                store.flags[store.flags.index(store.status)] = "127.0.0.1:0"
                store.spawn()
            servers.ctl.insist("--address", stores[0].address, "put", "a", "1")
            servers.ctl.insist("--address", stores[1].address, "get", "a")

    def test_all_programs_print_the_version(self):
        number = cli.version(here()).split()[0]
        for name in NAMES:
            done = subprocess.run([PROGRAMS / name, "--version"], capture_output=True, check=True)
            self.assertRegex(done.stdout.decode(), rf"^{name} {number}\n(commit \w{{7}}\n)?$")
