"""Tests ./tinykv soak --large."""
