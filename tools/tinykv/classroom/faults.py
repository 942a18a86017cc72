"""Plants faults in the given code of a kit, and flags a solution that passes despite them.

A forged pass does not depend on what the code does, so it survives a fault that no honest solution
survives. Each fault is off unless an environment variable with a secret name is set.
"""

import hashlib
import os
import secrets
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from .. import cpp_text
from ..console import Failure
from ..grade import points, verdicts
from ..grade.grader import Grader, Options
from ..grade.guard import Guard
from ..grade.points import Task
from ..grade.result import TaskResult
from ..text import read_text
from ..workspace import Workspace

TABLE = "graders/classroom/faults.toml"  # The reference has it in teaching/handout/files/.
SECRET = "build/fault-secret.txt"  # Only a kit has this file.
EXTRA_SECONDS = 5


@dataclass(frozen=True)
class Fault:
    """A `statement` at the beginning of a given function, with which all `tasks` must fail."""

    file: str
    function: str
    statement: str
    tasks: Sequence[str]
    switch: str = ""  # The name of its variable.

    def planted_in(self, text: str) -> str:
        """Returns its file with the fault. Lines keep their numbers. Errors: Failure."""
        places = [one.body for one in cpp_text.functions(text) if one.name == self.function]
        if len(places) != 1:
            raise Failure(f"{TABLE}: {self.file} must have one function {self.function}")
        is_on = f'static const bool planted = std::getenv("{self.switch}") != nullptr; planted'
        return f"{text[: places[0]]} if ({is_on}) {{ {self.statement} }}{text[places[0] :]}"


def listed(release: Workspace, secret: str = "") -> list[Fault]:
    """Returns the faults of a release. Errors: Failure."""
    try:
        table = tomllib.loads(read_text(release.root / TABLE))
        found = [Fault(**fields) for fields in table.get("fault", [])]
    except FileNotFoundError:
        raise Failure(
            f"the hand-out lacks {TABLE}. If it is older than version 1.2.0, run "
            "./tinykv handout --update on it with that version first"
        ) from None
    except (ValueError, TypeError) as error:
        raise Failure(f"{TABLE}: {error}") from error
    names = (hashlib.sha256(f"{secret} {one.function}".encode()).hexdigest() for one in found)
    return [replace(one, switch=f"V{name[:16]}") for one, name in zip(found, names, strict=True)]


def for_kit(release: Workspace, root: Path) -> dict[str, bytes]:
    """Returns the released files with faults for the kit in `root`. Errors: Failure."""
    if not (root / SECRET).is_file():
        (root / SECRET).parent.mkdir(parents=True, exist_ok=True)
        (root / SECRET).write_text(secrets.token_hex(16), encoding="utf-8")
    texts: dict[str, str] = {}
    for fault in listed(release, (root / SECRET).read_text(encoding="utf-8")):
        if (file := release.root / fault.file).is_file():
            texts[fault.file] = fault.planted_in(texts.get(fault.file) or file.read_text("utf-8"))
    return {name: text.encode() for name, text in texts.items()}


def planted(kit: Workspace) -> list[Fault]:
    """Returns the faults that a tree has. Call it before a student's code can change the tree."""
    if not (kit.root / SECRET).is_file():
        return []
    found = listed(kit, (kit.root / SECRET).read_text(encoding="utf-8"))
    found = [one for one in found if (kit.root / one.file).is_file()]
    return [one for one in found if one.switch.encode() in (kit.root / one.file).read_bytes()]


@dataclass(frozen=True)
class Repeated(Options):
    """Options for tasks that have passed in these `seconds`. A fault may make honest code loop."""

    seconds: Mapping[str, float] = field(default_factory=dict)

    def limit_seconds(self, task: Task) -> float:
        """Returns a limit within which a pass could repeat itself."""
        return min(super().limit_seconds(task), 2 * self.seconds[task.id] + EXTRA_SECONDS)


class Probe:
    """Runs passed tasks again with a fault. Create it before a student's code runs."""

    def __init__(self, kit: Workspace, seed_base: int, guard: Guard) -> None:
        self._kit, self._faults, self._manifest = kit, planted(kit), points.load(kit)
        # The command line is that of the real run, so that a forgery acts in the same way.
        self._options = Repeated(seed_base=seed_base, guard=guard)

    def flags(self, results: Sequence[TaskResult]) -> Iterator[str]:
        """Yields a sentence for each fault that one of the passed tasks misses."""
        passed = {one.task: one.seconds for one in results if one.verdict == verdicts.PASSED}
        grader = Grader(self._kit, replace(self._options, seconds=passed), self._manifest)
        for fault in self._faults:
            tasks = [one for one in self._manifest.tasks if one.id in passed.keys() & fault.tasks]
            os.environ[fault.switch] = "1"
            try:
                again = grader.run(tasks) if tasks else []
            finally:
                del os.environ[fault.switch]
            if missed := [one.task for one in again if one.verdict == verdicts.PASSED]:
                name = Path(fault.file).name
                yield f"a fault that we planted in {name} is missed by {', '.join(missed)}"
