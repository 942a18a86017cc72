"""A moment means what the operator has meant, or is refused (docs/operate/undo.md)."""

import re
import time
from datetime import UTC, datetime

from .test_undo import UndoTest

UNKNOWN = "timestamps and clocks have differed by up to"


def date_between_commits() -> str:
    """Returns a date that is after all earlier commits, and before all later ones."""
    time.sleep(0.6)
    date = datetime.now(UTC).isoformat(timespec="milliseconds")
    time.sleep(0.6)
    return date


class WrongClockTest(UndoTest):
    has_faults = True

    def test_only_the_dates_after_a_wrong_clock_are_refused(self) -> None:
        self.begin(stores=1)
        self.start_backup()
        before = date_between_commits()
        self.stores[0].kill()
        self.scheduler.shift_clock(3600)
        self.insist("--address", self.scheduler.address, "tso")
        self.scheduler.shift_clock(0)
        self.stores[0].start()
        self.insist("put", "a", "2")
        time.sleep(3)  # The scheduler had reserved the timestamps of these seconds before it ended.
        after = date_between_commits()
        self.insist("put", "a", "3")
        self.wait_for_backup()

        for words in (["get", "a"], ["dump", "--backup", "backup"], ["backup", "--to", "once"]):
            self.assert_refused(f"{UNKNOWN} 60 min", *words, "--at", after)
        self.assert_refused(UNKNOWN, "undo", "a", "--from", after, "--to", "now")
        self.assert_refused(UNKNOWN, "get", "a", "--at", "10m")
        self.assertEqual(self.must("get", "a", "--at", "0s"), "3\n")
        self.assertEqual(self.must("get", "a", "--at", before), "1\n")
        self.assertEqual(self.data("--backup", "backup", "--at", before), {"a": "1"})
        self.assertIn("this date may be wrong by 60 min", self.must("undo", "a"))
        self.assertIn("this date may be wrong by 60 min", self.must("verify-backup", "backup"))

        # The message shows how to find the timestamp.
        self.assert_refused(UNKNOWN, "dump", "--backup", "backup", "--at", after)
        advice = self.last.stderr.rpartition("tinykv-ctl ")[2]
        changes = self.must(*advice.replace("KEY", "a").replace("FOLDER", "backup").split())
        commit = re.findall(r"(\d+)\tput\ta\t2\n", changes)[0]
        self.assertEqual(self.data("--backup", "backup", "--at", commit), {"a": "2"})

        # A damaged list may have had any period.
        self.scheduler.kill()
        (self.root / "backup/CLOCKS").write_text("")
        self.assert_refused(UNKNOWN, "dump", "--backup", "backup", "--at", before)
        self.assertEqual(self.data("--backup", "backup", "--at", commit), {"a": "2"})

    def test_dates_are_refused_while_all_servers_have_a_wrong_clock(self) -> None:
        self.begin(stores=1)
        for server in (self.stores[0], self.scheduler):
            server.kill()
            server.fault("clock", 600)
        for server in (self.scheduler, self.stores[0]):
            server.start()
        self.insist("put", "a", "2")
        self.assert_refused(UNKNOWN, "get", "a", "--at", date_between_commits())


class FindingTheMomentTest(UndoTest):
    def test_a_backup_shows_the_moment_without_a_cluster(self) -> None:
        self.begin(stores=1)
        backup = self.start_backup()
        start = self.timestamp()
        self.put_users(2500)
        self.commit("put z 1", "put b 1")
        self.must("delete", "user/", "--prefix")
        self.wait_for_backup()
        changes = self.must("watch", "--after", start, "--no-follow")
        for process in (backup, *self.stores, self.scheduler):
            process.kill()

        self.assertEqual(self.must("watch", "--backup", "backup", "--after", start), changes)
        summary = self.must("watch", "user/", "--prefix", "--backup", "backup", "--summary")
        self.assertIn("2,500 deletions and 2,500 writes", summary)
        moment = re.findall(r"--at (\d+)", summary)[0]
        self.replace_cluster(1)
        self.must("restore", "backup", "--at", moment)
        self.assertEqual(len(self.data("--start", "user/", "--prefix")), 2500)
        self.assert_refused("was restored from a backup", "get", "b", "--at", start)

    def test_a_used_cluster_keeps_its_own_past_after_a_restore(self) -> None:
        self.begin(stores=1)
        before = self.timestamp()
        self.must("backup", "--to", "monday")
        self.replace_cluster(1)
        own = self.commit("put test 1")
        self.commit("delete test")
        self.must("restore", "monday")
        self.assertEqual(self.must("get", "test", "--at", own), "1\n")
        self.assert_refused("was restored from a backup", "get", "a", "--at", before)
