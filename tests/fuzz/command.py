"""./tinykv fuzz: builds the fuzzers of this folder, and runs them one after the other."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Sequence
from pathlib import Path

from tinykv import build, packages, setup
from tinykv.console import GREEN, RED, MachineFault, UsageError, colour, did_you_mean, duration, say
from tinykv.flags import Parser, whole_number
from tinykv.process import follow
from tinykv.workspace import Workspace, shown

PRESET = "fuzz"
FAST_PRESET = "fuzz-fast"
SECONDS_DEFAULT = 60

# Longer inputs are slow. An input that takes longer than the timeout counts as an endless loop.
LIMITS = ["-max_len=1024", "-timeout=20", "-rss_limit_mb=2048", "-malloc_limit_mb=256"]
# The entropic schedule took 70 to 80 % of the time of the larger fuzzers. Looking up the names of
# newly covered functions is slow, too.
FLAGS = ["-entropic=0", "-print_funcs=0", "-print_final_stats=1"]

# Without these options, AddressSanitizer records a stack for each allocation, keeps much freed
# memory, and watches protobuf's thread-local variables. This is slow. The command that repeats a
# failure does not have the options.
ASAN_OPTIONS = (
    "malloc_context_size=0:quarantine_size_mb=8:allocator_release_to_os_interval_ms=-1"
    ":intercept_tls_get_addr=0"
)

# These patterns match lines that libFuzzer and the sanitizers print.
INPUTS = re.compile(r"^stat::number_of_executed_units: (\d+)", re.MULTILINE)
COVERAGE = re.compile(r"^#\d+\s.* cov: (\d+)", re.MULTILINE)
CAUSE = re.compile(r"^.*(?:check failed: |runtime error: |ERROR: ).*", re.MULTILINE)
SAVED = re.compile(r"Test unit written to (.+)")


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv fuzz with the flags in `words`."""
    known = sorted(folder.name for folder in corpus(workspace).iterdir())
    parser.epilog = "New inputs and the logs are in .tinykv/fuzz. The next run continues with them."
    choices = f"{', '.join(known)} (default: all)"
    parser.add_argument("names", nargs="*", metavar="NAME", help=choices)
    end = parser.add_mutually_exclusive_group()
    end.add_argument(
        "--seconds",
        type=whole_number("--seconds", 1, 10**7),
        default=SECONDS_DEFAULT,
        metavar="N",
        help=f"run each fuzzer for this time (default: {SECONDS_DEFAULT})",
    )
    end.add_argument(
        "--runs",
        type=whole_number("--runs", 1, 2**31 - 1),
        metavar="N",
        help="run each fuzzer with this many inputs",
    )
    parser.add_argument(
        "--fast",
        action="store_true",
        help="search without sanitizers, and use them only for the inputs that reach new code",
    )
    options = parser.parse(words)
    for name in options.names:
        if name not in known:
            guess = did_you_mean(name, known)
            raise UsageError(f"unknown fuzzer '{name}'{guess} (fuzzers: {', '.join(known)})")
    names = options.names or known
    if not setup.is_available("clang-22"):
        raise MachineFault(
            "the fuzzers need clang 22, and this system has no package for it; "
            "https://apt.llvm.org has one for Debian and Ubuntu"
        )
    setup.ensure({**packages.BUILD, **packages.FUZZ})
    limit = f"-runs={options.runs}" if options.runs else f"-max_total_time={options.seconds}"
    # With -runs=0, libFuzzer only repeats the inputs that it has kept.
    limits = {FAST_PRESET: limit, PRESET: "-runs=0"} if options.fast else {PRESET: limit}
    for preset in limits:
        build.build(workspace, preset, [f"{name}-fuzzer" for name in names])
    passed = sum(all(run(workspace, name, *step) for step in limits.items()) for name in names)
    say(f"{passed} passed, {len(names) - passed} failed")
    return 0 if passed == len(names) else 1


def corpus(workspace: Workspace) -> Path:
    """Returns the folder of the committed inputs. It has a folder for each fuzzer."""
    return workspace.root / "tests" / "fuzz" / "corpus"


def run(workspace: Workspace, name: str, preset: str, limit: str) -> bool:
    """Runs one fuzzer and prints the result. Returns whether it has found no bug."""
    program = workspace.program(preset, f"{name}-fuzzer")
    found = workspace.state / "fuzz" / name
    found.mkdir(parents=True, exist_ok=True)
    log = found.with_suffix(".fast.log" if preset == FAST_PRESET else ".log")
    # libFuzzer reads both folders, and writes new inputs to the first one.
    words = [program, *LIMITS, *FLAGS, limit, f"-artifact_prefix={found}-"]
    words += [found, corpus(workspace) / name]
    environment = {"ASAN_OPTIONS": f"{ASAN_OPTIONS}:{os.environ.get('ASAN_OPTIONS', '')}"}
    start = time.monotonic()
    with log.open("w", buffering=1) as file:
        status = follow(words, lambda line: print(line, file=file), env=environment)
    seconds = time.monotonic() - start
    output = log.read_text()
    verdict = colour("ok    ", GREEN) if status == 0 else colour("FAILED", RED)
    say(
        f"{name:<10} {verdict} {last_number(INPUTS, output):>11,} inputs in {duration(seconds)}, "
        f"{last_number(COVERAGE, output):,} branches covered"
        + (", without sanitizers" if preset == FAST_PRESET else "")
    )
    if status == 0:
        return True
    cause = CAUSE.search(output)
    say(f"  {cause[0] if cause else f'the fuzzer ended with status {status}'}")
    say(f"  log:       {shown(log)}")
    if saved := SAVED.search(output):
        failing = shown(Path(saved[1]))
        say(f"  to repeat: TINYKV_FUZZ_VERBOSE=1 {shown(program)} {failing}")
        say(f"  after the fix, copy this input to {shown(corpus(workspace) / name)}")
    return False


def last_number(pattern: re.Pattern[str], output: str) -> int:
    """Returns the number in the last match of `pattern`, or 0 if there is none."""
    return int([0, *pattern.findall(output)][-1])
