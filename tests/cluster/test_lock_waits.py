"""Sessions of tinykv-ctl take pessimistic locks, wait for each other, and die."""

import re
import subprocess

from .cluster import ClusterTest


class Session:
    """A transaction in `tinykv-ctl txn`."""

    def __init__(self, test):
        self.process = test.open_ctl("--deadline=2m", "txn", stderr=subprocess.STDOUT)
        self.began, self.start = re.match(r"began at (\S+) \((\d+)\)", self.ask("begin")).groups()

    def send(self, lines):
        print(lines, file=self.process.stdin, flush=True)

    def answer(self):
        return self.process.stdout.readline().strip()

    def ask(self, lines):
        self.send(lines)
        return self.answer()


class LockWaitsTest(ClusterTest):
    def test_shows_who_waits_and_ends_a_deadlock(self):
        self.begin()
        self.split("m")
        first, second = Session(self), Session(self)
        self.assertEqual(first.ask("get-for-update a"), "1")
        self.assertEqual(second.ask("get-for-update z"), "(none)")
        self.assertEqual(self.insist("get", "a"), "1\n")
        states = [(lock["kind"], lock["transaction"]) for lock in self.objects("locks")]
        self.assertEqual(states, [("pessimistic", "running")] * 2)

        first.send("get-for-update z")
        waits = [None, [{"waiter": first.start, "owner": second.start}]]
        self.wait_until(lambda: [lock.get("waits") for lock in self.objects("locks")] == waits)
        row = ['"z"', first.began, second.began]
        self.wait_until(lambda: self.insist("locks").split()[-3:] == row)

        # The first request is repeated while it waits, so either one may close the cycle.
        answers = {second: second.ask("get-for-update a"), first: first.answer()}
        (winner,) = [one for one, answer in answers.items() if "deadlock: " not in answer]
        self.assertIn("committed at", winner.ask("put z 2\ncommit"))
        self.assertEqual(self.insist("get", "z"), "2\n")
        self.wait_until(lambda: self.insist("locks") == "no locks\n")

    def test_an_orderly_stop_keeps_a_lock_that_is_only_in_memory(self) -> None:
        self.begin()
        leader = self.cluster.leader_of("a")
        first, second = Session(self), Session(self)
        self.assertEqual(first.ask("get-for-update a"), "1")
        # Heartbeats would store the lock of a primary key.
        self.assertEqual(second.ask("get-for-update primary"), "(none)")
        second.send("get-for-update a")
        self.wait_until(lambda: any(lock.get("waits") for lock in self.objects("locks")))
        first.send("put a 2\ncommit")
        self.assertEqual(second.answer(), "2")
        leader.process.terminate()
        self.assertEqual(leader.process.wait(), 0)
        self.assertEqual(self.locked_keys(), ["a", "primary"])
        self.assertIn("committed at", second.ask("put a 3\ncommit"))

    def test_locks_end_with_their_session(self):
        self.begin(stores=1)
        for end in ("rollback\n", ""):
            self.assertIn("\n1\n", self.ctl("txn", typed=f"begin\nget-for-update a\n{end}").stdout)
            self.assertEqual(self.insist("locks"), "no locks\n")

        killed = Session(self)
        self.assertEqual(killed.ask("put a 2\nget-for-update a"), "2")
        killed.process.kill()
        self.assertEqual(Session(self).ask("get-for-update a"), "1")
