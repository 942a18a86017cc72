"""Runs the manual's queue, sessions, consumer and web service as applications would."""

import contextlib
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
import tinykv_client as tkv
from tinykv_client import pack, unpack

from tests.cluster.cluster import ClusterTest

from .tools import code_of, is_gone, wait_until, web_service

TestClient = pytest.importorskip("fastapi.testclient").TestClient
page = code_of("background-work.md")


def notes_of(web, token):
    notes, start = [], 1
    while start:
        found = web.get("/notes", params={"start": start}, headers=token).raise_for_status().json()
        notes, start = notes + found["notes"], found["next"]
    return {note["number"]: note["text"] for note in notes}, len(notes)


def test_the_web_service_acknowledges_only_what_it_has_written(db, address, capsys):
    def add_note(text):
        return web.post("/notes", json={"text": text}, headers=token).json()["number"], text

    with TestClient(web_service(address).app) as web, ThreadPoolExecutor(5) as pool:
        answers = list(pool.map(lambda _: web.post("/users", json={"name": "ann"}), range(5)))
        answers.sort(key=lambda answer: answer.status_code)
        assert [answer.status_code for answer in answers] == [200, 409, 409, 409, 409]
        token = answers[0].json()
        written = dict(pool.map(add_note, map(str, range(20))))
        assert notes_of(web, token) == (written, 20)
        assert notes_of(web, web.post("/users", json={"name": "an"}).json()) == ({}, 0)
        wait_until(lambda: not list(tkv.Queue(db, "mail").scan(db.snapshot())))
        assert web.delete("/session", headers=token).status_code == 200
        assert web.get("/notes", headers=token).status_code == 401
        assert web.post("/notes", json={"text": ""}, headers=token).status_code == 401
    assert set(capsys.readouterr().out.splitlines()) == {"Welcome, ann", "Welcome, an"}


class Shop:
    """Its clients pause between their steps, and count the steps that have succeeded."""

    def __init__(self, connect, web):
        self.stop = threading.Event()
        self.steps = dict.fromkeys(["order", "abandon", "visit", "browse"], 0)
        self.jobs, self.names, self.notes = {}, [], {}
        self._connect, self._web = connect, web
        self._numbers = itertools.count()

    def repeat(self, step):
        db = self._connect()
        while not self.stop.wait(random.uniform(0.2, 0.8)):
            try:
                getattr(self, step)(db)
                self.steps[step] += 1
            except (tkv.OutcomeUnknownError, tkv.UnavailableError, tkv.ConflictError):
                pass
            except tkv.RefusedError as error:  # A slow machine can outlast the old versions.
                assert error.code is tkv.Refusal.WRONG_STATE

    def order(self, db):
        def place(txn):
            job = page.place_order(txn, tkv.Queue(db, "orders"), number, str(number))
            time.sleep(random.uniform(0, 0.5))  # The commits come in another order.
            return job

        number = next(self._numbers)
        self.jobs[db.run(place)] = b"%d" % number

    def abandon(self, db):
        """Acts like a worker that dies, at most twice with each job."""
        queue = tkv.Queue(db, "orders")
        if (job := queue.take(claim=0.5)) and job.attempts > 2:
            db.run(page.save_result, queue, job, job.payload)

    def visit(self, db):
        def note_time(txn, function, *args):
            return function(txn, sessions, *args, ttl=0.5), txn.time

        sessions, ttl = tkv.ExpiringKeys(db, "visits"), timedelta(seconds=0.5)
        token, used = db.run(note_time, page.log_in, "ann")
        for _ in range(2):
            time.sleep(random.uniform(0.2, 0.7))
            user, now = db.run(note_time, page.user_of, token)
            assert user == (b"ann" if now < used + ttl else None)
            used = now if user and now > used + ttl / 10 else used
        if user:
            db.run(page.log_out, sessions, token)
            assert db.run(page.user_of, sessions, token) is None

    def browse(self, _db):
        name = f"user-{next(self._numbers) // 8}"
        answer = self._web.post("/users", json={"name": name})
        assert answer.status_code in (200, 409, 503)
        if answer.status_code == 200:
            self.names.append(name)
            note = self._web.post("/notes", json={"text": name}, headers=answer.json())
            assert note.status_code in (200, 503)
            if note.status_code == 200:
                self.notes[name] = answer.json()

    def work(self):
        db = self._connect()
        page.work(db, tkv.Queue(db, "orders"), lambda payload: payload, self.stop, claim=5)

    def sweep(self):
        page.sweep(tkv.ExpiringKeys(self._connect(), "visits"), self.stop, seconds=1)

    def follow(self):
        page.follow(self._connect(), "copy", pack("order"), self.apply, self.rebuild, self.stop)

    @staticmethod
    def apply(txn, changes):
        page.copy_changes(txn, changes)
        txn.add("copied", len(changes))

    @staticmethod
    def rebuild(txn, pairs):
        page.copy_all(txn, pairs := list(pairs))
        txn.put("copied", str(len(pairs)))


class BackgroundTest(ClusterTest):
    has_faults = False

    def connect(self):
        options = {"lock_ttl": 1, "timeout": 60}
        return self.enterContext(tkv.Database(self.scheduler.address, **options))

    def test_the_recipes_outlast_old_versions_and_a_killed_store(self):
        self.begin(store_flags=["--txn.keep-versions", "10s"])
        db = self.connect()
        self.ctl("region", "split", self.objects("region", "list")[0]["region"], "\\x06t")
        web = self.enterContext(TestClient(web_service(self.scheduler.address).app))
        shop = Shop(self.connect, web)
        with self.running(shop) as wait_for_progress:
            wait_for_progress()
            leader = self.objects("region", "list")[-1]["leader"]
            victim = max(self.stores, key=lambda store: store.id() == leader)
            killed = db.snapshot().timestamp
            victim.kill()
            wait_for_progress()
            victim.start()
            wait_until(lambda: time.sleep(0.5) or is_gone(db, killed))
            wait_for_progress()
        self.insist("gc", "hold", "checks", "--ttl", "1h")
        self.check_orders(db, shop)
        self.check_sessions(db)
        self.assertEqual(len(shop.names), len(set(shop.names)))
        self.assertTrue(shop.notes)
        for name, token in shop.notes.items():
            self.assertEqual(notes_of(web, token), ({1: name}, 1))
        wait_until(lambda: not list(tkv.Queue(db, "mail").scan(db.snapshot())))

    @contextlib.contextmanager
    def running(self, shop):
        def wait_for_progress():
            def has_progress():
                is_done = all(shop.steps[step] >= goal for step, goal in goals.items())
                return is_done or any(client.done() for client in clients)

            goals = {step: count + 3 for step, count in shop.steps.items()}
            wait_until(has_progress)

        with ThreadPoolExecutor(20) as pool:
            clients = [pool.submit(shop.repeat, step) for step in [*shop.steps] * 2]
            clients += map(pool.submit, [shop.work, shop.sweep, shop.follow] * 2)
            try:
                yield wait_for_progress
            finally:
                shop.stop.set()
                for client in clients:
                    client.result()

    def check_orders(self, db, shop):
        def pairs(name):
            return {unpack(key)[1]: value for key, value in db.snapshot().scan(prefix=pack(name))}

        queue = tkv.Queue(db, "orders")
        while list(queue.scan(db.snapshot())):
            job = queue.take(wait=60)
            db.run(page.save_result, queue, job, job.payload)
        orders, results = pairs("order"), pairs("result")
        self.assertCountEqual(results.values(), orders.values())
        self.assertLessEqual(shop.jobs.items(), results.items())
        page.catch_up(db, "copy", pack("order"), shop.apply, shop.rebuild, threading.Event())
        self.assertEqual(pairs("copy"), {pack("order", key): orders[key] for key in orders})
        self.assertEqual(int(db.get("copied")), len(orders))

    def check_sessions(self, db):
        sessions = tkv.ExpiringKeys(db, "visits")
        wait_until(lambda: not list(sessions.scan(db.snapshot())))
        sessions.sweep()
        self.assertEqual(list(db.snapshot().scan(prefix=pack("tinykv.expiring", b"visits"))), [])
