"""Records the data and the output of a release, for test_released.py. It needs curl and bubblewrap.

Build a checkout of the release. Then run this:
    PYTHONPATH=tools python3 -m tests.releases.record CHECKOUT tests/releases/COMMIT.tar.xz

It records a continuous backup, so it needs release 1.2.0 or a later one. Earlier versions of this
file wrote the older archives. That of f26add2 has only stages 1 and 2, with memtables of 64 KiB.
"""

import json
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from tests.cluster.dead_client import DeadClient, destroy_range
from tests.harness import WAIT_SECONDS_MAX
from teaching.grade_class.tests import stand_in
from teaching.grade_class.tests.test_command import HALF, RELEASE, RIGHT
from teaching.handout.tree import ENGINE_OF_STAGES, GIVEN, TRACK
from tinykv.classroom.autograde import ASSEMBLE
from tinykv.workspace import EDITABLE

from .servers import Servers

Commands = list[list[str]]

WITHOUT = "--without=column-families,raw-keys,ttl"

# The tests expect the dump at the end.
COMMANDS = [
    ["get", "key/007"],
    ["get", "key/008"],
    ["--json", "get", "key/009"],
    ["scan", "key/005", "--limit", "6"],
    ["--json", "scan", "key/", "--end", "key/003"],
    ["scan", "key/01", "--prefix", "--keys-only"],
    ["--json", "scan", "key/", "--prefix", "--count"],
    ["get"],
    ["dump", WITHOUT],
]
RAW_COMMANDS = [
    ["raw", "get", "key/007"],
    ["--utf8", "raw", "get", "city"],
    ["--json", "raw", "scan", "lease"],
    ["raw", "put", "lease", "bob", "--if-missing"],
    ["ttl", "city"],
    *(["dump", WITHOUT, "--cf", family] for family in ("default", "lock", "write")),
]
OFFLINE_COMMANDS = [
    ["directory", "show", "store"],
    ["--json", "directory", "show", "store"],
    ["directory", "verify", "store"],
    ["directory", "dump", "store", "-", WITHOUT],
    *(["--json", "verify-backup", name] for name in ("monday", "tuesday")),
]

# These keys get pessimistic locks, one in each region.
RESERVED = ["key/050", "key/150"]
# Each of these async commits has its primary in the first region, and a secondary in the other.
ASYNC_KEYS = {
    name: [f"early/{name}", f"late/{name}"]
    for name in ("complete", "half-committed", "no-secondary", "no-primary")
}
FOREVER = ["--ttl", "30000d"]

# A merge syncs the log of the kv engine after it has frozen both regions, and before its decision.
# With this library, a store kills itself there. The two bytes begin the field `merge` of a region.
KILLER = r"""
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sys/syscall.h>
#include <unistd.h>
static int Sync(int call, int file) {
  const std::string path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file));
  if (path.find("/store/kv/") != path.npos && path.ends_with(".log")) {
    std::ifstream in(path);
    const std::string log(std::istreambuf_iterator<char>(in), {});
    if (log.find("\xa2\x06") != log.rfind("\xa2\x06")) raise(SIGKILL);
  }
  return syscall(call, file);
}
extern "C" int fsync(int file) { return Sync(SYS_fsync, file); }
extern "C" int fdatasync(int file) { return Sync(SYS_fdatasync, file); }
"""

COURSE = """\
level = "open"
guided = ["2a"]
tracks = ["engine"]
through = "3"
solved = ["2c"]

[weights]
2 = 1.5
3b = 0
"""


def run(servers: Servers, *commands: list[str]) -> None:
    """Runs commands that must succeed."""
    for words in commands:
        servers.ctl.must(*words)


def note(servers: Servers, commands: Commands, file: Path) -> None:
    """Writes commands with their exit status and their output to a file."""
    answers = ((words, servers.ctl(*words)) for words in commands)
    file.write_text(json.dumps([[words, done.returncode, done.stdout] for words, done in answers]))


def dead_client(servers: Servers, keys: list[str]) -> DeadClient:
    """Begins a transaction of these keys."""
    ctl = servers.ctl
    return DeadClient(ctl.addresses(), ctl.timestamp(), [*map(str.encode, keys)], ctl.regions())


def leave_locks(servers: Servers) -> None:
    """Leaves a transaction that has committed only its primary key, and one that has not."""
    for name in ("committed", "abandoned"):
        client = dead_client(servers, [f"{name}/1", f"{name}/2"])
        client.prewrite(b"yes", ttl_ms=1)
        if name == "committed":
            client.commit_primary(servers.ctl.timestamp())


def leave_async_locks(servers: Servers) -> None:
    """Leaves the transactions of ASYNC_KEYS. async.json gets their commit timestamps, or null."""
    servers.ctl.until("there are two regions", lambda: len(servers.ctl.regions()) == 2)
    commits: dict[str, int | None] = {}
    for name, keys in ASYNC_KEYS.items():
        run(servers, *(["put", key, "old"] for key in keys))
        client = dead_client(servers, keys)
        locked = {"no-secondary": keys[:1], "no-primary": keys[1:]}.get(name, keys)
        lowest = [client.prewrite_async(key.encode(), b"new", ttl_ms=1) for key in locked]
        commits[name] = max(lowest) if locked == keys else None
        if name == "half-committed":
            client.commit_primary(max(lowest))
    (servers.folder / "async.json").write_text(json.dumps(commits))


def leave_pessimistic_locks(servers: Servers) -> None:
    """Kills a session that has locks. They expire here, so that no later clock matters."""
    with servers.ctl.spawn("txn", stderr=None) as session:
        for line in ("begin", *(f"get-for-update {key}" for key in RESERVED)):
            print(line, file=session.stdin, flush=True)
            assert session.stdout.readline()
        session.kill()
    servers.ctl.until("the locks expire", lambda: "running" not in servers.ctl.insist("locks"))


def write_raw_keys_and_backups(servers: Servers) -> None:
    """Leaves the backup `tuesday`, which changes, adds and deletes keys of its base `monday`."""
    run(
        servers,
        ["raw", "put", "lease", "ann", *FOREVER],
        ["raw", "put", "key/007", "raw"],
        ["raw", "put", "gone", "1"],
        *(["put", "family", family, "--cf", family] for family in ("lock", "write")),
        ["backup", "--to", "monday"],
        ["raw", "put", "city", "杭州"],
        ["raw", "delete", "gone"],
        ["put", "key/010", "long " * 100],
        ["put", "key/200", ""],
        ["delete", "key/011"],
        ["backup", "--to", "tuesday", "--base", "monday"],
    )
    note(servers, [*RAW_COMMANDS, *COMMANDS], servers.folder / "restored.json")


def write(servers: Servers, stage: int) -> None:
    """Writes the keys that each stage has."""
    rows = "".join(f"key/{i:03}\tvalue \\x00\\xff {i}\n" for i in range(200))
    servers.ctl.must("load", "-", typed=rows)
    more = {
        2: [["backup", "old"]],
        3: [["put", "lease", "ann", *FOREVER], ["region", "split", "1", "key/100"]],
    }
    run(servers, ["delete", "key/008"], ["put", "key/009", "new"], *more.get(stage, []))


def write_default_cluster(servers: Servers) -> Commands:
    """Uses the features of format levels 3 and 4. Returns the commands that show them."""
    servers.wait_for_highest_level()
    # Without the hold, the stores would collect the old versions and locks right after a start.
    run(servers, ["gc", "hold", "audit", *FOREVER], ["put", "key", "old"])
    before = str(servers.ctl.timestamp())
    write(servers, 4)
    run(servers, ["put", "key", "value"], ["dump", "dump.tsv"], ["compact"])
    write_raw_keys_and_backups(servers)
    destroy_range(servers.store.address, b"key/020", b"key/030")
    leave_locks(servers)
    run(servers, ["region", "split", "1", "key/100"])
    leave_async_locks(servers)
    leave_pessimistic_locks(servers)
    history = [["--json", "mvcc", "key/009"], ["get", "key", "--at", before]]
    kill_during_merge(servers)
    return [["--json", "locks"], *history, *RAW_COMMANDS]


def kill_during_merge(servers: Servers) -> None:
    """Lets the scheduler order a merge, during which KILLER ends the store."""
    servers.scheduler.restart("--scheduler.merge-delay", "1s")
    assert servers.store.process.wait(WAIT_SECONDS_MAX) == -signal.SIGKILL
    assert not servers.has_logged("merged two regions")


def remove_logs(folder: Path) -> None:
    """Removes the logs of the servers, which do not belong in the archive."""
    for log in folder.glob("*.log"):
        log.unlink()


def record_stage(programs: Path, stage: int, folder: Path) -> None:
    """Writes a folder with the data after kill -9, and with the answers after that."""
    folder.mkdir()
    commands = COMMANDS
    with Servers(programs, folder) as servers:
        if stage == 4:
            killer = servers.store.env["LD_PRELOAD"] = str(folder.with_name("killer.so"))
            compiler = ["c++", "-std=c++20", "-shared", "-fPIC", "-xc++", "-", "-o", killer]
            subprocess.run(compiler, input=KILLER, text=True, check=True)
        servers.start_stage(stage, "--cluster.new", "true")
        if stage == 4:
            commands = write_default_cluster(servers) + commands
        else:
            write(servers, stage)
    remove_logs(folder)
    with Servers(programs, shutil.copytree(folder, folder.with_suffix(".copy"))) as servers:
        if stage == 4:
            note(servers, OFFLINE_COMMANDS, folder / "offline.json")
        servers.start_stage(stage)
        if stage == 4:
            servers.wait_for_log("merged two regions")
        note(servers, commands, folder / "answers.json")


def record_continuous_backup(programs: Path, folder: Path) -> None:
    """Writes a backup whose command was killed. dumps.json gets the cluster's data by timestamp."""
    folder.mkdir()
    dumps: dict[int, str] = {}
    with Servers(programs, folder) as servers:
        servers.start_stage(4, "--cluster.new", "true")
        servers.wait_for_highest_level()
        write(servers, 4)
        backup = servers.stack.enter_context(servers.ctl.spawn("backup", "--follow", "--to=backup"))
        servers.stack.callback(backup.kill)
        servers.ctl.insist("verify-backup", "backup")
        for changes in (
            [],
            [["put", "key/010", "long " * 100], ["put", "key/200", ""], ["delete", "key/011"]],
            [["put", "key/011", "杭州"], ["delete", "key/200"]],
        ):
            run(servers, *changes)
            moment = servers.ctl.timestamp()
            dumps[moment] = servers.ctl.must("dump")
            servers.ctl.insist("dump", "--backup", "backup", "--at", moment)
    for name in ("store", "scheduler"):
        shutil.rmtree(folder / name)
    remove_logs(folder)
    (folder / "dumps.json").write_text(json.dumps(dumps))


def tinykv(checkout: Path, *words: str | Path) -> int:
    """Runs ./tinykv of a checkout, and returns its exit status."""
    command = [sys.executable, "-B", checkout / "tools/main.py", *words]
    return subprocess.run(command, stdout=subprocess.DEVNULL, check=False).returncode


def grade_class(checkout: Path, folder: Path) -> None:
    """Grades the folder `class` in `folder`, and writes `marks`."""
    (folder / "marks/grades.csv").unlink(missing_ok=True)
    places = ["--release", folder / "release", "--out", folder / "marks"]
    assert tinykv(checkout, "grade-class", folder / "class", *places) == 1  # One has no files.


def record_course(checkout: Path, folder: Path) -> None:
    """Writes the settings of a real hand-out, and grades a class that needs no compiler."""
    settings, hand_out = folder.with_suffix(".toml"), folder.with_suffix(".hand-out")
    settings.write_text(COURSE)
    assert tinykv(checkout, "handout", hand_out, "--course", settings) == 0
    course = (hand_out / "course.toml").read_text()
    release = {**RELEASE, "course.toml": course, ASSEMBLE: (hand_out / ASSEMBLE).read_text()}
    stand_in.write(folder, {"course.toml": course, "class/nothing/notes.txt": ""})
    for place, own in (
        ("release", {}),
        ("class/ann", {"stage1/answer.cc": RIGHT}),
        ("class/bo", {"stage1/answer.cc": HALF, "stage1/given.h": "int Changed();\n"}),
    ):
        stand_in.write(folder / place, release | own)
    grade_class(checkout, folder)
    for name in ("release/build", "marks/results"):  # So the test grades again.
        shutil.rmtree(folder / name)


def record_solution(checkout: Path, folder: Path) -> None:
    """Writes the files that students edit, at both levels and in the track, with their solutions.

    The walk through the course grades them, where they differ from today's solution.
    """
    guided, whole, solved = (folder.with_suffix(f".{name}") for name in ("guided", "open", "all"))
    assert tinykv(checkout, "handout", guided) == 0
    assert tinykv(checkout, "handout", whole, "--level", "open", "--track", "engine") == 0
    assert tinykv(checkout, "handout", solved, "--solved", "1,2,3,4") == 0
    listed = "".join((hand_out / EDITABLE).read_text() for hand_out in (guided, whole))
    for name in {name.removeprefix(TRACK) for name in listed.split() if name != ENGINE_OF_STAGES}:
        stand_in.write(folder, {name: (solved / name).read_text().removeprefix(GIVEN)})


def without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """Removes the recording user from an entry of the archive."""
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return entry


def main(checkout: Path, archive: Path) -> None:
    """Writes a folder for each built stage, a continuous backup, the course, and its solution."""
    programs = checkout / "build/release/bin"
    with tempfile.TemporaryDirectory() as root, tarfile.open(archive, "w:xz") as tar:
        for stage in (1, 2, 3, 4):
            if (programs / f"stage{stage}-server").exists():
                record_stage(programs, stage, Path(root, f"stage{stage}"))
                tar.add(Path(root, f"stage{stage}"), f"stage{stage}", filter=without_owner)
        for name, record, source in (
            ("continuous", record_continuous_backup, programs),
            ("course", record_course, checkout),
            ("solved", record_solution, checkout),
        ):
            record(source, Path(root, name))
            tar.add(Path(root, name), name, filter=without_owner)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
