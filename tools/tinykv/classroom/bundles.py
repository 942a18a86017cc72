"""Packs a release as an autograder for Gradescope or Classroom 50."""

import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from ..console import Failure, say
from ..files import listed
from ..workspace import Workspace, shown

TEMPLATES = Path(__file__).with_name("templates")

# Gradescope's default timeout, and the timeout of Classroom 50's job.
GRADESCOPE_MINUTES, CLASSROOM50_MINUTES = 10, 15


def filled(name: str, parts: Sequence[str], timeout_minutes: int) -> str:
    """Returns a script. It leaves a minute of the service's time for the start and the report."""
    text = (TEMPLATES / name).read_text(encoding="utf-8")
    return text.replace("@PARTS@", " ".join(parts)).replace("@MINUTES@", str(timeout_minutes - 1))


def write_zip(release: Workspace, file: Path, scripts: Mapping[str, str]) -> None:
    """Writes the release and some programs into a zip file."""
    names = [name for name in listed(release) if (release.root / name).resolve() != file.resolve()]
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive:
        for name in names:
            archive.write(release.root / name, name)
        for name, text in scripts.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100755 << 16
            archive.writestr(entry, text)


def write_gradescope(
    release: Workspace, parts: Sequence[str], file: Path, minutes: int | None = None
) -> None:
    """Writes a zip file with the two scripts that Gradescope expects at its root."""
    minutes = minutes or GRADESCOPE_MINUTES
    names = ("setup.sh", "run_autograder")
    write_zip(release, file, {name: filled(name, parts, minutes) for name in names})
    settings = f"at least 2 processors, 4 GB of memory and a timeout of {minutes} minutes"
    say(f"{shown(file)}: in the settings of the assignment, choose {settings}")


def write_classroom50(
    release: Workspace, parts: Sequence[str], folder: Path, minutes: int | None = None
) -> None:
    """Writes the files for the folder CLASSROOM/autograders/ASSIGNMENT. Errors: Failure."""
    if folder.resolve().is_relative_to(release.root.resolve()):
        raise Failure(f"{shown(folder)} must be outside of the hand-out")
    folder.mkdir(parents=True, exist_ok=True)
    write_zip(release, folder / "release.zip", {})
    # The job has spent some time on its checkout before it starts the autograder.
    script = filled("autograder.py", parts, (minutes or CLASSROOM50_MINUTES) - 1)
    (folder / "autograder.py").write_text(script, encoding="utf-8")
    say(f"{shown(folder)}: commit autograder.py and release.zip to your repository classroom50")
