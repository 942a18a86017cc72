"""Tests tools/tinykv and the dashboard, and has the helpers that all Python tests share."""
