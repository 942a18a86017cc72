"""Lets other greenlets run while one waits for gRPC, if the program uses gevent."""

import functools
import importlib
import sys

from ._workers import LOG

# Each open call takes a thread of gevent's pool, which has 10 by default. If they all waited for a
# lock, its owner could not commit. The pool starts a thread only when it needs one.
_THREADS_MIN = 1024


def adapt_to_gevent() -> None:
    """Must precede each new channel, because a server may apply the patches after its imports."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("socket"):
        _adapt()


@functools.cache
def _adapt() -> None:
    if not sys.modules["gevent.monkey"].is_module_patched("threading"):
        LOG.warning("with gevent, call monkey.patch_all() without thread=False, or calls may stall")
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    pool = sys.modules["gevent"].get_hub().threadpool
    pool.maxsize = max(pool.maxsize, _THREADS_MIN)
