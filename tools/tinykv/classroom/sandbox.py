"""Runs a student's code in a sandbox of bubblewrap, on a copy of the kit in memory.

The code sees the system's programs, the tools of exposed.py, the kit and its own files. It has no
network except for its own loopback. It can write only to file systems that end with it.
"""

import os
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from .. import packages, setup
from ..console import Failure
from ..grade.task_process import Interrupted
from ..process import capture, cores
from . import exposed
from .kit import USED, Kit

OUTPUT_BYTES_MAX = 8 << 20
POLL_SECONDS = 0.2

# Copies the kit and the student's files, and runs the other arguments. Precompiled headers are
# large and never change, so they become links. Ninja needs the exact times of all files.
SCRIPT = """set -e
ls -A /kit | tar -C /kit --format=posix --exclude='*.gch' -c -T - | tar -x --no-same-owner
(cd /kit && find . -name '*.gch') | while read -r name; do ln -s "/kit/$name" "$name"; done
cp -R /student/. .
"$@" || exit"""

# Prints "ready" if the tools of a build work.
TRIAL = """
import subprocess
source = b"#include <new>\\nint main() { delete new int; }"
for words in ("cmake --version", "c++ -xc++ - -o /tmp/trial", "/tmp/trial"):
    subprocess.run(words.split(), input=source, stdout=subprocess.DEVNULL, check=True)
print("ready")
"""


@dataclass(frozen=True)
class Limits:
    """The resources of one grading. One process may use three quarters of the memory."""

    seconds: float
    memory_bytes: int = 4 << 30
    disk_bytes: int = 2 << 30  # For the build, and again for temporary files.
    processes: int = 1024  # Threads count, too.


@dataclass(frozen=True)
class Ran:
    """The end of a run. `trouble` names the limit that has ended it, or is empty."""

    stdout: bytes
    stderr: bytes
    processor_seconds: float
    trouble: str


def check() -> None:
    """Installs bubblewrap. Errors: Failure if this system allows no sandbox."""
    if shutil.which("bwrap") is None:
        setup.ensure(packages.SANDBOX)
    status, output = (1, "") if shutil.which("bwrap") is None else capture([*isolated(), "true"])
    if status != 0:
        raise Failure(
            "bubblewrap cannot create a sandbox here; docs/teach/marks.md of the course says what "
            "it needs",
            output,
        )


def check_kit(kit: Kit, limits: Limits) -> None:
    """Raises a Failure if the kit does not work in a sandbox, so that no student is blamed."""
    with tempfile.TemporaryDirectory(prefix="tinykv-nothing-") as nothing:
        os.chmod(nothing, 0o755)
        ran = run(kit, Path(nothing), ["-c", TRIAL], limits, threading.Event())
    if ran.stdout != b"ready\n":
        details = ran.stderr.decode(errors="replace") + ran.trouble
        raise Failure("the kit does not work in the sandbox; see above", details)


def unused_user() -> int:
    """Returns the id of the user who runs the code if the caller is root."""
    # The limit on processes does not apply to root, and counts all processes of another user.
    return 1_000_000 + secrets.randbelow(1_000_000)


def isolated(*more: str, user: int = 0, readable: Sequence[Path] = ()) -> list[str]:
    """Returns the beginning of a command that runs in an empty sandbox with `more` flags.

    If the caller is root, it runs as `user`, or else as an unused one.
    """
    words = ["bwrap", "--die-with-parent", "--new-session", "--as-pid-1", "--clearenv"]
    words += [f"--unshare-{kind}" for kind in ("ipc", "pid", "net", "uts")]
    words += ["--proc", "/proc", "--dev", "/dev", *more]
    words += exposed.flags(readable)
    words += ["--remount-ro", "/dev", "--remount-ro", "/"]
    if os.geteuid() != 0:
        return [*words, "--unshare-user"]
    other = str(user or unused_user())
    words += ["--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID"]
    # Process 1 remains root. Otherwise, bubblewrap would lack the right to end it.
    words += ["sh", "-c", '"$@" || exit', "sh"]
    return [*words, "setpriv", "--reuid", other, "--regid", other, "--clear-groups"]


def folders_above(path: Path) -> list[str]:
    """Returns flags that create the parents of a mount. By default, only root may enter them."""
    return [word for folder in reversed(path.parents[:-1]) for word in ("--dir", str(folder))]


def working_in(
    root: Path, mounts: Sequence[str], limits: Limits, user: int = 0, readable: Sequence[Path] = ()
) -> list[str]:
    """Returns the beginning of a command that can build in `root`, which `mounts` must provide."""
    flags = ["--size", str(limits.disk_bytes), "--perms", "0777", "--tmpfs", "/tmp"]
    flags += [*folders_above(root), *mounts]
    flags += ["--chdir", str(root), "--setenv", "HOME", "/tmp", "--setenv", "LANG", "C.UTF-8"]
    flags += ["--setenv", "CCACHE_DISABLE", "1"]
    flags += ["--setenv", "TINYKV_JOBS", str(jobs(limits))]
    begin = isolated(*flags, user=user, readable=readable)
    return [*begin, *limited(limits), f"--nproc={limits.processes}"]


def run(
    kit: Kit,
    files: Path,
    words: Sequence[str],
    limits: Limits,
    stop: threading.Event,
    stdin: bytes = b"",
) -> Ran:
    """Runs Python with `words` in a copy of the kit that has the student's `files`."""
    size = sum(file.stat().st_size for file in kit.root.rglob("*") if file.suffix != ".gch")
    mounts = ["--size", str(size + limits.disk_bytes), "--perms", "0777", "--tmpfs", str(kit.root)]
    mounts += ["--ro-bind", str(kit.root), "/kit", "--ro-bind", str(files), "/student"]
    command = working_in(kit.root, mounts, limits)
    command += ["sh", "-c", SCRIPT, "sh", str(exposed.python()), *words]
    return watched(command, kit.root, limits, stop, stdin)


def run_in_place(
    kit: Kit,
    files: Path,
    words: Sequence[str],
    limits: Limits,
    stop: threading.Event,
    stdin: bytes = b"",
) -> Ran:
    """Works like run(), but without a sandbox. The next user of the kit builds it anew."""
    (kit.root / USED).touch()
    shutil.copytree(files, kit.root, dirs_exist_ok=True)
    variables = ["CCACHE_DISABLE=1", f"TINYKV_JOBS={jobs(limits)}"]
    command = ["env", *variables, *limited(limits), sys.executable, *words]
    return watched(command, kit.root, limits, stop, stdin)


def jobs(limits: Limits) -> int:
    """Returns how many compilers fit into the limits. The sandbox hides those of a container."""
    return max(1, min(cores(), limits.memory_bytes >> 30))


def limited(limits: Limits) -> list[str]:
    """Returns the beginning of a command whose processes fail if one takes too much memory."""
    return ["prlimit", f"--data={limits.memory_bytes * 3 // 4}", "--core=0"]


def watched(
    command: Sequence[str], cwd: Path, limits: Limits, stop: threading.Event, stdin: bytes = b""
) -> Ran:
    """Runs a command until it ends or exceeds a limit. Errors: Interrupted after `stop` is set."""
    reading, writing = os.pipe()  # Unlike a file, a pipe can be read only once.
    with os.fdopen(writing, "wb") as pipe:
        pipe.write(stdin)
    with (
        os.fdopen(reading, "rb") as source,
        tempfile.TemporaryFile() as stdout,
        tempfile.TemporaryFile() as stderr,
    ):
        child = subprocess.Popen(
            command,
            cwd=cwd,
            stdin=source,
            stdout=stdout,
            stderr=stderr,
            process_group=0,
        )
        child.returncode = 0  # This function calls os.wait4(), so Popen must not wait.
        deadline, trouble, has_ended = time.monotonic() + limits.seconds, "", False
        seconds = 0.0
        try:
            while not has_ended and not trouble:
                if stop.wait(POLL_SECONDS):
                    raise Interrupted
                has_ended = bool(
                    os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
                )
                memory, used = usage_below(child.pid)
                seconds = max(seconds, used)
                if time.monotonic() > deadline:
                    trouble = f"the grading took more than {limits.seconds:.0f} s"
                elif memory > limits.memory_bytes:
                    trouble = f"the grading needed more than {limits.memory_bytes >> 20} MiB"
                elif size_of(stdout) + size_of(stderr) > OUTPUT_BYTES_MAX:
                    trouble = f"the grading printed more than {OUTPUT_BYTES_MAX >> 20} MiB"
        finally:
            os.killpg(child.pid, signal.SIGKILL)
            usage = os.wait4(child.pid, 0)[2]
        seconds = max(seconds, usage.ru_utime + usage.ru_stime)
        return Ran(content_of(stdout), content_of(stderr), seconds, trouble)


def size_of(file: IO[bytes]) -> int:
    """Returns the size of an open file."""
    return os.fstat(file.fileno()).st_size


def content_of(file: IO[bytes]) -> bytes:
    """Returns the beginning of an open file."""
    return os.pread(file.fileno(), OUTPUT_BYTES_MAX, 0)


def usage_below(pid: int) -> tuple[int, float]:
    """Returns the memory and the processor seconds of a process and all its descendants."""
    children: dict[int, list[int]] = {}
    fields: dict[int, list[str]] = {}
    for number in filter(str.isdigit, os.listdir("/proc")):
        try:
            stat = Path("/proc", number, "stat").read_bytes().rpartition(b")")[2].decode().split()
            children.setdefault(int(stat[1]), []).append(int(number))
        except (OSError, IndexError):
            continue  # The process has ended.
        fields[int(number)] = stat
    family = [pid]
    for member in family:
        family += children.pop(member, [])
    # proc(5) lists the fields. These begin with the third one.
    pages = sum(int(fields[member][21]) for member in family if member in fields)
    ticks = sum(sum(map(int, fields[member][11:15])) for member in family if member in fields)
    return pages * os.sysconf("SC_PAGE_SIZE"), ticks / os.sysconf("SC_CLK_TCK")
