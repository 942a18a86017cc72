"""Finds the scheduler's leader, follows it, and calls it."""

import itertools
import threading
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, cast

from . import _messages as pb
from ._channels import Channels, Code, Failure, is_address
from ._errors import UnavailableError
from ._job import Job
from ._protobuf import Message, Method

# The members may be replaced one by one, so the client asks for them again after this time.
_MEMBERS_SECONDS_MAX = 10.0
# If no address has ever accepted a connection, it is probably wrong.
_FIRST_CONNECTION_SECONDS_MAX = 2.0
# The highest bit of a cluster's id marks the group of its schedulers.
_CLUSTER_NUMBER_BITS = 2**63 - 1


def _address_of(member: pb.Member) -> str | None:
    address = member.client_urls[0].rpartition("://")[2] if member.client_urls else ""
    return address if is_address(address) else None


class Scheduler:
    """Thread-safety: safe. A race between threads costs at most an attempt."""

    def __init__(self, seeds: Sequence[str], channels: Channels) -> None:
        """`seeds` are addresses of schedulers or stores. Both know the members."""
        self._seeds = seeds
        self._channels = channels
        self._members: Sequence[str] = seeds
        self._schedulers: Sequence[str] = ()  # Unlike the seeds, these are certainly no stores.
        self._turns = itertools.count()
        self._leader: str | None = None
        self._suspect: str | None = None  # This member has failed last.
        self._asked_at = 0.0
        self.known_id = 0  # The client stays with the first cluster that tells its id.
        self._binding = threading.Lock()
        self._foreign: set[str] = set()  # These have named another cluster since the last answer.
        self._unreachable: set[str] = set()
        self._has_connected = False

    @property
    def is_checked(self) -> bool:
        """Whether the members and the id of the cluster are recent. timestamp() renews them."""
        is_recent = time.monotonic() - self._asked_at <= _MEMBERS_SECONDS_MAX
        return is_recent and self._leader is not None

    def admits(self, cluster_id: int) -> bool:
        """Returns whether a server that tells this id is of our cluster, or knows none yet."""
        number = cluster_id & _CLUSTER_NUMBER_BITS
        with self._binding:
            self.known_id = self.known_id or number
        return number in (0, self.known_id)

    async def cluster_id(self, job: Job) -> int:
        if not self.known_id:
            await self.timestamp(job)
        return self.known_id

    async def timestamp(self, job: Job) -> int:
        """Returns a timestamp that is higher than all that existed before this call."""
        while True:
            job.check_limit()
            leader = self._leader
            try:
                if leader is None or time.monotonic() - self._asked_at > _MEMBERS_SECONDS_MAX:
                    leader = await self._find_leader(job)
                return await job.runtime.timestamp(leader, self.known_id, job.attempt_timeout)
            except Failure as failure:
                self._forget(leader)
                await self.pause_after(job, failure)

    async def keep(self, job: Job, timestamp: int) -> int:
        """Holds the versions of `timestamp`, and returns the safe point."""
        hold = pb.SafePointHold(timestamp=timestamp, until=await self.timestamp(job))
        make = partial(pb.UpdateGCSafePointRequest, hold=hold)
        while True:
            try:
                return (await self.ask(job, pb.UPDATE_GC_SAFE_POINT, make)).new_safe_point
            except Failure as failure:
                await self.pause_after(job, failure)

    async def clock_periods(self, job: Job) -> list[pb.ClockPeriod]:
        """Returns the periods in which timestamps did not tell the date."""
        make = partial(pb.GetGCSafePointRequest, wants_clock_history=True)
        while True:
            try:
                return (await self.ask(job, pb.GET_GC_SAFE_POINT, make)).clock_history.periods
            except Failure as failure:
                await self.pause_after(job, failure)

    async def ask[Request: Message, Response: Message](
        self, job: Job, method: Method[Request, Response], make: Callable[..., Request]
    ) -> Response:
        """Makes one attempt. `make` gets the header, and returns the request. Raises Failure."""
        leader = self._leader or await self._find_leader(job)
        request = make(header=pb.RequestHeader(cluster_id=self.known_id))
        try:
            return await self._call(job, leader, method, request)
        except Failure:
            self._forget(leader)
            raise

    async def pause_after(self, job: Job, failure: Failure) -> None:
        """Does what Job.pause_after() does, but gives up early if the addresses seem wrong."""
        is_lost = not self._has_connected and len(self._unreachable) == len(self._seeds)
        if is_lost and job.elapsed > _FIRST_CONNECTION_SECONDS_MAX:
            raise UnavailableError(
                f"cannot connect to {', '.join(self._seeds)}; check that the cluster runs, and "
                f"whether it needs TLS ({failure.message})"
            ) from None
        if failure.code == Code.FAILED_PRECONDITION and not job.was_refused_by_scheduler:
            # The leader's address may now belong to another cluster. The search for it tells.
            job.was_refused_by_scheduler = True
            return
        await job.pause_after(self.role_of(failure.address), failure)

    def role_of(self, address: str) -> str:
        return "scheduler" if address in self._schedulers else ""

    def _forget(self, leader: str | None) -> None:
        if leader is not None and leader == self._leader:
            self._leader, self._suspect = None, leader

    async def _find_leader(self, job: Job) -> str:
        await job.runtime.shared("members", partial(self._ask_for_members, job))
        if (leader := self._leader) is None:
            raise Failure(", ".join(self._members), Code.UNAVAILABLE, "no scheduler leads")
        return leader

    async def _ask_for_members(self, job: Job) -> None:
        self._asked_at = time.monotonic()
        if self._leader is None:
            self._channels.doubt_quiet_names()
        others = [member for member in self._members if member != self._suspect] or self._members
        address = self._leader or others[next(self._turns) % len(others)]
        try:
            answer = await self._call(job, address, pb.GET_MEMBERS, pb.GetMembersRequest())
        except Failure as failure:
            self._leader, self._suspect = None, address
            if failure.is_not_connected:
                self._unreachable.add(address)
            else:
                self._has_connected = True
            if failure.code == Code.UNIMPLEMENTED:
                text = "this is no port of a TinyKV cluster with a scheduler"
                raise Failure(address, failure.code, text) from None
            raise
        self._has_connected = True
        self._learn(address, answer)

    def _learn(self, address: str, answer: pb.GetMembersResponse) -> None:
        # A store that has not reached the scheduler yet knows neither the cluster nor its members.
        cluster_id = answer.header.cluster_id
        if not self.admits(cluster_id):
            self._foreign.add(address)
            self._channels.doubt(address)
            is_lost = self._foreign.issuperset(self._members)
            code = Code.FAILED_PRECONDITION if is_lost else Code.UNAVAILABLE
            self._leader, self._suspect = None, address
            raise Failure(address, code, f"this is cluster {cluster_id}, not {self.known_id}")
        self._foreign.clear()
        if members := list(filter(None, map(_address_of, answer.members))):
            self._schedulers = members
            self._members = list(dict.fromkeys([*members, *self._seeds]))
        if (leader := _address_of(answer.leader)) != self._leader:
            self._channels.doubt_quiet_names()
        self._leader = leader

    async def _call[Request: Message, Response: Message](
        self, job: Job, address: str, method: Method[Request, Response], request: Request
    ) -> Response:
        body = request.SerializeToString()
        body = await job.runtime.call(address, method, body, job.attempt_timeout)
        response: Any = method.response.FromString(body)
        if response.header.error.type:
            raise Failure(address, Code.UNAVAILABLE, response.header.error.message)
        return cast("Response", response)
