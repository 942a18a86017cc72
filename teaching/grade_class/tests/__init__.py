"""Tests ./tinykv grade-class, and the grading in CI."""
