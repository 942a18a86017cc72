"""Follows docs/operate/undo.md."""

import itertools
import json
import os
import re
import resource
import shlex
import shutil
import signal
import threading
from unittest import mock

from .test_backup import BackupSteps

# After its first collection, a store would refuse moments that are more than 10 minutes ago.
MANUAL_GC = ("--txn.manual-gc", "true")


class UndoTest(BackupSteps):
    has_faults = False

    def put_users(self, count, value="old"):
        self.must("load", "-", typed="".join(f"user/{n:05}\t{value}\n" for n in range(count)))

    def commit(self, *lines):
        """Runs a transaction, and returns a timestamp after it."""
        self.must("txn", typed="\n".join(["begin", *lines, "commit", ""]))
        return self.timestamp()

    def data(self, *words):
        return dict(line.split("\t") for line in self.must("dump", *words).splitlines())

    def undo(self, *words):
        """Returns the last object of the output."""
        output = self.must("--json", "undo", "user/", "--prefix", "--yes", *words)
        return json.loads(output.splitlines()[-1])

    def start_backup(self, *words):
        backup = self.open_ctl("backup", "--follow", "--to", "backup", "--interval=300ms", *words)
        self.wait_for_backup()
        return backup

    def stop(self, backup):
        """Kills a backup, and returns its messages."""
        backup.kill()
        return backup.communicate()[1]

    def spans(self, folder="backup"):
        objects = map(json.loads, self.ctl("--json", "verify-backup", folder).stdout.splitlines())
        return [(int(one["from"]), int(one["to"])) for one in objects if "from" in one]

    def wait_for_backup(self):
        now = self.timestamp()
        self.wait_until(lambda: any(last >= now for _, last in self.spans()))

    def collect(self):
        """Lets a collection pass all that has happened so far."""
        now = self.timestamp()

        def has_passed():
            self.ctl("gc", "run", "--before", "0s")
            return int(self.objects("gc", "show")[0]["safe_point"]) >= now

        self.wait_until(has_passed)


class RecentTest(UndoTest):
    def test_it_asks_keeps_later_writes_and_can_be_undone(self):
        self.begin(stores=1)
        first = self.commit(*(f"put user/{key} old" for key in ("a", "b", "c", "d", "e")))
        mistake = ["delete user/a", "put user/b bad", "put user/new bad", "put z bad"]
        last = self.commit(*mistake, "delete user/c", "put user/d bad", "delete user/e")
        self.commit("put user/c good", "put user/d bad")  # The second one repeats the value.
        wrong, words = self.data(), ("undo", "user/", "--prefix", "--from", first, "--to", last)
        self.assertEqual(self.ctl(*words, typed="no\n").returncode, 1)
        self.assertIn("2 keys: deleted, will return\n", self.must(*words, "--dry-run"))
        self.assertEqual(self.data(), wrong)

        asking = self.open_ctl(*words)
        self.assertEqual(asking.stderr.read(8), "Type yes")
        self.commit("delete user/e")  # This changes no value, and comes after the plan.
        output = asking.communicate("yes\n")[0]
        self.assertEqual(re.findall(r"(?m)^left alone: user/(.)", output), ["c", "d", "e"])
        right = {"a": "1", "z": "bad", "user/a": "old", "user/b": "old"}
        right |= {"user/c": "good", "user/d": "bad"}
        self.assertEqual(self.data(), right)

        command = shlex.split(output.split("to undo this undo: tinykv-ctl ")[1])
        self.assertIn("undone: 3 keys", self.must(*command, "--yes"))
        self.assertEqual(self.data(), wrong)
        self.undo("--from", first, "--to", last, "--overwrite")
        self.assertEqual(self.data(), self.data("--at", first) | {"z": "bad"})

    def test_an_interrupted_one_continues_with_its_first_moments(self):
        self.begin(stores=1, store_flags=MANUAL_GC)
        self.put_users(20_000)
        self.must("delete", "user/", "--prefix")
        later = {f"user/{n:05}": "good" for n in range(11_000, 19_999)}
        self.must("load", "-", typed="".join(f"{key}\tgood\n" for key in later))
        words = ("--only-deletions", "--from", "1h", "--to", "now")
        # The command stops in the middle, because the keys that it leaves alone fill the pipe.
        running = self.open_ctl("--json", "undo", "user/", "--prefix", "--yes", *words)
        self.wait_until(lambda: self.ctl("get", "user/10999").stdout == "old\n")
        running.send_signal(signal.SIGINT)
        output, errors = running.communicate()
        self.assertIn('"is_atomic":false', output)
        self.assertIn("the same command continues it", errors)
        self.commit("delete user/00000")
        self.ctl("gc", "run", "--before", "0s")
        outcome = self.undo(*words)
        self.assertEqual((outcome["undone"], outcome["is_continued"]), (1, True))
        self.assertIn("was interrupted before", self.last.stderr)
        users = {f"user/{n:05}": "old" for n in range(1, 20_000)}
        self.assertEqual(self.data(), {"a": "1"} | users | later)
        self.assertNotIn("\nundo-", self.must("gc", "show"))

    def test_the_plan_counts_split_transactions_and_vanished_keys(self):
        self.begin(stores=1)
        first = self.timestamp()
        self.commit("put user/whole 1", "put user/whole2 1")
        self.commit("put user/b 1", "put index/b 1")
        self.commit("put user/c 1", "put visits/c 1")
        self.commit("put user/d 1", "put user/e 1")
        self.commit("put user/gone 1")
        last = self.commit("delete user/gone")
        self.commit("put user/e 2")
        words = ("--from", first, "--to", last, "--dry-run")
        plan = self.objects("undo", "user/", "--prefix", *words)[-1]
        self.assertEqual((plan["split_transactions"], plan["added_and_deleted"]), (3, 1))
        self.assertIn(
            "\n1 transaction will be reverted only", self.must("undo", "", "--prefix", *words)
        )
        self.assertNotIn("only in part", self.must("undo", "", "--prefix", "--overwrite", *words))
        self.assertIn("--only-deletions brings", self.must("undo", "user/gone", *words))
        self.assertNotIn("Nothing was changed", self.last.stdout)

    def test_unclear_moments_and_ranges_are_refused(self):
        self.begin(stores=1, store_flags=MANUAL_GC)
        self.assert_refused("add --prefix", "undo", "", "--from", "1m", "--to", "now")
        self.assert_refused("--to is earlier", "undo", "a", "--from", "1m", "--to", "2m")
        self.assert_refused("would be 1970", "undo", "a", "--from", "1403", "--to", "now")
        self.assert_refused("the time is empty", "undo", "a", "--from", "1m", "--to", "")
        with mock.patch.dict(os.environ, TZ="Asia/Tokyo"):
            self.assert_refused('"0:00 local"', "undo", "a", "--from", "0:00", "--to", "now")
            plan = self.must("undo", "a", "--from", "0:00 local", "--to", "now", "--dry-run")
        self.assertIn(" 15:00:00.000 UTC (00:00:00 JST, ", plan)
        self.collect()
        self.assert_refused("with --backup", "undo", "a", "--from", "1h", "--to", "now")


class ContinuousTest(UndoTest):
    def test_a_prefix_returns_after_the_collection_while_later_writes_stay(self):
        self.begin()
        self.put_users(3000)
        self.split("user/01000", "user/02000")
        self.start_backup()
        stop, written = threading.Event(), {}

        def write():
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                written[key := f"user/{number * 37 % 3000:05}"] = f"new {number}"
                self.ctl.insist("put", key, written[key])

        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.insist("delete", "user/", "--prefix")
            self.collect()
            found = self.objects("undo", "user/", "--prefix", "--backup", "backup")
            burst = next(one for one in found if one["burst"] == "deletions")
            words = ("undo", "user/", "--prefix", "--only-deletions", "--yes", "--backup", "backup")
            self.insist(*words, "--from", burst["from"], "--to", "now")
        finally:
            stop.set()
            writer.join()
        users = {f"user/{n:05}": "old" for n in range(3000)}
        self.assertEqual(self.data(), {"a": "1"} | users | written)

    def test_any_moment_is_restored_after_kills(self):
        self.begin(stores=1, flags=("--cluster.id", 7))
        moments = {}
        for number in range(4):
            backup = self.start_backup("--full-every", "2s")
            moment = self.commit(f"put b {number}", f"put y {number}", f"delete k{number - 1}")
            self.stop(backup)
            moments[moment] = self.data()
            moment = self.commit(f"put k{number} {'x' * 300}")
            moments[moment] = self.data()
            self.ctl("gc", "run", "--before", "0s")
        backup = self.start_backup()
        self.assert_refused("another backup is writing", "backup", "--follow", "--to", "backup")
        self.assert_refused("add --follow", "backup", "--to", "backup")
        self.assertEqual(len(self.spans()), 1)
        unfinished = shutil.ignore_patterns("*.tmp")
        shutil.copytree(self.root / "backup", self.root / "copy", ignore=unfinished)

        # The new cluster has the id and the addresses of the lost one. The backup is still running.
        self.lose_cluster()
        for moment, data in moments.items():
            self.assertEqual(self.data("--backup", "copy", "--at", moment), data)
        for server in (self.scheduler, *self.stores):
            server.start()
        self.wait_for_backup()
        self.assert_refused("choose the moment with --at", "restore", "backup")
        moment = list(moments)[3]
        self.must("restore", "backup", "--at", moment)
        self.assertEqual(self.data(), moments[moment])
        self.wait_for_backup()
        self.assertEqual(self.data("--backup", "backup", "--at", "latest"), moments[moment])
        self.assertIn("restored from a backup", self.stop(backup))

    def test_a_backup_that_was_away_too_long_begins_again(self):
        self.begin(stores=1)
        self.commit("put user/a old", "put user/b old")
        backup = self.start_backup("--hold", "1s")
        first = self.timestamp()
        last = self.commit("put user/a bad", "put user/b bad")
        self.wait_for_backup()
        self.stop(backup)
        self.commit("put user/b good")
        self.collect()
        self.start_backup()
        self.assertIn("then a gap: the cluster has deleted", self.must("verify-backup", "backup"))
        undo = ("undo", "user/", "--prefix", "--backup", "backup")
        self.assert_refused("some are missing here", *undo)
        self.assert_refused("check the keys", *undo, "--from", first, "--to", last, "--yes")
        self.assertEqual(self.data(), {"a": "1", "user/a": "old", "user/b": "good"})

    def test_a_missing_segment_is_found(self):
        self.begin(stores=1)
        backup = self.start_backup()
        self.wait_until(lambda: len(list(self.root.glob("backup/changes-*/*.sst"))) > 3)
        self.stop(backup)
        segment = sorted(self.root.glob("backup/changes-*/*.sst"))[-2]
        segment.unlink()
        self.assertEqual(self.spans()[-1][1], int(segment.name.split("-")[0]))
        self.assertEqual(self.last.returncode, 1)
        self.assertIn("are missing", self.last.stdout)

    def test_a_missing_identity_loses_no_data(self):
        self.begin(stores=1)
        self.stop(self.start_backup())
        (self.root / "backup/CONTINUOUS").unlink()
        self.assertIn("\nno data is lost, but", self.ctl("verify-backup", "backup").stdout)
        self.assertEqual(self.last.returncode, 1)
        self.assertEqual(self.data("--backup", "backup"), self.data())

    def test_the_doctor_reports_failing_full_backups(self):
        self.begin()
        self.must("put", "large", os.urandom(32 << 10).hex())
        words = ("backup", "--follow", "--to", "backup", "--interval=300ms", "--full-every=2s")
        backup = self.open_ctl(*words, restore_signals=False)  # Python ignores SIGXFSZ.
        self.wait_for_backup()
        # The segments are smaller than this limit for files, and the full backups are larger.
        resource.prlimit(backup.pid, resource.RLIMIT_FSIZE, (16 << 10, resource.RLIM_INFINITY))
        self.wait_for_doctor("its full backups keep failing")
        self.wait_for_backup()
        resource.prlimit(backup.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        self.insist("doctor")

    def test_the_doctor_and_a_metric_report_a_stopped_backup(self):
        self.begin()
        backup = self.start_backup("--hold", "1s")
        metric = re.compile(r"(?m)^tinykv_scheduler_backup_lag_seconds\{.* (\S+)$")
        self.wait_until(lambda: metric.search(self.scheduler.page("/metrics")))
        self.insist("doctor")
        backup.kill()
        self.wait_for_doctor("the continuous backup tinykv-ctl/follow-backup-")
        release = re.search(r"tinykv-ctl (gc release \S+)", self.last.stdout)[1]
        self.assertGreater(float(metric.search(self.scheduler.page("/metrics"))[1]), 50)
        self.must(*release.split())
        self.insist("doctor")

    def test_an_ordinary_backup_can_be_dumped(self):
        self.begin(stores=1)
        self.put_users(3)
        self.must("raw", "put", "user/raw", "1")
        self.must("backup", "--to", "monday")
        data = self.data("--without", "raw-keys")
        self.stores[0].kill()
        self.assertEqual(self.data("--backup", "monday", "--without", "raw-keys"), data)
        part = self.data("--backup", "monday", "--start", "user/00001", "--end", "user/00002")
        self.assertEqual(part, {"user/00001": "old"})
        self.assert_refused("has only the data of", "dump", "--backup", "monday", "--at", "1m")
