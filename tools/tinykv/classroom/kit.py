"""./tinykv kit: builds the graders of a release once, so that a grading compiles only the solution.

The kit is a copy of the release with its build. No code of a student takes part in this build.
"""

from __future__ import annotations

import hashlib
import os
import shutil
import sys
import zipfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..console import Failure, say
from ..files import listed
from ..flags import Parser
from ..grade import points
from ..process import follow
from ..workspace import Workspace, shown

# This file marks a kit in which a student's code has run outside of a sandbox.
USED = "build/used"

# Gradescope expects these scripts at the root of its zip file.
GRADESCOPE = {
    "setup.sh": "cd /autograder/source\nsh tinykv kit {parts}",
    "run_autograder": (
        "cd /autograder/source\n"
        "sh tinykv autograde /autograder/submission {parts} --no-sandbox"
        " --json /tmp/points.json || true\n"
        "python3 -I graders/classroom/report.py /tmp/points.json {parts}"
        " --gradescope /autograder/results/results.json || true"
    ),
}


@dataclass(frozen=True)
class Kit:
    """A built copy of `release` in `root`. `digest` changes with each file of the release."""

    release: Workspace
    root: Path
    digest: str


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv kit with the flags in `words`."""
    parser.epilog = "The kit is in build/kit. It works only at this path and with these packages."
    parser.add_argument("parts", nargs="*", metavar="PART", help="the parts (default: all)")
    parser.add_argument(
        "--gradescope",
        type=Path,
        metavar="ZIP",
        help="build nothing, but write an autograder for Gradescope that builds the kit there",
    )
    read = parser.parse(words)
    if read.gradescope:
        points.load(workspace).chosen(read.parts, ())
        write_gradescope(workspace, read.parts, read.gradescope)
    else:
        say(f"the kit is ready in {shown(prepare(workspace, read.parts).root)}")
    return 0


def prepare(release: Workspace, parts: Sequence[str]) -> Kit:
    """Creates or renews the kit for these parts, by default all. Errors: Failure."""
    manifest = points.load(release)
    wanted = {task.part for task in manifest.chosen(parts, ())}
    root = release.root.resolve() / "build" / "kit"
    if (root / USED).exists():
        shutil.rmtree(root)
    umask = os.umask(0o022)  # In a sandbox, another user reads the kit.
    try:
        digest = copy(release, root)
        words = [sys.executable, "tools/main.py", "build"]
        words += [f"--target={part.program}" for part in manifest.parts if part.id in wanted]
        # A warning must not cost points, even if the instructor's environment makes it an error.
        if follow(words, say, cwd=root, env={"TINYKV_WERROR": "0"}) != 0:
            raise Failure(f"the release does not build in {shown(root)}; see above")
    finally:
        os.umask(umask)
    return Kit(release, root, digest)


def copy(release: Workspace, root: Path) -> str:
    """Makes the files in `root` equal to those of the release. Returns a digest of them."""
    names = listed(release)
    for name in set(listed(Workspace(root))) - set(names):
        (root / name).unlink()
    digest = hashlib.sha256()
    for name in names:
        content, target = (release.root / name).read_bytes(), root / name
        if not target.is_file() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
        if not name.startswith(".") and not name.endswith(".md"):  # They change no verdict.
            digest.update(f"{name}\0{len(content)}\0".encode() + content)
    return digest.hexdigest()


def write_gradescope(release: Workspace, parts: Sequence[str], file: Path) -> None:
    """Writes the release and the scripts of GRADESCOPE into a zip file."""
    names = [name for name in listed(release) if (release.root / name).resolve() != file.resolve()]
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive:
        for name in names:
            archive.write(release.root / name, name)
        for name, script in GRADESCOPE.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100755 << 16
            text = script.format(parts=" ".join(parts))
            archive.writestr(entry, f"#!/usr/bin/env bash\nset -e\n{text}\n")
    say(f"{shown(file)}: its base image must be Ubuntu 24.04, or Debian 12 or later")
