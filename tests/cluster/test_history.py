"""Tests each cell of the table "Breaks in the history" in docs/operate/old-versions.md."""

import json
import os
import shutil
import signal
import subprocess
import threading
import time

from .cluster import SECONDS_MAX, ClusterTest
from .dead_client import curl_command, field, framed
from .test_backup import random_pairs

DELETED = "was deleted with its history"
RESTORED = "was restored from a backup"
RECOVERED = "may have lost writes in the recovery"
COLLECTED = "see txn.keep_versions"
# A dump of these pairs fills a pipe before it reaches the key "z".
FILLER = random_pairs(1500, 100)


class Readers:
    """Readers of all kinds. They begin now, and read the key "z" only in finish()."""

    def __init__(self, test, name, holds):
        self.test, self.name = test, name
        test.insist("put", "z", name)
        test.insist("backup", "--to", f"{name}-base")
        self.data = test.insist("dump")
        self.at = test.timestamp()
        if holds:
            test.insist("gc", "hold", name, "--at", self.at, "--ttl", "1h")
        self.reader, self.writer = test.begin_transaction(), test.begin_transaction()
        self.dump = test.spawn("dump")
        self.dumped = os.read(self.dump.stdout.fileno(), 1).decode()
        self.stream = test.watch("--after", self.at)

        self.pause = test.file(f"{name}.sync", "1000000")
        slow = ["env", f"LD_PRELOAD={test.root}/faults.so", f"FAULTS={test.root}/{name}"]
        mark = test.timestamp()
        self.backup = test.spawn("backup", "--to", f"{name}-running", prefix=slow)
        # It holds its timestamp before its first sync.
        test.wait_until(lambda: test.newest_hold() > mark)
        # This backup ends when it writes its first table.
        small = ["sh", "-c", 'ulimit -c 0 && ulimit -f 8 && exec "$@"', "sh"]
        test.assertNotEqual(
            test.finish(test.spawn("backup", "--to", f"{name}-resumed", prefix=small))[0], 0
        )

    def finish(self):
        """Returns the status and the text of each reader, and what a successful one prints."""
        test, name, at = self.test, self.name, self.at
        self.pause.write_text("0")
        code, text = test.finish(self.dump)
        results = {"running dump": (code, self.dumped + text, self.data)}
        results["running backup"] = (*test.finish(self.backup), "")
        results["transaction"] = (*test.finish(self.reader, "get z\n"), f"{name}\n")
        for words, expected in (
            (["get", "z"], f"{name}\n"),
            (["scan", "y", "--keys-only"], "z\n"),
            (["dump"], self.data),
            (["backup", "--to", f"{name}-at"], ""),
            (["backup", "--to", f"{name}-more", "--base", f"{name}-base"], ""),
        ):
            results[" ".join(words)] = (*test.finish(test.spawn(*words, "--at", at)), expected)
        return results

    def expect_their_data(self):
        test, name = self.test, self.name
        for reader, (code, text, expected) in self.finish().items():
            test.assertEqual(code, 0, f"{reader}: {text[-500:]}")
            test.assertTrue(text.startswith(expected), reader)
        test.assertIn("continuing", test.ctl("backup", "--to", f"{name}-resumed").stderr)
        # All full backups are equal to the base, which is older than the change.
        base = test.totals(f"{name}-base")
        for kind in ("running", "at", "resumed"):
            test.assertEqual(test.totals(f"{name}-{kind}"), base, kind)
        test.assertEqual(test.totals(f"{name}-more")[0], 0)

    def expect_changes(self, changed_keys):
        test = self.test
        test.insist("put", "last", self.name)
        for stream in (self.stream, test.watch("--after", self.at)):
            test.assertEqual(test.keys_until("last", stream), {*changed_keys, "last"})
            stream.kill()

    def expect_failures(self, cause, spares_running_stream=False):
        test = self.test
        for reader, (code, text, _) in self.finish().items():
            test.assertEqual(code, 2, reader)
            test.assertIn(cause, text[-1000:], reader)
            test.assertNotIn("continues it", text[-1000:], reader)
        test.assertEqual(test.ctl("verify-backup", f"{self.name}-running").returncode, 1)
        test.insist("backup", "--to", f"{self.name}-resumed")
        test.assertIn("begins again", test.last.stderr)
        test.insist("backup", "--to", f"{self.name}-now")
        test.assertEqual(test.totals(f"{self.name}-resumed"), test.totals(f"{self.name}-now"))
        test.expect_end(test.spawn("watch", "", "--after", self.at), cause)
        if spares_running_stream:
            test.insist("put", "last", self.name)
            test.assertEqual(test.keys_until("last", self.stream), {"last"})
            self.stream.kill()
        else:
            test.expect_end(self.stream, cause)

    def commit(self):
        return self.test.finish(self.writer, "put z late\ncommit\n")[1]


class HistoryCase(ClusterTest):
    def setUp(self):
        super().setUp()
        if not shutil.which("curl"):
            self.skipTest("curl is not installed: apt-get install curl")

    def start(self, words, **options):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        child = self.enterContext(subprocess.Popen(words, cwd=self.root, **pipes, **options))
        self.addCleanup(child.kill)
        return child

    def spawn(self, *words, prefix=()):
        command = self.ctl.command("--deadline", f"{SECONDS_MAX}s", *words)
        return self.start([*prefix, *command], text=True)

    def finish(self, child, typed=""):
        """Returns the exit status, and the output followed by the errors."""
        output, errors = child.communicate(typed, SECONDS_MAX)
        return child.returncode, output + errors

    def next_line(self, child):
        timeout = threading.Timer(SECONDS_MAX, child.kill)
        timeout.start()
        try:
            line = child.stdout.readline()
        finally:
            timeout.cancel()
        self.assertTrue(line, line or child.stderr.read())
        return line

    def begin_transaction(self):
        session = self.spawn("txn")
        print("begin", file=session.stdin, flush=True)
        self.assertIn("began", self.next_line(session))
        return session

    def watch(self, *words, start=""):
        return self.spawn("--json", "watch", start, *words)

    def keys_until(self, last, stream):
        keys, deadline = set(), time.monotonic() + SECONDS_MAX
        while last not in keys:
            self.assertLess(time.monotonic(), deadline, keys)
            keys.add(json.loads(self.next_line(stream)).get("key"))
        return keys - {None}

    def expect_end(self, child, cause):
        code, text = self.finish(child)
        self.assertEqual(code, 2)
        self.assertIn(cause, text[-1000:])

    def newest_hold(self):
        holds = self.objects("gc", "show")[0]["holds"]
        return max((int(hold["timestamp"]) for hold in holds), default=0)

    def totals(self, folder):
        made = self.objects("verify-backup", folder)[0]
        return made["records"], made["bytes"]

    def call_tikv(self, store, name, message):
        """Starts a call of TiKV's protocol."""
        body = self.root / f"{store.data.name}.request"
        body.write_bytes(framed(message))
        return self.start(curl_command(store.address, f"tikvpb.Tikv/{name}", body))

    def destroy(self, start, end=b""):
        """Starts to delete a range as client-go does, with a call to each store."""
        keys = field(2, start) + field(3, end)
        return [self.call_tikv(store, "UnsafeDestroyRange", keys) for store in self.stores]

    def expect_success(self, calls):
        for call in calls:
            self.assertEqual(call.communicate(timeout=SECONDS_MAX), (bytes(5), b""))

    def restart(self, *servers):
        for server in servers:
            server.restart()
        self.insist("scan", "--count")


class CellsTest(HistoryCase):
    def test_each_reader_gets_its_data_or_fails(self):
        self.begin()
        self.insist("load", "-", typed=FILLER)
        self.split("m")
        self.ingestion()
        self.collection()
        self.deletion()
        self.restore()
        self.recovery()

    def ingestion(self):
        readers = Readers(self, "ingestion", holds=True)
        pairs = {f"y{number}": "v" * 100_000 for number in range(48)} | {"z": "loaded"}
        self.insist("load", "-", typed="".join(f"{k}\t{v}\n" for k, v in pairs.items()))
        metrics = "".join(store.page("/metrics") for store in self.stores)
        self.assertRegex(metrics, r"tinykv_txn_ingested_total [1-9]")
        readers.expect_their_data()
        readers.expect_changes(pairs)
        self.assertIn("was changed at", readers.commit())
        self.insist("delete", "y", "--prefix")
        self.insist("gc", "release", "ingestion")

    def collection(self):
        readers = Readers(self, "held", holds=True)
        self.insist("put", "z", "changed")
        self.insist("gc", "run", "--before", "0s")
        readers.expect_their_data()
        readers.expect_changes("z")
        self.insist("gc", "release", "held")

        readers = Readers(self, "collection", holds=False)
        self.insist("put", "z", "changed")
        safe_point = self.timestamp()
        # A stream that keeps up is beyond the safe point.
        while int(json.loads(self.next_line(readers.stream)).get("complete", 0)) < safe_point:
            pass
        # A backup or dump loses its hold only if it cannot renew it.
        for job in (readers.dump, readers.backup):
            job.send_signal(signal.SIGSTOP)
        self.wait_until(lambda: self.collects_up_to(safe_point))
        for job in (readers.dump, readers.backup):
            job.send_signal(signal.SIGCONT)
        readers.expect_failures(COLLECTED, spares_running_stream=True)
        self.assertNotIn("committed at", readers.commit())

    def collects_up_to(self, timestamp):
        for hold in self.objects("gc", "show")[0]["holds"]:
            if hold["name"]:
                self.ctl("gc", "release", hold["name"])
        state = self.objects("gc", "run", "--before", timestamp)[0]
        return int(state["safe_point"]) >= timestamp

    def deletion(self):
        readers = Readers(self, "deletion", holds=True)
        beside = self.watch("--end", "x", "--after", readers.at)
        self.expect_success(self.destroy(b"x"))
        # Stores and the scheduler must not forget the break.
        self.restart(self.scheduler, *self.stores)
        readers.expect_failures(DELETED)
        self.assertEqual(self.insist("get", "a", "--at", readers.at), "1\n")
        self.assertEqual(self.insist("scan", "a", "--limit", 1, "--at", readers.at), "a\t1\n")
        self.assertIn("committed at", readers.commit())
        self.insist("put", "b", "1")
        self.assertEqual(self.keys_until("b", beside), {"b"})
        beside.kill()

    def restore(self):
        readers = Readers(self, "restore", holds=True)
        beside = self.watch("--after", readers.at, start="zz")
        self.insist("delete", r"\x00", "--end", r"\xff")
        self.insist("restore", "restore-base")
        # The restored versions are newer than the deletions, and so than these readers.
        readers.expect_their_data()
        for stream in (readers.stream, beside, self.watch("--after", readers.at)):
            self.expect_end(stream, RESTORED)
        self.assertIn("was changed at", readers.commit())
        self.assertTrue(self.insist("dump") == readers.data)

    def recovery(self):
        readers = Readers(self, "recovery", holds=True)
        self.wait_until(lambda: not any(peer["lag"] for peer in self.peers()))
        lost = [store.id() for store in self.stores[1:]]
        for store in self.stores[1:]:
            store.kill()
        self.insist("--deadline", "2s", "recover", "stores", *lost, "--yes")
        del self.stores[1:]
        readers.expect_failures(RECOVERED)
        self.assertIn(RECOVERED, readers.commit())
        self.assertTrue(self.insist("dump") == readers.data)


class BreaksTest(HistoryCase):
    def test_calls_to_all_stores_make_one_deletion(self):
        self.begin()
        # Each step of the deletion erases 32 of these keys.
        self.insist("load", "-", typed="".join(f"k{n:04}{'x' * 4000}\tv\n" for n in range(1600)))
        before = self.timestamp()
        for store in self.stores:
            store.fault("sync", 100)
        calls = self.destroy(b"k", b"l")
        last = f"k1599{'x' * 4000}"
        self.wait_until(lambda: self.ctl("get", last, "--at", before).returncode != 0)
        self.insist("put", "k-new", "1")
        # A reader waits for the deletion, and sees no part of the range.
        reader = self.spawn("scan", "k0", "--count")
        for store in self.stores:
            store.fault("sync", 0)
        self.expect_success(calls)
        self.assertEqual(self.insist("dump"), "a\t1\nk-new\t1\n")
        self.assertEqual(self.finish(reader), (0, "0\n"))
        self.expect_success(self.destroy(b"k", b"l"))
        self.assertEqual(self.insist("dump"), "a\t1\n")

    def test_breaks_outlast_clusters_and_schedulers(self):
        self.begin(stores=1)
        self.insist("backup", "--to", "monday")
        self.insist("backup", "files")
        shutil.copytree(self.stores[0].data / "backups/files", self.root / "files")
        self.insist("put", "z", "after the backup")
        known = self.timestamp()
        self.restore_into_a_new_cluster(known)
        self.restore_again()
        self.lose_the_scheduler()
        self.restore_into_standalone_servers(known)

    def restore_into_a_new_cluster(self, known):
        self.lose_cluster()
        self.restart(self.scheduler, *self.stores)
        empty = self.timestamp()
        self.insist("gc", "hold", "report", "--at", empty, "--ttl", "1h")
        writer = self.begin_transaction()
        # The restored versions are older than these readers, which have seen an empty cluster.
        self.insist("restore", "monday")
        for words in (["get", "a"], ["dump"], ["backup", "--to", "empty"]):
            self.expect_end(self.spawn(*words, "--at", empty), RESTORED)
        self.assertIn(RESTORED, self.finish(writer, "put a 2\ncommit\n")[1])
        self.expect_end(self.watch("--after", known, start="z"), RESTORED)

    def restore_again(self):
        before = self.timestamp()
        self.expect_success(self.destroy(b""))
        for name, request in (
            ("KvGet", field(2, b"a") + field(3, before)),
            ("KvBatchGet", field(2, b"a") + field(3, before)),
            ("KvScan", field(3, 9) + field(4, before)),
        ):
            answer = self.call_tikv(self.stores[0], name, request).communicate()[0]
            self.assertIn(DELETED.encode(), answer, name)
        # A second restore must not replace the record of the deleted version, which is garbage.
        count = ["raw", "scan", "--records", "--cf", "write", "--count"]
        records = int(self.insist(*count))
        self.insist("restore", "monday")
        self.assertEqual(int(self.insist(*count)), records + 1)

    def lose_the_scheduler(self):
        before = self.timestamp()
        self.expect_success(self.destroy(b""))
        self.wait_for_check_ins()
        cluster = self.stores[0].json("/status")["store"]["cluster_id"]
        self.scheduler.lose()
        self.scheduler.flags += ["--cluster.id", str(cluster)]
        self.scheduler.start()
        self.insist("recover", "scheduler", "--yes")
        self.restart(*self.stores)
        self.expect_end(self.watch("--after", before), "scheduler was rebuilt")
        self.expect_end(self.spawn("get", "a", "--at", before), "scheduler was rebuilt")

    def restore_into_standalone_servers(self, known):
        for flags in (["--cluster.restore", self.root / "files"], []):
            self.restart(self.standalone(f"alone-{len(flags)}", "--cluster.id", "7", *flags))
            if not flags:
                self.insist("restore", "monday")
            self.expect_end(self.watch("--after", known), RESTORED)
            stream = self.watch("--after", self.timestamp())
            self.insist("put", "b", "1")
            self.assertEqual(self.keys_until("b", stream), {"b"})
