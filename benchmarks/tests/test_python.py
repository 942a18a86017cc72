"""Tests the comparison of our client for Python with psycopg."""

import unittest

from benchmarks.python_bench import ROW, Cost, summary


class SummaryTest(unittest.TestCase):
    def test_the_ratio_compares_the_clients_of_the_same_round(self):
        times = [(100, 50), (400, 400), (200, 400)]
        row = summary("read", [(Cost(10, own), Cost(30, peer)) for own, peer in times])
        words = ["read", "200", "400", "1.00", "(0.75", "-", "1.50)", "10", "30"]
        self.assertEqual(ROW.format_map(row).split(), words)

    def test_one_round_is_enough(self):
        row = summary("read", [(Cost(1, 100), Cost(1, 60))])
        self.assertEqual([row["ratio_p25"], row["ratio"], row["ratio_p75"]], [0.6] * 3)
