"""Starts, queries and stops one server process."""

from __future__ import annotations

import http.client
import json
import os
import signal
import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from ..console import Failure, warn
from ..workspace import shown
from . import address as addresses, installed, security
from .address import Address
from .state import Member, birth

# The longest times to wait until a server has started and until it has ended. It may replay a long
# log when it starts, and finish requests and flush when it ends.
START_SECONDS_MAX = 120.0
STOP_SECONDS_MAX = 60.0

POLL_SECONDS = 0.02
LOG_BYTES_MAX = 16 << 20
LOG_TAIL_LINES = 20


@dataclass(frozen=True)
class Plan:
    """Describes a server to start."""

    program: Path
    flags: Sequence[str]
    status_address: Address
    log: Path
    number: int = 0  # In a cluster; 0 for a single server.
    new_data: Path | None = None  # A folder to delete if the start fails.
    # Words before the program, such as a command that changes the namespace.
    prefix: Sequence[str] = ()
    role: str = "store"  # In a cluster: "store" or "scheduler".

    @property
    def name(self) -> str:
        """The name to print: the program, or the role and the number in a cluster."""
        return f"{self.role}-{self.number}" if self.number else self.program.name


def check_config(program: Path, flags: Sequence[str]) -> None:
    """Runs a server that only checks its configuration. Errors: Failure if it is invalid."""
    command = [program, "--check-config", *flags]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise last_words(program.name, result.stderr, result.returncode)


def prepare_log(log: Path) -> int:
    """Creates the folder of a log and rotates a large log. Returns the size of the log."""
    log.parent.mkdir(parents=True, exist_ok=True)
    size = log.stat().st_size if log.exists() else 0
    if size > LOG_BYTES_MAX:
        os.replace(log, log.with_suffix(".log.old"))
        return 0
    return size


def spawn(plan: Plan) -> subprocess.Popen:
    """Starts a server in its own session, so that it outlives this script and the terminal."""
    with open(plan.log, "ab") as log:
        return subprocess.Popen(
            [*plan.prefix, plan.program, *plan.flags],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )


def new_member(plan: Plan, child: subprocess.Popen) -> Member:
    """Returns the entry of cluster.json for a server that has just been started."""
    return Member(
        name=plan.name,
        pid=child.pid,
        born=birth(child.pid),
        address="",
        status_address=str(plan.status_address),
        data="",
        log=str(plan.log),
        flags=list(plan.flags),
    )


def wait_until_serving(plan: Plan, child: subprocess.Popen, log_begin: int) -> dict:
    """Queries a server until it serves. Returns its answer to GET /status.

    The answer must have the pid of `child`, because another server may be using the address.
    `log_begin` is the result of prepare_log().
    """
    deadline = time.monotonic() + START_SECONDS_MAX
    while True:
        if child.poll() is not None:
            raise ended(plan, child, log_begin)
        answer = ask(plan.status_address, plan.flags)
        if answer and answer.get("status") in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            raise Failure(
                f"{plan.name} does not show its status: {answer.get('error')}; give the role read "
                f"to the name in its own certificate, or start it without {installed.script()}"
            )
        if answer and answer.get("pid") == child.pid:
            if answer.get("serving") or was_removed(answer):
                return answer
        if time.monotonic() > deadline:
            raise Failure(
                f"{plan.name} did not serve within {START_SECONDS_MAX:.0f} s, according to "
                f"{status_url(plan.status_address, plan.flags)}status; its log: {shown(plan.log)}",
                tail(plan.log),
            )
        time.sleep(POLL_SECONDS)


def was_removed(report: dict) -> bool:
    """Returns whether the scheduler has removed this store from the cluster. It serves no more."""
    return bool((report.get("store") or {}).get("removed"))


def ended(plan: Plan, child: subprocess.Popen, log_begin: int) -> Failure:
    """Returns the reason why a started server has ended."""
    words = last_words(plan.program.name, log_since(plan.log, log_begin), child.returncode)
    if not plan.number:
        return words
    flags = "--scheduler-listen" if plan.role == "scheduler" else "--listen and --status-listen"
    hint = f" with {flags}" if str(words).endswith("choose another port") else ""
    return Failure(f"{plan.name}: {words}{hint}", words.details)


def status_url(where: Address, flags: Sequence[str]) -> str:
    """Returns the URL of the status page of a server with these flags."""
    return f"{security.scheme_of(flags)}://{where.reachable}/"


def ask(where: Address, flags: Sequence[str] = ()) -> dict | None:
    """Returns the answer to GET /status of a server with these flags, or None if it is invalid."""
    return ask_json(where.reachable, "GET", "/status", flags=flags)


def ask_json(
    where: Address, method: str, path: str, body: str | None = None, flags: Sequence[str] = ()
) -> dict | None:
    """Sends an HTTP request and returns the JSON object of the answer, or None."""
    try:
        tls, headers = security.credentials_of(flags)
    except OSError:
        return None
    host = where.host.strip("[]")
    if tls is None:
        connection = http.client.HTTPConnection(host, where.port, timeout=2)
    else:
        connection = http.client.HTTPSConnection(host, where.port, timeout=2, context=tls)
    try:
        connection.request(method, path, body, headers)
        answer = json.loads(connection.getresponse().read())
        return answer if isinstance(answer, dict) else None
    except (OSError, http.client.HTTPException, ValueError):
        return None
    finally:
        connection.close()


def ask_member(member: Member) -> dict | None:
    """Returns a member's answer to GET /status, or None if another process answers."""
    answer = ask(addresses.parse(member.status_address, "status address"), member.flags)
    return answer if answer and answer.get("pid") == member.pid else None


def stop(member: Member) -> None:
    """Asks a server to end, and kills it after STOP_SECONDS_MAX. Returns when it has ended."""
    if send(member, signal.SIGTERM) and not gone_within(member, STOP_SECONDS_MAX):
        warn(
            f"{member.name} (pid {member.pid}) did not end within {STOP_SECONDS_MAX:.0f} s; "
            f"killing it (its log: {shown(Path(member.log))})"
        )
        if send(member, signal.SIGKILL) and not gone_within(member, STOP_SECONDS_MAX):
            raise Failure(f"{member.name} (pid {member.pid}) cannot be killed; does its disk hang?")


def send(member: Member, number: signal.Signals) -> bool:
    """Sends a signal to a server. Returns False if it has ended already."""
    if not member.alive():
        return False
    try:
        os.kill(member.pid, number)
        return True
    except ProcessLookupError:
        return False
    except PermissionError as error:
        raise Failure(
            f"{member.name} (pid {member.pid}) belongs to another user; stop it as that user"
        ) from error


def gone_within(member: Member, seconds: float) -> bool:
    """Waits until a server has ended. Returns False after `seconds`."""
    deadline = time.monotonic() + seconds
    while member.alive():
        if time.monotonic() > deadline:
            return False
        time.sleep(POLL_SECONDS)
    return True


def abandon(children: Sequence[subprocess.Popen]) -> None:
    """Ends all child processes of a start that has failed."""
    for child in children:
        child.terminate()
    for child in children:
        try:
            child.wait(timeout=10)
        except subprocess.TimeoutExpired:
            child.kill()
            child.wait()


def last_words(name: str, output: str, status: int) -> Failure:
    """Returns the reason why a server has ended: its own error line, or the end of its output."""
    lines = [line for line in output.splitlines() if line.startswith(f"{name}: ")]
    if lines:
        return Failure(lines[-1])
    if status < 0:
        how = f"was killed by {signal.Signals(-status).name}"
    else:
        how = f"ended with status {status}"
    details = "\n".join(output.splitlines()[-LOG_TAIL_LINES:])
    return Failure(f"{name} {how} and gave no reason", details)


def log_since(log: Path, begin: int) -> str:
    """Returns the text of a log after the first `begin` bytes."""
    with open(log, "rb") as file:
        file.seek(begin)
        return file.read().decode("utf-8", errors="replace")


def tail(log: Path) -> str:
    """Returns the last lines of a log, or an empty text if there is none."""
    try:
        recent = log_since(log, max(0, log.stat().st_size - 64 * 1024))
    except OSError:
        return ""
    return "\n".join(recent.splitlines()[-LOG_TAIL_LINES:])
