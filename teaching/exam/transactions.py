"""Draws random transactions and requests, and lets a real store answer them.

The rules that this file knows only choose among the requests, and name the reasons.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import product
from random import Random

from .pages import Values, either, table, tables
from .store import Call, Store

KEYS = "abc"
LATE = 100  # This timestamp is after all others of the question "versions".


@dataclass(frozen=True)
class Record:
    """A transaction has left this at a key: a put, a delete, a rollback or a lock."""

    key: str
    at: int
    kind: str
    start: int
    value: int | None = None

    @property
    def is_commit(self) -> bool:
        return self.kind in ("put", "delete")

    def __str__(self) -> str:
        return (
            f"the lock of {self.start}" if self.kind == "lock" else f"the {self.kind} at {self.at}"
        )

    def write(self, store: Store) -> None:
        """Sends the requests that leave this record."""
        store.prewrite(self.start, self.key, {self.key: self.value})
        if self.is_commit:
            store.commit(self.start, self.at, self.key)
        elif self.kind == "rollback":
            store.roll_back(self.start, self.key)


def drawn_records(random: Random) -> tuple[list[Record], list[int]]:
    """Returns the records of nine transactions, and timestamps that none of them has."""
    free, records = sorted(random.sample(range(10, LATE), 32)), []
    for key, count in zip(random.sample(KEYS, 3), (3, 2, 2), strict=True):
        times = sorted(random.sample(free[:-4], 2 * count))
        free = [at for at in free if at not in times]
        for start, end in zip(times[::2], times[1::2], strict=True):
            kind = random.choice(["put", "put", "put", "delete", "rollback"])
            value = None if kind == "delete" else random.randrange(100, 1000, 10)
            records.append(Record(key, start if kind == "rollback" else end, kind, start, value))
    for key in sorted(random.sample(KEYS, 2)):
        newest = max(one.at for one in records if one.key == key)
        start = random.choice([at for at in free if at > newest][:-1])
        free.remove(start)
        records.append(Record(key, start, "lock", start, random.randrange(100, 1000, 10)))
    return records, free


def deciding(request: str, at: int, records: Sequence[Record]) -> tuple[str, list[Record]]:
    """Returns the reason for an answer, and which of the key's records decide it."""
    locks = [one for one in records if one.kind == "lock"]
    if request == "get":
        if locks and locks[0].start < at:
            return "blocked", locks
        seen = [one for one in records if one.is_commit and one.at < at][-1:]
        if not seen or seen[0].kind == "delete":
            return "deleted" if seen else "too_early", seen
        passed = [one for one in records if one.at > seen[0].at and one.start < at]
        return "passes" if passed else "version", seen
    if own := [one for one in records if one.start == at]:
        return f"{request}_own_{'commit' if own[0].is_commit else own[0].kind}", own
    if newer := [one for one in records if one.is_commit and one.at > at]:
        return "newer", newer
    return "held" if locks else "free", locks


def answered(call: Call, records: Sequence[Record], request: str, key: str, at: int) -> list[str]:
    """Returns the text of a request, and the answer of a store that has only `records`."""
    store = Store(call)
    for record in records:
        record.write(store)
    own = next((one for one in records if one.start == at), None)
    if request == "get":
        return [f"get {key} at {at}", store.get(key, at)]
    if request == "prewrite":
        answer = store.prewrite(at, key, {key: own.value if own else 1})
        return [f"prewrite {key} by transaction {at}", answer]
    end = own.at if own and own.is_commit else LATE
    return [f"commit {key} at {end} by transaction {at}", store.commit(at, end, key)]


def versions(random: Random, call: Call) -> Values | None:
    """Asks for the answers to reads and writes of keys with versions, rollbacks and locks."""
    records, free = drawn_records(random)
    of_key = {key: [one for one in records if one.key == key] for key in KEYS}
    used = [(one.key, one.start) for one in records]
    unused = list(product(KEYS, free))
    rows = []
    for request, places, count in (
        ("get", unused, 3),
        ("prewrite", unused + used, 2),
        ("commit", used, 1),
    ):
        by_reason: dict[str, list[tuple[str, int]]] = {}
        for key, at in places:
            by_reason.setdefault(deciding(request, at, of_key[key])[0], []).append((key, at))
        if len(by_reason) < 3:
            return None
        for reason in random.sample(list(by_reason), count):
            key, at = random.choice(by_reason[reason])
            decider = either(deciding(request, at, of_key[key])[1]) or "nothing"
            rows.append([*answered(call, of_key[key], request, key, at), decider, f"$why_{reason}"])
    shown = []
    for one in sorted(records, key=lambda one: (one.key, -one.at)):
        what = f"{one.kind} {one.value}" if one.kind == "put" else one.kind
        place = one.key if one.kind == "lock" else f"{one.key} @ {one.at}"
        shown.append(
            [place, f"lock, to put {one.value}" if one.kind == "lock" else what, one.start]
        )
    return {
        "records": table(["key @ timestamp", "write record or lock", "transaction"], *shown),
        **tables(["request"], ["answer", "what decides"], random.sample(rows, len(rows))),
    }


def locks(random: Random, call: Call) -> Values:
    """Asks what a reader does about the locks of five transactions, and about two late requests."""
    ended = ["committed", "committed_later", "rolled_back"]
    # Three of the four others include two that look alike, and differ only in the lock's age.
    cases = random.sample(ended, 2) + random.sample(["expired", "alive", "missing", "awaited"], 3)
    random.shuffle(cases)
    store, reader = Store(call), random.randrange(500, 600, 10)
    now = reader + random.randrange(40, 100, 10)
    starts, values = random.sample(range(100, 400, 10), 5), random.sample(range(11, 100), 10)
    old = dict(zip("abcde", values, strict=False))
    store.prewrite(1, "a", old)
    store.commit(1, 2, *old)
    given, rows, late = [], [], []
    for key, primary, case, start in zip(old, "vwxyz", cases, starts, strict=True):
        is_young = random.random() < 0.5 if case in ended else case in ("alive", "awaited")
        new, ttl = (
            values.pop(),
            now - start + random.randrange(10, 40, 10) * (1 if is_young else -1),
        )
        is_locked = case not in ("missing", "awaited")
        store.prewrite(start, primary, {key: new, primary: new} if is_locked else {key: new}, ttl)
        there = f"locked by transaction {start}" if is_locked else "no lock and no record"
        if case == "rolled_back":
            store.roll_back(start, primary)
            there = f"a rollback record of transaction {start}"
        elif case in ended:
            at = reader + random.randrange(5, 40, 5) * (-1 if case == "committed" else 1)
            store.commit(start, at, primary)
            there = f"transaction {start} committed it at {at}"
        given.append([key, old[key], start, new, ttl, f"{primary}: {there}"])
        status = store.resolve(start, primary, ttl, now)
        rows.append([key, status, store.get(key, reader), f"$why_{case}"])
        if case in ("expired", "alive"):
            text = f"commit {primary} at {now + 10} by transaction {start}"
            late.append([text, store.commit(start, now + 10, primary), f"$why_late_{case}"])
        elif not is_locked:
            answer = store.prewrite(start, primary, {primary: new}, ttl)
            late.append([f"prewrite {primary} by transaction {start}", answer, f"$why_late_{case}"])
    headings = ["key", "old value", "lock's transaction", "new value", "ttl", "primary key"]
    return {
        **{"reader": reader, "now": now, "locks": table(headings, *given)},
        "shapes": [[row[1] == "running" for row in rows]],
        **tables(["key"], ["answer to the status check", "answer to the second get"], rows),
        **tables(["request"], ["answer", "why"], random.sample(late, 2), "late_"),
    }


QUESTIONS = {one.__name__: one for one in (versions, locks)}
