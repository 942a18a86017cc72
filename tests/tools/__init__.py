"""Tests tools/tinykv and the dashboard, and has the helpers that all Python tests share.

./tinykv test --all runs these tests and those in teaching. To run only the Python tests:
python3 tests/tools
"""
