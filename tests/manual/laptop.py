"""Checks the two set-ups that need no Debian: the dev container, and environment.yml."""

import json
import os
import re
import shlex
import shutil
import time
from pathlib import Path

from tinykv.console import duration
from tinykv.process import output_of

from . import docker, host, pages
from .check import Check, Scenario, Skipped
from .pages import Block
from .roots import USER, Root, Terminal, newcomer

BUILD_IMAGE = "docker build --file .devcontainer/Dockerfile --tag NAME ."
MICROMAMBA = Block("docs/book/setup.md", "micromamba create")
FOLDER = "/workspaces/my tinykv"


def new_handout(check: Check, *flags: str) -> Path:
    """Returns a hand-out on the host. It is removed when the scenario ends."""
    folder = check.cleanup.enter_context(host.folder(check.scratch)) / "handout"
    output_of([check.workspace.root / "tinykv", "start", folder, *flags])
    return folder


def micromamba() -> Path:
    """Returns the host's micromamba. Errors: Skipped."""
    if (program := shutil.which("micromamba")) is None:
        raise Skipped("micromamba is not installed")
    return Path(program)


def in_container(image: str, user: str, script: str) -> str:
    """Returns the command that runs a script on the hand-out in /student, without a network."""
    flags = ["--rm", "--init", "--network=none", f"--user={user}", "--env=LANG=en_US.UTF-8"]
    flags += [f"--volume=/student:{FOLDER}", f"--workdir={FOLDER}"]
    return shlex.join(["docker", "run", *flags, image, "sh", "-ec", script])


def dev_container(check: Check) -> None:
    """Opens a hand-out without a published image, and then with one."""
    root = docker.start(check)
    root.copy_in(new_handout(check), "/handout")
    text = pages.text_of(".devcontainer/devcontainer.json")
    settings = json.loads(re.sub(r"(?m)^ *//.*", "", text))
    terminal = Terminal(root, folder="/handout/.devcontainer")
    build = "docker build --file {dockerfile} --target {target} --tag tools {context}"
    terminal.run(build.format(**settings["build"]))
    root.run("cp -r /handout /student && chown -R 1000 /student")
    for script in (settings["postCreateCommand"], "sudo true; clangd-22 --version; gdb --version"):
        terminal.run(in_container("tools", settings["remoteUser"], script))
    whole_image(root, settings["postCreateCommand"])


def whole_image(root: Root, after_creation: str) -> None:
    """Builds the instructor's image, and grades in it as another user, in another folder.

    It has all parts, unless TINYKV_IMAGE_PARTS names some.
    """
    check, parts = root.check, os.environ.get("TINYKV_IMAGE_PARTS", "").split()
    build = pages.inline("docs/teach/adapting.md", BUILD_IMAGE).replace("NAME", "whole")
    terminal = Terminal(root, folder="/handout")
    terminal.run(f"{build} --build-arg PARTS={shlex.quote(' '.join(parts))}")
    root.run("rm -rf /student && cp -r /handout /student && chown -R 4321 /student")
    grading = "sh .devcontainer/try_image.sh"
    first, every = shlex.join(parts[:1] or ["1"]), shlex.join(parts)
    scripts = [after_creation, f"{grading} {first}"]
    for script in scripts if first == every else [*scripts, f"{grading} {every}"]:
        begin = time.monotonic()
        terminal.run(in_container("whole", "4321:4321", script))
        check.note(f"this has taken {duration(time.monotonic() - begin)}")
    root.clone("/course")
    refusal = terminal.run(f"cd /course && {build}", statuses=(1,))
    check.expect('"/HANDOUT": not found' in refusal, "the build refuses the solutions", refusal)


def conda_terminal(check: Check) -> Terminal:
    """Returns the terminal of a user without root, in which the environment is active."""
    terminal = newcomer(check, is_bare=True)
    terminal.root.run(f"gpasswd --delete {USER} sudo")
    terminal.follow(MICROMAMBA)
    return terminal


def conda(check: Check) -> None:
    """Builds all targets with the newest libraries of conda-forge, and runs the quick tests."""
    terminal = conda_terminal(check)
    # This ccache does not read the root's settings.
    terminal.run("export CCACHE_CONFIGPATH=/etc/ccache.conf")
    for command in ("setup", "build", "test"):
        terminal.run(f"./tinykv {command}")


SCENARIOS = [
    Scenario("devcontainer", "the dev container, without and with its image", dev_container),
    Scenario("conda", "environment.yml, without root", conda, [MICROMAMBA]),
]
