"""Builds the course book as a site that needs no network: ./tinykv book."""

import hashlib
import shutil
import tarfile
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv import packages
from tinykv.console import Failure, Step, say
from tinykv.course import Course
from tinykv.files import cache_folder
from tinykv.flags import Parser
from tinykv.workspace import Workspace, shown

from tinykv import install
from ..handout import tree
from ..play_site import playground
from . import links, pages, translations

HELP = """\
The site is written to build/book. Open its index.html, or copy the folder to a web server. Search,
diagrams and the playground work without a network. Like a hand-out, the site has no source of a
solution, and no key.

The first run downloads the generator Zensical with pip and two scripts with npm, and installs
Emscripten."""


@dataclass(frozen=True)
class Script:
    """A file of an npm package that the site includes."""

    package: str
    version: str
    file: str
    sha256: str  # of the package's archive


SCRIPTS = (
    Script(
        "mermaid",
        "13.0.0",
        "dist/mermaid.min.js",
        "b53f1c4cf2da9c6c17fc1f09c47e5468a53df95b946bf971de53fcd675e0400f",
    ),
    # Browsers start no workers for pages from a folder. The search needs this replacement.
    Script(
        "iframe-worker",
        "1.0.4",
        "shim/index.js",
        "e8c5d12d87829c503afba01d67772ea9f4aba5b7ae57a0c98e1917711030efbb",
    ),
)


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv book with the flags in `words`."""
    parser.epilog = HELP
    instead = parser.add_mutually_exclusive_group()
    about = "only list the Chinese pages whose English source has changed"
    instead.add_argument("--stale", action="store_true", help=about)
    about = "only record that this Chinese page agrees with its source again"
    instead.add_argument("--translated", type=Path, metavar="PAGE", help=about)
    options = parser.parse(words)
    if options.translated:
        translations.record(workspace.root, options.translated)
        return 0
    if options.stale:
        stale = [one for one in translations.load(workspace.root) if one.is_stale]
        lines = [f"{one.name}: see git diff {one.recorded_hash} -- {one.source}" for one in stale]
        say("\n".join(lines) or "no Chinese page is stale")
        return 0
    site = workspace.build("book")
    try:
        with Step("building the book"):
            build(workspace, site)
    except install.Unavailable as error:
        raise Failure(f"cannot get the tools for the site: {error}") from error
    playground.add_to_site(workspace, site)
    say(f"open {shown(site / 'index.html')}")
    return 0


def build(workspace: Workspace, site: Path) -> None:
    """Replaces the folder `site`, unless the new site has a fault. Errors: Unavailable, Failure."""
    settings = workspace.root / "teaching" / "book"
    handout = tree.released_tree(workspace, Course(tracks=("engine",)))
    contents = {name: file.content for name, file in handout.items()}
    files = pages.site_files(contents, translations.for_site(workspace.root, contents))
    files |= {f"assets/{path.name}": path.read_bytes() for path in settings.glob("assets/*")}
    for script in SCRIPTS:
        files |= files_of(script)
    with tempfile.TemporaryDirectory(prefix="tinykv-book-") as folder:
        work = Path(folder)
        tree.write_tree({n: tree.File(data, 0o644) for n, data in files.items()}, work / "docs")
        text = (settings / "site.yml").read_text(encoding="utf-8")
        # Zensical reads its settings in YAML from a file of this name.
        (work / "mkdocs.yml").write_text(text + pages.menu_of_manual(files), encoding="utf-8")
        install.run([generator(settings / "requirements.txt"), "build", "--strict"], work)
        (work / "site" / "404.html").unlink()  # It works only at the root of a server.
        translations.set_language(work / "site")
        if findings := list(links.findings(work / "site")):
            raise Failure("the site would be wrong; see above", "\n".join(findings))
        shutil.rmtree(site, ignore_errors=True)
        shutil.copytree(work / "site", site)


def generator(requirements: Path) -> Path:
    """Installs Zensical in a virtual environment, and returns its program."""
    venv = cache_folder() / "book" / "generator"
    interpreter = install.virtual_environment(venv, "zensical")
    pip = ["-m", "pip", "install", "--only-binary", ":all:", "--requirement", str(requirements)]
    install.run([interpreter, *pip], venv, downloads=True)
    return venv / "bin" / "zensical"


def files_of(script: Script) -> dict[str, bytes]:
    """Returns a script and its license by their paths in the site. Downloads its package once."""
    archive = cache_folder() / "book" / f"{script.package}-{script.version}.tgz"

    def is_intact() -> bool:
        found = archive.read_bytes() if archive.exists() else b""
        return hashlib.sha256(found).hexdigest() == script.sha256

    if not is_intact():
        if shutil.which("npm") is None:
            install.install_packages(packages.NPM)
        if shutil.which("npm") is None:
            raise install.Unavailable("install npm")
        archive.parent.mkdir(parents=True, exist_ok=True)
        pack = ["npm", "pack", f"{script.package}@{script.version}"]
        install.run(pack, archive.parent, downloads=True)
        if not is_intact():
            raise Failure(f"{archive} does not have the expected checksum")
    places = {script.file: f"{script.package}.js", "LICENSE": f"{script.package}-license.txt"}
    files = {}
    with tarfile.open(archive) as package:
        for name, place in places.items():
            member = package.extractfile(f"package/{name}")
            assert member is not None
            files[f"assets/vendor/{place}"] = member.read()
    return files
