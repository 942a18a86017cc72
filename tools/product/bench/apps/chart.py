"""Prints the chart of the README from files that ./tinykv bench apps --json has written.

Usage: PYTHONPATH=tools python3 -m product.bench.apps.chart FILE...
"""

from __future__ import annotations

import json
import math
import sys
from collections.abc import Sequence
from pathlib import Path

from .job import POSTGRES
from .report import Line

LABELS = {
    "rows": "Many clients update different rows",
    "row": "One client updates rows, fast disk",
    "row-slow-sync": "One client updates rows, slow disk",
    "contended": "64 clients move money between 8 accounts",
    "contended-processes": "The 64 clients move money from four processes",
    "counter": "64 clients add to one counter",
    "orders": "A shop takes orders and payments",
    "orders-regions": "The shop, in eight regions",
    "orders-regions-locked": "The shop, in eight regions and with locks",
    "scan": "Clients read 1,000 rows from a single server",
}


def chart(lines: Sequence[Line]) -> str:
    """Returns a Mermaid chart of the ratios to PostgreSQL without delay, the highest first."""
    ratios = {
        LABELS[line["workload"]]: round(line["ratio"], 2)
        for line in lines
        if (line["subject"], line["delay_ms"]) == (POSTGRES, 0)
        if line["workload"] in LABELS and "ratio" in line
    }
    bars = sorted(ratios.items(), key=lambda bar: -bar[1])
    end = math.ceil(max(ratios.values(), default=1))
    return f"""\
xychart-beta horizontal
  title "TinyKV's speed, divided by PostgreSQL's"
  x-axis {json.dumps([f"{label}: {ratio:.2f}" for label, ratio in bars])}
  y-axis "Above 1, TinyKV is faster" 0 --> {end}
  bar {[ratio for _, ratio in bars]}"""


if __name__ == "__main__":
    files = [json.loads(Path(name).read_text()) for name in sys.argv[1:]]
    print(chart([line for file in files for line in file["rows"]]) if files else __doc__)
