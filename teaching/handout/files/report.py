#!/usr/bin/env python3
"""Reports the results of ./tinykv grade --json to GitHub, GitLab, Gradescope or Classroom 50.

    python3 -I RELEASE/graders/classroom/report.py POINTS.json [PART…]

Run it from the release, never from the student's tree. The flag -h describes the output.
"""
import sys
from pathlib import Path

RELEASE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(RELEASE / "tools"))

from tinykv.classroom.services import main  # noqa: E402 (the path must be set first)
from tinykv.workspace import Workspace  # noqa: E402

sys.exit(main(Workspace(RELEASE), sys.argv[1:]))
