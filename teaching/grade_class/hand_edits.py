"""Keeps a copy of each result file that someone has edited, before a run writes it anew."""

import shutil
import tempfile
import time
from hashlib import sha256
from pathlib import Path

from tinykv.console import warn
from tinykv.grade.report import printable
from tinykv.workspace import shown

from .identities import listing
from .ledger import Ledger

WRITTEN = (
    *("grades.csv", "canvas.csv", "moodle.csv", "pseudonyms.csv", "index.html", "leaderboard.html"),
    *("feedback/*.txt", "certificates/**/*"),
    *("code/base/**/*", "code/ours/**/*", "code/students/**/*"),
)


def digests(out: Path) -> dict[str, str]:
    """Returns the digest of each file that a run may replace or delete."""
    files = [file for pattern in WRITTEN for file in sorted(out.glob(pattern)) if file.is_file()]
    return {str(one.relative_to(out)): sha256(one.read_bytes()).hexdigest() for one in files}


def keep(out: Path, ledger: Ledger) -> None:
    """Copies the files that differ from what the last run wrote, and says where they are."""
    edited = [name for name, digest in digests(out).items() if ledger.written.get(name) != digest]
    if not edited:
        return
    (out / "edited").mkdir(exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=time.strftime("%Y-%m-%d-%H%M%S-"), dir=out / "edited"))
    for name in edited:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(out / name, folder / name)
    what = f"edited by hand: {listing(edited)}" if ledger.written else "the results may have edits"
    warn(
        f"{what}. This run writes its files anew, and keeps yours in {printable(shown(folder))}. "
        "To set a mark for good, use the roster's columns override and reason"
    )
