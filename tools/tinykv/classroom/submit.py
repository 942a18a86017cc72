"""./tinykv submit: packs the files that count into a zip file, and names those that do not."""

import io
import os
import runpy
import zipfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .. import course, ignored
from ..console import Failure, say, warn
from ..flags import Parser
from ..grade import points
from ..grade.report import printable
from ..text import read_text
from ..workspace import HANDOUT, Workspace, shown
from .autograde import ASSEMBLE
from .layout import editable_files, needed_files

HELP = """\
The zip file has your files as they are now, committed or not: those in graders/handout-files.txt,
and your sources in the folders own/. The command sends nothing; upload the file yourself.
If your course collects repositories, commit and push instead."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv submit with the flags in `words`."""
    parser.epilog = HELP
    default = workspace.root / "build" / "submission.zip"
    about = "the file to write (default: build/submission.zip)"
    parser.add_argument("--out", type=Path, default=default, metavar="ZIP", help=about)
    out = parser.parse(words).out
    if out.suffix.lower() != ".zip":
        parser.error(f"--out {out} must end with .zip")
    rules = runpy.run_path(str(workspace.root / ASSEMBLE))  # The grading reads files like this.
    names = [*editable_files(workspace), *own_sources(workspace, rules)]
    stamps = [name for name in (HANDOUT, course.FILE) if (workspace.root / name).is_file()]
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name in (*stamps, *names):
            try:
                content = rules["read"](workspace.root, name)
            except rules["Refused"] as why:
                raise Failure(f"{name} {why}; the grading would not take it") from None
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100644 << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    out.parent.mkdir(parents=True, exist_ok=True)
    draft = out.with_name(f"{out.name}.new")
    draft.write_bytes(packed.getvalue())
    os.replace(draft, out)
    for one in ignored.files_of(workspace):
        warn(f"{printable(one.name)} is not one of your files, so the grading does not take it")
    if holes := open_holes(workspace):
        say(f"holes that are still open: {len(holes)}, such as {holes[0]}")
    say(f"{shown(out)} has {len(names)} files of yours; upload it")
    return 0


def own_sources(workspace: Workspace, rules: dict[str, Any]) -> list[str]:
    """Returns the sources in the folders own/. Errors: Failure if the grading would omit one."""
    folders = {(workspace.root / name).parent / "own" for name in editable_files(workspace)}
    files = [file for folder in sorted(folders) for file in sorted(folder.glob("[!.]*"))]
    files = [file for file in files if file.suffix in rules["SOURCES"]]
    for file in files:
        if not rules["PLAIN"].fullmatch(file.name):
            name = printable(shown(file))
            raise Failure(f"rename {name}: the grading takes only letters, digits and _.- in names")
    if len(files) > rules["OWN_FILES_MAX"]:
        raise Failure(f"the grading takes only {rules['OWN_FILES_MAX']} files from own/ folders")
    return [str(file.relative_to(workspace.root)) for file in files]


def open_holes(workspace: Workspace) -> list[str]:
    """Returns the open holes of the released parts."""
    files = [workspace.root / name for name in needed_files(workspace, ())]
    texts = [read_text(file, "replace") for file in files]
    return list(dict.fromkeys(m[2] for text in texts for m in points.MARK.finditer(text) if m[2]))
