"""Runs a group on the real Raft core, and lets random faults give its members different logs."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import cached_property
from random import Random
from typing import Any

from tinykv.console import Failure
from tinykv.play.core import Core

from .draws import first
from .pages import spaced, table

Frame = dict[str, Any]  # See graders/raft/play/frame.h.
Play = Callable[[Sequence[str]], Frame]  # Takes the lines of a script.
Log = list[int]  # The term of each entry.

MEMBERS = (1, 2, 3, 4, 5)
LOG_LENGTH_MAX = 9
VOTING = ("deliver RequestVote", "deliver RequestVoteResponse")
RESTART = ("drop all", "mend", *(f"restart {member}" for member in MEMBERS))


def played(core: Core, lines: Sequence[str]) -> Frame:
    """Returns the state after a script. Errors: Failure."""
    script = "\n".join(lines)
    frame = core.frame(script.encode())
    if fault := frame.get("failure") or frame.get("violation"):
        raise Failure(f"a question's script fails: {fault['sentence']}", script)
    return frame


class Group:
    """The state after the lines of a script. The core runs only when the state is needed."""

    def __init__(self, play: Play, *lines: str) -> None:
        self.play, self.lines = play, lines

    def after(self, *lines: str) -> Group:
        return Group(self.play, *self.lines, *lines)

    @cached_property
    def frame(self) -> Frame:
        return self.play(self.lines)

    @cached_property
    def members(self) -> dict[int, dict[str, Any]]:
        return {member["id"]: member for member in self.frame["members"]}

    @cached_property
    def logs(self) -> dict[int, Log]:
        return {id_: [entry["term"] for entry in one["log"]] for id_, one in self.members.items()}

    @property
    def term(self) -> int:
        """The newest term of any member."""
        return int(max(member["term"] for member in self.members.values()))

    def leads(self, member: int) -> bool:
        return bool(self.members[member]["role"] == "leader")

    def voters(self, candidate: int) -> list[int]:
        """Returns the members that have voted for `candidate` in its term, including itself."""
        vote = (self.members[candidate]["term"], candidate)
        return [id_ for id_, one in self.members.items() if (one["term"], one["vote"]) == vote]

    def elections(self) -> dict[int, Group]:
        """Returns, for each running member, the state after it has asked all others for votes."""
        running = [id_ for id_, one in self.members.items() if one["role"] != "down"]
        return {one: self.after(f"campaign {one}", *VOTING) for one in running}


def only(connected: Collection[int]) -> list[str]:
    """Returns the lines that cut off all other members."""
    return [f"isolate {member}" for member in MEMBERS if member not in connected]


def diverged(random: Random, play: Play) -> Group:
    """Returns five followers in one term, whose logs several short-lived leaders have written."""

    def attempt() -> Group | None:
        leader = random.choice(MEMBERS)
        proposal = f"propose {leader}" + " x" * random.randint(1, 2)
        run = Group(play, "group 5", f"campaign {leader}", "deliver all", proposal, "deliver all")
        for _ in range(random.randint(4, 6)):
            run = with_another_term(random, run)
        logs = run.logs.values()
        if max(map(len, logs)) > LOG_LENGTH_MAX or len({log[-1] for log in logs}) < 3:
            return None
        states = [
            f"member {id_} log {spaced(run.logs[id_])} term {run.term} commit {one['commit']}"
            for id_, one in run.members.items()
        ]
        return Group(play, "group 5", *states)

    return first(attempt)


def with_another_term(random: Random, run: Group) -> Group:
    """Lets a member ask for votes. If it wins, it reaches few followers, and then none."""
    candidate, *others = random.sample(MEMBERS, len(MEMBERS))
    asked = others[: random.randint(2, 4)]
    run = run.after(*RESTART, *only([candidate, *asked]), f"campaign {candidate}", *VOTING)
    if not run.leads(candidate):
        return run
    reached = asked[: random.choice([0, 0, 1, 1, 1, 2])]
    early, late = ([f"propose {candidate} x"] * random.randint(0, 1) for _ in range(2))
    copying = [*only([candidate, *reached]), *early, f"beat {candidate}", "deliver all"]
    return run.after("drop all", *copying, *late)


def shared(one: Log, other: Log) -> int:
    """Returns the number of entries that two logs have in common."""
    return sum(term == other_term for term, other_term in zip(one, other, strict=False))


def entry(log: Log, index: int) -> str:
    """Returns a name such as 5@2."""
    return f"{index}@{log[index - 1]}"


def append(log: Log, previous: int, commit: int, data: Iterable[int] = ()) -> str:
    """Returns the fields of an append with the rest of `log`. The indexes in `data` have data."""
    indexes = range(previous + 1, len(log) + 1)
    entries = ",".join(entry(log, at) + ":x" * (at in data) for at in indexes)
    return f"prev {entry(log, previous)} entries {entries or 'none'} commit {commit}"


def table_of(logs: Mapping[int, Log]) -> str:
    """Returns logs as the paper shows them."""
    width = max(map(len, logs.values()))
    rows = [[f"member {id_}", *log, *[""] * (width - len(log))] for id_, log in logs.items()]
    return table(["index", *range(1, width + 1)], *rows)
