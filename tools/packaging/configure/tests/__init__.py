"""Tests ./tinykv configure."""
