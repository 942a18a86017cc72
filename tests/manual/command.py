"""./tinykv check-manual: runs the commands of the manual on clean systems."""

import argparse
import contextlib
import os
import time
from collections.abc import Sequence
from pathlib import Path

from tinykv import packages, setup
from tinykv.console import Failure, UsageError, did_you_mean, duration, say
from tinykv.flags import Parser
from tinykv.process import can_mount
from tinykv.workspace import Workspace, shown

from . import host
from .check import OLD_RELEASE, Check, Scenario, Skipped
from .scenarios import SCENARIOS

PACKAGES = {
    "mmdebstrap": "installs Debian in a folder",
    "debian-archive-keyring": "verifies Debian's packages",
    "slirp4netns": "lets a network namespace download packages",
    "iproute2": "connects network namespaces",
    **packages.GIT,
}
DETAILS_LINES_MAX = 40


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv check-manual with the flags in `words`."""
    options = parse(parser, words)
    runs = chosen(options.names, options.debian)
    if os.geteuid() != 0:
        raise Failure("only root can create the clean systems; run this command with sudo")
    setup.ensure(PACKAGES)
    os.umask(0o022)
    given = {"": options.packages, OLD_RELEASE: options.old_packages}
    built = {commit: folder for commit, folder in given.items() if folder}
    logs = workspace.state / "instructions"
    logs.mkdir(parents=True, exist_ok=True)
    verdicts = []
    with host.folder(Path(os.environ.get("TMPDIR") or "/var/tmp")) as scratch:
        cache = (options.cache or scratch).resolve()
        cache.mkdir(mode=0o700, parents=True, exist_ok=True)
        for scenario, debian in runs:
            path = logs / f"{scenario.name}-{debian}.log"
            say(f"{scenario.name} on Debian {debian}, with the log {shown(path)}")
            with path.open("w", buffering=1) as log, contextlib.ExitStack() as cleanup:
                check = Check(workspace, debian, scratch, cache, built, log, cleanup)
                verdicts.append(verdict_of(scenario, check))
    say(", ".join(f"{verdicts.count(one)} {one}" for one in ("passed", "failed", "skipped")))
    return int("failed" in verdicts or (options.strict and "skipped" in verdicts))


def parse(parser: Parser, words: Sequence[str]) -> argparse.Namespace:
    """Adds the flags to the parser, and parses the words."""
    parser.epilog = "scenarios:\n" + "\n".join(f"  {s.name:<15} {s.summary}" for s in SCENARIOS)
    parser.epilog += "\n\nA scenario that needs packages compiles them, unless a flag names them."
    add = parser.add_argument
    add("names", nargs="*", metavar="SCENARIO", help="default: all but kubernetes; takes hours")
    add("--debian", type=int, choices=(12, 13), help="use only this release")
    for flag, kind, text in (
        ("--packages", packages_in, "use what ./tinykv package has made on Debian 12"),
        ("--old-packages", packages_in, f"upgrade from these, and do not compile {OLD_RELEASE}"),
        ("--cache", Path, "keep the clean systems and the compiler cache here for later runs"),
    ):
        add(flag, type=kind, metavar="FOLDER", help=text)
    add("--strict", action="store_true", help="also fail if a scenario is skipped")
    return parser.parse(words, is_mixed=True)


def packages_in(word: str) -> Path:
    """Parses the name of a folder with our Debian packages."""
    for name in ("tinykv-server", "tinykv-scheduler", "tinykv-ctl"):
        if len(list(Path(word).glob(f"{name}_*.deb"))) != 1:
            raise UsageError(f"'{word}' must have one {name}_*.deb, as ./tinykv package makes it")
    return Path(word).resolve()


def chosen(names: Sequence[str], debian: int | None) -> list[tuple[Scenario, int]]:
    """Returns the scenarios to run, each with a release of Debian. Errors: UsageError."""
    known = {scenario.name: scenario for scenario in SCENARIOS}
    for name in names:
        if name not in known:
            raise UsageError(f"unknown scenario '{name}'{did_you_mean(name, known)}")
        if debian and debian not in known[name].debians:
            raise UsageError(f"the scenario {name} does not run on Debian {debian}")
    nightly = [scenario.name for scenario in SCENARIOS if scenario.is_nightly]
    wanted = [known[name] for name in dict.fromkeys(names or nightly)]
    return [(one, each) for one in wanted for each in one.debians if debian in (None, each)]


def verdict_of(scenario: Scenario, check: Check) -> str:
    """Runs a scenario. Prints and returns whether it has "passed", "failed" or was "skipped"."""
    begin = time.monotonic()
    verdict, reason = "passed", ""
    try:
        if not can_mount():
            raise Skipped("this machine refuses mount namespaces")
        promised = [one for block in scenario.blocks for one in block.commands()]
        scenario.run(check)
        if missed := [one.text for one in promised if one not in check.typed]:
            raise Failure(f"the scenario has not run this command of its pages: {missed[0]}")
    except Failure as failure:
        for line in failure.details.splitlines()[-DETAILS_LINES_MAX:]:
            say(f"    {line}")
        verdict, reason = "skipped" if isinstance(failure, Skipped) else "failed", f": {failure}"
    check.note(f"{scenario.name} {verdict} after {duration(time.monotonic() - begin)}{reason}")
    return verdict
