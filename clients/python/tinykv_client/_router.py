"""Sends a request to the leader of its region, and repeats it until it is answered."""

import itertools
import time
from collections.abc import Callable, Sequence
from functools import lru_cache, partial
from typing import Any

from . import _messages as pb
from ._channels import Channels, Failure, is_address
from ._errors import UnavailableError
from ._gate import Gate
from ._job import Job
from ._protobuf import Message, Method
from ._regions import Peer, Regions, Route
from ._scheduler import Scheduler
from ._tickets import Tickets, Write

_REGIONS_PER_LOOKUP = 64
# A request for a lock that was wanted for this long waits for another transaction.
_LOCK_WAIT_SECONDS = 0.25
_RAW_WRITES = (pb.RAW_PUT, pb.RAW_PUT_WITH_TTL, pb.RAW_DELETE, pb.RAW_COMPARE_AND_SWAP)
_BEFORE_WRITE = (pb.REFUSAL_BAD_REQUEST, pb.REFUSAL_WRONG_STATE, pb.REFUSAL_ENCODED_BOUNDS)
_NO_STORE = "there is no store yet; start one with the scheduler's address in --cluster.scheduler"


class SeveralRegions(Exception):
    """The keys of a request no longer belong to one region. Callers never see this exception."""


@lru_cache(maxsize=256)
def _common_context(cluster_id: int, centiseconds: int) -> bytes:
    """Returns a request that only names the cluster, and how long the client waits (see Peer)."""
    context = pb.Context(cluster_id=cluster_id, timeout_ms=10 * centiseconds)
    return pb.GetRequest(context=context).SerializeToString()


class Router:
    """Its bounds are keys in the form that regions have. Thread-safety: safe."""

    def __init__(self, seeds: Sequence[str], scheduler: Scheduler, channels: Channels) -> None:
        self._channels = channels
        self._seeds = seeds
        self._scheduler = scheduler
        self._gate = Gate()
        self._regions = Regions()
        self._tickets = Tickets()
        self._addresses: dict[int, str] = {}  # of the stores, by their ids
        self._unreachable: set[int] = set()  # These stores have not answered since they failed.
        self._turns = itertools.count()

    async def first_timestamp(self, job: Job) -> int:
        """Returns the timestamp with which new work begins, after its wait at the gate."""
        try:
            await self._gate.wait(job)
            return await self._scheduler.timestamp(job)
        finally:
            self._gate.leave(job)

    async def call[Request: Message, Response: Message](
        self,
        job: Job,
        method: Method[Request, Response],
        request: Request,
        bound: bytes,
        last_bound: bytes = b"",
        update: Callable[[], Request] | None = None,
        is_lone: bool = False,
    ) -> tuple[Response, Route]:
        """Returns a response without a region error, and the region that has sent it.

        Raises SeveralRegions if `last_bound` lies beyond the region of `bound`. Each attempt
        overwrites the fields that are set in the result of `update`. A lone request belongs to no
        transaction or snapshot, so it waits at the gate.
        """
        try:
            if is_lone:
                await self._gate.wait(job)
            elif method is not pb.KV_LOCK or time.monotonic() - job.created < _LOCK_WAIT_SECONDS:
                self._gate.enter(job)
            body = request.SerializeToString()
            return await self._call(job, method, body, bound, last_bound, update)
        finally:
            self._gate.leave(job)

    async def _call[Request: Message, Response: Message](
        self,
        job: Job,
        method: Method[Request, Response],
        body: bytes,
        bound: bytes,
        last_bound: bytes,
        update: Callable[[], Request] | None,
    ) -> tuple[Response, Route]:
        write = Write() if method in _RAW_WRITES else None
        while True:
            job.check_limit()
            route = self._regions.find(bound)
            if route is None or route.is_doubted:
                route = await self.locate(job, bound)
            if route.end and last_bound >= route.end:
                raise SeveralRegions
            peer = route.leader
            if (address := self._addresses.get(peer.store_id)) is None:
                route.pass_over(peer)
                await job.pause(UnavailableError(f"store {peer.store_id} has no known address"))
                continue
            timeout = job.attempt_timeout_for(len(body))
            context = peer.context + _common_context(self._scheduler.known_id, int(100 * timeout))
            sent = context + body + (update().SerializeToString() if update else b"")
            try:
                response = await self._attempt(job, address, method, sent, timeout, write)
            except Failure as failure:
                if failure.may_have_arrived:
                    job.unanswered.add(method)
                if not failure.is_final:
                    self._learn_from_failure(failure, route, peer)
                # The requests for a failed region must not stop the work in the others.
                self._gate.leave(job)
                await job.pause_after("store", failure)
                continue
            self._unreachable.discard(peer.store_id)
            if not response.HasField("region_error"):
                route.failures, job.backoff_seconds = 0, 0
                job.errors.clear()
                return response, route
            error: pb.RegionError = response.region_error
            if backoff_ms := error.server_is_busy.backoff_ms:
                # The store works, so it is useless to look for another leader.
                self._gate.note_refusal(job, backoff_ms / 1000)
                await job.back_off(job.note("store", address, error.message), backoff_ms / 1000)
                continue
            if error.HasField("stale_command"):
                job.unanswered.add(method)  # The next leader may still apply the command.
            if error.HasField("not_leader"):
                self._channels.doubt_quiet_names()
            if error.HasField("store_not_match"):
                self._channels.doubt(address)
            is_hasty = self._learn_from(error, route, peer)
            reason = error.message or error.server_is_busy.reason or "the region has changed"
            if not is_hasty:
                self._gate.leave(job)
            await job.pause(job.note("store", address, reason), is_hasty=is_hasty)

    async def locate(self, job: Job, bound: bytes) -> Route:
        """Returns the route of a bound, from the cache if possible."""
        while (route := self._regions.find(bound)) is None or route.is_doubted:
            try:
                await job.runtime.shared("regions", partial(self._look_up, job, bound))
                failure = None
            except Failure as caught:
                failure = caught
                job.note(self._scheduler.role_of(caught.address), caught.address, caught.text)
            if (route := self._regions.find(bound)) is not None:
                route.failures = 0  # Without news, the old peers are the best guess.
                break
            if failure is not None:
                await self._scheduler.pause_after(job, failure)
            else:
                reason = "no server knows the region" if self._addresses else _NO_STORE
                await job.pause(UnavailableError(reason), is_hasty=True)
        return route

    async def _attempt(
        self,
        job: Job,
        address: str,
        method: Method[Any, Any],
        body: bytes,
        timeout: float,
        write: Write | None,
    ) -> Any:
        """Returns the response to one request. Raises the errors of Channels."""
        if write is None:
            answer = await job.runtime.call(address, method, body, timeout)
            return method.response.FromString(answer)
        sent_at, ticket = time.monotonic(), self._tickets.for_attempt(address, write, timeout)
        body += pb.GetRequest(context=pb.Context(ticket=ticket)).SerializeToString()
        is_open = True  # It remains so after an interrupt or a cancellation.
        try:
            answer = await job.runtime.call(address, method, body, timeout)
            response: Any = method.response.FromString(answer)
            has_failed = bool(response.error) and response.refusal not in _BEFORE_WRITE
            is_open = has_failed or response.region_error.HasField("stale_command")
        except Failure as failure:
            is_open = failure.may_have_arrived
            raise
        finally:
            if is_open:
                self._tickets.abandon(ticket, sent_at, write)
        if response.region_error.HasField("fresh_ticket"):
            self._tickets.renew(address, response.region_error.fresh_ticket)
        return response

    def _learn_from_failure(self, failure: Failure, route: Route, asked: Peer) -> None:
        self._channels.doubt_quiet_names()
        route.pass_over(asked)
        # Otherwise, each region would try this store, whose address may soon be silent.
        if failure.is_not_connected and asked.store_id not in self._unreachable:
            self._unreachable.add(asked.store_id)
            self._regions.pass_over(asked.store_id)

    def _learn_from(self, error: pb.RegionError, route: Route, asked: Peer) -> bool:
        """Changes the routes after an error. Returns whether they are probably right now."""
        if error.HasField("fresh_ticket"):
            return True
        if error.not_leader.HasField("leader"):
            store_id = error.not_leader.leader.store_id
            if store_id not in self._addresses and is_address(error.not_leader.leader_address):
                self._addresses[store_id] = error.not_leader.leader_address
            if (leader := route.peer_on(store_id)) is None:
                route.doubt()
            else:
                route.leader = leader
            return True
        if error.HasField("epoch_not_match"):
            # After a split, the store that has answered probably leads both halves.
            for region in error.epoch_not_match.current_regions:
                self._regions.learn(region, asked.store_id)
            if self._regions.find(route.start) is not route:
                return True
        route.pass_over(asked)
        return False

    async def _look_up(self, job: Job, bound: bytes) -> None:
        """Asks the scheduler for a region, and a store if that does not help. Raises Failure."""
        old = self._regions.find(bound)
        try:
            await self._ask_scheduler(job, bound, needs_stores=old is not None)
        except Failure as failure:
            if failure.is_denial or not await self._ask_store(job):
                raise
        else:
            if self._regions.find(bound) is None:
                await self._ask_store(job)

    async def _ask_scheduler(self, job: Job, bound: bytes, needs_stores: bool) -> None:
        make = partial(pb.ScanRegionsRequest, start_key=bound, limit=_REGIONS_PER_LOOKUP)
        found = await self._scheduler.ask(job, pb.SCAN_REGIONS, make)
        stores = {peer.store_id for region in found.regions for peer in region.peers}
        if needs_stores or not stores or not stores <= self._addresses.keys():
            make_other = partial(pb.GetAllStoresRequest, exclude_tombstone_stores=True)
            answer = await self._scheduler.ask(job, pb.GET_ALL_STORES, make_other)
            self._addresses = {s.id: s.address for s in answer.stores if is_address(s.address)}
        for region, leader in zip(found.regions, found.leaders, strict=True):
            self._regions.learn(region, leader.store_id)

    async def _ask_store(self, job: Job) -> bool:
        """Learns the regions of the next store. Returns whether it has answered."""
        addresses = list(self._addresses.values()) or self._seeds
        address = addresses[next(self._turns) % len(addresses)]
        try:
            answer = await job.runtime.call(address, pb.STORE_STATUS, b"", job.attempt_timeout)
        except Failure as failure:
            if self._addresses:
                job.note("store", address, failure.text)
            return False  # The caller reports the problem of the scheduler.
        status = pb.StoreStatusResponse.FromString(answer)
        if status.cluster_id >> 63 and not status.has_transactions:
            return False  # This is a scheduler. Its region has no keys of clients.
        if not self._scheduler.admits(status.cluster_id):
            self._channels.doubt(address)
            return False
        named = {store.id: store.address for store in status.stores if is_address(store.address)}
        self._addresses = self._addresses | named | {status.store_id: address}
        for peer in status.peers:
            self._regions.learn(peer.region, peer.leader_store_id)
        return True
