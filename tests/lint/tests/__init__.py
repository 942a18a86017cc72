"""Tests of tinykv/lint."""
