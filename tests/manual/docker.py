"""Runs a Docker daemon in a root, where it shares nothing with a daemon of the host."""

import shlex

from . import debian
from .check import Check, Skipped
from .roots import Root

PACKAGES = ("docker.io", "docker-cli", "docker-buildx", "docker-compose", "curl", "git")


def start(check: Check) -> Root:
    """Returns a root with Debian 13's Docker. It has the image debian:13 without any registry."""
    root = Root(check, PACKAGES, "docker", release=13)
    # The variable keeps the daemon from loading a profile of AppArmor into the host's kernel.
    root.run("(container=other dockerd || touch /run/ended) >/var/log/dockerd.log 2>&1 &")
    root.wait_for("test -e /run/ended || docker version >/dev/null")
    if root.attempt("test -e /run/ended")[0] == 0:
        raise Skipped("Docker does not start on this machine", root.run("cat /var/log/dockerd.log"))
    root.copy_in(debian.image(check, 13), "/debian.tar")
    changes = [f"--change=ENV {name}={value}" for name, value in debian.variables().items()]
    root.run(shlex.join(["docker", "import", *changes, "/debian.tar", "debian:13"]))
    status, output = root.attempt("docker run --rm debian:13 true")
    if status != 0:
        raise Skipped("Docker cannot run a container on this machine", output)
    return root
