"""Makes an archive of programs that runs without further packages, for ./tinykv package.

It has all shared libraries of the programs except those of glibc. So it runs on every Linux whose
glibc is at least as new as that of the machine that has made it.
"""

import platform
import re
import shutil
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path

from tinykv.cluster import installed
from tinykv.process import output_of
from tinykv.workspace import Workspace

from teaching.handout.trim import LINK
from . import interpreter, libraries

# The programs contain code of these packages, so the archive has their licenses, too.
STATIC = (
    "libabsl-dev",
    "libasio-dev",
    "libcli11-dev",
    "libgrpc-dev",
    "libprotobuf-dev",
    "nlohmann-json3-dev",
)

# up --tls makes its certificates with this program.
OPENSSL = Path("/usr/bin/openssl")

# The archive has the files of docs/ that match these patterns.
DOCS = (
    *("operate/*", "limits.md", "changelog.md", "book/early-stages.md", "internals/untested.md"),
    *("use/ctl.md", "use/python.md", "use/transactions.md", "use/tikv-clients.md", "use/sql.md"),
    *("use/raw-keys.md", "use/change-streams.md", "use/background-work.md"),
    *("formats/tuple-keys.md", "reference/tikv-compatibility.md"),
    *("reference/files.md", "reference/metrics.md"),
    *("reference/settings.md", "internals/health.md", "examples/web-service.md"),
    *("dashboard.png", "example-config.toml"),
    *("grafana-dashboard.json", "prometheus.yml", "prometheus-alerts.yml"),
)

# The units and the examples are those of the Debian packages, with the paths of README.md.
PATHS = {
    r"/usr/bin/": "/opt/tinykv/bin/",
    r"/usr/share/doc/[\w-]+/examples/": "/opt/tinykv/docs/",
    r"man:\S+": "file:/opt/tinykv/README.md",
}

# The manual is written for a checkout. In the archive, its commands have these forms.
COMMANDS = {
    r"\./tinykv (?=up|status|down|configure)": "tinykv ",
    r"\./tinykv dev": "tinykv-dev",
    r"build/release/bin/": "",
    # A name in parentheses is that of the build, and one in a path is that of the original TinyKV.
    **{rf"(?<!\(`)(?<!/){built}": name for built, name in installed.NAMES.items()},
}


def make(workspace: Workspace, programs: Mapping[str, Path], version: str, folder: Path) -> Path:
    """Writes the archive into `folder`, and returns its path. `programs` maps names to files."""
    name = f"tinykv-{version}-linux-{platform.machine()}"
    with tempfile.TemporaryDirectory(prefix="tinykv-archive-") as scratch:
        root = Path(scratch) / name
        add_libraries(add_programs(workspace, programs, root), root)
        add_documents(workspace, root)
        archive = folder / f"{name}.tar.gz"
        with tarfile.open(archive, "w:gz") as tar:
            tar.add(root, name, filter=without_owner)
    return archive


def add_programs(
    workspace: Workspace, programs: Mapping[str, Path], root: Path
) -> dict[Path, Path]:
    """Copies all programs to `root`. Maps each copy of machine code to its source."""
    copies = {root / "bin" / name: built for name, built in programs.items()}
    copies[root / "libexec" / "openssl"] = OPENSSL
    for copy, file in copies.items():
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    shutil.copy(workspace.tools / "packaging/archive/tinykv", root / "bin")
    return copies | interpreter.add(workspace.tools, root)


def add_libraries(copies: Mapping[Path, Path], root: Path) -> None:
    """Adds the libraries and the licenses for the result of add_programs()."""
    ours = {copy for copy in copies if copy.parent == root / "bin"}
    native = {*ours, root / "libexec" / "openssl"}
    licenses = root / "licenses"
    # Python may have other versions of the same libraries, so it has its own folder for them.
    for group, folder in ((native, root / "lib"), (copies.keys() - native, root / "lib/python")):
        needed = {found for copy in group for found in libraries.loaded_by(copies[copy])}
        needed = {found.parent.resolve() / found.name for found in needed}
        libraries.copy(needed, folder)
        for copy in group:
            output_of(["strip", "--strip-debug", copy])
            libraries.point_to(copy, f"$ORIGIN/{folder.relative_to(copy.parent, walk_up=True)}")
        for library in needed:
            if not library.name.startswith("libpython"):
                libraries.add_license(library, licenses)
    libraries.add_license(OPENSSL, licenses)
    shutil.copy(next(root.glob("lib/python3*/LICENSE.txt")), licenses / "python")
    for package in STATIC:
        shutil.copy(Path("/usr/share/doc", package, "copyright"), licenses / package)


def add_documents(workspace: Workspace, root: Path) -> None:
    """Adds the README, the manual for operators, the examples and the units."""
    packaging = workspace.tools / "packaging"
    files = {
        ".": [workspace.root / "LICENSE", packaging / "archive/README.md"],
        "examples": [*packaging.glob("*.toml"), packaging / "archive/up.toml"],
        "systemd": [*packaging.glob("debian/*.service")],
    }
    for page in (page for pattern in DOCS for page in workspace.root.glob(f"docs/{pattern}")):
        files.setdefault(str(page.parent.relative_to(workspace.root)), []).append(page)
    for folder, sources in files.items():
        (root / folder).mkdir(parents=True, exist_ok=True)
        for source in sources:
            shutil.copy(source, root / folder)
    for file in (*root.glob("examples/*"), *root.glob("systemd/*")):
        file.write_text(replaced(file.read_text(encoding="utf-8"), PATHS), encoding="utf-8")
    shutil.copy(workspace.root / "clients/python/examples/job_queue.py", root / "examples")
    for page in root.glob("docs/**/*.md"):
        commands = {} if page.name == "early-stages.md" else COMMANDS  # These need a checkout.
        page.write_text(replaced(without_dead_links(page), commands), encoding="utf-8")


def replaced(text: str, replacements: Mapping[str, str]) -> str:
    """Returns `text`, in which the matches of each pattern are replaced."""
    for pattern, replacement in replacements.items():
        text = re.sub(pattern, replacement, text)
    return text


def without_dead_links(page: Path) -> str:
    """Returns the text of a page, in which links to missing files are plain text."""
    text = page.read_text(encoding="utf-8")
    text = text.replace("../tools/packaging/archive/", "../")
    return LINK.sub(lambda m: m[0] if (page.parent / m["path"]).exists() else m["text"], text)


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """Returns a member of the archive without the account and the umask that have made it."""
    member.mode = 0o755 if member.mode & 0o100 else 0o644
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    return member
