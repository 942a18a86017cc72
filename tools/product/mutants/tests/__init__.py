"""Tests ./tinykv mutants."""
