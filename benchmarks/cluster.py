"""./tinykv bench cluster: starts three stores and the servers of other systems for tinykv-bench."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv.cluster import group, plans, security
from tinykv.cluster.address import Address
from tinykv.console import Failure, Step

from tests.harness import Cluster, pids_of, temporary_folder
from . import etcd

# With these settings, the stores of stage 3 do not split their regions. Each result is for a certain
# number of regions, and a region of 96 MiB must move as a whole.
FIXED_REGIONS = {"--cluster.region-bytes": "1GiB", "--cluster.region-requests": "0"}


@dataclass(frozen=True)
class Programs:
    """The programs of a measurement."""

    bench: Path  # tinykv-bench, which also serves the empty call (an rpc that does nothing).
    server: Path
    etcd: Path | None = None  # If this is None, $PATH decides.


@dataclass(frozen=True)
class Subject:
    """A running system to measure: the address to call, and the processes that do the work."""

    name: str
    address: Address | str
    pids: Sequence[int]
    leads: Callable[[], int] = lambda: 1  # Returns the number of the leading server.

    @property
    def flag(self) -> str:
        """The value of tinykv-bench's flag --subject."""
        return ",".join([self.name, str(self.address), *map(str, self.pids)])


def values_of(flag: str, words: Sequence[str]) -> list[str]:
    """Returns the values of a flag in a command line of tinykv-bench."""
    found: list[str] = []
    for place, word in enumerate(words):
        if word == flag:
            found += words[place + 1 : place + 2]
        elif word.startswith(f"{flag}="):
            found.append(word.removeprefix(f"{flag}="))
    return found


def peers_of(words: Sequence[str]) -> list[str]:
    """Returns the systems that --against names."""
    return [name for names in values_of("--against", words) for name in names.split(",")]


def find_etcd(programs: Programs) -> Path:
    """Returns the path of etcd, after installing it if necessary."""
    return Path(programs.etcd or shutil.which("etcd") or etcd.install())


def measure(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Starts all servers and passes a command line of tinykv-bench to `call`. Returns its result.

    The data and the logs are in a temporary folder below `state`. The servers and the folder are
    always removed.
    """
    peers = peers_of(words)
    etcd_program = find_etcd(programs) if "etcd" in peers else None
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(state, stack)
        subjects = [start_echo(programs.bench, folder, stack)]
        if etcd_program is not None:
            subjects.append(start_etcd(etcd_program, folder, stack))
        if "stage3" in peers:
            program = programs.server.with_name(plans.SERVERS[3])
            subjects.append(start_tinykv(program, folder, stack, "stage3", FIXED_REGIONS))
        if "tls" in peers:
            protection = security.create(folder / "certificates", stage=2)
            subjects.append(start_tinykv(programs.server, folder, stack, "tls", protection))
        for earlier in values_of("--earlier", words):
            subjects.append(start_tinykv(Path(earlier).absolute(), folder, stack, "earlier"))
        subjects.append(start_tinykv(programs.server, folder, stack))
        led = [subject.leads() for subject in subjects]
        flags = [word for subject in subjects for word in ("--subject", subject.flag)]
        flags += ["--certificates", str(folder / "certificates")] if "tls" in peers else []
        status = call([programs.bench, "cluster", *words, *flags])
        for subject, before in zip(subjects, led):
            if status == 0 and subject.leads() != before:
                raise Failure(
                    f"the leader of {subject.name} changed during the measurement; "
                    "repeat it when the machine is less busy"
                )
        return status


def start_echo(program: Path, folder: Path, stack: contextlib.ExitStack) -> Subject:
    """Starts the server of the empty call, an rpc that does as little as possible."""
    cluster = Cluster(program.parent, folder, stack)
    echo = cluster.add_server("echo", program.name)
    echo.flags.insert(0, "serve")
    with Step("starting the server of the empty call") as step:
        cluster.start(echo)
        step.result("serves")
    return Subject("echo", echo.address, [echo.pid])


def start_tinykv(
    program: Path,
    folder: Path,
    stack: contextlib.ExitStack,
    name: str = "tinykv",
    settings: dict[str, str] | None = None,
) -> Subject:
    """Starts three stores with the flags that `./tinykv up --stage 2` uses, and with `settings`."""
    cluster = Cluster(program.parent, folder / name, stack)
    with Step(f"starting {name}") as step:
        leads = cluster.start_static(program.name, *group.words(settings or {}))
        step.result(f"store-{leads} leads")
    return Subject(name, cluster.stores[leads - 1].address, pids_of(cluster.stores), cluster.leader)


def start_etcd(program: Path, folder: Path, stack: contextlib.ExitStack) -> Subject:
    """Starts three servers of etcd."""
    with Step("starting etcd") as step:
        nodes = etcd.start(program, folder, stack)
        leads = etcd.wait_for_leader(nodes)
        step.result(f"etcd-{leads} leads")
    return Subject("etcd", nodes[leads - 1].status, pids_of(nodes), lambda: etcd.leader_of(nodes))
