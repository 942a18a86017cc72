"""Runs the code of docs/use/transactions.md with concurrent clients, while stores are killed."""

import contextlib
import itertools
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import tinykv_client as tkv
from tinykv_client import pack, unpack

from tests.cluster.cluster import ClusterTest

from .tools import Network, code_of, commits, is_gone, lose_answer, lose_request, wait_until

CLIENTS = 5
CITIES = ("Suzhou", "Bern")
OPTIONS = {"lock_ttl": 1, "timeout": 60}

page = code_of("transactions.md")


def test_the_room_is_overbooked_exactly_where_the_page_says_so(db):
    def lock_each(txn, room, guest):
        for key, _ in txn.scan(prefix=pack("booking", room)):
            txn.lock(key)
        page.book(txn, room, guest)

    def wait_for_room(txn, room, guest):
        txn.get_for_update(pack("room", room))
        page.book(txn, room, guest)

    weak, strong = ["snapshot"] * 4, ["serializable"] * 4
    cases = [(page.book, weak, 4), (lock_each, weak, 4), (wait_for_room, weak, 4)]
    cases += [(page.book, strong, 1), (page.book_with_guard, weak, 1)]
    cases += [(page.book, strong[:1] + weak[1:], 4), (page.book, weak[:1] + strong[1:], 1)]
    for room, (book, levels, expected) in enumerate(cases):
        for guest, txn in enumerate([db.transaction(isolation=level) for level in levels]):
            book(txn, room, guest)
            commits(txn)
        assert len(list(db.snapshot().scan(prefix=pack("booking", room)))) == expected, room


def test_run_once_finds_a_commit_whose_outcome_was_unknown(connect):
    def run(function):
        try:
            return db.run(function)
        except tkv.OutcomeUnknownError:
            network.rules.clear()
            raise

    db = connect(timeout=1)
    network = Network(db)
    network.once("KvPrewrite", lose_answer, then=lose_request)
    assert page.run_once(SimpleNamespace(run=run), "id", page.next_ticket) == 1
    assert (network.rules, db.get(pack("tickets"))) == ({}, b"1")


def test_paging_shows_each_lasting_key_once_and_stays_in_its_prefix(db):
    db.run(lambda txn: [txn.put(pack(name, n), "") for name in "abc" for n in range(6)])
    first, start = page.page_of(db.snapshot(), pack("b"), size=3)
    db.delete(first[0][0])
    db.put(pack("b", -1), "")
    second, end = page.page_of(db.snapshot(), pack("b"), start, size=3)
    assert ([unpack(key) for key, _ in first + second], end) == ([("b", n) for n in range(6)], None)
    assert page.page_of(db.snapshot(), pack("b"), pack("a"), 1)[0] == [(pack("b", -1), b"")]
    first, end = page.newest_page_of(db.snapshot(), pack("c"), size=3)
    db.run(lambda txn: [txn.delete(end), txn.put(pack("c", 6), "")])
    second, end = page.newest_page_of(db.snapshot(), pack("c"), end, size=3)
    assert ([unpack(key)[1] for key, _ in first + second], end) == ([5, 4, 3, 2, 1, 0], None)


def test_a_migration_misses_no_writer(db):
    def run_beside_writers(fill, start):
        txn = db.transaction()
        following = fill(txn, start)
        if waiting:
            db.run(page.move, waiting.pop(), "Bern")
        return following if commits(txn) else run_beside_writers(fill, start)

    movers = [300, 7, 120, 150, 5]
    waiting = movers.copy()
    db.run(lambda txn: [page.move(txn, user, "Suzhou") for user in range(250)])
    late = db.transaction()
    page.move(late, -1, "Bern")
    page.index_cities(SimpleNamespace(put=db.put, run=run_beside_writers))
    assert (commits(late), db.get(pack("schema"))) == (False, b"ready")
    indexed = [page.users_in(db.snapshot(), city) for city in CITIES]
    assert indexed == [sorted(set(range(250)) - set(movers)), sorted(movers)]


def test_the_keys_of_a_customer_are_neighbours(db):
    orders = [("bo", 1, 5), ("ann", 1, 7), ("bo", 2, 3)]
    assert [db.run(page.place_order, *order) for order in orders] == [-5, -7, -8]
    owners = [unpack(key)[1] for key, _ in db.snapshot().scan(prefix=pack("customer"))]
    assert owners == ["ann"] * 2 + ["bo"] * 3


def test_events_use_all_buckets_and_come_back_in_order(db):
    db.run(lambda txn: [page.add_event(txn, n, str(n)) for n in range(100)])
    buckets = {unpack(key)[1] for key, _ in db.snapshot().scan(prefix=pack("event"))}
    assert buckets == set(range(page.BUCKETS))
    assert list(page.events_from(db.snapshot(), 40)) == [(n, b"%d" % n) for n in range(40, 100)]


def test_the_parts_of_a_sum_lose_no_visit(db):
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(lambda name: db.run(page.count_visit, name), ["home"] * 40 + ["help"]))
    assert [page.visits_of(db.snapshot(), name) for name in ("home", "help", "none")] == [40, 1, 0]


class Clients:
    """In each round, all clients begin each recipe together, and record its results."""

    def __init__(self):
        self.rounds = 0
        self.must_stop = self._has_stopped = False
        self.names, self.tickets = [], []
        self._step = threading.Barrier(CLIENTS, timeout=120)
        self._end = threading.Barrier(CLIENTS, self._end_round, timeout=120)

    def resume(self):
        self.must_stop = self._has_stopped = False

    def work(self, db, lease, user):
        while not self._has_stopped:
            self._play(db, lease, user, self.rounds)
            self._end.wait()

    def _end_round(self):
        self.rounds += 1
        self._has_stopped = self.must_stop

    def _play(self, db, lease, user, number):
        def once(*call):
            self._step.wait()
            return page.run_once(db, uuid.uuid4(), *call)

        def sign(txn):
            txn.put(pack("signed", txn.timestamp), lease._candidate._identity())

        def count_in_pages(txn):
            pairs, start = page.page_of(txn, pack("name"), size=2)
            while start:
                more, start = page.page_of(txn, pack("name"), start, size=2)
                pairs += more
            return len(pairs)

        if once(page.register, number, str(user)):
            self.names.append((number, b"%d" % user))
        once(page.set_city, user % 2, CITIES[(user // 2 + number) % 2])
        once(page.book, number, user)
        once(page.change_room, user, number, "suite")
        self.tickets.append(once(page.next_ticket))
        assert once(count_in_pages) == number + 1
        with contextlib.suppress(tkv.OutcomeUnknownError, tkv.UnavailableError):
            page.lead(db, lease, sign)
            db.put(f"order/{number}/{user}", "")
            page.save_report(db, lambda orders: str(len(list(orders))))
            at, result = db.snapshot().get_many(["report/at", "report/result"]).values()
            assert len(list(db.snapshot(int(at)).scan(prefix="order/"))) == int(result)


class RecipesTest(ClusterTest):
    has_faults = False

    def test_the_recipes_hold_while_stores_are_killed(self):
        self.begin(store_flags=["--txn.keep-versions", "10s"])
        db, *others = [
            self.enterContext(tkv.Database(self.scheduler.address, **OPTIONS))
            for _ in range(1 + CLIENTS)
        ]
        users = [(one, one.lease("leader", ttl=0.5), user) for user, one in enumerate(others)]
        clients = Clients()
        history = self.play_while_a_store_is_killed(db, clients, users, "\\x06c")
        end = db.snapshot().timestamp
        wait_until(lambda: time.sleep(0.5) or is_gone(db, end))
        history += self.play_while_a_store_is_killed(db, clients, users, "\\x06e")
        self.assertGreater(len(self.objects("region", "list")), 1)
        db.run(self.check_results, clients)
        wait_until(lambda: page.lead(db, db.lease("leader", ttl=600), lambda _txn: None))
        self.check_history(history, clients.rounds)

    def play_while_a_store_is_killed(self, db, clients, users, bound):
        """Returns the commits. A hold keeps them, however slow the machine is."""

        def wait_for_round():
            goal = clients.rounds + 1
            wait_until(lambda: clients.rounds >= goal or any(one.done() for one in running))

        self.insist("gc", "hold", "test", "--ttl", "1h")
        stream = db.watch()
        clients.resume()
        with ThreadPoolExecutor(CLIENTS) as pool:
            running = [pool.submit(clients.work, *user) for user in users]
            try:
                wait_for_round()
                last = self.objects("region", "list")[-1]
                self.ctl("region", "split", last["region"], bound)
                victim = max(self.stores, key=lambda store: store.id() == last["leader"])
                victim.kill()
                wait_for_round()
                victim.start()
            finally:
                clients.must_stop = True
                for one in running:
                    one.result()
        history = list(iter(stream.poll, None))
        self.insist("gc", "release", "test")
        return history

    def check_results(self, data, clients):
        def pairs(name):
            return [(unpack(key)[1], value) for key, value in data.scan(prefix=pack(name))]

        calls = clients.rounds * CLIENTS
        self.assertEqual((pairs("name"), len(clients.names)), (clients.names, clients.rounds))
        indexed = [(user, city.encode()) for city in CITIES for user in page.users_in(data, city)]
        self.assertEqual((sorted(indexed), len(indexed)), (pairs("city"), 2))
        self.assertEqual(sorted(clients.tickets), list(range(1, calls + 1)))

    def check_history(self, history, rounds):
        """Each room has got three bookings, and only the holder of the lease has signed."""
        holder, rooms = None, []
        changes = (commit.changes.items() for commit in history)
        for key, value in itertools.chain.from_iterable(changes):
            if key == b"leader/holder":
                holder = value
            elif key.startswith(pack("signed")):
                self.assertEqual(value, holder)
            elif key.startswith(pack("booking")) and value is not None:
                rooms.append(unpack(key)[1])
        self.assertCountEqual(rooms, [*range(rounds), "suite"] * 3)
