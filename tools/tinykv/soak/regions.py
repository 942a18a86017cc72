"""Splits the regions of a soak, and changes their peers and leaders, with `tinykv-ctl region`."""

from __future__ import annotations

import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

from ..console import Failure
from .ctl import PROGRAM, Ctl
from .health import PEERS_MIN
from .load import KEYS, key_text

PAUSE_SECONDS_MAX = 1.0

# When a store loses its disk, the peers of most regions must be replaced one after the other, and
# the cluster must be healthy again within WHOLE_SECONDS_MAX (arena.py).
REGIONS_MAX = 50

KINDS = ("split", "transfer", "add-peer")


class RegionChanges:
    """Changes a random region from time to time, until stop().

    Meanwhile, the scheduler changes the same regions. For example, it removes a peer when there are
    too many. So a change may be refused, because the region is no longer what it was.
    """

    def __init__(
        self,
        ctl: Ctl,
        log: Path,
        seed: int,
        stores: Callable[[], set[int]],
        key: Callable[[int], str] = key_text,
    ) -> None:
        """Starts the changes. `stores` returns the ids of all stores that may have peers.

        `key` returns the key with a number, from 0 to KEYS - 1. Regions are split at these keys.
        """
        self._ctl = ctl
        self._log = log
        self._random = random.Random(seed)
        self._stores = stores
        self._key = key
        self._stopped = threading.Event()
        self.changing = threading.Lock()  # No change is made while another thread holds this.
        self.made: Counter[str] = Counter()
        self._refusal = "none"
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Ends the changes."""
        self._stopped.set()
        self._thread.join()

    def check(self) -> None:
        """Raises a Failure if the changes have ended by themselves."""
        if not self._thread.is_alive() and not self._stopped.is_set():
            raise Failure("the changes of regions have ended; see the error above")

    def missing(self) -> str:
        """Returns which kind of change has not succeeded yet, or ""."""
        for kind in KINDS:
            if not self.made[kind]:
                return f"no '{PROGRAM} region {kind}' has succeeded; last error: {self._refusal}"
        return ""

    def _run(self) -> None:
        while not self._stopped.wait(self._random.uniform(0, PAUSE_SECONDS_MAX)):
            with self.changing:
                self._change()

    def _change(self) -> None:
        regions = [line for line in self._ctl("region", "list") if "region" in line]
        words = choose(regions, self._stores(), self._random, self._key)
        if not words:
            return
        [answer] = self._ctl("region", *words)
        with open(self._log, "a", encoding="utf-8") as log:
            print(time.strftime("%FT%TZ", time.gmtime()), *words, answer, file=log)
        if answer.get("ok"):
            self.made[words[0]] += 1
        else:
            self._refusal = answer["error"]


def choose(
    regions: Sequence[dict],
    stores: set[int],
    source: random.Random,
    key_of: Callable[[int], str] = key_text,
) -> list[str]:
    """Returns the words of a change, or nothing if there is no sensible one.

    `regions` has the objects of `tinykv-ctl --json region list`.
    """
    if not regions:
        return []
    if len(regions) < REGIONS_MAX and source.random() * len(regions) < 1:
        key = key_of(source.randrange(KEYS))
        for region in regions:
            if region["start"] < key and (not region["end"] or key < region["end"]):
                return ["split", str(region["region"]), key]
    region = source.choice(regions)
    members = members_of(region)
    # Leave a region alone while the scheduler adds or removes a peer.
    if len(members) != PEERS_MIN:
        return []
    kind, targets = "transfer", members - {region["leader"]}
    if source.random() < 0.5:
        kind, targets = "add-peer", stores - members
    return [kind, str(region["region"]), str(source.choice(sorted(targets)))] if targets else []


def members_of(region: dict) -> set[int]:
    """Returns the ids of the stores that have a peer of a region."""
    return {peer["store"] for peer in region["peers"]}
