"""Asks about changes of the members. The real core gets random events, and gives the results."""

from collections.abc import Set
from itertools import combinations, product
from random import Random

from .draws import first
from .group import Group, Play
from .pages import Values, listed, spaced, tables

EVENTS = 6


def members_of(run: Group, leader: int) -> set[int]:
    """Returns the members among which the leader counts."""
    return {leader, *(one["peer"] for one in run.members[leader]["progress"])}


def drawn_change(random: Random, members: Set[int], leader: int, new: int) -> tuple[str, int]:
    """Returns a verb of the scripts, and its member. At least three members remain."""
    if len(members) > 3 and random.random() < 0.6:
        return "remove", random.choice(sorted(members - {leader}))
    return "add", new


def events(random: Random, play: Play) -> Values | None:
    """Asks what a leader commits while one change is in its log, and another one is requested."""
    size, commit, place = random.randint(3, 4), random.randint(2, 8), random.randint(0, 2)
    old, leader = set(range(1, size + 1)), random.randint(1, size)
    verb, member = drawn_change(random, old, leader, size + 1)
    index, last, write = commit + place + 1, commit + 4, f"propose {leader} x"

    def stored(run: Group) -> Group:
        """The followers store all entries. The question chooses which answers arrive."""
        followers = sorted(members_of(run, leader) & old - {leader})
        return run.after(*(f"deliver {leader}->{one} Append" for one in followers), "drop all")

    run = Group(play, f"group {size}", f"campaign {leader}", "deliver all")
    run = run.after(*[write] * (commit - 1), "deliver all", *[write] * place)
    run = stored(run.after(f"change {leader} {verb} {member}", *[write] * (3 - place)))
    match, request, rows = dict.fromkeys(old, commit), random.randint(1, 4), []
    for number in range(EVENTS):
        before, members = run.members[leader], members_of(run, leader)
        if number == request:
            second, other = drawn_change(random, old ^ {member}, leader, size + 2)
            if other == member:
                return None
            text = f"a request to {second} member {other} arrives"
            # raft-play runs without part 3a, which refuses a change while another is in progress.
            why = "accepted" if before["commit"] >= index else "refused"
            if why == "accepted":
                run = stored(run.after(f"change {leader} {second} {other}"))
        else:
            # An answer of a new member, or for a new entry, would give away an earlier row.
            behind = [one for one in sorted(old - {leader}) if match[one] < last]
            if not behind:
                return None
            one = random.choice(behind)
            match[one] = random.randint(match[one] + 1, last)
            text = f"member {one} acknowledges up to {match[one]}"
            run = run.after(f"send {one}->{leader} AppendResponse term 1 accept index {match[one]}")
            why = "waits" if run.members[leader]["commit"] == before["commit"] else "commits"
            why = why if members_of(run, leader) == members else "switches"
        state = [run.members[leader]["commit"], len(run.logs[leader])]
        rows.append([text, *state, listed(sorted(members_of(run, leader))), f"$why_{why}"])
    if len({row[1] for row in rows}) < 3 or len({row[3] for row in rows}) < 2:
        return None
    return {
        **{"leader": leader, "members": listed(sorted(old)), "commit": commit, "last": last},
        **{"index": index, "change": f"{verb}s member {member}"},
        "shapes": [[row[-1] for row in rows]],
        **tables(["event"], ["commit index", "last index", "members"], rows),
    }


def large_change(random: Random, is_safe: bool) -> list[object] | None:
    """Returns a row about a change of several members at once, if it has this verdict."""
    old, new = (sorted(random.sample(range(1, 8), random.randint(3, 6))) for _ in range(2))
    sizes = [len(members) // 2 + 1 for members in (old, new)]
    majorities = product(combinations(old, sizes[0]), combinations(new, sizes[1]))
    apart = next((pair for pair in majorities if set(pair[0]).isdisjoint(pair[1])), None)
    if len(set(old) ^ set(new)) not in (2, 3) or (apart is None) != is_safe:
        return None
    if apart is None:
        why = f"{sizes[0]} + {sizes[1]} places, but only {len({*old, *new})} members"
        return [spaced(old), spaced(new), "yes", why]
    return [spaced(old), spaced(new), "no", " and ".join(f"{{{spaced(one)}}}" for one in apart)]


def question(random: Random, play: Play) -> Values:
    """Asks about the events at a leader, and whether two larger changes would be safe."""

    def row(is_safe: bool) -> list[object]:
        return first(lambda: large_change(random, is_safe))

    rows = [row(random.choice([True, False])) for _ in range(2)]
    larger = tables(["old members", "new members"], ["safe?", "why"], rows, "larger_")
    return first(lambda: events(random, play)) | larger
