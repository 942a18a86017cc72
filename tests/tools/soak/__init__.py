"""Tests of tinykv/soak."""
