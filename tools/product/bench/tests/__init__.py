"""Tests ./tinykv bench."""
