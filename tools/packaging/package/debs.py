"""./tinykv package: makes Debian packages (see tools/packaging) and an archive of programs."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path

from tinykv import build, packages, setup
from tinykv.cluster import installed
from tinykv.console import Failure, Step, say
from tinykv.flags import Parser
from tinykv.process import output_of
from tinykv.workspace import Workspace, shown

from . import archive, libraries

# Maps the installed name of each program to its target.
PROGRAMS = {
    **{name: target for target, name in installed.NAMES.items()},
    "tinykv-ctl": "tinykv-ctl",
}


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv package with the flags in `words`."""
    parser.epilog = (
        "The packages and the archive are in build/packages. docs/operate/install.md explains how "
        "to use them."
    )
    parser.add_argument(
        "--check", action="store_true", help="also check them with lintian and systemd-analyze"
    )
    options = parser.parse(words)
    setup.ensure({**packages.BUILD, **packages.DEB, **(packages.DEB_CHECK if options.check else {})})
    build.build(workspace, "release", [*PROGRAMS.values(), "tinykv-dev"])
    with Step("making the packages"):
        debs = make(workspace)
    with Step("making the archive"):
        packed = make_archive(workspace, debs[0].parent)
    if options.check:
        with Step("checking the packages"):
            check(debs)
    for file in (*debs, packed):
        say(shown(file))
    return 0


def make_archive(workspace: Workspace, folder: Path) -> Path:
    """Makes the archive of programs in `folder`."""
    targets = {**PROGRAMS, "tinykv-dev": "tinykv-dev"}
    programs = {name: workspace.program("release", target) for name, target in targets.items()}
    version = output_of([programs["tinykv-ctl"], "--version"]).split()[1]
    return archive.make(workspace, programs, version, folder)


def make(workspace: Workspace) -> list[Path]:
    """Replaces the packages in build/packages, and returns their paths."""
    folder = workspace.root / "build" / "packages"
    source = folder / "source"
    shutil.rmtree(folder, ignore_errors=True)
    unused = shutil.ignore_patterns("*.py", "__pycache__", "cmake", "configure", "package")
    shutil.copytree(workspace.tools / "packaging", source, ignore=unused)
    shutil.copytree(workspace.root / "docs", source / "docs")
    (source / "bin").mkdir()
    for name, target in PROGRAMS.items():
        shutil.copy(workspace.program("release", target), source / "bin" / name)
    check_version(source)
    add_own_libraries(source)
    output_of(["dpkg-buildpackage", "--build=binary", "--no-sign", "--no-pre-clean"], source)
    shutil.rmtree(source)
    return sorted(folder.glob("*.deb"))


def add_own_libraries(source: Path) -> None:
    """Gives each package the libraries of its programs that Debian lacks, such as GCC 16's."""
    for name in PROGRAMS:
        program, package = source / "bin" / name, name.replace("-raw", "")
        own = [file for file in libraries.loaded_by(program) if not libraries.package_of(file)]
        if not own:
            continue
        tree = source / "own" / package / "usr"
        libraries.copy(own, tree / "lib" / package)
        for file in own:
            libraries.add_license(file, tree / "share/doc" / package / "third-party")


def check_version(source: Path) -> None:
    """Raises a Failure unless the packages would have the version of the programs."""
    actual = output_of([source / "bin" / "tinykv-server", "--version"]).split()[1]
    listed = output_of(["dpkg-parsechangelog", "--show-field", "Version"], source).split()[-1]
    if listed.partition("+")[0] != actual:
        raise Failure(
            f"the programs have version {actual}, but tools/packaging/debian/changelog begins with "
            f"{listed}; add an entry for {actual} there"
        )


def check(debs: Sequence[Path]) -> None:
    """Raises a Failure if lintian or systemd-analyze has an error or a warning."""
    # Without the profile, lintian would apply the rules of Ubuntu's archive on Ubuntu.
    output_of(["lintian", "--profile", "debian", "--fail-on", "error,warning", *debs])
    with tempfile.TemporaryDirectory(prefix="tinykv-units-") as root:
        for deb in debs:
            output_of(["dpkg-deb", "--extract", deb, root])
        # The units reload through the shell, which systemd-analyze looks for in this root.
        Path(root, "bin").mkdir(exist_ok=True)
        shutil.copy("/bin/sh", Path(root, "bin"))
        units = sorted(Path(root).rglob("*.service"))
        # This option makes warnings about our units errors, and ignores the missing units of systemd.
        output_of(["systemd-analyze", "verify", "--recursive-errors=no", "--man=no", "--root", root, *units])
