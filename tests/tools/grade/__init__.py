"""Tests of tinykv/grade."""
