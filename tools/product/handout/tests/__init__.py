"""Tests of tinykv/handout."""
