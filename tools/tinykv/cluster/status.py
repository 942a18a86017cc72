"""./tinykv status: shows the servers that run, and whether they are healthy."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Sequence
from pathlib import Path

from ..console import GREEN, RED, colour, duration, say, warn
from ..flags import Parser
from ..solution import LAST_STAGE, flags_of, text_of
from ..workspace import Workspace, shown
from . import address as addresses, installed, leader, server, sql, state
from .installed import script, title
from .state import Cluster, Member

HELP_ON_SOLUTION = "  solution only after up --solution: the path or the name of the solution\n"

HELP = f"""\
Exits 0 if the servers accept requests, else 1.

--json prints one object:
  state    serving, removed (from the cluster, by the scheduler), starting, refusing (has too
           few file descriptors for new connections), silent (runs but does not answer),
           failed (runs, but an error has stopped it), crashed or stopped; with several
           servers, the worst of their states
  stage    the stage that is up, or null
{HELP_ON_SOLUTION}\
  servers  for each server: name (the program, or store-N or scheduler-N), pid, address,
           status_address, data, log, state, and report, its answer to GET /status
           (null if there is none)
"""

# The number of log lines to print for each store that has died.
STORE_LOG_LINES = 5

MOVED = "this folder was moved or copied while its servers ran, and they use the old paths"


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv status with the flags in `words`."""
    parser.epilog = HELP.replace(HELP_ON_SOLUTION, "") if installed.ROOT else HELP
    parser.add_argument("--json", action="store_true", help="print JSON")
    return status(workspace, parser.parse(words).json)


def status(workspace: Workspace, as_json: bool) -> int:
    """Prints the state of the servers. Returns 0 if they accept requests, else 1."""
    cluster = state.load(workspace)
    if cluster is None:
        if as_json:
            say(json.dumps({"state": "stopped", "stage": None, "servers": []}))
        else:
            say(f"nothing is up; start a server with {script()} up")
        return 1
    checks = [(member, *condition(member)) for member in cluster.members]
    if state.was_moved(workspace, cluster) and any(member.alive() for member in cluster.members):
        warn(f"{MOVED}; run {script()} down, then start them again")
    verdict = worst([found for _, found, _ in checks])
    if as_json:
        servers = [
            {**public(member), "state": found, "report": report} for member, found, report in checks
        ]
        whose = {"solution": cluster.solution} if cluster.solution else {}
        answer = {"state": verdict, "stage": cluster.stage, **whose, "servers": servers}
        say(json.dumps(answer, indent=2))
    elif cluster.stage < 2:
        print_server(cluster.stage, *checks[0])
    else:
        print_cluster(cluster, checks, verdict)
        sql.describe(sql.load(workspace))
    has_leader = cluster.stage < 2 or store_leader(checks) != 0  # A single server needs none.
    return 0 if verdict == "serving" and has_leader else 1


def store_leader(checks: Sequence[tuple[Member, str, dict | None]]) -> int:
    """Returns the id of a store that leads, or 0."""
    return leader.leader(report for member, _, report in checks if member.role == "store")


def condition(member: Member) -> tuple[str, dict | None]:
    """Returns the state of a server, one of those in HELP, and its answer to GET /status."""
    report = server.ask_member(member)
    if not member.alive():
        return "crashed", None
    if member.address == "":
        return "starting", report  # An `up` waits for this server, or was killed while waiting.
    if report and server.was_removed(report):
        return "removed", report
    if report and report.get("error"):
        return "failed", report
    if report and report.get("refuses_connections"):
        return "refusing", report
    return ("serving" if report and report.get("serving") else "silent"), report


def worst(states: list[str]) -> str:
    """Returns the worst of several states."""
    order = ("crashed", "failed", "silent", "refusing", "starting", "serving", "removed")
    return next(state for state in order if state in states)


def public(member: Member) -> dict:
    """Returns the documented fields of a server, for --json."""
    fields = dataclasses.asdict(member)
    del fields["born"], fields["flags"]
    return fields


def print_cluster(
    cluster: Cluster, checks: Sequence[tuple[Member, str, dict | None]], verdict: str
) -> None:
    """Prints the state of a cluster. It can serve although some servers are missing."""
    leads = store_leader(checks)
    # If there is a scheduler, there are many regions with different leaders.
    who = "" if cluster.schedulers else f", store-{leads} leads"
    if verdict == "serving" and leads:
        say(f"{title(cluster.stage)} is {colour('serving', GREEN)}{who}")
    elif leads:
        say(f"{title(cluster.stage)} is serving {colour('with servers missing', RED)}{who}")
    else:
        say(f"{title(cluster.stage)} {colour('has no leader', RED)} and does not serve")
    for member, found, report in checks:
        print_member(member, found, report)
    if cluster.members[0].data:
        print_folders(cluster)
    if verdict == "crashed":
        say(f"restart the dead servers with {up_command(cluster)}; their data is kept")
    if any(found == "starting" for _, found, _ in checks):
        say(f"unless up still runs, it was interrupted; then run {script()} down, and start again")


def up_command(cluster: Cluster) -> str:
    """Returns the command that starts a cluster again."""
    if not cluster.solution:
        return f"{script()} up"
    stage = "" if cluster.stage == LAST_STAGE else f" --stage {cluster.stage}"
    return f"./tinykv up{stage} {flags_of(cluster.solution)}"


def trouble_text(found: str, report: dict | None) -> str:
    """Describes the state of a server that does not serve."""
    if found == "failed" and report:
        return f"has stopped: {report['error']}"
    return {
        "crashed": "has died",
        "silent": "runs but does not answer",
        "refusing": "refuses new connections, because it has too few file descriptors",
    }.get(found, found)


def status_page(member: Member) -> str:
    """Returns the URL of a server's status page."""
    return server.status_url(addresses.parse(member.status_address, "status address"), member.flags)


def print_member(member: Member, found: str, report: dict | None) -> None:
    """Prints one line for a server of a cluster, and the end of its log if it has died."""
    if found == "serving":
        line = (
            f"{member.address}  {leader.role(report) or 'silent':<9} "
            f"{status_page(member)}  pid {member.pid}"
        )
        if "--cluster.scheduler" in member.flags:  # The scheduler has chosen the id of the store.
            say(f"  {member.name:<11}  {line}  id {(report or {}).get('store', {}).get('id')}")
        else:
            say(f"  {member.name}  {line}")
        return
    if found == "removed":
        remedy = f"end it with kill {member.pid}, and move {shown(Path(member.data))} aside"
        say(f"  {member.name}  {colour('was removed from the cluster', RED)}; {remedy}")
        return
    state_text = trouble_text(found, report)
    say(
        f"  {member.name}  {colour(state_text, RED)}, pid {member.pid}; log: {shown(Path(member.log))}"
    )
    if found == "crashed":
        for line in server.tail(Path(member.log)).splitlines()[-STORE_LOG_LINES:]:
            say(f"    {line}")


def print_server(stage: int, member: Member, found: str, report: dict | None) -> None:
    """Prints the state of a single server."""
    if found == "crashed":
        say(f"stage {stage}: {member.name} (pid {member.pid}) {colour('has died', RED)}")
        say(f"the end of its log, {shown(Path(member.log))}:")
        for line in server.tail(Path(member.log)).splitlines():
            say(f"  {line}")
        say("restart it with ./tinykv up; its data is kept")
        return
    if found == "starting":
        say(f"stage {stage}: {member.name} (pid {member.pid}) is starting")
        return
    if found != "serving":
        trouble = colour(trouble_text(found, report), RED)
        say(f"stage {stage}: {member.name} (pid {member.pid}) {trouble}")
    else:
        seconds = float((report or {}).get("uptime_seconds", 0))
        age = f", for {duration(seconds)}" if seconds else ""
        say(f"stage {stage} is {colour('serving', GREEN)} (pid {member.pid}{age})")
    describe(member)


def describe_all(cluster: Cluster) -> None:
    """Prints the addresses and the folders of all servers."""
    if cluster.stage < 2:
        describe(cluster.members[0])
        return
    for member in cluster.members:
        print_member(member, *condition(member))
    print_folders(cluster)


def describe(member: Member) -> None:
    """Prints the addresses and the folders of a single server."""
    say(f"  address      {member.address}")
    say(f"  data         {shown(Path(member.data))}")
    say(f"  log          {shown(Path(member.log))}")
    say(f"  status page  {status_page(member)}")


def print_folders(cluster: Cluster) -> None:
    """Prints the data folders and the logs of a cluster."""
    first = cluster.members[0]
    if cluster.solution:
        say(f"  solution {text_of(cluster.solution)}")
    say(f"  data     {shown(Path(first.data).parent)}/")
    say(f"  logs     {shown(Path(first.log).parent)}/*.log")
