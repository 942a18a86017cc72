"""Reads and writes raw keys, which have no transactions."""

from dataclasses import dataclass
from typing import Any

from . import _messages as pb
from ._cluster import Cluster
from ._errors import WITHOUT_EFFECT, Error, OutcomeUnknownError, Refusal, RefusedError
from ._job import Job
from ._keys import Data, Pair, Range, as_bytes, as_key, decode, encode, quote
from ._protobuf import Message, Method
from ._reads import PageSizes
from ._regions import Route
from ._runtime import Runtime

_UNKNOWN_WRITE = "; it is unknown whether the write was done"

_TTL_SECONDS_MAX = 2**32


@dataclass(frozen=True)
class Swap:
    """The result of compare_and_swap(). It is true if the key was written."""

    is_swapped: bool
    previous: bytes | None

    def __bool__(self) -> bool:
        return self.is_swapped


def _checked_ttl(ttl: int | None) -> int:
    if isinstance(ttl, bool) or not isinstance(ttl, int | None):
        raise TypeError(f"ttl must be a whole number of seconds, not {ttl!r}")
    if ttl is not None and not 1 <= ttl <= _TTL_SECONDS_MAX:
        raise ValueError(f"ttl must be None, or from 1 to {_TTL_SECONDS_MAX} seconds, not {ttl}")
    return ttl or 0


class Raw:
    """Thread-safety: safe."""

    def __init__(self, cluster: Cluster, runtime: Runtime) -> None:
        self._cluster = cluster
        self._runtime = runtime

    async def get(self, key: Data) -> bytes | None:
        request = pb.RawGetRequest(key=as_key(key))
        response, _ = await self._call(self._job(), pb.RAW_GET, request, request.key)
        return None if response.not_found else response.value

    async def ttl(self, key: Data) -> int | None:
        request = pb.RawGetKeyTTLRequest(key=as_key(key))
        response, _ = await self._call(self._job(), pb.RAW_GET_KEY_TTL, request, request.key)
        return None if response.not_found else response.ttl

    async def put(self, key: Data, value: Data, ttl: int | None) -> None:
        key, value = as_key(key), as_bytes(value)
        if seconds := _checked_ttl(ttl):
            request = pb.RawPutWithTTLRequest(key=key, value=value, ttl=seconds)
            await self._write(self._job(), pb.RAW_PUT_WITH_TTL, request, key)
        else:
            await self._write(self._job(), pb.RAW_PUT, pb.RawPutRequest(key=key, value=value), key)

    async def delete(self, key: Data) -> None:
        request = pb.RawDeleteRequest(key=as_key(key))
        await self._write(self._job(), pb.RAW_DELETE, request, request.key)

    async def compare_and_swap(
        self, key: Data, expected: Data | None, value: Data | None, ttl: int | None
    ) -> Swap:
        request = pb.RawCASRequest(
            key=as_key(key),
            previous_not_exist=expected is None,
            previous_value=b"" if expected is None else as_bytes(expected),
            delete=value is None,
            value=b"" if value is None else as_bytes(value),
            ttl=_checked_ttl(ttl),
        )
        job = self._job()
        response = await self._write(job, pb.RAW_COMPARE_AND_SWAP, request, request.key)
        if response.succeed:
            return Swap(True, None if expected is None else request.previous_value)
        if job.unanswered:
            text = f"an answer was lost, and key {quote(request.key)} now has another value"
            raise OutcomeUnknownError(text + _UNKNOWN_WRITE)
        return Swap(False, None if response.previous_not_exist else response.previous_value)

    async def read_page(self, keys: Range, limit: int) -> tuple[list[Pair], bytes]:
        """Returns the first pairs, and the key at which to go on. That is empty after the last."""
        request = pb.RawScanRequest(
            start_key=keys.start, end_key=keys.end, limit=limit, partial_ok=True
        )
        response, route = await self._call(self._job(), pb.RAW_SCAN, request, keys.start)
        page = [(pair.key, pair.value) for pair in response.kvs]
        if len(page) == limit or (page and response.more):
            following = page[-1][0] + b"\0"
        else:
            is_encoded = request.context.raw_mode == pb.RAW_MODE_RAW_ENCODED_BOUNDS
            following = response.next_key or (decode(route.end) if is_encoded else route.end)
        # A store without transactions ignores the end.
        return [pair for pair in page if not keys.end or pair[0] < keys.end], following

    def _job(self) -> Job:
        return self._cluster.job(self._runtime)

    async def _write[Request: Message, Response: Message](
        self, job: Job, method: Method[Request, Response], request: Request, key: bytes
    ) -> Response:
        try:
            return (await self._call(job, method, request, key))[0]
        except Error as error:
            if job.unanswered:
                text = str(error).removesuffix(_UNKNOWN_WRITE) + _UNKNOWN_WRITE
                raise OutcomeUnknownError(text) from error
            raise

    async def _call[Response: Message](
        self, job: Job, method: Method[Any, Response], request: Any, key: bytes
    ) -> tuple[Response, Route]:
        """Sends a request in the mode that the cluster needs (RawMode in proto/kvrpcpb.proto)."""
        response: Any
        while True:
            is_encoded = self._cluster.has_encoded_bounds
            modes = (pb.RAW_MODE_RAW_PLAIN_BOUNDS, pb.RAW_MODE_RAW_ENCODED_BOUNDS)
            request.context.raw_mode = modes[is_encoded]
            bound = encode(key) if is_encoded else key
            router = self._cluster.router
            response, route = await router.call(job, method, request, bound, is_lone=True)
            if not response.error:
                return response, route
            if is_encoded or response.refusal != pb.REFUSAL_ENCODED_BOUNDS:
                if Refusal(response.refusal) not in WITHOUT_EFFECT:
                    job.unanswered.add(method)
                raise RefusedError(response.error, code=Refusal(response.refusal))
            self._cluster.has_encoded_bounds = True
            job.unanswered.clear()  # No attempt in the wrong mode has had an effect.


class RawCursor:
    """Reads a range page by page. Thread-safety: none."""

    def __init__(self, raw: Raw, keys: Range, limit: int | None) -> None:
        self._raw = raw
        self._rest: Range | None = keys
        self._sizes = PageSizes(limit)

    async def next_page(self) -> list[Pair] | None:
        """Returns None at the end. A page may be empty."""
        rest, sizes = self._rest, self._sizes
        if rest is None or rest.is_empty or sizes.remaining == 0:
            return None
        page, following = await self._raw.read_page(rest, min(sizes.pairs, sizes.remaining))
        sizes.adapt_to(page)
        self._rest = Range(following, rest.end) if following else None
        return sizes.take(page)
