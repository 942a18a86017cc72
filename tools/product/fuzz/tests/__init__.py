"""Tests ./tinykv fuzz."""
