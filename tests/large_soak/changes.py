"""Checks that a change stream has exactly the writes of the model, in order."""

from collections import Counter
from dataclasses import dataclass, field

from tinykv.soak.load import Violation

from .model import ABSENT, Method, Model, Step, describe


@dataclass
class Seen:
    """The changes of a step that the stream has shown."""

    counts: bytearray  # For each key of the batch.
    by_timestamp: Counter[int] = field(default_factory=Counter)


class ChangeChecker:
    """Checks a stream of the keys with a prefix. Its methods raise a Violation."""

    def __init__(self, model: Model, prefix: bytes, after: int) -> None:
        """REQUIRES: no step of these keys runs at the timestamp `after`."""
        self.complete = after  # The stream claims to have shown all changes up to this timestamp.
        self.changes = 0
        self.repeated = 0  # These changes were written again by a load or after an error.
        self._model = model
        self._shapes = [one for one in model.sorted_shapes(False) if one.prefix.startswith(prefix)]
        self._timestamp = after
        self._keys: set[bytes] = set()  # The keys that have changed at self._timestamp.
        self._open: dict[Step, Seen] = {}
        self._next_step = 0  # The place in the model's list of the first step that is not known.
        self._after = after

    def change(self, timestamp: int, key: bytes, value: bytes | None) -> None:
        """Checks the next change. A value of None stands for a deletion."""
        if timestamp <= self.complete or timestamp < self._timestamp:
            raise self._wrong(timestamp, key, "out of order")
        if timestamp > self._timestamp:
            self._timestamp, self._keys = timestamp, set()
        if key in self._keys:
            raise self._wrong(timestamp, key, "twice")
        self._keys.add(key)
        step, index = self._step_of(timestamp, key)
        if value != (
            None if step.version == ABSENT else step.batch.shape.value(index, step.version)
        ):
            raise self._wrong(timestamp, key, f"with another value than {step}")
        seen = self._open[step]
        place = step.batch.indexes.index(index)
        self.changes += 1
        self.repeated += seen.counts[place] > 0
        seen.counts[place] = min(seen.counts[place] + 1, 255)
        seen.by_timestamp[timestamp] += 1

    def mark_complete(self, timestamp: int) -> None:
        """Checks the claim that the stream has shown all changes up to a timestamp."""
        if timestamp < max(self.complete, self._timestamp):
            raise Violation(f"the stream goes back from {self._timestamp} to {timestamp}")
        self._learn_steps()
        for step in [step for step in self._open if step.end <= timestamp]:
            check_step(step, self._open.pop(step))
        self.complete = timestamp

    def finish(self) -> None:
        """Checks the steps that have ended since the last claim. REQUIRES: no step runs."""
        self.mark_complete(self.complete)
        for step in self._open:
            raise Violation(f"the stream has ended at {self.complete}, before {step}")

    def _learn_steps(self) -> None:
        for step in self._model.steps[self._next_step :]:
            self._next_step += 1
            if step.batch.shape in self._shapes and step.end > self._after:
                self._open[step] = Seen(bytearray(len(step.batch.indexes)))

    def _step_of(self, timestamp: int, key: bytes) -> tuple[Step, int]:
        self._learn_steps()
        for shape in self._shapes:
            if key.startswith(shape.prefix) and (index := shape.index_of(key)) is not None:
                for step in reversed(self._model.batch_of(shape, index).steps):
                    if step.begin < timestamp <= step.end and step in self._open:
                        return step, index
        raise self._wrong(timestamp, key, "although no client has written it then")

    @staticmethod
    def _wrong(timestamp: int, key: bytes, how: str) -> Violation:
        return Violation(f"the stream shows the key {describe(key)} at {timestamp} {how}")


def check_step(step: Step, seen: Seen) -> None:
    """Checks the changes of a step that the stream has passed."""
    if step.method is Method.DESTROY:
        raise Violation(f"the stream has passed {step} without an error")
    if missing := seen.counts.count(0):
        key = describe(step.batch.shape.key(step.batch.indexes[seen.counts.index(0)]))
        raise Violation(f"the stream lacks {missing} changes of {step}; the first key is {key}")
    if max(seen.by_timestamp) > step.end:
        raise Violation(f"the stream has changes of {step} at {max(seen.by_timestamp)}")
    if step.method is not Method.LOAD and max(seen.counts) > 1 + step.unknown_outcomes:
        raise Violation(f"the stream has a change of {step} {max(seen.counts)} times")
    if step.method is Method.TRANSACTION and set(seen.by_timestamp.values()) != {len(seen.counts)}:
        raise Violation(f"the stream divides {step} among several timestamps")
