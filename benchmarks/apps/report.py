"""Turns the rounds into medians, quartiles and ratios, and prints them."""

import math
import statistics
from collections.abc import Sequence
from dataclasses import fields
from typing import Any

from . import costs
from .job import OLDER, OURS, ROWS, Result, Sample

Line = dict[str, Any]

# The title, the field and the format of each column with numbers.
COLUMNS = (
    ("clients", "clients", ",.0f"),
    ("per second", "ops_per_second", ",.0f"),
    (" p50 ms", "p50_ms", ".2f"),
    (" p99 ms", "p99_ms", ".2f"),
    ("generator", "generator_cores", ".2f"),
    ("servers", "server_cores", ".2f"),
    ("delay", "delay_cores", ".2f"),
    (" ratio", "ratio", ".2f"),
    ("busiest", "busiest_ratio", ".2f"),
)
# The label, the field and the format of each line that says how much the rounds differ.
SPREADS = (
    ("rounds", "rounds", "d"),
    ("per second, quartiles", "ops_per_second_quartiles", ",.0f"),
    ("ratio, quartiles", "ratio_quartiles", ".2f"),
    ("ratio, 95 % interval", "ratio_interval", ".2f"),
    ("busiest, 95 % interval", "busiest_ratio_interval", ".2f"),
    ("processor ratio", "processor_ratio", ".2f"),
    ("processor ratio, 95 % interval", "processor_ratio_interval", ".2f"),
    ("server ratio", "server_ratio", ".2f"),
    ("server ratio, 95 % interval", "server_ratio_interval", ".2f"),
)
LEGEND = """\
generator, servers, delay: the cores that these processes have used
ratio: tinykv divided by the system of that line; the median of the rounds
busiest: the processor time of a commit on that system's busiest server, divided by that on ours;
  it estimates the ratio of the rates if each server had a machine of its own
processor ratio: like ratio, but for the processor time of a commit, so below 1, tinykv needs less
server ratio: the same without the clients and the scheduler
95 % interval: the confidence interval of such a median; it needs at least 6 rounds"""


def lines_of(result: Result) -> list[Line]:
    """Returns one line for us, and one for each other system, even if it was not measured."""
    row = ROWS[result.row]
    common = {"workload": result.row, "delay_ms": result.delay_ms}
    ours = result.samples[OURS]
    lines: list[Line] = [{**common, "subject": OURS, **summary(ours), "regions": result.regions}]
    if len(ours) > 1:
        lines[0]["rounds"] = len(ours)
    if result.sync_ms is not None:
        lines[0]["sync_ms"] = result.sync_ms
    for other in [*row.against, *({OLDER} & result.samples.keys())]:
        line: Line = {**common, "subject": other}
        theirs = result.samples.get(other, [])
        if theirs:
            line |= summary(theirs) | cost_ratio("processor_ratio", ours, theirs, costs.PROCESSOR)
            line |= cost_ratio("server_ratio", ours, theirs, costs.BUSIEST, costs.OTHER_SERVERS)
            line |= cost_ratio("busiest_ratio", theirs, ours, costs.BUSIEST)
        # A round in which the other system has finished nothing has no ratio.
        if ratios := [
            one.ops_per_second / their.ops_per_second
            for one, their in zip(ours, theirs, strict=False)
            if their.ops_per_second
        ]:
            line |= {"ratio": statistics.median(ratios), "round_ratios": ratios}
            line |= quartiles("ratio", ratios) | interval("ratio", ratios)
        lines.append(line)
    return lines


def summary(samples: Sequence[Sample]) -> Line:
    """Returns the median of each field that was measured, the quartiles, and the costs."""
    values = {one.name: [getattr(sample, one.name) for sample in samples] for one in fields(Sample)}
    per_commit = costs.per_commit(values.pop("totals"))
    line = {name: statistics.median(found) for name, found in values.items() if None not in found}
    line |= quartiles("ops_per_second", values["ops_per_second"])
    return {**line, "per_commit": per_commit} if per_commit else line


def cost_ratio(name: str, above: Sequence[Sample], below: Sequence[Sample], *kinds: str) -> Line:
    """Divides the sums of some costs of a commit round by round, as the machine's speed drifts."""

    def cost(sample: Sample) -> float:
        return sum(costs.per_commit([sample.totals]).get(kind, 0) for kind in kinds)

    pairs = zip(map(cost, above), map(cost, below), strict=False)
    if ratios := [one / other for one, other in pairs if one and other]:
        return {name: statistics.median(ratios), **interval(name, ratios)}
    return {}


def quartiles(name: str, values: Sequence[float]) -> Line:
    """Returns a field with the lower and the upper quartile, or none for a single round."""
    if len(values) < 2:
        return {}
    low, _, high = statistics.quantiles(values, method="inclusive")
    return {f"{name}_quartiles": [low, high]}


def interval(name: str, values: Sequence[float]) -> Line:
    """Returns a field with the median's 95 % confidence interval, or none for too few rounds.

    This is the interval of the sign test, which assumes no distribution: each value is below the
    true median with a chance of one half.
    """
    count, rank = len(values), 0
    while sum(math.comb(count, below) for below in range(rank + 1)) <= 0.025 * 2**count:
        rank += 1
    ordered = sorted(values)
    return {f"{name}_interval": [ordered[rank - 1], ordered[-rank]]} if rank else {}


def sync_times(results: Sequence[Result]) -> list[str]:
    """Returns a sentence with the time of a sync, and another for each kind of slow syncs."""
    times: dict[int, list[float]] = {}
    for result in results:
        if result.sync_ms is not None:
            times.setdefault(ROWS[result.row].slow_sync_ms, []).append(result.sync_ms)
    return [
        f"a {'slow sync' if added else 'sync'} takes {statistics.median(own):.3f} ms"
        for added, own in times.items()
    ]


def table(results: Sequence[Result]) -> str:
    """Returns the results of one network."""
    text = ["  ".join([f"{'':10}", *(title for title, _, _ in COLUMNS)])]
    for result in results:
        row = ROWS[result.row]
        text.append(f"{result.row}: {row.text} (regions: {result.regions})")
        for line in lines_of(result):
            cells = [f"  {line['subject']:8}"]
            for title, field, form in COLUMNS:
                cells.append((format(line[field], form) if field in line else "").rjust(len(title)))
            if "ops_per_second" not in line:
                cells.append("not measured")
            text.append("  ".join(cells).rstrip())
    return "\n".join(text)


def cell(value: float | list[float] | None, form: str) -> str:
    """Formats a number or an interval."""
    ends = value if isinstance(value, list) else [] if value is None else [value]
    return " to ".join(format(end, form) for end in ends)


def details(result: Result) -> list[str]:
    """Returns a table with a column for each system: the spread, and the costs of a commit."""
    lines = [line for line in lines_of(result) if "ops_per_second" in line]
    per_commit = [line.get("per_commit", {}) for line in lines]

    def text_line(label: str, cells: Sequence[str]) -> str:
        return f"{label:32}{''.join(cell.rjust(18) for cell in cells)}".rstrip()

    spreads = [
        text_line(f"  {label}", [cell(line.get(field), form) for line in lines])
        for label, field, form in SPREADS
        if any(field in line for line in lines)
    ]
    counts = [
        text_line(f"    {label}", [cell(own.get(field), form) for own in per_commit])
        for field, label, form in costs.COSTS
        if any(field in own for own in per_commit)
    ]
    body = [*spreads, "  for each commit:", *counts] if counts else spreads
    return ["", text_line(result.row, [line["subject"] for line in lines]), *body] if body else []
