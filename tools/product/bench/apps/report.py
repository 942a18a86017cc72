"""Turns the rounds into medians, ratios and verdicts, and prints them."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import fields
from typing import Any

from ..scale import verdict
from .job import OURS, ROWS, SLOW_SYNC_ROWS, Result, Sample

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
)
LEGEND = """\
generator, servers, delay: the cores that these processes have used
ratio: tinykv divided by the system of that line; the median of the rounds"""


def lines_of(result: Result) -> list[Line]:
    """Returns one line for us, and one for each target, even if its system was not measured."""
    row = ROWS[result.row]
    common = {"workload": result.row, "delay_ms": result.delay_ms}
    ours = result.samples[OURS]
    lines: list[Line] = [{**common, "subject": OURS, **medians(ours), "regions": result.regions}]
    if result.sync_ms is not None:
        lines[0]["sync_ms"] = result.sync_ms
    for other, target in row.targets.items():
        line: Line = {**common, "subject": other, "target": target, "verdict": "not measured"}
        theirs = result.samples.get(other, [])
        if theirs:
            line |= medians(theirs)
        field = "p50_ms" if row.compares_latency else "ops_per_second"
        # A round in which the other system has finished nothing has no ratio.
        if ratios := [
            getattr(one, field) / getattr(their, field)
            for one, their in zip(ours, theirs, strict=False)
            if getattr(their, field)
        ]:
            ratio = statistics.median(ratios)
            line |= {"ratio": ratio, "round_ratios": ratios, "verdict": "no target"}
            if target is not None:
                is_met = ratio <= target if row.compares_latency else ratio >= target
                line["verdict"] = verdict(is_met)
        lines.append(line)
    return lines


def medians(samples: Sequence[Sample]) -> Line:
    """Returns the median of each field that was measured."""
    values = {one.name: [getattr(sample, one.name) for sample in samples] for one in fields(Sample)}
    return {name: statistics.median(found) for name, found in values.items() if None not in found}


def sync_times(results: Sequence[Result]) -> list[str]:
    """Returns a sentence with the time of a sync, and another if some rows had slow syncs."""
    times: dict[str, list[float]] = {}
    for result in results:
        if result.sync_ms is not None:
            kind = "slow sync" if result.row in SLOW_SYNC_ROWS else "sync"
            times.setdefault(kind, []).append(result.sync_ms)
    return [f"a {kind} takes {statistics.median(own):.3f} ms" for kind, own in times.items()]


def table(results: Sequence[Result]) -> str:
    """Returns the results of one network."""
    text = ["  ".join([f"{'':10}", *(title for title, _, _ in COLUMNS), "target"])]
    for result in results:
        row = ROWS[result.row]
        text.append(f"{result.row}: {row.text} (regions: {result.regions})")
        for line in lines_of(result):
            cells = [f"  {line['subject']:8}"]
            for title, field, form in COLUMNS:
                cells.append((format(line[field], form) if field in line else "").rjust(len(title)))
            if line.get("target") is not None:
                bound = "p50 at most" if row.compares_latency else "at least"
                cells.append(f"{bound} {line['target']}: {line['verdict']}")
            else:
                cells.append(line.get("verdict", ""))
            text.append("  ".join(cells).rstrip())
    return "\n".join(text)
