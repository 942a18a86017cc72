"""Plans clusters with a scheduler, whose stores register themselves."""

from __future__ import annotations

import dataclasses
from pathlib import Path

from ..console import Failure, UsageError
from . import address as addresses, installed, security
from .address import Address
from .group import NUMBER_MAX, STORES_DEFAULT, Group, nth, pairs
from .server import Plan
from .state import Cluster

PROGRAM = "tinyscheduler-server"

# Scheduler 2 uses the ports 10 higher, and so on. The status page of a scheduler is two ports above
# the address for clients.
LISTEN_DEFAULT = "127.0.0.1:2379"
PORT_STEP = 10
STATUS_PORT_OFFSET = 2
# With transactions, TiKV's raw clients use the port between these two.
RAW_PORT_FLAG = "--scheduler.raw-port-offset"

# One scheduler, or three, which survive the loss of one. 0 stands for a cluster without a scheduler.
COUNTS = (0, 1, 3)


def scheduler_group(stores: Group, listen: Address | None) -> Group:
    """Returns the schedulers for a group of stores."""
    listen = listen or addresses.parse(LISTEN_DEFAULT, "--scheduler-listen")
    status = Address(listen.host, listen.port + STATUS_PORT_OFFSET)
    program = stores.program.with_name(installed.name_of(PROGRAM))
    return dataclasses.replace(
        stores,
        role="scheduler",
        program=program,
        listen=listen,
        status_listen=status,
        port_step=PORT_STEP,
    )


def plans(
    stores: Group, listen: Address | None, schedulers: int | None, count: int | None
) -> list[Plan]:
    """Returns the plans for the schedulers and for the stores.

    `schedulers` and `count` are the wanted numbers of schedulers and stores. If they are None, all
    servers with data are started.
    """
    group = scheduler_group(stores, listen)
    known = group.known()
    if stores.known() and not known:
        raise Failure(
            f"the cluster in {stores.data} has no scheduler; start it with --schedulers 0, or "
            f"create another one with --data. If it had one, see "
            f"{installed.document('operate/recovery.md')}"
        )
    if known and schedulers not in (None, len(known)):
        raise Failure(
            f"the cluster in {stores.data} has {len(known)} scheduler(s), not {schedulers}; "
            f"{installed.document('operate/running.md')} explains how to add one"
        )
    numbers = known or list(range(1, (schedulers or 1) + 1))
    where = ",".join(str(group.address(number).reachable) for number in numbers)
    return [
        *group.static_plans(numbers, may_join=False),
        *(store_plan(stores, number, where) for number in store_numbers(stores, count)),
    ]


def with_raw_port(plan: Plan) -> Plan:
    """Returns `plan`, with a raw port if it is that of a scheduler."""
    if plan.role != "scheduler":
        return plan
    return dataclasses.replace(plan, flags=[*plan.flags, RAW_PORT_FLAG, "1"])


def raw_addresses(cluster: Cluster) -> list[str]:
    """Returns the addresses of the raw ports that with_raw_port() has added."""
    return [
        str(nth(addresses.parse(member.address, "address").reachable, 2, RAW_PORT_FLAG))
        for member in cluster.schedulers
        if RAW_PORT_FLAG in member.flags
    ]


def store_numbers(stores: Group, count: int | None) -> list[int]:
    """Returns the numbers of the stores to start: those with data, and new ones."""
    numbers = stores.known()
    if count is None:
        count = len(numbers) or STORES_DEFAULT
    if count < len(numbers):
        raise UsageError(
            f"--stores {count}: there are {len(numbers)} stores in {stores.data}, and regions may "
            "need each of them; remove a store with tinykv-ctl store offline"
        )
    while len(numbers) < count:
        numbers.append(free_number(numbers))
    return sorted(numbers)


def free_number(taken: list[int]) -> int:
    """Returns the number of a new store. The scheduler gives it another id."""
    for number in range(1, NUMBER_MAX + 1):
        if number not in taken:
            return number
    raise Failure(f"there are {NUMBER_MAX} stores, and {installed.script()} up cannot start more")


def store_plan(stores: Group, number: int, scheduler: str) -> Plan:
    """Returns the plan for a store. `scheduler` has the addresses of the schedulers."""
    flags = {"--cluster.scheduler": scheduler}
    address = stores.address(number)
    if address.reachable != address:
        flags["--cluster.address"] = str(address.reachable)
    return stores.plan(number, flags)


def addition(program: Path, cluster: Cluster) -> Plan:
    """Returns the plan for one more store in a running cluster. It has the settings of the others."""
    first = cluster.stores[0]
    flags = pairs(first.flags)
    to_first = 2 - first.number  # nth() then returns the address of store 1.
    stores = Group(
        "store",
        program,
        Path(flags["--config"]) if "--config" in flags else None,
        Path(flags["--data"]).parent,
        Path(first.log).parent,
        nth(addresses.parse(flags["--listen"], "--listen"), to_first, "--listen"),
        nth(addresses.parse(first.status_address, "--status-listen"), to_first, "--status-listen"),
        protection={flag: value for flag, value in flags.items() if security.is_protection(flag)},
    )
    taken = {*stores.known(), *(member.number for member in cluster.stores)}
    return store_plan(stores, free_number(sorted(taken)), flags["--cluster.scheduler"])
