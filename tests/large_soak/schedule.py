"""Draws the order of the writes and the faults from the seed."""

import random
from collections.abc import Sequence
from dataclasses import dataclass

from .model import Batch, Method, Model

STORES = 3  # At the start. One more is added.
KILL_DELAY_SECONDS_MAX = 3.0
# A store stays down until one or two more writes have begun, and at least for a time in this range.
DOWN_SECONDS = (1.0, 8.0)


@dataclass(frozen=True)
class Write:
    """Writes a batch in these ways, one after the other, while the schedule goes on."""

    batch: Batch
    methods: Sequence[Method] = (Method.LOAD,)

    @property
    def size_bytes(self) -> int:
        """The size of the pairs."""
        return len(self.batch.indexes) * self.batch.shape.pair_bytes


@dataclass(frozen=True)
class Heal:
    """Waits until all peers have caught up, so that a store can fail."""


@dataclass(frozen=True)
class Kill:
    """Kills a store, shortly after a write has begun."""

    store: int
    delay_seconds: float


@dataclass(frozen=True)
class Restart:
    """Starts the store that was killed."""

    store: int
    down_seconds_min: float


@dataclass(frozen=True)
class Add:
    """Starts a new store."""


Event = Write | Heal | Kill | Restart | Add


def writes_of(model: Model, source: random.Random) -> list[Write]:
    """Returns the large writes. The shapes are mixed, but each keeps the order of its batches."""
    loaded = ("ascending", "random", "long", "huge", "tiny", "raw")
    queues = [[Write(batch) for batch in model.batches[name]] for name in loaded]
    queues.append([Write(model.batches["transaction"][0], [Method.TRANSACTION])])
    deleted, overwritten = model.batches["queue"]
    queues.append([Write(deleted, [Method.LOAD, Method.DELETE])])
    queues.append([Write(overwritten, [Method.LOAD, Method.LOAD])])
    turns = [queue for queue in queues for _ in queue]
    source.shuffle(turns)
    return [queue.pop(0) for queue in turns]


def draw(model: Model, seed: int) -> list[Event]:
    """Returns the events of a run. Each store is killed once, and only one is down at a time."""
    source = random.Random(f"schedule {seed}")
    writes = writes_of(model, source)
    new_store = STORES + 1
    victims = source.sample(range(1, new_store), STORES)
    victims.insert(source.choice([2, 3]), new_store)
    # Each victim has its own part of the writes. The new store comes in the second part.
    events: list[Event] = []
    for part, victim in enumerate(victims):
        begin, end = (len(writes) * n // len(victims) for n in (part, part + 1))
        own: list[Event] = [*writes[begin:end]]
        killed = source.randrange(1, len(own) - 2)
        own.insert(killed + source.choice([2, 3]), Restart(victim, source.uniform(*DOWN_SECONDS)))
        own.insert(killed + 1, Kill(victim, source.uniform(0, KILL_DELAY_SECONDS_MAX)))
        own.insert(killed, Heal())
        if part == 1:
            own.insert(source.choice([0, killed + 3, len(own)]), Add())
        events += own
    return events
