"""Tests of tinykv/mutants."""
