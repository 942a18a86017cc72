"""Tests our client for Python. test_package.py installs it, and runs *_test.py with pytest."""
