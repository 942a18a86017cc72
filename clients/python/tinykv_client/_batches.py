"""Splits many keys into requests, and sends these in parallel."""

from bisect import bisect_left
from collections import deque
from collections.abc import Awaitable, Callable, Mapping, Sequence

from ._errors import Error
from ._job import Job
from ._keys import decode, encode
from ._protobuf import Message, Method
from ._router import Router, SeveralRegions

# Each batch of a commit is one entry in the log of its region.
_BATCH_BYTES_MAX = 256 << 10
_BATCH_KEYS_MAX = 4096
_PARALLEL_BATCHES_MAX = 8

Keys = list[bytes]  # They are sorted, and there is at least one.
Send = Callable[[Job, Keys], Awaitable[None]]


async def call_for[Request: Message, Response: Message](
    router: Router,
    job: Job,
    method: Method[Request, Response],
    request: Request,
    keys: Keys,
    update: Callable[[], Request] | None = None,
) -> Response:
    """Calls the region of `keys`, as Router.call() does. Raises SeveralRegions."""
    last = encode(keys[-1]) if len(keys) > 1 else b""
    return (await router.call(job, method, request, encode(keys[0]), last, update))[0]


async def split(
    router: Router, job: Job, keys: Keys, values: Mapping[bytes, bytes | None] | None = None
) -> list[Keys]:
    """Returns batches that each belong to one region. The `values` count for their size."""
    if len(keys) == 1:
        return [keys]
    batches: list[Keys] = []
    at = 0
    while at < len(keys):
        route = await router.locate(job, encode(keys[at]))
        end = bisect_left(keys, decode(route.end), at) if route.end else len(keys)
        size_bytes = _BATCH_BYTES_MAX
        for key in keys[at:end]:
            if size_bytes >= _BATCH_BYTES_MAX or len(batches[-1]) == _BATCH_KEYS_MAX:
                batches.append([])
                size_bytes = 0
            batches[-1].append(key)
            size_bytes += len(key) + (len(values.get(key) or b"") if values else 0)
        at = end
    return batches


async def send_all(router: Router, job: Job, batches: Sequence[Keys], send: Send) -> None:
    """Calls `send` for each batch, and again for its parts after SeveralRegions.

    Each batch has the whole timeout of `job`. After an error, no further batch begins, and the
    first error is raised when the others have ended.
    """
    if len(batches) == 1:
        return await _send_one(router, job, batches[0], send)
    waiting = deque(batches)
    errors: list[Exception] = []

    async def work() -> None:
        while not errors:
            try:
                batch = waiting.popleft()
            except IndexError:
                return
            own = job.part()
            try:
                await _send_one(router, own, batch, send)
            except Exception as error:
                errors.append(error)
            job.unanswered.update(own.unanswered)

    try:
        await job.runtime.in_parallel(work, min(len(batches), _PARALLEL_BATCHES_MAX))
    finally:
        waiting.clear()  # This stops the other threads after an interrupt.
    if errors:
        # The exception of a signal handler must not get lost.
        raise next((error for error in errors if not isinstance(error, Error)), errors[0])
    job.renew()


async def _send_one(router: Router, job: Job, batch: Keys, send: Send) -> None:
    parts = [batch]
    while parts:
        part = parts.pop()
        try:
            await send(job, part)
            job.renew()
        except SeveralRegions:
            parts += reversed(await split(router, job, part))
