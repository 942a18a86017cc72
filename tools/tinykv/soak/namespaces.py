"""Gives each server its own network namespace. This needs root and iproute2."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Iterable

from ..cluster.address import Address
from ..console import Failure
from ..process import stdout_or_nothing
from .network import CLIENT, Network

STORE_PORT = 20160
STATUS_PORT = 20180


def allowed() -> bool:
    """Returns whether we may create network namespaces, links and bridges, by trying it."""
    if os.geteuid() != 0 or shutil.which("ip") is None:
        return False
    name = f"{tag(os.getpid())}-try"
    works = quiet("netns", "add", name) and quiet(
        *("-n", name, "link", "add", "veth0", "type", "veth", "peer", "name", "veth1")
    )
    quiet("netns", "del", name)
    bridge = f"{tag(os.getpid())}t"
    works = works and quiet("link", "add", bridge, "type", "bridge")
    quiet("link", "del", bridge)
    return works


def tag(owner: int) -> str:
    """Returns a short prefix for the names of a run, as links allow only names of 15 characters."""
    return f"tks{owner}"


def quiet(*words: str) -> bool:
    """Runs ip. Returns whether it has succeeded."""
    return subprocess.run(["ip", *words], capture_output=True, check=False).returncode == 0


def ip(*words: str) -> str:
    """Runs ip and returns its output. Errors: Failure if it fails."""
    done = subprocess.run(["ip", *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"ip {' '.join(words)}: {done.stderr.strip() or done.returncode}")
    return done.stdout


class Namespaces(Network):
    """A network namespace for each server, connected by a bridge.

    To isolate a server, its link is taken down. To cut a connection, a route drops its packets. In
    both cases, open connections lose their packets without an error.
    """

    name = "namespaces"

    def __init__(self, hosts: Iterable[int], owner: int) -> None:
        self._hosts = list(hosts)
        self._tag = tag(owner)
        self._net = free_net(owner)
        self._pulled: list[int] = []
        self._routes: list[tuple[int, str]] = []
        try:
            self._make()
        except BaseException:
            self.close()
            raise

    def _make(self) -> None:
        bridge = f"{self._tag}b"
        ip("link", "add", bridge, "type", "bridge")
        ip("addr", "add", f"{self._host(CLIENT)}/24", "dev", bridge)
        ip("link", "set", bridge, "up")
        for host in self._hosts:
            space, cable = self._space(host), self._cable(host)
            ip("netns", "add", space)
            ip("link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", space)
            ip("link", "set", cable, "master", bridge)
            ip("link", "set", cable, "up")
            ip("-n", space, "addr", "add", f"{self._host(host)}/24", "dev", "eth0")
            ip("-n", space, "link", "set", "eth0", "up")
            ip("-n", space, "link", "set", "lo", "up")

    def _space(self, host: int) -> str:
        return f"{self._tag}-{host}"

    def _cable(self, host: int) -> str:
        return f"{self._tag}c{host}"

    def _host(self, host: int) -> str:
        return f"{self._net}.{host if host != CLIENT else 254}"

    def listen(self, host: int) -> Address:
        return Address(self._host(host), STORE_PORT)

    def status(self, host: int) -> Address:
        return Address(self._host(host), STATUS_PORT)

    def seen_from(self, host: int, server: int) -> Address:
        return self.listen(server)

    def prefix(self, host: int) -> list[str]:
        return ["ip", "netns", "exec", self._space(host)]

    def isolate(self, host: int) -> None:
        ip("link", "set", self._cable(host), "down")
        self._pulled.append(host)

    def cut(self, sender: int, receiver: int) -> None:
        self._route("add", sender, self._host(receiver))
        self._routes.append((sender, self._host(receiver)))

    def _route(self, verb: str, sender: int, to: str) -> None:
        ip("-n", self._space(sender), "route", verb, "blackhole", f"{to}/32")

    def heal(self) -> None:
        while self._pulled:
            ip("link", "set", self._cable(self._pulled[-1]), "up")
            self._pulled.pop()
        while self._routes:
            self._route("del", *self._routes[-1])
            self._routes.pop()

    def close(self) -> None:
        remove_leftovers(self._tag)


def free_net(owner: int) -> str:
    """Returns the first three numbers of an unused /24 in 198.18/15, a range reserved for tests."""
    used = set(re.findall(r"\b198\.1[89]\.\d+", stdout_or_nothing(["ip", "-4", "addr"])))
    nets = [f"198.{18 + number // 256}.{number % 256}" for number in range(512)]
    begin = owner % len(nets)
    for net in nets[begin:] + nets[:begin]:
        if net not in used:
            return net
    raise Failure("all networks in 198.18.0.0/15 are in use; see ip addr")


def remove_leftovers(tag: str) -> None:
    """Removes the namespaces and links of one run."""
    for name in re.findall(rf"(?m)^{tag}-\S+", stdout_or_nothing(["ip", "netns", "list"])):
        quiet("netns", "del", name)
    links = stdout_or_nothing(["ip", "-o", "link"])
    for name in re.findall(rf"^\d+: ({tag}[bc]\d?)[@:]", links, re.MULTILINE):
        quiet("link", "del", name)
