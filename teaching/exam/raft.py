"""Asks about elections and logs. Each question begins with a random run of the real core.

The core also gives the results. The rules that this file knows only choose among the scenarios,
and name the reasons.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from itertools import combinations, pairwise, product
from random import Random

from .draws import first
from .group import (
    MEMBERS,
    RESTART,
    Group,
    Log,
    Play,
    append,
    diverged,
    entry,
    only,
    shared,
    table_of,
)
from .pages import Values, listed, spaced, table, tables

# This is the leader's log up to the end of an append, the previous index, and the commit index.
Append = tuple[Log, int, int]
Ack = tuple[int, int]  # This is a follower, and the index that it acknowledges.
AHEAD = ("$why_later_term", "$why_longer")
ANSWER_TO_APPEND = re.compile(r"AppendResponse term \d+, (?:has all up to (\d+)|refus.*)")


def comparison(voter: Log, candidate: Log) -> str:
    """Returns the reason for a voter's answer."""
    if voter[-1] != candidate[-1]:
        return "$why_earlier_term" if voter[-1] < candidate[-1] else "$why_later_term"
    if len(voter) != len(candidate):
        return "$why_shorter" if len(voter) < len(candidate) else "$why_longer"
    return "$why_equal"


def winners(elections: Mapping[int, Group]) -> list[int]:
    """Returns the members that win their elections."""
    return [one for one, after in elections.items() if after.leads(one)]


def chances(group: Group, elections: Mapping[int, Group]) -> Values:
    """Returns who can win, and a table of the votes that each member can get."""
    rows = [
        [one, entry(group.logs[one], len(group.logs[one])), listed(after.voters(one))]
        for one, after in elections.items()
    ]
    votes = table(["candidate", "its last entry", "can get the votes of"], *rows)
    return {"winners": listed(winners(elections)), "votes": votes}


def election(random: Random, play: Play) -> Values | None:
    """Asks who votes for a candidate, who can win, and which entries a winner removes."""
    group, candidate = diverged(random, play), random.choice(MEMBERS)
    logs, elections = group.logs, group.elections()
    voters = elections[candidate].voters(candidate)
    votes = [
        [one, "granted" if one in voters else "refused", comparison(logs[one], logs[candidate])]
        for one in MEMBERS
        if one != candidate
    ]
    winner = random.choice(winners(elections))
    repaired = elections[winner].after("deliver all").logs
    others, repairs = [one for one in MEMBERS if one != winner], []
    intact = [one for one in others if shared(logs[one], logs[winner]) == len(logs[one])]
    others.remove(random.choice(intact or others))
    for one in others:
        kept = shared(logs[one], repaired[one])
        removed = spaced(entry(logs[one], at) for at in range(kept + 1, len(logs[one]) + 1))
        repairs.append([one, removed or "none", "$why_conflict" if removed else "$why_prefix"])
    removals = [row[1] for row in repairs]
    if len({row[2] for row in votes}) < 2 or len(set(removals)) < 2 or removals.count("none") > 1:
        return None
    return {
        **{"logs": table_of(logs), "term": group.term, "candidate": candidate, "winner": winner},
        **chances(group, elections),
        "other_winners": listed(one for one in winners(elections) if one != winner),
        "shapes": [[row[1] == "granted" for row in votes]],
        **tables(["member"], ["granted or refused?", "why"], votes),
        **tables(["member"], ["the entries that it removes"], repairs, "repair_"),
    }


def effect(log: Log, sent: Log, previous: int) -> str:
    """Names what an append does to `log`. `sent` is the leader's log up to the append's end."""
    common = shared(log, sent)
    if common < previous:
        return "missing" if len(log) < previous else "mismatch"
    return "old" if common == len(sent) else "new" if common == len(log) else "conflict"


def possible_appends(group: Group, leaders: list[int], id_: int) -> dict[str, list[Append]]:
    """Returns what the other `leaders` could send to a member in the next term, by its effect."""
    appends: dict[str, list[Append]] = {}
    for leader in (one for one in leaders if one != id_):
        whole = [*group.logs[leader], *[group.term + 1] * 3]
        # A leader's commit index is the one that it had, or an index of its own term.
        commits = [group.members[leader]["commit"], *range(len(whole) - 2, len(whole) + 1)]
        # A previous entry of the new term would show at a glance that the append is refused.
        starts = range(max(group.members[id_]["commit"], 1), len(whole) - 2)
        for previous, count, told in product(starts, (1, 2, 3), commits):
            sent = whole[: previous + count]
            appends.setdefault(effect(group.logs[id_], sent, previous), []).append(
                (sent, previous, told)
            )
    return appends


def follower(random: Random, play: Play) -> Values | None:
    """Asks what four appends of possible next leaders do to the same log."""
    group = diverged(random, play)
    leaders = winners(group.elections())
    choices = {one: possible_appends(group, leaders, one) for one in MEMBERS}
    suitable = [one for one in MEMBERS if len(choices[one]) >= 4]
    if not suitable:
        return None
    id_ = random.choice(suitable)
    log, commit, term = group.logs[id_], group.members[id_]["commit"], group.term + 1
    appends = choices[id_]
    effects = random.sample([*appends, *sorted(appends.keys() - {"missing", "mismatch"})], 4)
    state = f"member 1 members 1 2 3 log {spaced(log)} term {term} commit {commit}"
    rows = []
    for reason in effects:
        sent, previous, told = random.choice(appends[reason])
        message = f"send 2->1 Append term {term} {append(sent, previous, told)}"
        after = Group(play, "group 1", state, message)
        (index,) = ANSWER_TO_APPEND.findall(after.frame["flight"][0]["text"])
        entries = spaced(entry(sent, at) for at in range(previous + 1, len(sent) + 1))
        text = f"after {entry(sent, previous)}: {entries}; commit {told}"
        bound = "stays" if told <= commit else "proven" if told > len(sent) else "told"
        why = f"$why_{reason}" + (f" $why_{bound}" if index else "")
        rows.append(
            [text, index or "refused", after.members[1]["commit"], spaced(after.logs[1]), why]
        )
    accepted = [str(row[1:4]) for row in rows if row[1] != "refused"]
    if len(set(accepted)) < len(accepted):
        return None
    asked = ["acknowledged index, or refused", "commit index", "terms of the whole log"]
    return {
        **{"logs": table_of({id_: log}), "follower": id_, "term": term, "commit": commit},
        "shapes": [effects],
        **tables(["append"], asked, rows),
    }


def has_rival(log: Log, logs: Iterable[Log]) -> bool:
    """Returns whether another log lacks an entry of `log`, and ends in a later term than it."""
    firsts = ((other, shared(log, other)) for other in logs)
    return any(at < len(log) and log[at] < other[-1] for other, at in firsts)


def commitment(random: Random, play: Play) -> Values:
    """Asks for a new leader's commit index after each acknowledgement, and about its crash."""
    can_be_lost = random.choice([True, False])
    quiet = random.randint(2, 4)  # The crash comes before the first commit.

    def attempt() -> Values | None:
        group = diverged(random, play)
        elections = group.elections()
        logs = group.logs
        uncommitted = [one for one in logs if group.members[one]["commit"] < len(logs[one])]
        leaders = [one for one in uncommitted if has_rival(logs[one], logs.values())]
        leaders = winners({one: elections[one] for one in leaders})
        if not leaders:
            return None
        leader = random.choice(leaders)
        start = elections[leader].after(f"propose {leader} x x x", "drop all")
        log, commit = start.logs[leader], start.members[leader]["commit"]
        acks = first(lambda: acknowledgements(random, start, leader, quiet))
        steps = acknowledged(start, leader, acks)
        crash = after_crash(random, steps[1:quiet], leader, can_be_lost)
        if crash is None:
            return None
        commits, rows = [after.members[leader]["commit"] for after in steps], []
        for number, stored in enumerate(on_majority(acks)[1:], start=1):
            reason = "own_term" if log[stored - 1] == start.term else "old_term"
            why = f"A majority is known to have {entry(log, stored)}. $why_{reason}"
            rows.append([number, *acks[number], commits[number], why])
        return {
            **{"logs": table_of({leader: log}), "leader": leader, "term": start.term},
            **{"commit": commit, "follower": acks[0][0], "index": acks[0][1], **crash},
            "shapes": [[new > old for old, new in pairwise(commits)]],
            **tables(["step", "member", "acknowledges up to"], ["the leader's commit index"], rows),
        }

    return first(attempt)


def on_majority(acks: list[Ack]) -> list[int]:
    """Returns the last index that two followers are known to have, after each acknowledgement."""
    match, stored = dict.fromkeys(MEMBERS, 0), []
    for member, index in acks:
        match[member] = max(match[member], index)
        stored.append(sorted(match.values())[-2])
    return stored


def acknowledgements(random: Random, run: Group, leader: int, quiet: int) -> list[Ack] | None:
    """Returns seven that commit at least twice. The first `quiet` of them commit nothing."""
    log = run.logs[leader]
    no_op = log.index(run.term) + 1
    acks = [
        (one, max(random.randint(no_op - 2, len(log)), shared(log, run.logs[one])))
        for one in random.sample([one for one in MEMBERS if one != leader] * 2, 7)
    ]
    stored = on_majority(acks)
    commits = [index for index in stored if index >= no_op]
    return acks if stored[1] and len(commits) == 7 - quiet and len(set(commits)) > 1 else None


def acknowledged(run: Group, leader: int, acks: list[Ack]) -> list[Group]:
    """Lets followers store parts of the leader's log. Returns the state after each answer."""
    logs, term, commit = run.logs, run.term, run.members[leader]["commit"]
    log, steps = logs[leader], []
    writes = range(log.index(term) + 2, len(log) + 1)
    for member, index in acks:
        fields = append(log[:index], shared(log, logs[member]), commit, data=writes)
        message = f"send {leader}->{member} Append term {term} {fields}"
        run = run.after(message, "deliver AppendResponse", "drop all")
        steps.append(run)
    return steps


def after_crash(
    random: Random, steps: list[Group], leader: int, can_be_lost: bool
) -> Values | None:
    """Looks for a step and an uncommitted entry on a majority, whose verdict is `can_be_lost`."""
    for number in random.sample(range(1, len(steps) + 1), len(steps)):
        group = steps[number - 1].after(f"crash {leader}")
        logs, elections = dict(group.logs), group.elections()
        log = logs.pop(leader)
        commit = max(one["commit"] for one in steps[number - 1].members.values())
        for index in range(log.index(log[-1]), commit, -1):
            lacking = [one for one in logs if shared(log, logs[one]) < index]
            if len(lacking) not in (1, 2):
                continue
            rivals = [one for one in winners(elections) if one in lacking]
            if bool(rivals) == can_be_lost:
                return {
                    **{"step": number, "crash_logs": table_of(logs), "old": entry(log, index)},
                    **{"rivals": listed(rivals), "lacking": listed(lacking)},
                    "verdict": "$why_lost" if rivals else "$why_kept",
                    **chances(group, elections),
                }
    return None


def campaigns(group: Group, candidate: int) -> Iterator[dict[int, str]]:
    """Yields members that a candidate may reach, each with its reason to refuse, or ""."""
    term, reasons = group.members[candidate]["term"] + 1, {}
    for id_, one in group.members.items():
        # With a member in a later term, the result would depend on the order of the answers.
        if id_ != candidate and one["term"] <= term:
            is_ahead = comparison(group.logs[id_], group.logs[candidate]) in AHEAD
            if one["term"] == term and one["vote"]:
                reasons[id_] = "both" if is_ahead else "voted"
            else:
                reasons[id_] = "ahead" if is_ahead else ""
    for count in (2, 3):
        yield from map(dict, combinations(reasons.items(), count))


def failover(random: Random, play: Play) -> Values | None:
    """Asks for the results of three elections in changing partitions, and for the logs."""
    group = start = diverged(random, play)
    rows: list[list[object]] = []
    for number in (1, 2, 3):
        wins, unused = random.choice([True, False]), set(MEMBERS) - {row[1] for row in rows}
        options = [
            (one, asked)
            for one in sorted(unused)
            for asked in campaigns(group, one)
            if ([*asked.values()].count("") >= 2) == wins
        ]
        if not options:
            return None
        # Only a member that has no other reason to refuse tests the rule of one vote in a term.
        weights = [8 if "voted" in asked.values() else 1 for _, asked in options]
        ((candidate, asked),) = random.choices(options, weights)
        connect = (*RESTART, *only([candidate, *asked]))
        group = group.after(*connect, f"campaign {candidate}", "deliver all")
        voters = group.voters(candidate)
        refusers = [one for one in asked if one not in voters]
        why = [f"Member {one} $why_{asked[one]}" for one in refusers]
        result = [group.members[candidate]["term"], "yes" if group.leads(candidate) else "no"]
        given = [number, candidate, listed(asked)]
        rows.append([*given, *result, listed(voters), " ".join(why) or "$why_all"])
    changed = [one for one in MEMBERS if group.logs[one] != start.logs[one]]
    if not changed or all(row[-1] == "$why_all" for row in rows):
        return None
    one = random.choice(changed)
    different = [id_ for id_ in MEMBERS if group.logs[id_] != group.logs[one]]
    if not different:
        return None
    logs = [[id_, spaced(group.logs[id_])] for id_ in sorted([one, random.choice(different)])]
    asks = ["its new term", "does it win?", "all members that vote for it"]
    return {
        **{"logs": table_of(start.logs), "term": start.term},
        "shapes": [[row[4] == "yes" for row in rows]],
        **tables(["step", "times out", "reaches"], asks, rows),
        **tables(["member"], ["terms of the whole log"], logs, "log_"),
    }


QUESTIONS = {one.__name__: one for one in (election, follower, commitment, failover)}
