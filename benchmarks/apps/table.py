"""Prints the table of docs/internals/benchmarks.md from files of ./tinykv bench apps --json.

Usage: PYTHONPATH=tools python3 -m benchmarks.apps.table FILE...
"""

import json
import sys
from collections.abc import Sequence
from pathlib import Path

from .job import ETCD, OURS, POSTGRES, ROWS
from .report import Line, cell

# The title, the system, the field and the format of each column with numbers.
COLUMNS = (
    ("ours, per second", OURS, "ops_per_second", ",.0f"),
    ("PostgreSQL", POSTGRES, "ops_per_second", ",.0f"),
    ("ratio", POSTGRES, "ratio", ".2f"),
    ("95 % interval", POSTGRES, "ratio_interval", ".2f"),
    ("ratio of the busiest servers", POSTGRES, "busiest_ratio", ".2f"),
    ("ratio to etcd", ETCD, "ratio", ".2f"),
)


def table(lines: Sequence[Line]) -> str:
    """Returns the rows that were compared with PostgreSQL, as Markdown. A later line wins."""
    found = {(line["workload"], line["delay_ms"], line["subject"]): line for line in lines}
    titles = ["row", "what the clients do", *(title for title, *_ in COLUMNS)]
    rows = [titles, ["---"] * len(titles)]
    for delay_ms in sorted({delay for _, delay, _ in found}):
        for name, row in ROWS.items():
            if "ratio" not in found.get((name, delay_ms, POSTGRES), {}):
                continue
            text = f"with {delay_ms} ms of delay for each packet" if delay_ms else row.text
            numbers = [
                cell(found.get((name, delay_ms, system), {}).get(field), form)
                for _, system, field, form in COLUMNS
            ]
            rows.append([f"`{name}`", text, *numbers])
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


if __name__ == "__main__":
    files = [json.loads(Path(name).read_text()) for name in sys.argv[1:]]
    print(table([line for file in files for line in file["rows"]]) if files else __doc__)
