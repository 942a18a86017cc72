"""Tests ./tinykv handout."""
