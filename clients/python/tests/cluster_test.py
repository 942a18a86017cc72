"""Tests the client on servers with disks: while they fail, and with TLS and tokens."""

import asyncio
import contextlib
import hashlib
import itertools
import json
import random
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import tinykv_client as tkv

from tests.cluster.cluster import ClusterTest
from tinykv import history
from tinykv.cluster import security
from tinykv.workspace import here

from .tools import Network, lose_answer, lose_request, wait_until

GROUPS = "aimz"  # Regions will begin at these keys.


class Appends:
    """Runs transactions that read lists and append to them, and records the history."""

    def __init__(self):
        self.events = []
        self.commits = {"thread": 0, "task": 0}
        self.stop = threading.Event()
        self._numbers = itertools.count(1)

    def in_thread(self, db, draw):
        while not self.stop.wait(0.03):
            with self._recorded("thread", draw) as (steps, is_pessimistic), db.transaction() as txn:
                read = txn.get_for_update if is_pessimistic else txn.get
                for step in steps:
                    self._apply(txn, step, read(step[1]))

    async def in_task(self, db, draw):
        while not self.stop.is_set():
            await asyncio.sleep(0.03)
            with self._recorded("task", draw) as (steps, is_pessimistic):
                async with db.transaction() as txn:
                    read = txn.get_for_update if is_pessimistic else txn.get
                    for step in steps:
                        self._apply(txn, step, await read(step[1]))

    def wait_for_progress(self):
        goals = {kind: count + 15 for kind, count in self.commits.items()}
        wait_until(lambda: all(self.commits[kind] >= goal for kind, goal in goals.items()))

    def elements(self, outcome):
        events = [event for event in self.events if event["type"] == outcome]
        return {step[2] for event in events for step in event["value"] if step[0] == "append"}

    @staticmethod
    def _apply(txn, step, value):
        elements = json.loads(value or "[]")
        if step[0] == "r":
            step[2] = elements
        else:
            txn.put(step[1], json.dumps([*elements, step[2]]))

    @contextlib.contextmanager
    def _recorded(self, kind, draw):
        process = next(self._numbers)
        keys = [f"{draw.choice(GROUPS)}{process // 300}-{draw.randrange(2)}" for _ in range(3)]
        steps = [
            ["append", key, next(self._numbers)] if draw.random() < 0.6 else ["r", key, None]
            for key in keys[: draw.randint(1, 3)]
        ]
        event = {"process": process, "f": "txn"}
        self.events.append(event | {"type": "invoke", "value": [list(step) for step in steps]})
        try:
            yield steps, draw.random() < 0.3
        except tkv.OutcomeUnknownError:
            outcome = "info"
        except (tkv.ConflictError, tkv.UnavailableError):
            outcome = "fail"
        else:
            outcome = "ok"
            self.commits[kind] += 1
        if outcome != "ok":
            steps = [step if step[0] == "append" else ["r", step[1], None] for step in steps]
        self.events.append(event | {"type": outcome, "value": steps})


class FaultsTest(ClusterTest):
    def test_the_history_of_a_bad_day_has_snapshot_isolation(self):
        self.begin(schedulers=3)
        load, options = Appends(), {"lock_ttl": 1, "isolation": "snapshot"}

        async def run_tasks():
            async with tkv.AsyncDatabase(self.stores[0].address, **options) as db:
                await asyncio.gather(*(load.in_task(db, random.Random(n)) for n in range(4)))

        # This client gives up early, so that some of its outcomes are unknown.
        hasty = tkv.Database(self.schedulers[1].address, timeout=0.5, **options)
        with tkv.Database(self.scheduler.address, **options) as db, hasty:
            db.delete("a")  # begin() has written it.
            stream = db.watch()
            with ThreadPoolExecutor(5) as pool:
                clients = [pool.submit(asyncio.run, run_tasks())]
                for number, one in enumerate([db, db, hasty, hasty]):
                    clients.append(pool.submit(load.in_thread, one, random.Random(10 + number)))
                try:
                    self.cause_faults(load)
                finally:
                    load.stop.set()
                    for client in clients:
                        client.result()
            lists = dict(db.snapshot().scan())
            replayed = {}
            for commit in iter(stream.poll, None):
                replayed |= commit.changes
        self.assertEqual(replayed, lists)
        found = [element for value in lists.values() for element in json.loads(value)]
        self.assertEqual(len(found), len(set(found)))
        self.assertEqual(set(found) - load.elements("info"), load.elements("ok"))
        for scheduler in self.schedulers:
            scheduler.kill()
        with tkv.Database(self.addresses()) as db:  # The stores tell it the regions.
            self.assertEqual(list(db.raw.scan()), [])
        for store in self.stores:
            store.kill()
        self.check_with_adya(load.events)

    def test_a_request_before_the_first_store_waits_for_it(self):
        self.begin_scheduler()
        self.insist("--address", self.scheduler.address, "tso")
        with tkv.Database(self.scheduler.address, timeout=5) as db:
            pytest.raises(tkv.UnavailableError, db.raw.get, "a").match("there is no store yet")
        with tkv.Database(self.scheduler.address, timeout=120) as db, ThreadPoolExecutor() as pool:
            put = pool.submit(db.put, "a", "1")
            self.add_store()
            put.result()
            self.assertEqual(db.get("a"), b"1")

    def cause_faults(self, load):
        load.wait_for_progress()
        self.split(*GROUPS[1:])
        load.wait_for_progress()
        for find in (self.leading_store, self.leading_scheduler):
            victim = find()
            victim.kill()
            load.wait_for_progress()
            victim.start()
            self.insist("doctor")
            victim = find()
            victim.process.send_signal(signal.SIGSTOP)
            load.wait_for_progress()
            victim.process.send_signal(signal.SIGCONT)

    def leading_store(self):
        leader = self.objects("region", "list")[0]["leader"]
        return next((store for store in self.stores if store.id() == leader), self.stores[0])

    def leading_scheduler(self):
        with tkv.Database(self.addresses()) as db:
            db.snapshot()
            leader = db._connection.cluster().scheduler._leader
        return next(one for one in self.schedulers if one.address == leader)

    def check_with_adya(self, events):
        file = self.root / "history.jsonl"
        lines = [json.dumps({"index": index} | event) for index, event in enumerate(events)]
        file.write_text("\n".join(lines) + "\n")
        try:
            [verdict] = history.check(here(), file)
        except history.Unavailable as reason:
            self.skipTest(str(reason))
        history.show(verdict)
        self.assertEqual(verdict.status, history.YES, verdict.explanation[:3000])


class SecurityTest(ClusterTest):
    def test_certificates_and_tokens_name_the_user(self):
        folder = self.root / "tls"
        settings = security.create(folder, 4) | {"--security.require-client-certificate": "false"}
        with (folder / "users").open("a") as users:
            users.write(f"shop write {hashlib.sha256(b'the-token').hexdigest()}\n")
        flags = [word for pair in settings.items() for word in pair]
        self.begin_scheduler(flags=flags)
        self.add_store(*flags)

        def connect(user=None, kind=tkv.Database, **options):
            files = [folder / f"{user}.crt", folder / f"{user}.key"] if user else []
            return kind(self.scheduler.address, tls=tkv.Tls(folder / "ca.crt", *files), **options)

        async def write_twice(db):
            async with db:
                await asyncio.gather(db.put("a", "1"), db.put("b", "1"))

        asyncio.run(write_twice(connect(kind=tkv.AsyncDatabase, token="the-token\n")))
        with pytest.raises(tkv.AccessDeniedError):
            asyncio.run(write_twice(connect("reader", tkv.AsyncDatabase)))
        with connect("reader") as reader, connect("writer", timeout=2) as writer:
            pytest.raises(tkv.AccessDeniedError, reader.put, "a", "2")
            pytest.raises(tkv.AccessDeniedError, reader.raw.put, "a", "2")
            pytest.raises(tkv.AccessDeniedError, writer.snapshot().keep)
            # The writer dies after its first batch. A reader can end the locks of the second.
            Network(writer).once("KvCommit", lose_answer, then=lose_request)
            with pytest.raises(tkv.OutcomeUnknownError), writer.transaction() as txn:
                txn.put("a", bytes(300_000))
                txn.put("b", "2")
            self.assertEqual(reader.get("b"), b"2")
        with connect(token="another") as stranger:
            pytest.raises(tkv.AccessDeniedError, stranger.get, "a")
        with tkv.Database(self.scheduler.address) as plain:
            pytest.raises(tkv.UnavailableError, plain.get, "a").match("TLS")
