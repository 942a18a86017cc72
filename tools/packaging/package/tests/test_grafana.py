"""Tests the Grafana dashboard (docs/grafana-dashboard.json)."""

from __future__ import annotations

import json
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
DASHBOARD = ROOT / "docs/grafana-dashboard.json"


class GrafanaTest(unittest.TestCase):
    def test_it_uses_only_metrics_that_exist(self) -> None:
        panels = json.loads(DASHBOARD.read_text(encoding="utf-8"))["panels"]
        queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
        used = {name for query in queries for name in re.findall(r"\btinykv_\w+", query)}
        sources = [path for layer in ("common", "stage*") for path in ROOT.glob(f"{layer}/**/*.cc")]
        code = "".join(path.read_text(encoding="utf-8") for path in sources)
        known = set(re.findall(r'"(tinykv_\w+)"', code))
        self.assertGreater(len(used), 20)
        # A histogram has three series.
        self.assertEqual({re.sub(r"_bucket$", "", name) for name in used} - known, set())
