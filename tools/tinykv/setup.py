"""./tinykv setup: installs the packages that are missing."""

from __future__ import annotations

import os
import platform
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterable, Sequence

from . import packages, prefixes, toolchain
from .console import MachineFault, Step, say
from .flags import Parser
from .process import capture, follow
from .workspace import Workspace

# Wait while another apt runs, such as the update at the first boot.
APT = ["apt-get", "-q", "-o", "DPkg::Lock::Timeout=300"]

# These are Debian 10 and 11, and Ubuntu 18.04 to 22.04. Their libraries are too old.
OLD_SYSTEMS = ("buster", "bullseye", "bionic", "focal", "jammy")


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv setup: installs the packages of all commands."""
    parser.parse(words)
    toolchain.ensure()
    if has_own_libraries():
        say("gRPC is not from the system's packages, so you provide all libraries; nothing to do")
        return 0
    wanted = {**packages.BUILD, **(packages.FORMAT if workspace.is_handout else packages.LINT)}
    if not missing(wanted):
        say(f"all {len(wanted)} packages are installed; nothing to do")
        return 0
    ensure(packages.BUILD)
    if not workspace.is_handout:
        ensure_linters()
    elif all(map(is_available, packages.FORMAT)):
        ensure(packages.FORMAT)
    return 0


def ensure_linters() -> None:
    """Installs clang's linters, and says which of them the system lacks.

    Other versions format and warn differently, so they would reject the given code.
    """
    absent = [name for name in packages.LINT if not shutil.which(name)]
    lacking = [name for name in absent if not is_available(name)]
    if offered := {name: packages.LINT[name] for name in absent if name not in lacking}:
        ensure(offered)
    if lacking:
        say(f"this system has no {' and no '.join(lacking)}")
        say("./tinykv lint and handout --check skip what needs them, and run all other checks")


def is_available(name: str) -> bool:
    """Returns whether a program of clang is installed, or apt has a package with its name."""
    if shutil.which(name):
        return True
    if shutil.which("apt-cache") is None:
        return False
    # Every system has some clang, unless its lists of packages are still empty.
    if not is_offered("clang") and (prefix := root_prefix()) is not None:
        capture([*prefix, *APT, "update"])
    return is_offered(name)


def is_offered(name: str) -> bool:
    """Returns whether apt's lists have a package."""
    # apt-cache also succeeds for a name that other packages only mention.
    return f"Package: {name}" in capture(["apt-cache", "show", name])[1].splitlines()


def has_own_libraries() -> bool:
    """Returns whether the libraries come from conda-forge or another place than the system."""
    plugin = shutil.which("grpc_cpp_plugin", path=prefixes.search_path())
    if plugin is None or prefixes.is_in(plugin, prefixes.unwanted()):
        return False
    return os.path.dirname(plugin) not in ("/usr/bin", "/bin")


def check_system() -> None:
    """Raises a MachineFault if the packages of this system cannot build the project."""
    try:
        system = platform.freedesktop_os_release()
    except OSError:
        return
    # Linux Mint and others name the Ubuntu that they are made from.
    if (system.get("UBUNTU_CODENAME") or system.get("VERSION_CODENAME")) in OLD_SYSTEMS:
        raise MachineFault(
            f"the libraries of {system['PRETTY_NAME']} are too old. Get new ones with "
            'micromamba and environment.yml; see "Without root or apt" in docs/book/setup.md'
        )


def ensure(wanted: dict[str, str]) -> None:
    """Installs those packages of `wanted` that are missing. Prints nothing if all are present.

    Without dpkg, or with libraries from another place, the user provides them, and CMake reports
    what is missing.
    """
    if shutil.which("dpkg-query") is None:
        return
    provided = packages.BUILD if has_own_libraries() else {}
    absent = [name for name in missing(wanted) if name not in provided]
    if not absent or (set(absent) <= packages.OPTIONAL and root_prefix(may_ask=False) is None):
        return
    if any(name.startswith("lib") and name in packages.BUILD for name in absent):
        check_system()
    say(f"missing packages ({len(absent)}):")
    for name in absent:
        say(f"  {name:<24} {wanted[name]}")
    install(absent)


def missing(wanted: Iterable[str]) -> list[str]:
    """Returns the packages that are not installed, in the given order."""
    if shutil.which("dpkg-query") is None:
        names = " ".join(wanted)
        raise MachineFault(
            "dpkg-query is missing: packages can be installed only on Debian and Ubuntu. On other "
            f"systems, install the equivalents of these packages yourself: {names}"
        )
    # For an unknown package, dpkg-query exits with 1 but still lists the others.
    query = ["dpkg-query", "--show", "--showformat", "${Package} ${db:Status-Status}\n", *wanted]
    answer = subprocess.run(query, capture_output=True, text=True, check=False).stdout
    installed = {line.split()[0] for line in answer.splitlines() if line.endswith(" installed")}
    return [name for name in wanted if name not in installed]


def install(names: list[str]) -> None:
    """Installs packages with apt-get. Errors: MachineFault with the command to run by hand."""
    if shutil.which("apt-get") is None:
        raise MachineFault(f"apt-get is missing; install these packages by hand: {' '.join(names)}")
    script = f"apt-get update; apt-get install -y --no-install-recommends {' '.join(names)}"
    by_hand = as_root(script)
    prefix = root_prefix()
    if prefix is None:
        raise MachineFault(
            'installing needs root. If you cannot become root, see "Without root or apt" in '
            "docs/book/setup.md. Otherwise, run this in a terminal, and then repeat your command",
            command=by_hand,
        )
    output: list[str] = []
    with Step("reading the package lists"):
        # The update also fails if only one source is unreachable. Ignore that: the installation
        # fails if it needs this source.
        follow([*prefix, *APT, "update"], output.append)
    with Step(f"installing {len(names)} packages") as step:
        quiet = ["env", "DEBIAN_FRONTEND=noninteractive"]
        command = [*prefix, *quiet, *APT, "install", "-y", "--no-install-recommends", *names]

        def on_line(line: str) -> None:
            output.append(line)
            step.progress(line)

        if follow(command, on_line) != 0:
            message = "apt-get failed; see above, and check your network. To try it by hand, run"
            raise MachineFault(message, "\n".join(output[-40:]), command=by_hand)
    if absent := missing(names):
        message = f"apt-get succeeded, but these packages are still missing: {' '.join(absent)}"
        raise MachineFault(f"{message}. To try it by hand, run", command=by_hand)


def as_root(script: str) -> str:
    """Returns the command with which this user runs a script of the shell as root."""
    if os.geteuid() == 0:
        return script
    # Debian installs no sudo if root has got a password.
    return f"{'sudo sh' if shutil.which('sudo') else 'su -l'} -c {shlex.quote(script)}"


def root_prefix(*, may_ask: bool = True) -> list[str] | None:
    """Returns the prefix for running a command as root, or None if that is impossible.

    With `may_ask`, sudo may ask for its password in a terminal.
    """
    if os.geteuid() == 0:
        return []
    if shutil.which("sudo") is None:
        return None
    if capture(["sudo", "-n", "true"])[0] == 0:
        return ["sudo", "-n"]
    if not may_ask or not has_terminal():
        return None
    print("installing needs root, so sudo asks for your password", file=sys.stderr, flush=True)
    # Without -n, sudo can ask again if it is set to forget the password.
    return ["sudo"] if subprocess.run(["sudo", "true"], check=False).returncode == 0 else None


def has_terminal() -> bool:
    """Returns whether a user can type an answer. A job in the background would stop instead."""
    try:
        return os.tcgetpgrp(0) == os.getpgrp()
    except OSError:
        return False
