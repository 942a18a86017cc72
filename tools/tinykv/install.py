"""Downloads the client libraries, and builds their drivers in build/clients."""

from __future__ import annotations

import platform
import re
import shutil
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

from tinykv import packages, setup
from tinykv.console import Failure
from tinykv.process import capture, follow, version_of
from tinykv.workspace import Workspace

# The go.mod files need this version of Go. An older one downloads GO_TOOLCHAIN.
GO_VERSION_MIN = (1, 27, 0)
GO_TOOLCHAIN = "golang.org/toolchain@v0.0.1-go1.27.5.linux-{architecture}"
GO_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
GO_SETTINGS = {"GOROOT": "", "GOFLAGS": "-buildvcs=false"}

RUST_VERSION_MIN = (1, 100, 0)
JAVA_VERSION_MIN = (25, 0, 0)
MAVEN_VERSION_MIN = (3, 10, 0)

PYTHON_PACKAGES = {
    "tikv-client": ["tikv-client==0.0.4"],
    "tikv-python": ["tikv-python==0.1.1", "grpcio==1.86.1", "protobuf==7.37.1"],
}

MAVEN_COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"

# go, pip, cargo, Maven and npm print one of these if they cannot reach a registry. A registry that
# answers that a package does not exist is reachable.
UNREACHABLE = re.compile(
    "no such host|name resolution|Name or service not known|(not|n't) resolve (host|proxy)"
    "|Unknown host|server misbehaving|connection (refused|reset)|Network is unreachable"
    "|No route to host|(not|n't) connect to|Cannot connect to proxy|i/o timeout|timed out"
    "|handshake timeout|Timeout was reached|Bad Gateway|Service Unavailable|Gateway Time-?out"
    "|ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ENETUNREACH|ETIMEDOUT",
    re.IGNORECASE,
)

DETAILS_LINES_MAX = 40

Command = list[str | Path]


class Unavailable(Exception):
    """A toolchain is missing, or a registry cannot be reached. Nothing else may skip a test."""


def run(
    command: Sequence[str | Path],
    cwd: Path,
    *,
    downloads: bool = False,
    env: Mapping[str, str] | None = None,
) -> list[str]:
    """Runs a command and returns its output.

    Errors: Unavailable if it `downloads` and cannot reach its registry; otherwise Failure.
    """
    lines: list[str] = []
    status = follow(command, lines.append, cwd=cwd, env=env)
    if status == 0:
        return lines
    if downloads and (reasons := list(filter(UNREACHABLE.search, lines))):
        raise Unavailable(f"a registry cannot be reached: {reasons[-1].strip()[:300]}")
    text = " ".join(map(str, command))
    raise Failure(f"'{text}' ended with status {status}", "\n".join(lines[-DETAILS_LINES_MAX:]))


def sources(workspace: Workspace, name: str) -> Path:
    """Returns the folder with the source of a driver."""
    return workspace.root / "tests" / "clients" / name


def output(workspace: Workspace) -> Path:
    """Returns the folder for the installed clients."""
    folder = workspace.build("clients")
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def install_packages(wanted: dict[str, str]) -> None:
    """Installs a toolchain from the system's packages. Errors: Unavailable."""
    try:
        setup.ensure(wanted)
    except Failure as failure:
        raise Unavailable(f"a toolchain is missing: {failure}") from failure


@cache
def go_toolchain(workspace: Workspace) -> Path:
    """Returns the path of a go command that is new enough."""
    if version_of("go", "version") >= GO_VERSION_MIN:
        return Path(shutil.which("go"))
    if platform.machine() not in GO_ARCHITECTURES:
        raise Unavailable(f"install Go {'.'.join(map(str, GO_VERSION_MIN))} or later")
    module = GO_TOOLCHAIN.format(architecture=GO_ARCHITECTURES[platform.machine()])
    cache_folder = output(workspace) / "go-toolchain"
    root = cache_folder / module
    if not version_of(root / "bin" / "go", "version"):
        if shutil.which("go") is None:
            install_packages(packages.GO)
        # Go publishes its releases as modules. Versions before 1.21 cannot switch to them by
        # themselves, but they can download and verify them.
        settings = {"GOMODCACHE": str(cache_folder), "GOFLAGS": "-modcacherw"}
        run(["go", "mod", "download", module], Path("/"), downloads=True, env=settings)
        for program in [*root.glob("bin/*"), *root.glob("pkg/tool/*/*")]:
            program.chmod(0o755)
    return root / "bin" / "go"


@cache
def go(workspace: Workspace, name: str) -> Command:
    """Builds the driver in the folder `name`, and returns its command."""
    tool = go_toolchain(workspace)
    folder, program = sources(workspace, name), output(workspace) / f"{name}-driver"
    run([tool, "mod", "download"], folder, downloads=True, env=GO_SETTINGS)
    run([tool, "build", "-o", program, "."], folder, env=GO_SETTINGS)
    return [program]


def python_toolchain(package: str) -> str:
    """Returns an interpreter that can install a package in a virtual environment."""
    interpreter = sys.executable
    if package == "tikv-client":
        if platform.machine() != "x86_64" or not version_of("python3.11", "--version"):
            raise Unavailable("tikv-client has a wheel only for Python 3.11 on x86-64")
        interpreter = "python3.11"
    if capture([interpreter, "-c", "import ensurepip"])[0] != 0:
        install_packages(packages.VENV)
    return interpreter


def virtual_environment(venv: Path, package: str) -> Path:
    """Returns the interpreter of a virtual environment for a package. Errors: Unavailable; Failure.

    Creates the environment if it is missing or broken, or has another version of Python.
    """
    base, interpreter = python_toolchain(package), venv / "bin" / "python"
    is_current = version_of(interpreter, "--version")[:2] == version_of(base, "--version")[:2]
    if not is_current or not version_of(interpreter, "-m", "pip", "--version"):
        run([base, "-m", "venv", "--clear", venv], Path.cwd())
    return interpreter


def tools_from_pypi(workspace: Workspace, name: str, pins: Sequence[str]) -> Path:
    """Installs packages in a virtual environment, and returns its interpreter. Errors: Failure."""
    try:
        interpreter = virtual_environment(workspace.build("python") / name, name)
        run([interpreter, "-m", "pip", "install", *pins], workspace.root, downloads=True)
    except Unavailable as error:
        raise Failure(f"cannot install {', '.join(pins)}: {error}") from error
    return interpreter


def python(workspace: Workspace, package: str) -> Command:
    """Installs a package from PyPI, and returns the command of its driver."""
    interpreter = virtual_environment(output(workspace) / package, package)
    install = ["-m", "pip", "install", "--only-binary", ":all:", *PYTHON_PACKAGES[package]]
    run([interpreter, *install], workspace.root, downloads=True)
    return [interpreter, sources(workspace, "python") / "driver.py", package]


def rust(workspace: Workspace) -> Command:
    """Builds the driver for Rust, and returns its command."""
    if version_of("cargo", "--version") < RUST_VERSION_MIN:
        raise Unavailable(f"install Rust {'.'.join(map(str, RUST_VERSION_MIN))} or later")
    folder, target = sources(workspace, "rust"), output(workspace) / "rust"
    run(["cargo", "fetch", "--locked"], folder, downloads=True)
    run(["cargo", "build", "--frozen", "--target-dir", target], folder)
    return [target / "debug" / "driver"]


def java(workspace: Workspace) -> Command:
    """Builds the driver for Java, and returns its command."""
    if version_of("javac", "--version") < JAVA_VERSION_MIN:
        raise Unavailable(f"install a JDK of Java {JAVA_VERSION_MIN[0]} or later")
    if version_of("mvn", "-B", "--version") < MAVEN_VERSION_MIN:
        raise Unavailable(f"install Maven {'.'.join(map(str, MAVEN_VERSION_MIN))} or later")
    folder, target = sources(workspace, "java"), output(workspace) / "java"
    shutil.rmtree(target, ignore_errors=True)  # Removes the libraries of other versions.
    run(["mvn", "-B", "-q", MAVEN_COPY, f"-DoutputDirectory={target}"], folder, downloads=True)
    run(["javac", "-cp", f"{target}/*", "-d", target, "Driver.java"], folder)
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{target}:{target}/*", "Driver"]
