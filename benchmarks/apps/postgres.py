"""Starts a PostgreSQL server for comparison."""

from __future__ import annotations

import os
import pwd
import signal
import subprocess
import time
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path

from tinykv.cluster import server
from tinykv.console import Failure

# Debian does not add the programs of the server to $PATH.
PROGRAMS = Path("/usr/lib/postgresql")

START_SECONDS_MAX = 60.0


def installed(folder: Path) -> list[Path]:
    """Returns the folders that contain a server, sorted by their version."""
    found = [path.parent for path in folder.glob("*/bin/postgres")]
    return sorted(found, key=lambda path: float(path.parent.name))


def other_user() -> Mapping[str, object]:
    """Returns the arguments for subprocess.Popen. PostgreSQL refuses to run as root."""
    if os.geteuid() != 0:
        return {}
    try:
        account = pwd.getpwnam("postgres")
    except KeyError:  # Only the system's package creates this user.
        account = pwd.getpwnam("nobody")
    return {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}


def create(programs: Path, folder: Path) -> None:
    """Creates `folder` with a new database."""
    folder.mkdir()
    user = other_user()
    if user:
        os.chown(folder, user["user"], user["group"])
        folder.parent.chmod(0o711)  # The server must be able to reach its folder.
    data = folder / "data"
    words = ["--pgdata", data, "--username=postgres", "--auth=trust", "--encoding=UTF8"]
    command = [programs / "initdb", *words, "--no-locale", "--no-sync"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False, **user)
    if done.returncode != 0:
        raise Failure("initdb has failed", done.stdout + done.stderr)


def serve(programs: Path, folder: Path, settings: Mapping[str, str], stack: ExitStack) -> int:
    """Starts a server for the database in `folder`. Returns its process id once it serves."""
    words = [word for pair in settings.items() for word in ("-c", "=".join(pair))]
    log = folder / "postgres.log"
    with log.open("ab") as output:
        child = subprocess.Popen(
            [programs / "postgres", "-D", folder / "data", "-k", folder, *words],
            cwd=folder,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            **other_user(),
        )
    stack.callback(end, child)
    where = ["-h", settings["listen_addresses"], "-p", settings["port"]]
    deadline = time.monotonic() + START_SECONDS_MAX
    while subprocess.run([programs / "pg_isready", "-q", *where], check=False).returncode:
        if child.poll() is not None or time.monotonic() > deadline:
            raise Failure("PostgreSQL has not started", server.tail(log))
        time.sleep(server.POLL_SECONDS)
    return child.pid


def end(child: subprocess.Popen) -> None:
    """Ends the server at once. Unlike SIGKILL, SIGQUIT also ends the processes of its sessions."""
    child.send_signal(signal.SIGQUIT)
    child.wait()
