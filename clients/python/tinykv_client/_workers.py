"""A pool of threads.

ThreadPoolExecutor does not fit: it refuses work as soon as the main thread has ended, although
other threads still use the database, and its queue has no limit.
"""

import logging
import queue
import threading
from collections.abc import Callable
from contextvars import Context

LOG = logging.getLogger("tinykv_client")

_IDLE_SECONDS_MAX = 5.0


class Workers:
    """Starts threads when they are needed, and ends idle ones. Thread-safety: safe."""

    def __init__(self, name: str, threads_max: int, waiting_max: int = 0) -> None:
        self._name = f"tinykv-{name}"
        self._threads_max = threads_max
        self._tasks_max = threads_max + waiting_max
        self._queue: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._became_idle = threading.Condition(self._lock)
        self._threads = 0
        self._tasks = 0  # Counts those that wait and those that run.

    def submit(self, task: Callable[[], None], spare_threads: int = 0) -> bool:
        """Returns False if the task will not run, because there are too many.

        This task may exceed the limit of the pool by `spare_threads`.
        """
        with self._lock:
            if self._tasks >= self._tasks_max + spare_threads:
                return False
            if self._tasks >= self._threads and self._threads < self._threads_max + spare_threads:
                if not self._start_thread():
                    return False
                self._threads += 1
            self._tasks += 1
            self._queue.put(task)
        return True

    def wait_until_idle(self, timeout: float) -> bool:
        with self._lock:
            return self._became_idle.wait_for(lambda: self._tasks == 0, timeout)

    def end_idle_threads(self) -> None:
        for _ in range(self._threads):
            self._queue.put(None)

    def _start_thread(self) -> bool:
        """Returns False if the interpreter is ending, or the system has no threads."""
        thread = threading.Thread(
            target=self._work, name=self._name, daemon=True, context=Context()
        )
        try:
            thread.start()
        except (RuntimeError, KeyError) as error:
            # Only the arguments tell these errors from those of a signal handler.
            if str(error).startswith(("can't start new thread", "can't create new thread")):
                return False
            if error.args in [("release unlocked lock",), (thread,)] and error.__context__:
                raise error.__context__ from None  # This interrupt has confused start().
            raise
        return True

    def _work(self) -> None:
        while True:
            if not self._run_next():
                with self._lock:
                    if self._tasks < self._threads or self._tasks == 0:
                        self._threads = max(self._threads - 1, 0)
                        return

    def _run_next(self) -> bool:
        try:
            task = self._queue.get(timeout=_IDLE_SECONDS_MAX)
        except queue.Empty:
            return False
        if task is None:
            return False
        try:
            task()
        except Exception:
            LOG.exception("a task of %s has failed", self._name)
        with self._lock:
            self._tasks -= 1
            if self._tasks == 0:
                self._became_idle.notify_all()
        return True
