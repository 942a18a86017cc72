"""Runs the code of docs/use/transactions.md with concurrent clients, while stores are killed."""

import contextlib
import itertools
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import tinykv_client as tkv
from tinykv_client import pack, unpack

from product.cluster_tests.cluster import ClusterTest

from .tools import ROOT, Network, commits, lose_answer, lose_request, python_blocks, wait_until

CLIENTS = 5
CITIES = ("Suzhou", "Bern")

page = SimpleNamespace()
exec("".join(python_blocks(ROOT / "docs/use/transactions.md")), vars(page))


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

    db = connect(timeout=1, isolation="serializable")
    network = Network(db)
    network.once("KvPrewrite", lose_answer, then=lose_request)
    assert page.run_once(SimpleNamespace(run=run), "id", page.next_ticket) == 1
    assert (network.rules, db.get(pack("tickets"))) == ({}, b"1")


class Clients:
    """In each round, all clients begin each recipe together, and record its results."""

    def __init__(self):
        self.rounds = 0
        self.must_stop = self._has_stopped = False
        self.names, self.tickets, self.jobs = [], [], []
        self._step = threading.Barrier(CLIENTS, timeout=120)
        self._end = threading.Barrier(CLIENTS, self._end_round, timeout=120)

    def work(self, address, user):
        with tkv.Database(address, isolation="serializable", lock_ttl=1) as db:
            lease = db.lease("leader", ttl=0.5)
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

        if once(page.register, number, str(user)):
            self.names.append((number, b"%d" % user))
        once(page.set_city, user % 2, CITIES[(user // 2 + number) % 2])
        once(page.book, number, user)
        once(page.change_room, user, number, "suite")
        self.tickets.append(once(page.next_ticket))
        once(page.submit, str(number * CLIENTS + user))
        self.jobs.append(once(lambda txn: int(page.take(txn))))
        with contextlib.suppress(tkv.OutcomeUnknownError, tkv.UnavailableError):
            page.lead(db, lease, sign)


class RecipesTest(ClusterTest):
    has_faults = False

    def test_the_recipes_hold_while_stores_are_killed(self):
        self.begin()
        self.wait_for_highest_level()
        address, clients = self.scheduler.address, Clients()

        def wait_for_round():
            goal = clients.rounds + 1
            wait_until(lambda: clients.rounds >= goal or any(one.done() for one in running))

        with tkv.Database(address, timeout=60) as db, ThreadPoolExecutor(CLIENTS) as pool:
            stream = db.watch()
            running = [pool.submit(clients.work, address, user) for user in range(CLIENTS)]
            try:
                for bound in ("\\x06c", "\\x06e"):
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
            self.assertGreater(len(self.objects("region", "list")), 1)
            self.check_results(db.snapshot(), clients)
            wait_until(lambda: page.lead(db, db.lease("leader", ttl=600), lambda _txn: None))
            self.check_history(stream, clients.rounds)

    def check_results(self, data, clients):
        def pairs(name):
            return [(unpack(key)[1], value) for key, value in data.scan(prefix=pack(name))]

        calls = clients.rounds * CLIENTS
        self.assertEqual((pairs("name"), len(clients.names)), (clients.names, clients.rounds))
        indexed = [(user, city.encode()) for city in CITIES for user in page.users_in(data, city)]
        self.assertEqual((sorted(indexed), len(indexed)), (pairs("city"), 2))
        self.assertEqual(sorted(clients.tickets), list(range(1, calls + 1)))
        self.assertEqual((sorted(clients.jobs), pairs("job")), (list(range(calls)), []))

    def check_history(self, stream, rounds):
        """Each room has got three bookings, and only the holder of the lease has signed."""
        holder, rooms = None, []
        changes = (commit.changes.items() for commit in iter(stream.poll, None))
        for key, value in itertools.chain.from_iterable(changes):
            if key == b"leader/holder":
                holder = value
            elif key.startswith(pack("signed")):
                self.assertEqual(value, holder)
            elif key.startswith(pack("booking")) and value is not None:
                rooms.append(unpack(key)[1])
        self.assertCountEqual(rooms, [*range(rounds), "suite"] * 3)
