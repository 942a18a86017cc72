"""./tinykv down: stops the servers that ./tinykv up has started."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ..console import Step, say, warn
from ..flags import Parser
from ..workspace import Workspace, shown
from . import security, server, sql, state


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv down."""
    parser.parse(words)
    return down(workspace)


def down(workspace: Workspace) -> int:
    """Stops all servers and keeps their data. Returns 0 even if nothing runs."""
    if not workspace.state.exists():  # The lock would create it.
        say("nothing is up")
        return 0
    with state.lock(workspace):
        cluster = state.load(workspace)
        if cluster and (original := state.original_of(workspace, cluster)):
            say(f"this folder is a copy of {original}; its servers stay as they are")
            sql.path(workspace).unlink(missing_ok=True)
            state.remove(workspace)
            security.remove(workspace)
            return 0
        sql.stop(workspace)
        if cluster is None:
            say("nothing is up")
            return 0
        for member in reversed(cluster.members):
            if not member.alive():
                log = shown(Path(member.log))
                warn(f"{member.name} (pid {member.pid}) had died; its log: {log}")
                continue
            with Step(f"stopping {member.name}") as step:
                server.stop(member)
                step.result("stopped")
        state.remove(workspace)
        security.remove(workspace)
    return 0
