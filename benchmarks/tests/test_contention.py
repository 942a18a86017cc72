"""Tests the verdict of ./tinykv bench contention."""

import unittest

from benchmarks import contention


class TargetTest(unittest.TestCase):
    def test_pessimistic_transactions_need_twice_the_rate(self):
        lines = [contention.target_line({"kind": "fair", "ratio": ratio}) for ratio in (2, 1.99)]
        self.assertEqual([line.split()[-1] for line in lines], ["met", "MISSED"])
