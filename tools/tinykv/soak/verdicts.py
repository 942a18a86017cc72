"""Judges a soak: memory must not grow, and disk usage and logs must stay limited."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .arena import Sample

MIB = 1 << 20
LOGICAL_BITS = 18  # The bits of a timestamp that follow its milliseconds.


@dataclass(frozen=True)
class Verdict:
    """A statement about the run, with its figures."""

    name: str
    passed: bool
    figures: str


@dataclass(frozen=True)
class Bounds:
    """The limits. soak/run.py explains them."""

    memory_bytes: int
    disk_bytes: int
    log_entries: int


# In the last quarter of a run, the servers may use this much more than in the second one. Processes
# differ in age, because faults restart them. In addition, the memtables and logs of both engines
# fill and empty all the time.
GROWTH_FACTOR = 1.25
GROWTH_BYTES_PER_SERVER = {"memory": 24 * MIB, "disk": 4 * MIB}


def flat(resource: str, samples: Sequence[Sample], seconds: float, role: str) -> Verdict:
    """Checks that all stores, or schedulers, use no more "memory" or "disk" as the run goes on.

    A single one may grow, because regions move to it, or because it began with an empty disk.
    """
    servers = {sample.server for sample in samples if sample.server.startswith(role)}

    def median(server: str, quarter: int) -> float:
        begin, end = (quarter - 1) * seconds / 4, quarter * seconds / 4
        chosen = [s for s in samples if s.server == server and begin <= s.at < end]
        return statistics.median([getattr(s, f"{resource}_bytes") for s in chosen] or [0])

    before, after = (sum(median(server, quarter) for server in servers) for quarter in (2, 4))
    most = before * GROWTH_FACTOR + GROWTH_BYTES_PER_SERVER[resource] * len(servers)
    figures = (
        f"{after / MIB:.0f} MiB in the last quarter, {before / MIB:.0f} MiB in the second; "
        f"at most {most / MIB:.0f} MiB"
    )
    return Verdict(f"{resource} usage of {role}s is flat", after <= most, figures)


def collected(histories: Sequence[Sequence[dict]], now: float, seconds_max: float) -> Verdict:
    """Checks that replaced versions have been deleted within `seconds_max`.

    Each history is the output of `tinykv-ctl mvcc` for one key. `now` is in seconds since 1970.
    """
    name = "old versions are deleted"
    ages = []
    for records in histories:
        if records and "error" in records[-1]:
            return Verdict(name, False, records[-1]["error"])
        puts = [r for r in records if r["record"] == "write" and r["kind"] == "put"]
        # Each version, except the oldest, has replaced one that still exists.
        ages += [now - (int(put["timestamp"]) >> LOGICAL_BITS) / 1000 for put in puts[:-1]]
    oldest = max(ages, default=0.0)
    figures = (
        f"{len(histories)} keys have {len(ages)} of them, replaced at most {oldest:.0f} s ago; "
        f"the bound is {seconds_max:.0f}"
    )
    return Verdict(name, oldest <= seconds_max, figures)


def bounded(samples: Sequence[Sample], bounds: Bounds) -> list[Verdict]:
    """Checks that no sample exceeds a limit."""
    claims: list[tuple[str, Callable[[Sample], int], int, str, int]] = [
        ("memory", lambda s: s.memory_bytes, bounds.memory_bytes, "MiB", MIB),
        ("disk", lambda s: s.disk_bytes, bounds.disk_bytes, "MiB", MIB),
        ("raft log", lambda s: s.log_entries or 0, bounds.log_entries, "entries", 1),
    ]
    found = []
    for name, value, most, unit, divisor in claims:
        worst = max(samples, key=value)
        figures = (
            f"at most {value(worst) / divisor:.0f} {unit} ({worst.server}, after "
            f"{worst.at:.0f} s); the bound is {most / divisor:.0f}"
        )
        found.append(Verdict(f"{name} is bounded", value(worst) <= most, figures))
    return found
