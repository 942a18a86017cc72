"""Judges the sizes of regions and the balance of stores by the model, not by the servers' figures.

cluster.region_bytes limits the disk space of a region, after compression. The model knows the least
space that the pairs between two bounds need. Keys, old versions and indexes only add to it.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from tinykv.console import Failure
from tinykv.soak.verdicts import MIB, Verdict

from .commands import Json
from .model import Model
from .shapes import unescape

WITHIN_LIMIT = "every region is within its limit"
BALANCED = "the stores are balanced"

REGION_BYTES_DEFAULT = 96 * MIB
# A store's estimate may miss a block at each end of a table, and a block may be a value of 1 MiB.
ESTIMATE_ERROR_BYTES = 2 * MIB


@dataclass(frozen=True)
class Region:
    """A region, with the least disk space that it needs."""

    id: int
    stored_bytes: int
    stores: Sequence[int]
    leader: int


def measure(model: Model, listed: Sequence[Json]) -> list[Region]:
    """Returns the regions that `tinykv-ctl --json region list` has printed.

    Errors: Failure unless they have each key once.
    """
    if [*(one["start"] for one in listed), ""] != ["", *(one["end"] for one in listed)]:
        raise Failure("the listed regions have a gap, or overlap")
    return [
        Region(
            one["region"],
            model.stored_bytes_min(unescape(one["start"]), unescape(one["end"])),
            [peer["store"] for peer in one["peers"]],
            one["leader"],
        )
        for one in listed
    ]


def within_limit(regions: Sequence[Region], limit_bytes: int) -> Verdict:
    """Checks that no region needs more disk space than the limit."""
    largest = max(regions, key=lambda region: region.stored_bytes)
    too_large = sum(one.stored_bytes > limit_bytes + ESTIMATE_ERROR_BYTES for one in regions)
    figures = (
        f"{too_large} of {len(regions)} regions are above {limit_bytes / MIB:.0f} MiB; the largest "
        f"is region {largest.id}, with at least {largest.stored_bytes / MIB:.0f} MiB"
    )
    return Verdict(WITHIN_LIMIT, too_large == 0, figures)


def balanced(regions: Sequence[Region], stores: Collection[int], limit_bytes: int) -> Verdict:
    """Checks that the stores have about the same data, and lead about as many idle regions."""
    data = [sum(one.stored_bytes for one in regions if store in one.stores) for store in stores]
    leaders = [sum(one.leader == store for one in regions) for store in stores]
    # The scheduler moves a region only if the stores then still differ by 5 % (balance_region.h).
    # Another 5 % are for what it counts and the model does not, such as old versions.
    difference_max = 2 * limit_bytes + 0.1 * max(data)
    # It hands over a leadership if a follower then still has 10 % fewer (balance_leader.h). The
    # store with the fewest may only be the follower of such a follower.
    leaders_min = 0.8 * max(leaders) - 2
    figures = (
        f"they have {', '.join(f'{size / MIB:.0f}' for size in data)} MiB, and may differ by "
        f"{difference_max / MIB:.0f}; they lead {', '.join(map(str, leaders))} regions"
    )
    passed = max(data) - min(data) <= difference_max and min(leaders) >= leaders_min
    return Verdict(BALANCED, passed, figures)
