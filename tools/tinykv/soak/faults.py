"""The faults. Each one breaks something, checks that the other stores serve, and repairs it.

When the function of a fault begins, all servers work, and all regions have a leader and peers that
have caught up. When it ends, everything is repaired, but some stores may still be catching up. It
returns a description of what it has broken.

In stage 2, one store is the leader. Later, most stores lead a region: then "the leader" is a random
one of them, and "a follower" is any other store. From then on, there are schedulers, too, of which
one leads.
"""

from __future__ import annotations

import random
import signal
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from ..cluster.leader import regions
from .arena import FELT_SECONDS_MAX, Arena
from .cluster import WHOLE_SECONDS_MAX
from .disk import SCHEDULER_FREE_BYTES_WHEN_FULL
from .goals import Goals
from .health import leading_stores
from .regions import members_of
from .servers import Server

# Stage 2 has no scheduler. Hand-outs lack the command doctor, which needs a scheduler, too.
SCHEDULER, DOCTOR = "scheduler", "doctor"

type Inject = Callable[[Arena], str]


@dataclass(frozen=True)
class Fault:
    """A fault with its name on the command line."""

    name: str
    what: str
    run: Inject
    needs: str  # SCHEDULER, DOCTOR or "".
    calls_may_fail: bool  # Whether calls may exceed their deadline.


FAULTS: list[Fault] = []  # They have the order of this file, on which each seed depends.


def fault(
    name: str, what: str, needs: str = "", calls_may_fail: bool = True
) -> Callable[[Inject], None]:
    """Returns a decorator that adds a function to FAULTS."""
    return lambda run: FAULTS.append(Fault(name, what, run, needs, calls_may_fail))


@fault("kill-leader", "kill -9 of the leader")
def kill_leader(arena: Arena) -> str:
    """Kills the leader with kill -9. The other stores elect a new leader."""
    leads = arena.leader()
    arena.stores[leads].kill()
    serve_without(arena, leads)
    arena.stores[leads].start()
    return f"store-{leads}"


@fault("kill-follower", "kill -9 of a follower")
def kill_follower(arena: Arena) -> str:
    """Kills a follower with kill -9."""
    victim = arena.random.choice(arena.followers())
    arena.stores[victim].kill()
    serve_without(arena, victim)
    arena.stores[victim].start()
    return f"store-{victim}"


@fault("kill-all", "kill -9 of all servers")
def kill_all(arena: Arena) -> str:
    """Kills all servers at once with kill -9, as when the power fails."""
    arena.wait_whole()
    for server in arena.servers:
        server.kill()
    for server in arena.servers:
        server.start()
    return "all"


@fault("pause-leader", "SIGSTOP of the leader")
def pause_leader(arena: Arena) -> str:
    """Stops the leader with SIGSTOP. When it continues, it still believes that it leads."""
    leads = arena.leader()
    arena.stores[leads].signal(signal.SIGSTOP)
    serve_without(arena, leads)
    arena.stores[leads].signal(signal.SIGCONT)
    return f"store-{leads}"


@fault("pause-followers", "SIGSTOP of two followers in turn")
def pause_followers(arena: Arena) -> str:
    """Stops two followers in turn with SIGSTOP."""
    victims = arena.random.sample(arena.followers(), 2)
    for victim in victims:
        arena.wait_whole()
        arena.stores[victim].signal(signal.SIGSTOP)
        serve_without(arena, victim)
        arena.stores[victim].signal(signal.SIGCONT)
    return " and ".join(f"store-{victim}" for victim in victims)


@fault("pause-majority", "SIGSTOP of all stores but one", needs=SCHEDULER)
def pause_majority(arena: Arena) -> str:
    """Stops all stores but one with SIGSTOP, until both clients and dashboard show the outage."""
    victims = arena.followers()
    for victim in victims:
        arena.stores[victim].signal(signal.SIGSTOP)
    arena.wait_until(
        lambda: "" if any(arena.load.counts()["failed_calls"].values()) else "no call has failed",
        FELT_SECONDS_MAX,
    )
    failed_at = arena.now()
    arena.wait_dashboard(is_available=False)
    delay = arena.now() - failed_at
    for victim in victims:
        arena.stores[victim].signal(signal.SIGCONT)
    return f"{len(victims)} stores; the dashboard knew it {delay:.0f} s after a call had failed"


@fault("isolate-leader", "the leader's network is cut")
def isolate_leader(arena: Arena) -> str:
    """Cuts the leader off from the other stores and from clients."""
    leads = arena.leader()
    arena.network.isolate(leads)
    serve_without(arena, leads)
    arena.network.heal()
    return f"store-{leads}"


@fault("isolate-follower", "a follower's network is cut")
def isolate_follower(arena: Arena) -> str:
    """Cuts a follower off from the other stores and from clients."""
    victim = arena.random.choice(arena.followers())
    arena.network.isolate(victim)
    serve_without(arena, victim)
    arena.network.heal()
    return f"store-{victim}"


@fault("strand-leader", "the leader is cut off from the others, not from clients")
def strand_leader(arena: Arena) -> str:
    """Cuts the leader off from the other stores, while clients can still reach it."""
    leads = arena.leader()
    goals = Goals(arena)
    for follower in arena.others(leads):
        cut_both_ways(arena, leads, follower)
    goals.check_writes()
    arena.wait_leaders_without(leads)
    arena.network.heal()
    return f"store-{leads}"


@fault("cut-one-way", "one direction between leader and follower is cut")
def cut_one_way(arena: Arena) -> str:
    """Drops the messages between the leader and a follower in one direction."""
    leads = arena.leader()
    other = arena.random.choice(arena.others(leads))
    sender, receiver = arena.random.choice([(leads, other), (other, leads)])
    goals = Goals(arena)
    arena.network.cut(sender, receiver)
    goals.check_writes()
    arena.network.heal()
    return f"what store-{sender} sends to store-{receiver}"


@fault("cut-pair", "leader and follower are cut from each other")
def cut_pair(arena: Arena) -> str:
    """Cuts the connection between the leader and a follower. The other stores reach both."""
    leads = arena.leader()
    other = arena.random.choice(arena.others(leads))
    goals = Goals(arena)
    cut_both_ways(arena, leads, other)
    goals.check_writes()
    arena.network.heal()
    return f"store-{leads} and store-{other}"


@fault("rolling-restart", "SIGTERM and restart, server after server", calls_may_fail=False)
def rolling_restart(arena: Arena) -> str:
    """Restarts the servers one by one, as for an upgrade. No call may fail."""
    for scheduler in arena.schedulers.values():
        arena.leading_scheduler()
        scheduler.stop()
        arena.wait_answers()
        scheduler.start()
    for number, store in arena.stores.items():
        arena.wait_whole()
        store.stop()
        serve_without(arena, number)
        store.start()
    arena.wait_whole()
    return "all, one after the other"


@fault("lose-disk", "a follower loses its data, and gets it from the others")
def lose_disk(arena: Arena) -> str:
    """Deletes the data of a follower. Snapshots restore it.

    The store has forgotten its votes. If there is a scheduler, a new store takes its place, and the
    scheduler replaces the peers of the lost one.
    """
    leads = arena.leader()
    victim = arena.random.choice(arena.others(leads))
    if not arena.schedulers:
        arena.wait_until(lambda: log_from_the_start(arena, leads), WHOLE_SECONDS_MAX)
    store = arena.stores[victim]
    lost = store.id
    store.kill()
    store.wipe()
    serve_without(arena, victim)
    if arena.schedulers:
        arena.wait_until(lambda: refused_removal(arena, lost), FELT_SECONDS_MAX)
        store.start()
    else:
        store.start(rejoin="true")
    arena.wait_whole()
    return store.name


def refused_removal(arena: Arena, lost: int) -> str:
    """Tells the scheduler that a store will not come back. Returns why it refuses this, or ""."""
    assert arena.ctl is not None
    [answer] = arena.ctl("store", "offline", str(lost))
    return answer.get("error", "")


def log_from_the_start(arena: Arena, leads: int) -> str:
    """Returns why a leader could restore the data of a follower without a snapshot, or ""."""
    begins = [region["first_index"] for region in regions(arena.stores[leads].report())]
    if min(begins, default=1) > 1:
        return ""
    return "the leader's log still begins with its first entry"


@fault("fill-disk", "the disk of a store is nearly full")
def fill_disk(arena: Arena) -> str:
    """Fills the disk of a store. The store rejects writes and continues when it has space again."""
    disk = arena.own_disk
    assert disk is not None
    arena.wait_whole()

    def refuses(wanted: bool) -> str:
        report = arena.stores[disk.store].report()
        found = bool((report or {}).get("store", {}).get("refuses_writes"))
        if found == wanted:
            return ""
        return f"store-{disk.store} should{'' if wanted else ' not'} refuse writes"

    def leads() -> bool:
        return arena.stores[disk.store].id in leading_stores(arena.reports(arena.stores))

    def turned_away() -> str:
        busy = arena.load.counts()["failed_attempts"].get("server is busy", 0)
        if busy or not leads():
            return ""
        return f"store-{disk.store} leads, but has not rejected a write"

    disk.fill()
    try:
        arena.wait_until(lambda: refuses(True), FELT_SECONDS_MAX)
        arena.wait_until(turned_away, FELT_SECONDS_MAX)
        if not leads():
            arena.wait_answers()
        arena.hold()
    finally:
        disk.clear()
    arena.wait_until(lambda: refuses(False), FELT_SECONDS_MAX)
    return f"store-{disk.store}"


@fault("kill-scheduler", "kill -9 of the leading scheduler", needs=SCHEDULER, calls_may_fail=False)
def kill_scheduler(arena: Arena) -> str:
    """Kills the leading scheduler with kill -9. The others elect a new leader."""
    leads = arena.leading_scheduler()
    leads.kill()
    serve(arena)
    leads.start()
    return leads.name


@fault("pause-scheduler", "SIGSTOP of the leading scheduler", needs=SCHEDULER, calls_may_fail=False)
def pause_scheduler(arena: Arena) -> str:
    """Stops the leading scheduler with SIGSTOP. When it continues, its lease is over."""
    leads = arena.leading_scheduler()
    leads.signal(signal.SIGSTOP)
    serve(arena)
    leads.signal(signal.SIGCONT)
    return leads.name


@fault(
    "isolate-scheduler",
    "the leading scheduler's network is cut",
    needs=SCHEDULER,
    calls_may_fail=False,
)
def isolate_scheduler(arena: Arena) -> str:
    """Cuts the leading scheduler off from the other schedulers, the stores and clients."""
    leads = arena.leading_scheduler()
    arena.network.isolate(leads.host)
    serve(arena)
    arena.network.heal()
    return leads.name


@fault("strand-store", "a leader is cut off from the schedulers only", needs=DOCTOR)
def cut_store_from_schedulers(arena: Arena) -> str:
    """Cuts a leader off from the schedulers only, and makes it the new leader of a region."""
    assert arena.changes is not None
    tried: list[tuple[Server, Goals]] = []

    def refused() -> str:
        store = arena.stores[arena.leader()]
        region = followed_region(arena, store)
        if not region:
            return f"{store.name} follows in no region"
        tried.append((store, Goals(arena)))
        for scheduler in arena.schedulers.values():
            cut_both_ways(arena, store.host, scheduler.host)
        # Once the store has noticed the cut, it may refuse to lead. Then begin again.
        if why := refused_leadership(arena, store, region):
            arena.network.heal()
            arena.hold()
        return why

    # A random transfer would take the region away again, which the cluster must do by itself.
    with arena.changes.changing:
        arena.wait_until(refused, FELT_SECONDS_MAX)
        store, goals = tried[-1]
        goals.check_writes_and_doctor(f"store {store.id}")
        arena.network.heal()
    return store.name


def followed_region(arena: Arena, store: Server) -> int:
    """Returns a region in which a store follows, or 0. If the store leads all, it gives one up."""
    assert arena.ctl is not None
    own = [region for region in arena.listed_regions() if store.id in members_of(region)]
    for region in sorted(own, key=lambda region: region["leader"] == store.id):
        if region["leader"] != store.id:
            return region["region"]
        for other in sorted(members_of(region) - {store.id}):
            if arena.ctl("region", "transfer", str(region["region"]), str(other))[-1].get("ok"):
                return region["region"]
    return 0


def refused_leadership(arena: Arena, store: Server, region: int) -> str:
    """Transfers a region to a store. Returns why this has caused no election, or ""."""
    assert arena.ctl is not None

    def term() -> int:
        return max((r["term"] for r in regions(store.report()) if r["id"] == region), default=0)

    before = term()
    [answer] = arena.ctl("region", "transfer", str(region), str(store.id))
    # The answer does not decide, because the store may resign before the command sees it lead.
    if 0 < before < term():
        return ""
    return f"{store.name} does not become the new leader of region {region}: {answer}"


@fault("strand-scheduler", "the leading scheduler is cut off from the stores only", needs=DOCTOR)
def cut_scheduler_from_stores(arena: Arena) -> str:
    """Cuts the leading scheduler off from the stores. The other schedulers and clients reach it."""
    leads = arena.leading_scheduler()
    goals = Goals(arena)
    for store in arena.stores.values():
        cut_both_ways(arena, leads.host, store.host)
    goals.check_writes_and_doctor(f"scheduler {leads.id}")
    arena.network.heal()
    return leads.name


@fault("fill-scheduler", "the disk of the leading scheduler is nearly full", needs=DOCTOR)
def fill_scheduler_disk(arena: Arena) -> str:
    """Takes the free disk space of the leading scheduler away, as another program would."""
    leads = arena.leading_scheduler()
    disk = arena.scheduler_disks[leads.id]
    goals = Goals(arena)
    disk.fill(SCHEDULER_FREE_BYTES_WHEN_FULL)
    try:
        goals.check_writes_and_doctor(f"scheduler {leads.id}")
    finally:
        disk.clear()
    return leads.name


def serve_without(arena: Arena, lost: int) -> None:
    """Checks that the other stores serve without one store."""
    arena.wait_leaders_without(lost)
    serve(arena)


def serve(arena: Arena) -> None:
    """Checks that the cluster answers, now and again after some time."""
    arena.wait_answers()
    arena.hold()
    arena.wait_answers()


def cut_both_ways(arena: Arena, one: int, other: int) -> None:
    """Cuts the connection between two hosts in both directions."""
    arena.network.cut(one, other)
    arena.network.cut(other, one)


def drawn(faults: list[Fault], source: random.Random) -> Iterator[Fault]:
    """Yields faults forever. Each round contains every fault once, in a random order."""
    while True:
        deck = list(faults)
        source.shuffle(deck)
        yield from deck
