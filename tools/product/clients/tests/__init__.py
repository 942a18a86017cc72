"""Tests ./tinykv clients."""
