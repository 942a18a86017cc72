"""Checks each call of a client on a cluster without faults. Every answer must be exact."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from tinykv.console import Failure

from ..harness import wait_for
from .driver import NONE, CallFailed, Driver, flat, paired, short

# Each check begins with these pairs. Transactions encode keys in groups of 8 bytes, and store long
# values apart from short ones.
PAIRS = {f"k{i}": f"v{i}" for i in range(10)} | {
    "k3\x00": "\x00\xff",
    "k5\xff\xff": "long" * 25_000,
    "k7345678": "eight",
}

# Regions begin at these keys. The last region stays empty.
SPLITS = ("k3", "k6", "m")

# The checks write no key outside of this range.
EVERYTHING = ("k", "l")

# Each scan has a start, an end and a limit. Some begin or end exactly where a region does.
SCANS = [
    (*EVERYTHING, 100),
    ("k1", "k8", 100),
    ("k1", "k8", 4),
    ("k3", "k6", 100),
    ("k3\x00", "k7345678", 100),
    ("k4", "k5", 100),
    ("k41", "k42", 100),
]

LOCK_TTL_MS = 200


@dataclass(frozen=True)
class Scene:
    """The drivers of a check. `first` and `second` belong to the client under test."""

    mode: str
    first: Driver
    second: Driver
    # Starts a driver of client-go, which can stop in the middle of a commit.
    connect_go: Callable[[], Driver]

    def reset(self) -> None:
        """Writes PAIRS, and deletes the other keys of the checks."""
        if self.mode == "raw":
            self.first("delete", "k-new")
            self.first("batch-put", *flat(PAIRS.items()))
        else:
            write(self.first, {**PAIRS, "k-new": None})

    def reader(self) -> Driver:
        """Returns a driver that sees the newest data."""
        if self.mode == "txn":
            self.second("begin")
        return self.second

    def expect_data(self, changes: dict[str, str | None]) -> None:
        """Checks that the data is PAIRS with these changes. None stands for a deleted key."""
        pairs = sorted(pair for pair in (PAIRS | changes).items() if pair[1] is not None)
        self.reader().expect(["scan", *EVERYTHING, 100], flat(pairs))


def stage(client: Driver, changes: dict[str, str | None], begin: str = "begin") -> None:
    """Begins a transaction with these changes."""
    client(begin)
    for key, value in changes.items():
        client(*(["delete", key] if value is None else ["put", key, value]))


def write(client: Driver, changes: dict[str, str | None], begin: str = "begin") -> None:
    """Commits a transaction with these changes."""
    stage(client, changes, begin)
    client("commit")


def abandon(client: Driver) -> None:
    """Removes the locks of a failed transaction. Clients that do so by themselves refuse this."""
    with contextlib.suppress(CallFailed):
        client("rollback")


def expect_refusal(client: Driver, reason: str) -> None:
    """Checks that a commit fails with an error that contains `reason`."""
    try:
        client("commit")
    except CallFailed as failure:
        if reason not in failure.error.lower():
            raise Failure(f"the error should contain '{reason}': {failure}") from None
        abandon(client)
        return
    raise Failure(f"a commit succeeded, but it should have failed with '{reason}'")


def within(start: str, end: str) -> list[tuple[str, str]]:
    """Returns the sorted pairs of a range."""
    return sorted(pair for pair in PAIRS.items() if start <= pair[0] < end)


def gets(scene: Scene) -> None:
    client = scene.reader()
    for key in [*PAIRS, "k-new"]:
        client.expect(["get", key], [PAIRS.get(key, NONE)])
    found = sorted(paired(client("batch-get", "k-new", *PAIRS)))
    if found != sorted(PAIRS.items()):
        raise Failure(f"batch-get of all keys returned {short(*flat(found))}")


def scans(scene: Scene) -> None:
    for start, end, limit in SCANS:
        scene.reader().expect(["scan", start, end, limit], flat(within(start, end)[:limit]))


def scans_without_end(scene: Scene) -> None:
    scene.reader().expect(["scan", "k2", NONE, 100], flat(within("k2", "l")))


def reverse_scans(scene: Scene) -> None:
    for start, end, limit in [*SCANS, ("k2", "z", 100)]:
        wanted = flat(within(start, end)[::-1][:limit])
        scene.reader().expect(["scan-reverse", start, end, limit], wanted)


def scans_of_keys(scene: Scene) -> None:
    for start, end, limit in SCANS:
        wanted = [key for key, _ in within(start, end)[:limit]]
        scene.reader().expect(["scan-keys", start, end, limit], wanted)


def raw_writes(scene: Scene) -> None:
    scene.first("put", "k-new", "1")
    scene.first("put", "k1", "2")
    scene.first("delete", "k4")
    scene.first("batch-delete", "k0", "k5", "k55", "k9")
    scene.expect_data({"k-new": "1", "k1": "2"} | dict.fromkeys(["k4", "k0", "k5", "k9"]))


def range_deletes(scene: Scene) -> None:
    scene.first("delete-range", "k2", "k7")
    scene.expect_data({key: None for key, _ in within("k2", "k7")})


def swaps(scene: Scene) -> None:
    scene.first.expect(["swap", "k1", "other", "1"], ["false", "v1"])
    scene.first.expect(["swap", "k2", NONE, "2"], ["false", "v2"])
    scene.first.expect(["swap", "k-new", "other", "3"], ["false", NONE])
    scene.first.expect(["swap", "k-new", NONE, "4"], ["true", NONE])
    scene.first.expect(["swap", "k8", "v8", "5"], ["true", "v8"])
    scene.expect_data({"k-new": "4", "k8": "5"})


def times_to_live(scene: Scene) -> None:
    client = scene.first
    client("put-ttl", "k1", "stays", 1000)
    client("put-ttl", "k4", "renewed", 1)
    client("put", "k4", "forever")
    client("put-ttl", "k8", "expires", 1)
    [left] = client("ttl", "k1")
    if not left.isdigit() or not 800 <= int(left) <= 1000:
        raise Failure(f"the time to live is {left} instead of almost 1000")
    client.expect(["ttl", "k4"], ["0"])
    wait_for("a key with a time to live of 1 s expires", lambda: client("get", "k8") == [NONE])
    client.expect(["ttl", "k8"], [NONE])
    scene.expect_data({"k1": "stays", "k4": "forever", "k8": None})


def checksums(scene: Scene) -> None:
    for start, end in (("k1", "k5"), ("k6", "l")):
        texts = [key + value for key, value in within(start, end)]
        combined = 0
        for text in texts:
            combined ^= crc64(text)
        wanted = (combined, len(texts), sum(map(len, texts)))
        scene.first.expect(["checksum", start, end], [str(number) for number in wanted])


def crc64(text: str) -> int:
    """Returns the checksum CRC-64/XZ, which TiKV uses."""
    crc = ones = 2**64 - 1
    for character in text:
        crc ^= ord(character)
        for _ in range(8):
            crc = (crc >> 1) ^ (0xC96C5795D7870F42 if crc & 1 else 0)
    return crc ^ ones


def snapshots(scene: Scene) -> None:
    changes = {"k-new": "1", "k4": None, "k9": "2"}
    before = scene.reader()
    write(scene.first, changes)
    before.expect(["get", "k9"], ["v9"])
    before.expect(["scan", *EVERYTHING, 100], flat(within(*EVERYTHING)))
    scene.expect_data(changes)


def conflicts(scene: Scene) -> None:
    stage(scene.first, {"k1": "loser", "k9": "loser"})
    write(scene.second, {"k9": "winner"})
    expect_refusal(scene.first, "conflict")
    wait_for_data(scene, {"k9": "winner"})


def inserts(scene: Scene) -> None:
    write(scene.first, {"k4": None})
    scene.first("begin")
    scene.first("insert", "k-new", "1")
    scene.first("insert", "k4", "2")
    scene.first("commit")
    stage(scene.first, {"k1": "loser"})
    scene.first("insert", "k9", "loser")
    expect_refusal(scene.first, "exist")
    wait_for_data(scene, {"k-new": "1", "k4": "2"})


def locked_keys(scene: Scene) -> None:
    stage(scene.first, {"k1": "1"})
    scene.first("lock", "k4")
    scene.first("commit")
    stage(scene.first, {"k2": "loser"})
    scene.first("lock", "k9")
    write(scene.second, {"k9": "winner"})
    expect_refusal(scene.first, "conflict")
    wait_for_data(scene, {"k1": "1", "k9": "winner"})


def one_phase_commits(scene: Scene) -> None:
    """The drivers report an error if the commit has needed two phases."""
    changes = {"k0": "1", "k1": None}
    write(scene.first, changes, "begin-one-phase")
    scene.expect_data(changes)


def async_commits(scene: Scene) -> None:
    """The driver for Go reports an error if the commit has needed two phases."""
    changes = {"k1": "1", "k9": "2"}
    write(scene.first, changes, "begin-async")
    wait_for_data(scene, changes)


def pessimistic_commits(scene: Scene) -> None:
    """Checks that earlier writes are no conflict, that readers pass, and that a rollback unlocks."""
    changes = {"k1": "1", "k9": "2"}
    for end in ("rollback", "commit"):
        scene.first("begin-pessimistic")
        write(scene.second, {"k9": end})
        scene.first("lock", "k4", *changes)
        scene.expect_data({"k9": end})
        for key, value in changes.items():
            scene.first("put", key, value)
        scene.first(end)
    wait_for_data(scene, changes)


def passing_readers(scene: Scene) -> None:
    """Checks that reads return the old values while a transaction stays between its phases."""
    writer = scene.connect_go()
    changes = {"k1": "1", "k9": "2"}
    stage(writer, changes)
    writer("prewrite", "k1", 600_000)
    gets(scene)
    scene.expect_data({})
    writer("commit-primary")
    scene.second.expect(["get", "k9"], ["v9"])
    wait_for_data(scene, changes)


def dead_clients(scene: Scene) -> None:
    """Kills a client before and after the commit of its primary key. Readers must clean up."""
    for reader in (["get", "k9"], ["batch-get", "k9"], ["scan", "k9", "l", 1]):
        for is_committed in (False, True):
            scene.reset()
            changes = {"k1": "1", "k4": None, "k9": "2"}
            writer = scene.connect_go()
            stage(writer, changes)
            writer("prewrite", "k1", LOCK_TTL_MS)
            if is_committed:
                writer("commit-primary")
            writer.kill()
            value = "2" if is_committed else "v9"
            wanted = [value] if reader[0] == "get" else ["k9", value]
            retry(lambda: scene.reader().expect(reader, wanted))
            wait_for_data(scene, changes if is_committed else {})
            # A fast reader passes the locks before they expire. The next writer would meet them.
            time.sleep(2 * LOCK_TTL_MS / 1000)


def dead_async_clients(scene: Scene) -> None:
    """Kills a client after it has locked all keys with async commit. Readers must see its writes."""
    changes = {"k1": "1", "k4": None, "k9": "2"}
    writer = scene.connect_go()
    stage(writer, changes, "begin-async")
    writer("prewrite", "k1", LOCK_TTL_MS)
    writer.kill()
    wait_for_data(scene, changes)


def live_primary_locks(scene: Scene) -> None:
    read_during_commit(scene, "k1")


def live_secondary_locks(scene: Scene) -> None:
    read_during_commit(scene, "k9")


def read_during_commit(scene: Scene, key: str) -> None:
    """Checks that a reader does not roll back a transaction that has sent a heartbeat."""
    writer = scene.connect_go()
    changes = {"k1": "1", "k9": "2"}
    stage(writer, changes)
    writer("prewrite", "k1", LOCK_TTL_MS)
    writer.expect(["heartbeat", 100_000], ["100000"])
    time.sleep(2 * LOCK_TTL_MS / 1000)
    reader = scene.reader()
    reader.send("get", key)
    time.sleep(0.5)  # Lets the reader find the lock. If it comes later, the check still passes.
    writer("commit-primary")
    with contextlib.suppress(CallFailed):  # The reader may have given up waiting.
        if (found := reader.receive()) != [PAIRS[key]]:
            raise Failure(f"a snapshot from before a commit contains {short(*found)}")
    wait_for_data(scene, changes)


def wait_for_data(scene: Scene, changes: dict[str, str | None]) -> None:
    """Does the same as Scene.expect_data(), but some clients give up before old locks expire."""
    retry(lambda: scene.expect_data(changes))


def retry(action: Callable[[], None], attempts: int = 10) -> None:
    """Repeats an action while the client reports an error. A wrong answer fails at once."""
    for _ in range(attempts - 1):
        with contextlib.suppress(CallFailed):
            return action()
        time.sleep(1)
    return action()


Check = Callable[[Scene], None]

READS: Sequence[Check] = (gets, scans, scans_without_end, reverse_scans, scans_of_keys)
CHECKS: dict[str, Sequence[Check]] = {
    "raw": (*READS, raw_writes, range_deletes, swaps, times_to_live, checksums),
    "txn": (
        *READS,
        snapshots,
        conflicts,
        inserts,
        locked_keys,
        one_phase_commits,
        async_commits,
        pessimistic_commits,
        passing_readers,
        dead_clients,
        dead_async_clients,
        live_primary_locks,
        live_secondary_locks,
    ),
}


def run(check: Check, scene: Scene, attempts: int) -> None:
    """Runs a check on fresh data until it passes. Errors: the Failure of the last attempt."""
    for attempt in range(1, attempts + 1):
        try:
            scene.reset()
            if attempt > 1:
                scene.reader()("batch-get", *PAIRS)  # Updates the reader's cache of regions.
            return check(scene)
        except Failure as failure:
            if attempt == attempts:
                name = check.__name__.replace("_", " ")
                raise Failure(f"{name}: {failure}", failure.details) from None
