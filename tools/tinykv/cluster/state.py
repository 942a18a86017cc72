"""Remembers the servers that `up` has started, in .tinykv/cluster.json."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path

from ..console import Failure, warn
from ..files import write_atomically
from ..process import stat_fields
from ..workspace import Workspace, shown
from . import installed


@dataclass(frozen=True)
class Member:
    """One server process. `born` distinguishes it from a later process with the same pid."""

    name: str
    pid: int
    born: str
    address: str
    status_address: str
    data: str
    log: str
    flags: list[str] = field(default_factory=list)  # The flags that it was started with.

    def alive(self) -> bool:
        """Returns whether this process still runs."""
        return self.born != "" and birth(self.pid) == self.born

    @property
    def role(self) -> str:
        """The role in a cluster, "store" or "scheduler"; else the first word of the program."""
        return self.name.partition("-")[0]

    @property
    def number(self) -> int:
        """The number in a cluster. REQUIRES: it belongs to one."""
        return int(self.name.partition("-")[2])


@dataclass(frozen=True)
class Cluster:
    """All servers of a stage, ordered by name: the schedulers, if there are any, then the stores."""

    stage: int
    members: list[Member]
    solution: str = ""  # See solution.py.

    @property
    def schedulers(self) -> list[Member]:
        """The schedulers. Only stage 3 has them."""
        return [member for member in self.members if member.role == "scheduler"]

    @property
    def stores(self) -> list[Member]:
        """The servers that keep data for clients."""
        return [member for member in self.members if member.role != "scheduler"]


def birth(pid: int) -> str:
    """Returns the boot id and start time of a process, or "" if it does not run.

    A zombie does not count as running. In a container, it may stay until the container ends.
    """
    try:
        fields = stat_fields(pid)
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="utf-8").strip()
    except OSError:
        return ""
    process_state, start_time = fields[0], fields[19]
    return "" if process_state in "ZX" else f"{boot}/{start_time}"


def path(workspace: Workspace) -> Path:
    """Returns the path of the file, which exists only while servers are registered."""
    return workspace.state / "cluster.json"


def load(workspace: Workspace) -> Cluster | None:
    """Returns the servers of the last `up`, or None after `down`. They may have died since."""
    file = path(workspace)
    try:
        content = json.loads(file.read_text(encoding="utf-8"))
        members = [Member(**member) for member in content["members"]]
        return Cluster(content["stage"], members, content.get("solution", ""))
    except FileNotFoundError:
        return None
    except (ValueError, KeyError, TypeError) as error:
        raise Failure(
            f"{shown(file)} is damaged ({error}); end the servers that it lists by hand, then "
            "delete it"
        ) from error


def place_of_start(workspace: Workspace, cluster: Cluster) -> Path:
    """Returns where the state folder was when the servers were started."""
    folders = [folder for member in cluster.members[:1] for folder in Path(member.log).parents]
    return next((one for one in folders if one.name == workspace.state.name), workspace.state)


def was_moved(workspace: Workspace, cluster: Cluster) -> bool:
    """Returns whether the servers were started while the state folder was at another place."""
    place = place_of_start(workspace, cluster)
    return not (os.path.exists(place) and place.samefile(workspace.state))


def original_of(workspace: Workspace, cluster: Cluster) -> Path | None:
    """If this folder is a copy of one that still has some of these servers, returns that one."""
    if not was_moved(workspace, cluster):
        return None
    original = Workspace(place_of_start(workspace, cluster).parent)
    theirs = load(original) if os.access(path(original), os.R_OK) else None
    processes = {(member.pid, member.born) for member in (theirs.members if theirs else [])}
    is_shared = any((member.pid, member.born) in processes for member in cluster.members)
    return original.root if is_shared else None


def save(workspace: Workspace, cluster: Cluster) -> None:
    """Writes the servers to .tinykv/cluster.json, atomically."""
    file = path(workspace)
    file.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(file, json.dumps(asdict(cluster), indent=2) + "\n")


def remove(workspace: Workspace) -> None:
    """Removes .tinykv/cluster.json."""
    path(workspace).unlink(missing_ok=True)


@contextlib.contextmanager
def lock(workspace: Workspace) -> Iterator[None]:
    """Waits until no other `up` or `down` runs in this checkout, then holds the lock."""
    workspace.state.mkdir(parents=True, exist_ok=True)
    if workspace.state.stat().st_uid == os.geteuid():
        workspace.state.chmod(0o700)  # It has the logs and the settings of the servers.
    with open(workspace.state / "lock", "w", encoding="utf-8") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            place = "folder" if installed.ROOT else "checkout"
            warn(f"waiting for another {installed.script()} up or down in this {place}")
            fcntl.flock(file, fcntl.LOCK_EX)
        yield
