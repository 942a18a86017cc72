"""Tests when ./tinykv up takes a region for copied."""

import unittest

from tinykv.cluster import copies


def report(applied, peers):
    return {"regions": [{"id": 1, "applied": applied, "peers": [{}] * peers}]}


class CopiesTest(unittest.TestCase):
    def test_a_copy_needs_data_and_all_members(self):
        whole = report(9, 3)
        self.assertEqual(copies.fewest([whole, whole, whole], 3), 3)
        self.assertEqual(copies.fewest([whole, report(0, 3), report(9, 2)], 3), 1)
        self.assertEqual(copies.fewest([report(9, 1), {"regions": []}, None], 3), 0)
