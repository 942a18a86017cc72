"""Follows docs/operate/continuous-backup.md through the bad days of a backup."""

import re
import shutil

from .dead_client import destroy_range
from .test_undo import UndoTest

FOLLOW = ("backup", "--follow", "--to", "backup", "--interval=300ms")


class BadDayTest(UndoTest):
    def fulls(self) -> list[int]:
        names = (path.name for path in self.root.glob("backup/full-*[0-9]"))
        return sorted(int(name.removeprefix("full-")) for name in names)

    def wait_for_expiry(self) -> None:
        """Waits until a full backup that is made from now on has been deleted again."""
        now = self.timestamp()
        self.wait_until(lambda: self.fulls()[-1] > now)
        newer = self.fulls()[-1]
        self.wait_until(lambda: newer not in self.fulls())

    def test_an_empty_cluster_with_the_same_id_does_not_erase_the_backup(self) -> None:
        self.begin(stores=1, flags=("--cluster.id", 7))
        self.put_users(100)
        self.stop(self.start_backup("--keep", "3s"))
        lost, last = self.data(), self.spans()[-1][1]
        self.replace_cluster(1)
        self.start_backup()
        self.wait_for_expiry()
        self.assertEqual(self.data("--backup", "backup", "--at", last), lost)
        self.assert_refused(f"(--at {last})\n", "restore", "backup")
        self.wait_for_text("until you delete", "verify-backup", "backup")
        shutil.rmtree(self.root / re.findall(r"until you delete (\S+)", self.last.stdout)[0])
        self.wait_for_expiry()
        self.assertNotIn("then a gap", self.insist("verify-backup", "backup"))

    def test_the_folder_remembers_how_long_it_keeps_its_moments(self) -> None:
        self.begin(stores=1)
        self.stop(self.start_backup("--keep", "30d"))
        self.stop(self.start_backup())
        self.assert_refused("add --yes", *FOLLOW, "--keep", "7d")
        self.stop(self.start_backup("--keep", "1d", "--yes"))
        self.stop(self.start_backup("--keep", "7d"))
        self.assert_refused("add --yes", *FOLLOW, "--keep", "1d")

    def test_a_cluster_that_goes_back_begins_another_history(self) -> None:
        self.begin(stores=1)
        servers = (self.scheduler, *self.stores)
        backup = self.start_backup()
        for server in servers:
            server.kill()
        for server in servers:
            server.copy()
        self.insist("put", "lost", "1")
        self.wait_for_backup()
        before = self.data()
        for server in servers:
            server.kill()
        for server in servers:
            server.start_from_copy()
        self.insist("put", "later", "1")
        self.wait_for_backup()
        self.assertEqual(self.data("--backup", "backup", "--at", "latest"), self.data())
        self.assertEqual(self.data("--backup", "backup", "--at", self.spans()[0][1]), before)
        self.assertEqual(len(self.objects("gc", "show")[0]["backups"]), 1)
        messages = self.stop(backup)
        self.assertIn("has gone back", messages)
        self.assertNotIn("for at most", messages)

    def test_a_copy_that_is_continued_gets_its_own_name(self) -> None:
        self.begin(stores=1)
        self.start_backup()
        unfinished = shutil.ignore_patterns("*.tmp")
        shutil.copytree(self.root / "backup", self.root / "copy", ignore=unfinished)
        self.open_ctl("backup", "--follow", "--to", "copy", "--interval=300ms")
        self.wait_for_text("follow-copy-", "gc", "show")
        moment = self.commit("put b 2")
        for folder in ("backup", "copy"):
            self.wait_until(lambda: self.spans(folder)[-1][1] >= moment)  # noqa: B023
            self.assertEqual(self.data("--backup", folder), self.data())
        self.assertEqual(len(self.objects("gc", "show")[0]["backups"]), 2)

    def test_a_corrupted_segment_brings_a_new_full_backup_and_a_finding(self) -> None:
        self.begin()
        backup = self.start_backup()
        self.commit("put b 2")
        self.wait_for_backup()
        self.stop(backup)
        segment = max(self.root.glob("backup/changes-*/*.sst"))
        intact = segment.read_bytes()
        segment.write_bytes(b"x" + intact[1:])
        backup = self.start_backup()
        self.assertEqual(self.data("--backup", "backup"), self.data())
        self.wait_for_doctor("has a corrupted or missing file")
        self.assertIn(segment.name, self.stop(backup))
        segment.write_bytes(intact)
        self.start_backup()
        self.insist("doctor")
        self.assertEqual(len(self.fulls()), 2)

    def test_a_range_deletion_costs_only_its_own_keys(self) -> None:
        self.begin(stores=1)
        self.put_users(100)
        self.split("user/00050")
        backup = self.start_backup()
        for number in range(3):
            self.commit(f"put tmp/{number} 1")
            destroy_range(self.addresses(), b"tmp/", b"tmp0")
        self.wait_for_backup()
        self.assertNotIn("cannot", self.stop(backup))
        moment = self.commit("put a 2", "put user/00040 new")
        destroy_range(self.addresses(), b"user/00030", b"user/00070")
        self.commit("put user/00060 later")
        destroy_range(self.addresses(), b"tmp/", b"tmp0")
        self.start_backup()
        self.assertEqual((len(self.spans()), len(self.fulls())), (1, 1))
        self.assertIn('except the keys from "user/00030"', self.must("verify-backup", "backup"))
        self.assertEqual(self.data("--backup", "backup", "--at", moment, "--end", "b"), {"a": "2"})
        self.assert_refused("with their history", "dump", "--backup", "backup", "--at", moment)
        earlier = re.findall(r"--at (\d+)", self.last.stderr)[0]
        self.assertEqual(len(self.data("--backup", "backup", "--at", earlier)), 101)

        data, first = self.data(), self.timestamp()
        last = self.commit("delete user/00060", "put user/00001 bad")
        self.wait_for_backup()
        self.collect()
        self.undo("--from", first, "--to", last, "--backup", "backup")
        self.assertEqual(self.data(), data)
        self.wait_for_backup()
        self.replace_cluster(1)
        self.must("restore", "backup")
        self.assertEqual(self.data(), data)

    def test_raw_keys_need_a_flag(self) -> None:
        self.begin()
        backup = self.start_backup()
        self.insist("raw", "put", "token", "old")
        self.wait_for_doctor("lacks the changes of the cluster's raw keys")
        self.wait_for_backup()
        self.assertEqual(self.last.returncode, 1)
        self.assert_refused("--without raw-keys", "dump", "--backup", "backup")
        self.assert_refused("--without raw-keys", "restore", "backup", "--without", "raw-changes")
        self.stop(backup)
        shutil.rmtree(self.root / "backup")
        self.assert_refused("--without raw-changes", *FOLLOW)
        self.assertFalse((self.root / "backup").exists())

        backup = self.start_backup("--without", "raw-changes")
        self.must("raw", "delete", "token")
        self.wait_for_backup()
        self.stop(backup)
        self.must("verify-backup", "backup", "--without", "raw-changes")
        for kind, restored in (("raw-changes", "token\told\n"), ("raw-keys", "")):
            self.replace_cluster(1)
            self.assertEqual(self.ctl("--json", "restore", "backup").returncode, 2)
            self.must("restore", "backup", "--without", kind)
            self.assertEqual((self.must("raw", "scan"), self.must("get", "a")), (restored, "1\n"))
