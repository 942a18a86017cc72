"""Tests the runner of the checks, and their list."""
