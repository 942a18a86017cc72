"""Tests the whole system and ./tinykv. The tests of a single feature lie beside its code."""
