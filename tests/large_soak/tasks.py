"""Runs the clients of a run in threads, and hands their failures to the main thread."""

import contextlib
import threading
from collections.abc import Callable, Iterator

from tinykv.console import Failure
from tinykv.soak.cluster import POLL_SECONDS


class Missed(Failure):
    """A failure, and the goal of the run that it violates."""

    def __init__(self, goal: str, cause: Failure) -> None:
        super().__init__(str(cause), cause.details)
        self.goal = goal


class Cancelled(Exception):
    """Ends a thread, because the run has failed or was interrupted."""


@contextlib.contextmanager
def goal(name: str) -> Iterator[None]:
    """Attributes failures to a goal, unless they have one."""
    try:
        yield
    except Missed:
        raise
    except Failure as failure:
        raise Missed(name, failure) from failure


class Tasks:
    """The threads of a run. It is thread-safe."""

    def __init__(self) -> None:
        self.cancelled = threading.Event()
        self._threads: list[threading.Thread] = []
        self._errors: list[Exception] = []

    def start(self, goal_name: str, work: Callable[[], object]) -> threading.Thread:
        """Runs `work` in a new thread."""

        def run() -> None:
            try:
                with goal(goal_name):
                    work()
            except Exception as error:
                if not self.cancelled.is_set():
                    self._errors.append(error)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self._threads.append(thread)
        return thread

    def check(self) -> None:
        """Raises the first error of any thread."""
        if self._errors:
            raise self._errors[0]

    def pause(self, seconds: float = POLL_SECONDS) -> None:
        """Sleeps. Errors: Cancelled."""
        if self.cancelled.wait(seconds):
            raise Cancelled

    def join(self) -> None:
        """Waits for all threads. REQUIRES: they are cancelled, and their programs have ended."""
        for thread in self._threads:
            thread.join()
