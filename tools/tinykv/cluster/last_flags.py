"""Lets `up` of the archive keep the flags of its last start, also after `down` or a reboot.

Without them, it would serve the data without TLS, or create an empty cluster in another folder. In
a checkout, a flag that is left out has its default.
"""

import dataclasses
import json
from pathlib import Path
from typing import Any

from ..console import Failure, say, warn
from ..files import present, write_atomically
from ..text import read_text
from ..workspace import Workspace, shown
from . import address as addresses, arguments, installed, owner, plans, security
from .plans import Options

PATHS = ("data", "config")
ADDRESSES = ("listen", "status_listen", "scheduler_listen")
PLAIN = {"stage": int, "stores": int, "schedulers": int, "tls": bool, "insecure": bool}
# These options choose a cluster. The others say how it runs.
CHOICE = ("stage", "stores", "schedulers", "data")


def path(workspace: Workspace) -> Path:
    """Returns the path of the file with the flags."""
    return workspace.state / "flags.json"


def given(options: Options) -> dict[str, Any]:
    """Returns the stage, and the other options that are set."""
    values = {name: getattr(options, name) for name in (*PLAIN, *PATHS, *ADDRESSES)}
    return {name: one for name, one in values.items() if one is not None and one is not False}


def save(workspace: Workspace, options: Options) -> None:
    """Remembers the options with which a cluster has started."""
    if not installed.ROOT:
        return
    if options.has_scheduler:  # Servers come and go, so the data folders tell their numbers.
        options = dataclasses.replace(options, stores=None, schedulers=None)
    values = given(options)
    for name in PATHS:  # The folder may be moved.
        if name in values and values[name].is_relative_to(workspace.root):
            values[name] = values[name].relative_to(workspace.root)
    write_atomically(path(workspace), json.dumps(values, indent=2, default=str) + "\n")


def load(workspace: Workspace) -> Options | None:
    """Returns the options of the last start, or None if there was none."""
    if not installed.ROOT or not present(path(workspace)):
        return None
    try:
        values = json.loads(read_text(path(workspace)))
        for name, value in values.items():
            if name in PATHS:
                values[name] = workspace.root / value
            elif name in ADDRESSES:
                values[name] = addresses.parse(value, name)
            elif type(value) is not PLAIN.get(name):
                raise ValueError(f"{name} is unknown, or has a wrong value")
        return Options(**{"stage": plans.TRANSACTIONS, **values})
    except (ValueError, TypeError, AttributeError, Failure) as error:
        raise Failure(
            f"{shown(path(workspace))} is damaged ({error}); delete it, and repeat the flags of "
            "the last start"
        ) from error


def standalone_data(workspace: Workspace) -> Path | None:
    """Returns the data folder of the last start, if that was a standalone server."""
    last = load(workspace)
    alone = (plans.TRANSACTIONS, 1, 0)
    return last.data if last and (last.stage, last.stores, last.schedulers) == alone else None


def added_to(workspace: Workspace, options: Options) -> Options:
    """Returns `options`, with the values of the last start for flags that are left out."""
    last = load(workspace)
    if last is None:
        return options
    replaced = replaced_by(options, last)
    kept = {name: value for name, value in given(last).items() if name not in replaced}
    if kept.get("schedulers", options.schedulers) == 0:
        kept.pop("scheduler_listen", None)
    if kept:
        flags = " ".join(flag_text(name, value) for name, value in kept.items())
        say(f"as at the last start: {flags} (to drop a flag, edit {shown(path(workspace))})")
    result = dataclasses.replace(options, **kept)
    plans.check(result)
    data = plans.data_of(workspace, result)
    if owner.has_data(data):
        return result
    if not {"data", "config"} & replaced and not data.is_relative_to(workspace.state):
        raise Failure(
            f"{shown(data)} has no data any more; is its disk missing? To use another folder, or "
            "to create a new cluster, give --data"
        )
    before = f"; the last one was in {shown(last.data)}" if last.data not in (None, data) else ""
    warn(f"{shown(data)} has no data, so this creates a new, empty cluster{before}")
    return result


def replaced_by(options: Options, last: Options) -> set[str]:
    """Returns the names of the values of `last` that `options` override or contradict."""
    new = given(options)
    names = set(new)
    choice = ("stage", "data") if last.has_scheduler else CHOICE
    if any(name in new and new[name] != getattr(last, name) for name in choice):
        names |= {*CHOICE, "insecure"}
    if options.tls or options.insecure:
        names |= {"tls", "insecure"}
    if options.config and options.config != last.config:
        configured = arguments.settings(options.config)
        names |= {"data", "listen", "status_listen"} & set(configured)
        if security.settings_of(["--config", str(options.config)]).get("ca"):
            names |= {"tls", "insecure"}
    return names


def flag_text(name: str, value: object) -> str:
    """Returns an option as the user would type it."""
    flag = plans.flag_of(name)
    return flag if value is True else f"{flag} {shown(value) if isinstance(value, Path) else value}"
