"""Tests that the checks of ./tinykv clients accept a correct database and find planted bugs."""

import sys
import threading
import unittest

from tests.clients import calls, loads
from tests.clients.driver import NONE, CallFailed, Driver, flat, paired
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure


class Memory:
    """A driver whose data is a dictionary. `bug` names what is wrong with it."""

    expect = Driver.expect

    def __init__(self, data: dict[str, str], is_raw: bool = False) -> None:
        self.data = data
        self.bug = ""
        self._is_raw = is_raw
        self._changes: dict[str, str | None] = {}
        self._call = ""

    def __call__(self, command: str, *arguments: object) -> list[str]:
        words = list(map(str, arguments))
        if command == "get":
            return [self.data.get(words[0], NONE)]
        if command == "batch-get":
            return flat([(key, self.data[key]) for key in words if key in self.data])
        if command == "scan":
            return self._scan(*words)
        if command in ("begin", "rollback"):
            self._changes = {}
        elif command in ("put", "batch-put"):
            self._changes |= paired(words)
        elif command == "delete":
            self._changes[words[0]] = None
        if command == "commit" or self._is_raw:
            self._commit()
        return []

    def _scan(self, start: str, end: str, limit: str) -> list[str]:
        if self.bug == "includes the end":
            end += "\x00"
        keys = [key for key in sorted(self.data) if start <= key and (key < end or end == NONE)]
        keys = keys + keys[-1:] if self.bug == "repeats a key" else keys
        return flat([(key, self.data[key]) for key in keys[: int(limit)]])

    def _commit(self) -> None:
        changes, self._changes = list(self._changes.items()), {}
        kept = {"loses writes": [], "fails early": [], "tears": changes[1:], "skips": changes[2:]}
        for key, value in kept.get(self.bug, changes):
            self.data.pop(key, None)
            self.data |= {} if value is None else {key: value}
        if self.bug.startswith("fails"):
            raise CallFailed("commit", "no answer")


class Loads(unittest.TestCase):
    """Runs steps of both loads."""

    def warmed_up(self, mode: str) -> tuple[Memory, loads.Load]:
        """Returns a load that has written more than a scan returns at once."""
        client = Memory({}, is_raw=mode == "raw")
        [load] = loads.create(mode, [client])
        for _ in range(loads.SCAN_LIMIT):
            load.step()
        return client, load

    def test_failed_writes_may_or_may_not_take_effect(self) -> None:
        for mode in ("raw", "txn"):
            client, load = self.warmed_up(mode)
            for client.bug in ("fails early", "fails late"):
                self.assertRaises(CallFailed, load.step)
                load.check()

    def test_planted_bugs_are_found(self) -> None:
        for mode, bug, message in (
            ("raw", "loses writes", "the last acknowledged write was"),
            ("raw", "repeats a key", "keys twice"),
            ("txn", "loses writes", "is missing"),
            ("txn", "tears", "the accounts contain"),
            ("txn", "skips", "the receipts do not explain"),
        ):
            with self.subTest(mode=mode, bug=bug):
                client, load = self.warmed_up(mode)
                client.bug = bug
                self.assertRaisesRegex(Failure, message, load.step)

    def test_a_wrong_answer_ends_a_worker(self) -> None:
        client, load = self.warmed_up("txn")
        client.bug = "tears"
        worker = loads.Worker(load, threading.Event())
        worker.thread.join()
        self.assertIn("the accounts contain", str(worker.failure))


class Calls(unittest.TestCase):
    """Runs some checks of single calls."""

    def setUp(self) -> None:
        data = dict(calls.PAIRS)
        self.scene = calls.Scene("txn", Memory(data), Memory(data), connect_go=None)

    def test_a_scan_must_stop_before_its_end(self) -> None:
        calls.scans(self.scene)
        self.scene.second.bug = "includes the end"
        self.assertRaisesRegex(Failure, "instead of", calls.scans, self.scene)

    def test_a_database_without_isolation_fails(self) -> None:
        self.assertRaisesRegex(Failure, "instead of 'v9'", calls.snapshots, self.scene)
        self.assertRaisesRegex(Failure, "should have failed", calls.conflicts, self.scene)

    def test_the_checksum_is_crc_64_xz(self) -> None:
        self.assertEqual(calls.crc64("123456789"), 0x995DC9BBDF1939FA)


class Drivers(ScratchTest):
    """Talks to real processes."""

    def start(self, code: str) -> Driver:
        driver = Driver([sys.executable, "-uc", code], self.root / "log")
        self.addCleanup(driver.kill)
        return driver

    def test_answers_are_told_from_errors_and_logs(self) -> None:
        driver = self.start("print('okay'); print('ok', input()); input(); print('error no luck')")
        self.assertEqual(driver("get", 1), ["get", "1"])
        self.assertRaisesRegex(CallFailed, "'put' failed: no luck", driver, "put")
        self.assertEqual((self.root / "log").read_text(), "okay\n")

    def test_a_crash_or_a_hang_is_not_an_error_that_faults_excuse(self) -> None:
        for code, seconds, message in (("exit(3)", 60, "status 3"), ("input()", 0, "no answer")):
            with self.assertRaisesRegex(Failure, message) as raised:
                self.start(code).receive(seconds)
            self.assertNotIsInstance(raised.exception, CallFailed)
