"""Tests that commands end at their deadline, survive a stall, and find new leaders soon."""

import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.harness import free_addresses

from .cluster import SECONDS_MAX, ClusterTest

DEADLINE_SECONDS = 8
# A command may take half a second more, and two seconds to explain the outage. The rest is for a
# slow machine. A command that waits twice takes longer than this.
SECONDS_OF_A_COMMAND_MAX = 2 * DEADLINE_SECONDS - 1
STALL_SECONDS = 17  # more than three usual deadlines
# A client needs about 5 s. With gRPC's own timeout for pings, it would need more than this.
FAILOVER_SECONDS_MAX = 20


def pairs(prefix, numbers):
    return "".join(f"{prefix}{number:05}\t{'v' * 100}\n" for number in numbers)


class DeadlineTest(ClusterTest):
    def pause(self, *servers):
        for server in servers:
            server.process.send_signal(signal.SIGSTOP)

    def assert_end_in_time(self, *commands):
        def run(command):
            began = time.monotonic()
            child = self.open_ctl("--deadline", f"{DEADLINE_SECONDS}s", *command.split())
            child.communicate("k\tv\n", timeout=SECONDS_MAX)
            return command, child.returncode, time.monotonic() - began

        with ThreadPoolExecutor(len(commands)) as threads:
            for command, code, seconds in threads.map(run, commands):
                with self.subTest(command):
                    self.assertNotEqual(code, 0)
                    self.assertLess(seconds, SECONDS_OF_A_COMMAND_MAX)

    def commit(self, session, times=1):
        """Returns how many seconds the commits have taken."""
        began = time.monotonic()
        watchdog = threading.Timer(SECONDS_MAX, session.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        for _ in range(times):
            print("begin\nput a 2\ncommit", file=session.stdin, flush=True)
            self.assertTrue(any("committed" in line for line in session.stdout))
        return time.monotonic() - began

    def test_a_long_deadline_does_not_delay_a_failover(self):
        self.begin()
        session = self.open_ctl("--deadline", "1h", "txn")
        leader = self.cluster.leader_of("a")
        self.commit(session, times=30)  # The requests now share a stream.
        leader.fault("sync", 3_600_000)  # It still answers pings.
        self.commit(session)
        leader.fault("sync", 0)
        self.insist("put", "a", "1")
        self.pause(self.cluster.leader_of("a"))
        self.assertLess(self.commit(session), FAILOVER_SECONDS_MAX)

    def test_a_client_follows_its_only_store_to_another_port(self):
        self.begin(stores=1)
        store = self.stores[0]
        session = self.open_ctl("--deadline", "1h", "txn")
        self.commit(session)
        self.wait_for_check_ins()  # The client meanwhile learns where the scheduler is.
        store.kill()
        store.flags[store.flags.index(store.address)] = free_addresses(1)[0]
        store.start()
        self.commit(session)

    def test_commands_end_in_time_if_the_stores_hang(self):
        self.begin()
        self.pause(*self.stores[1:])
        # The first store may still have a lease.
        self.wait_until(lambda: self.ctl("--deadline", "1s", "get", "a").returncode != 0)
        self.assert_end_in_time(
            *["get a", "put a 2", "delete a", "raw put a 2", "scan", "delete a --prefix", "load -"],
            *["dump", "locks", "gc run --before 1ms", "backup --to all", "backup copy"],
            *["cluster", "doctor", "check", "compact", "region split 1 m"],
        )

    def test_commands_end_in_time_if_the_scheduler_hangs(self):
        self.begin(stores=1)
        self.pause(self.scheduler)
        self.assert_end_in_time(
            *["get a", "put a 2", "load -", "dump", "watch a", "gc show", "backup --to all"],
            *["tso", "doctor", "store list", "scheduler members", "region split 1 m"],
        )

    def test_a_commit_ends_in_time_with_its_clean_up(self):
        self.begin(stores=1)
        session = self.open_ctl("--deadline", f"{DEADLINE_SECONDS}s", "txn")
        print("begin\nget a", file=session.stdin, flush=True)
        self.assertIn("began", session.stdout.readline())
        self.assertEqual(session.stdout.readline(), "1\n")
        self.pause(*self.stores)
        began = time.monotonic()
        _, errors = session.communicate("put a 2\ncommit\n", timeout=SECONDS_MAX)
        self.assertLess(time.monotonic() - began, SECONDS_OF_A_COMMAND_MAX)
        self.assertIn("it is unknown whether the transaction was committed", errors)

    def test_long_jobs_survive_a_stall(self):
        self.begin(stores=1)
        self.insist("raw", "put", "raw", "1")
        self.insist("load", "-", typed=pairs("old", range(5000)))
        dump = self.open_ctl("dump", "--start", "old", "--prefix")
        dump.stdout.read(1)  # It now waits at the full pipe.
        loads = {
            "new": self.open_ctl("load", "--no-check", "--format", "dump", "-"),
            "raw": self.open_ctl("load", "--no-check", "--format", "dump", "--cf", "default", "-"),
        }
        for prefix, load in loads.items():
            print(pairs(prefix, range(2000)), end="", file=load.stdin, flush=True)
        self.insist("get", "new00000")
        self.insist("raw", "get", "raw00000")

        self.pause(*self.stores)
        with ThreadPoolExecutor(3) as threads:
            dumped = threads.submit(dump.stdout.read)
            for prefix, load in loads.items():
                threads.submit(load.communicate, pairs(prefix, range(2000, 3000)))
            time.sleep(STALL_SECONDS)
            self.stores[0].process.send_signal(signal.SIGCONT)
        self.assertEqual([job.wait() for job in (dump, *loads.values())], [0, 0, 0])
        self.assertEqual(dumped.result().count("\n"), 5000)
        self.assertEqual(self.insist("scan", "new", "--prefix", "--count"), "3000\n")
        self.assertEqual(self.insist("raw", "scan", "raw0", "--prefix", "--count"), "3000\n")

    def test_a_long_job_does_not_wait_for_a_store_that_has_never_answered(self):
        self.begin(stores=1)
        self.stores[0].kill()
        began = time.monotonic()
        self.assertEqual(self.ctl("load", "-", typed="k\tv\n").returncode, 2)
        self.assertLess(time.monotonic() - began, 60)
