"""Runs all Python tests, also those in teaching: python3 tests/tools."""

import sys
from pathlib import Path

TOOLS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TOOLS))

from tinykv.gtest_report import show
from tinykv.test import run_own_tests
from tinykv.workspace import Workspace

if __name__ == "__main__":
    total = run_own_tests(Workspace(TOOLS.parent))
    show(total)
    sys.exit(1 if total.failed else 0)
