"""Tests ./tinykv bench scale."""

import json
import unittest

from benchmarks import scale
from tests.cluster.cluster import BIN
from tests.tools.helpers import ScratchTest, run_tinykv


class ScaleTest(ScratchTest):
    @unittest.skipUnless((BIN / "stage4-server").exists(), "needs ./tinykv build")
    def test_each_load_gets_a_row_and_no_data_remains(self):
        file, state = self.root / "rows.json", self.workspace.state
        words = ["--records=1000", "--loads=2", "--memory=400MiB", f"--json={file}"]
        run_tinykv(self.workspace, "bench", "scale", f"--programs={BIN}", *words)
        _, last = json.loads(file.read_text())["rows"]
        self.assertGreater(last["peak_bytes"], 1 << 20)
        self.assertEqual(last["regions"], 1)
        self.assertLessEqual(last["read_p50_ms"], last["read_p99_ms"])
        self.assertEqual(list(state.iterdir()), [])

    def test_the_slowest_load_is_compared_with_the_first(self):
        loads = [scale.Load(rate, 5.0, 2.0, 1.0, 0.1, 0.2, 0, 37) for rate in (100, 69, 90)]
        text = scale.loads_text(loads)
        self.assertRegex(text, r"(?s) regions  stores' s  compactions' s\n.* 37 +2\.0 +1\.0\n")
        self.assertRegex(text, r"slowest .* 0\.69 of the rate of the first$")
