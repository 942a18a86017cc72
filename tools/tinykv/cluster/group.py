"""Plans numbered servers with the same role: the stores of a cluster, or the schedulers."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..console import UsageError
from ..files import matching, present
from . import address as addresses, first_start
from .address import Address
from .arguments import pairs, settings
from .server import Plan

# Servers are sorted by name, so their numbers must have one digit.
NUMBER_MAX = 9
STORES_DEFAULT = 3

# This file in the data folder has the number of the cluster. Servers that join later need it.
CLUSTER_ID_FILE = "cluster-id"


@dataclass(frozen=True)
class Group:
    """The program of the servers, and where they are. Each has its own folder in `data`."""

    role: str  # "store" or "scheduler"
    program: Path
    config: Path | None
    data: Path
    logs: Path
    listen: Address  # of server 1
    status_listen: Address  # of server 1
    port_step: int = 1  # The difference between the ports of two neighbours.
    protection: dict[str, str] = field(default_factory=dict)  # The flags about security.

    def address(self, number: int) -> Address:
        """Returns the address of a server."""
        return nth(self.listen, number, "--listen", self.port_step)

    def known(self) -> list[int]:
        """Returns the numbers of the servers that have data, or belong to a killed first start."""
        names = {path.name for path in matching(self.data, f"{self.role}-[1-9]")}
        names.update(first_start.unfinished(self.data)[1])
        return [n for n in range(1, NUMBER_MAX + 1) if f"{self.role}-{n}" in names]

    def plan(self, number: int, more: dict[str, str]) -> Plan:
        """Returns the plan for a server with `more` flags."""
        place = self.data / f"{self.role}-{number}"
        status = nth(self.status_listen, number, "--status-listen", self.port_step)
        flags = {"--config": str(self.config)} if self.config else {}
        flags |= {
            "--data": str(place),
            "--listen": str(self.address(number)),
            "--status-listen": str(status),
            **self.protection,
            **more,
        }
        log = self.logs / f"{self.role}-{number}.log"
        new_data = None if present(place) else place
        return Plan(self.program, words(flags), status, log, number, new_data, role=self.role)

    def static_plans(self, numbers: Sequence[int], may_join: bool) -> list[Plan]:
        """Returns the plans for servers that know each other's numbers and addresses.

        A new group is created only if no server has data yet. If `may_join` is true, further
        servers join a group that has data.
        """
        known = self.known()
        members = ",".join(f"{n}={self.address(n).reachable}" for n in numbers)
        begun_id = first_start.unfinished(self.data)[0]
        cluster_id = begun_id or self.cluster_id(is_new=not known)
        found = []
        for number in numbers:
            flags = {"--cluster.store-id": str(number), "--cluster.stores": members}
            if not known or (begun_id and known == list(numbers)):
                flags |= {"--cluster.new": "true", "--cluster.id": cluster_id}
            elif may_join and number not in known:
                flags |= {"--cluster.join": "true", "--cluster.id": cluster_id}
            found.append(self.plan(number, flags))
        return found

    def cluster_id(self, is_new: bool) -> str:
        """Returns the number of the cluster: the configured one, or else a random one."""
        configured = settings(self.config).get("cluster") if self.config else None
        if isinstance(configured, dict) and configured.get("id"):
            return str(configured["id"])
        if is_new:
            return str(1 + secrets.randbelow(2**53 - 1))  # The servers use the same range.
        file = self.data / CLUSTER_ID_FILE
        # Older versions of this script wrote no file, and all their clusters had the number 1.
        return file.read_text().strip() if present(file) else "1"


def remember_cluster_id(plan: Plan) -> None:
    """Saves the number of the cluster if the server of `plan` has begun a new one."""
    flags = pairs(plan.flags)
    if "--cluster.new" in flags:
        (Path(flags["--data"]).parent / CLUSTER_ID_FILE).write_text(flags["--cluster.id"] + "\n")


def nth(first: Address, number: int, flag: str, step: int = 1) -> Address:
    """Returns the address of server `number`. `first` is the address of server 1."""
    return addresses.parse(f"{first.host}:{first.port + step * (number - 1)}", flag)


def words(flags: dict[str, str]) -> list[str]:
    """Returns the words of a command line: each flag, followed by its value."""
    return [word for pair in flags.items() for word in pair]
