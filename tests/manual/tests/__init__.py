"""Tests ./tinykv check-manual, and compares the manual with the code."""
