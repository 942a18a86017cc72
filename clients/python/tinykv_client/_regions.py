"""The cache of regions. It makes no calls."""

import threading
from bisect import bisect_left, bisect_right
from typing import NamedTuple

from . import _messages as pb


class Peer(NamedTuple):
    """A replica. `context` is a serialized request that has only the Context for this peer.

    All requests have their context in field 1, and protobuf merges concatenated messages. So each
    attempt puts `context` before the same serialized request.
    """

    store_id: int
    context: bytes


class Route:
    """A region, and the peer that probably leads it.

    Thread-safety: safe. A race between threads costs at most an attempt.
    """

    def __init__(self, region: pb.Region, leading_store_id: int) -> None:
        self.id = region.id
        self.start = region.start_key
        self.end = region.end_key
        self.epoch = (region.region_epoch.version, region.region_epoch.conf_ver)
        self.peers = [Peer(peer.store_id, _context_for(region, peer)) for peer in region.peers]
        self.leader = self.peer_on(leading_store_id) or self.peers[0]
        self.failures = 0  # Counts the attempts since the last answer.

    @property
    def is_doubted(self) -> bool:
        """Whether the client should look the region up again."""
        return self.failures >= len(self.peers)

    def doubt(self) -> None:
        self.failures = len(self.peers)

    def peer_on(self, store_id: int) -> Peer | None:
        return next((peer for peer in self.peers if peer.store_id == store_id), None)

    def pass_over(self, peer: Peer) -> None:
        """Chooses the next peer after a failure, unless another call has done so."""
        if peer is self.leader:
            self.leader = self.peers[(self.peers.index(peer) + 1) % len(self.peers)]
            self.failures += 1

    def outdates(self, other: Route) -> bool:
        """Returns whether this route is at least as new as one that has some of its keys."""
        return self.epoch >= other.epoch if self.id == other.id else self.epoch[0] > other.epoch[0]


def _context_for(region: pb.Region, peer: pb.Peer) -> bytes:
    context = pb.Context(region_id=region.id, region_epoch=region.region_epoch, peer=peer)
    return pb.GetRequest(context=context).SerializeToString()


class Regions:
    """Routes that do not overlap. Thread-safety: safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._starts: list[bytes] = []
        self._routes: list[Route] = []

    def find(self, bound: bytes) -> Route | None:
        with self._lock:
            at = bisect_right(self._starts, bound)
            route = self._routes[at - 1] if at else None
        return route if route is not None and (not route.end or bound < route.end) else None

    def pass_over(self, store_id: int) -> None:
        """Chooses the next peer in each route that expects its leader on this store."""
        with self._lock:
            for route in self._routes:
                if (leader := route.leader).store_id == store_id:
                    route.pass_over(leader)

    def learn(self, region: pb.Region, leading_store_id: int) -> None:
        """Replaces the routes of the region's keys, unless one is as new and has not failed."""
        if not region.peers:
            return
        route = Route(region, leading_store_id)
        with self._lock:
            first = bisect_left(self._starts, route.start)
            if first and (not (end := self._routes[first - 1].end) or end > route.start):
                first -= 1
            last = bisect_left(self._starts, route.end) if route.end else len(self._starts)
            if any(old.outdates(route) and not old.is_doubted for old in self._routes[first:last]):
                return
            self._routes[first:last] = [route]
            self._starts[first:last] = [route.start]
