"""Tries a continuous backup that runs as a service, under systemd or Kubernetes."""

from .pages import Block
from .roots import Terminal

PAGE = "docs/operate/continuous-backup.md"
COPY_FILES = Block(PAGE, "scp -r")
UNIT = Block(PAGE, "enable --now tinykv-backup")
MANIFEST = Block(PAGE, "kubernetes-backup.yaml")
UPDATE = Block(PAGE, "set image")
COPY_VOLUME = Block(PAGE, "tar -C /backup")


def undo_deletion(terminal: Terminal, folder: str, kill: str) -> None:
    """Deletes a key, kills the backup, and undoes the deletion once only the backup has it.

    The terminal must have the page's function ctl, which runs tinykv-ctl where the folder is.
    """
    terminal.run("ctl put user/ann kept")
    moment = terminal.run("date -u +%FT%T.%3NZ")
    terminal.run("ctl delete user/ann")
    terminal.run(kill)
    undo = f"ctl undo user/ --prefix --from {moment} --to now"
    is_collected = f"ctl gc run --before 0s && {undo} --dry-run 2>&1 | grep 'with --backup'"
    terminal.run(f"until {is_collected}; do sleep 2; done")
    terminal.run(f"{undo} --backup {folder} --yes")
    expect = terminal.root.check.expect
    expect(terminal.run("ctl get user/ann").strip() == "kept", "the backup has undone the deletion")
    covered = terminal.run(f"ctl verify-backup {folder}")
    expect(covered.count("covers from") == 1, "the backup has no gap", covered)
