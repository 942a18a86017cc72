"""Limits the processor time of servers with control groups, as if each had a machine of its own."""

import tempfile
from contextlib import ExitStack
from pathlib import Path

from tinykv import cgroup
from tinykv.console import Failure

# A server that has used its quota waits for the next period, so the period must be short.
PERIOD_US = 10_000
QUOTA_US_MIN = 1000  # Linux refuses less.


def parent_group(root: Path = Path("/")) -> Path | None:
    """Returns the nearest cgroup of this process whose children can have quotas.

    In version 1, this is its own group. In version 2, a group with processes passes on no
    controller, so it is usually the parent.
    """
    usable = [
        folder
        for folder in cgroup.folders(root)
        if cgroup.text_of(folder / "cpu.cfs_quota_us")
        or "cpu" in cgroup.text_of(folder / "cgroup.subtree_control").split()
    ]
    return max(usable, key=lambda folder: len(folder.parts), default=None)


def set_quota(group: Path, share: float | None) -> None:
    """Gives a group this share of a processor, or removes its limit. Errors: OSError."""
    period = max(PERIOD_US, round(QUOTA_US_MIN / (share or 1)))
    quota = share and max(QUOTA_US_MIN, round(share * period))
    if (group / "cpu.max").exists():
        (group / "cpu.max").write_text(f"{quota or 'max'} {period}")
    else:
        (group / "cpu.cfs_period_us").write_text(str(period))
        (group / "cpu.cfs_quota_us").write_text(str(quota or -1))


def obstacle(share: float) -> str:
    """Returns why this process cannot set quotas, or ""."""
    try:
        with ExitStack() as stack:
            Quotas(share, stack).new_group()
    except Failure as failure:
        return str(failure)
    return ""


class Quotas:
    """Gives each of some processes the same share of a processor. A share of 0 sets no limit."""

    def __init__(self, share: float, stack: ExitStack) -> None:
        """`stack` removes the groups, after ending the processes that are added to it later."""
        self._share = share
        self._groups: list[Path] = []
        self._removals = stack.enter_context(ExitStack())

    def limit(self, pid: int) -> None:
        """Moves a process into a group of its own. Errors: Failure."""
        if self._share:
            group = self.new_group()
            try:
                (group / "cgroup.procs").write_text(str(pid))
            except OSError as error:
                raise Failure(f"cannot move a server into {group}: {error.strerror}") from None

    def lift(self) -> None:
        """Lets all processes run at full speed again."""
        for group in self._groups:
            set_quota(group, None)

    def new_group(self) -> Path:
        """Creates an empty group with the quota. Errors: Failure."""
        if (parent := parent_group()) is None:
            raise Failure("this process has no cgroup with the controller cpu")
        try:
            group = Path(tempfile.mkdtemp(prefix="tinykv-bench-", dir=parent))
            self._removals.callback(group.rmdir)
            set_quota(group, self._share)
        except OSError as error:
            raise Failure(f"cannot create a cgroup in {parent}: {error.strerror}") from None
        self._groups.append(group)
        return group
