"""Tests the single modules of teaching."""
