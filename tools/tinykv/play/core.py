"""Runs the student's core. Each call has its own process, so a crash ends only that call."""

import json
import re
import resource
import signal
import subprocess
import tempfile
from dataclasses import dataclass
from typing import Any

from ..grade import stack
from ..workspace import Workspace

TARGET = "raft-play"

SECONDS_MAX = 5  # This is processor time. The clock may show ten times as much.
OUTPUT_BYTES_MAX = 16 << 20
MEMORY_BYTES_MAX = 2 << 30
PRINTED_SHOWN = 4000

# raft-play prints this before each line of the script.
MARK = re.compile(r"\x1e(\d+)\n")

ENDLESS = "perhaps it has an endless loop"
REASONS: dict[int, str] = {
    signal.SIGXCPU: f"the core has used too much processor time; {ENDLESS}",
    signal.SIGPROF: f"a step has used too much processor time; {ENDLESS}",
    signal.SIGXFSZ: f"the core has printed more than {OUTPUT_BYTES_MAX >> 20} MiB; {ENDLESS}",
    signal.SIGKILL: f"the core was killed, because it did not answer; {ENDLESS}",
}


@dataclass(frozen=True)
class Run:
    """The result of a process. A negative status is a signal."""

    status: int
    answer: str
    printed: str


@dataclass(frozen=True)
class Core:
    """The program raft-play of a preset."""

    workspace: Workspace
    preset: str

    def frame(self, script: bytes) -> dict[str, Any]:
        """Returns the state at the end of a script (graders/raft/play/frame.h).

        "printed" has the output of its last line. A failure may have a "stack".
        """
        run = self.run("frame", script)
        *earlier, printed = MARK.split(run.printed)
        frame: dict[str, Any]
        if run.status == 0 and run.answer:
            frame = json.loads(run.answer)
        else:
            own, printed = self.last_words(printed)
            failure = {"kind": "crashed", "sentence": reason_of(run.status), "stack": own}
            frame = {"lines": int(earlier[-1]) if earlier else 0, "failure": failure}
        return {**frame, "printed": printed[:PRINTED_SHOWN]}

    def last_words(self, printed: str) -> tuple[list[str], str]:
        """Splits the output of a crash into the stack in the student's code, and the rest."""
        frames = stack.readable(printed, self.workspace.root)
        rest = stack.with_own_frames(stack.HEADER.split(printed)[0], self.workspace.root)
        return [line for line in frames if not line.startswith("graders/")], rest[:PRINTED_SHOWN]

    def run(self, mode: str, script: bytes = b"", seconds: int = SECONDS_MAX) -> Run:
        """Runs a mode of raft-play, with limits for its time, its memory and its output."""
        limits = {
            resource.RLIMIT_CPU: seconds,
            resource.RLIMIT_FSIZE: OUTPUT_BYTES_MAX,
            resource.RLIMIT_CORE: 0,
        }
        if self.preset != "asan":  # The sanitizer reserves terabytes of addresses.
            limits[resource.RLIMIT_AS] = MEMORY_BYTES_MAX
        words = [str(self.workspace.program(self.preset, TARGET)), mode]
        with (
            tempfile.TemporaryFile() as answer,
            tempfile.TemporaryFile() as printed,
            subprocess.Popen(words, stdin=subprocess.PIPE, stdout=answer, stderr=printed) as child,
        ):
            try:
                lower_limits(child.pid, limits)  # The child waits for its script until then.
                child.communicate(script, timeout=10 * seconds)
            except (subprocess.TimeoutExpired, ProcessLookupError):
                pass
            finally:
                child.kill()
            status = child.wait()
            answer.seek(0)
            printed.seek(0)
            texts = [file.read().decode(errors="replace") for file in (answer, printed)]
        return Run(status, *texts)


def lower_limits(pid: int, limits: dict[int, int]) -> None:
    """Sets the soft limits of a process, unless they are lower already."""
    for kind, limit in limits.items():
        soft, hard = resource.prlimit(pid, kind)
        if soft == resource.RLIM_INFINITY or soft > limit:
            resource.prlimit(pid, kind, (limit, hard))


def reason_of(status: int) -> str:
    """Returns why a process has ended without an answer."""
    if status >= 0:
        return f"the process has ended with status {status}"
    return REASONS.get(-status, f"the process has died: {signal.strsignal(-status)}")
