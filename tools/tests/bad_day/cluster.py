"""Runs a scheduler and stores of the release build. Tests can break their disks and clocks."""

import json
import os
import re
import shlex
import shutil
import subprocess
import time
import unittest
import urllib.request
from pathlib import Path

from tinykv.ports import HOST, free_ports

from ..dead_client import DeadClient
from ..helpers import ScratchTest

ROOT = Path(__file__).resolve().parents[3]
BIN = ROOT / "build/release/bin"
SECONDS_MAX = 120

# Each sync takes the milliseconds in the file $FAULTS.sync. The date is ahead by the seconds in
# $FAULTS.clock.
FAULTS = r"""
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <sys/syscall.h>
#include <unistd.h>
static long Read(const char* name) {
  char path[4096];
  snprintf(path, sizeof(path), "%s.%s", getenv("FAULTS"), name);
  long number = 0;
  if (FILE* file = fopen(path, "r")) { fscanf(file, "%ld", &number); fclose(file); }
  return number;
}
static int Sync(int call, int file) {
  for (long ms = 0; ms < Read("sync"); ms += 50) usleep(50000);
  return syscall(call, file);
}
extern "C" int fsync(int file) { return Sync(SYS_fsync, file); }
extern "C" int fdatasync(int file) { return Sync(SYS_fdatasync, file); }
using namespace std::chrono;
system_clock::time_point system_clock::now() noexcept {
  static const long ahead = Read("clock");
  timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  return time_point(seconds(time.tv_sec + ahead) + nanoseconds(time.tv_nsec));
}
"""


class Server:
    def __init__(self, test, name, program):
        port = free_ports(2)
        self.address, self.status = f"{HOST}:{port}", f"{HOST}:{port + 1}"
        self.data = test.root / name
        self.words = [program, "--data", self.data, "--listen", self.address]
        self.process = None
        self.programs = test.programs
        test.addCleanup(self.kill)

    def start(self):
        """Returns when the server listens, or has ended."""
        faults = {"LD_PRELOAD": str(self.data.with_name("faults.so")), "FAULTS": str(self.data)}
        command = [self.programs / self.words[0], *self.words[1:], "--status-listen", self.status]
        with self.data.with_suffix(".log").open("a") as log:
            self.process = subprocess.Popen(
                command, env=os.environ | faults, stdout=subprocess.PIPE, stderr=log
            )
        with self.process.stdout:
            self.process.stdout.readline()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def copy(self):
        self.kill()
        shutil.copytree(self.data, self.data.with_suffix(".old"))
        self.start()

    def lose(self):
        self.kill()
        shutil.rmtree(self.data)

    def start_from_copy(self):
        self.lose()
        self.data.with_suffix(".old").rename(self.data)
        self.start()

    def fault(self, name, number):
        self.data.with_suffix(f".{name}").write_text(str(number))

    def shift_clock(self, seconds):
        self.kill()
        self.fault("clock", seconds)
        self.start()

    def log(self):
        return self.data.with_suffix(".log").read_text()

    def page(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.status}{path}", timeout=SECONDS_MAX) as answer:
            return answer.read().decode()

    def id(self):
        return json.loads(self.page("/status"))["store"]["id"]


@unittest.skipUnless((BIN / "stage4-server").exists(), "needs ./tinykv build")
class ClusterTest(ScratchTest):
    programs = BIN  # of the servers that are added

    def begin(self, stores=3, stage=4, schedulers=1, flags=()):
        self.begin_scheduler(schedulers, flags)
        for _ in range(stores):
            self.add_store(stage=stage)
        self.insist("put", "a", "1")
        if stores >= 3:
            self.insist("doctor")

    def begin_scheduler(self, schedulers=1, flags=()):
        compiler = ["c++", "-w", "-shared", "-fPIC", "-xc++", "-", "-o", self.root / "faults.so"]
        subprocess.run(compiler, input=FAULTS, text=True, check=True)
        self.stores = []
        names = ["scheduler", "scheduler-2", "scheduler-3"][:schedulers]
        self.schedulers = [Server(self, name, "tinyscheduler-server") for name in names]
        self.scheduler = self.schedulers[0]
        members = ",".join(f"{i}={one.address}" for i, one in enumerate(self.schedulers, 1))
        for i, member in enumerate(self.schedulers, 1):
            member.words += ["--cluster.stores", members, "--cluster.new", "true"]
            member.words += ["--cluster.store-id", str(i), *flags]
            member.words += ["--cluster.id", "4711"] if schedulers > 1 else []
            member.start()
        if self.programs != BIN:  # Older stores do not wait for the scheduler.
            self.insist("--address", self.scheduler.address, "tso")

    def add_store(self, *flags, stage=4):
        store = Server(self, f"store-{len(self.stores)}", f"stage{stage}-server")
        store.words += ["--cluster.scheduler", ",".join(one.address for one in self.schedulers)]
        store.words += flags
        self.stores.append(store)
        store.start()
        return store

    def addresses(self):
        return ",".join(store.address for store in self.stores)

    def ctl(self, *words, typed=""):
        self.last = subprocess.run(
            [BIN / "tinykv-ctl", *map(str, words)],
            env=os.environ | {"TINYKV_ADDRESS": self.addresses()},
            cwd=self.root,
            input=typed,
            capture_output=True,
            text=True,
            check=False,
        )
        return self.last

    def start_ctl(self, *words):
        command = [BIN / "tinykv-ctl", "--address", self.addresses(), *words]
        child = subprocess.Popen(command, cwd=self.root, stdout=subprocess.DEVNULL)
        self.addCleanup(child.wait)
        self.addCleanup(child.kill)
        return child

    def leave_locks(self, *keys, commits_primary=False):
        """Leaves a transaction that puts "2" at the keys. The cluster must have one region."""
        if not shutil.which("curl"):
            self.skipTest("curl is not installed: apt-get install curl")
        client = DeadClient(self.stores[0].address, self.timestamp(), list(map(str.encode, keys)))
        client.prewrite(b"2", ttl_ms=3000)
        if commits_primary:
            client.commit_primary(self.timestamp())

    def locked_keys(self):
        return [lock["key"] for lock in self.objects("locks")]

    def wait_until(self, holds):
        deadline = time.monotonic() + SECONDS_MAX
        while not holds():
            logs = "".join(one.log()[-1000:] for one in [self.scheduler, *self.stores])
            self.assertLess(time.monotonic(), deadline, f"{self.last}\n{logs}")
            time.sleep(0.5)

    def insist(self, *words, typed=""):
        """Waits until the cluster lets a command succeed. Returns its output."""
        self.wait_until(lambda: self.ctl(*words, typed=typed).returncode == 0)
        return self.last.stdout

    def objects(self, *words):
        return [json.loads(line) for line in self.insist("--json", *words).splitlines()]

    def split(self, *keys):
        """Waits until a region begins at each key. A split may succeed after its deadline."""

        def is_bound(key):
            last = [one for one in self.objects("region", "list") if one["start"] <= key][-1]
            if last["start"] != key:
                self.ctl("region", "split", last["region"], key)
            return last["start"] == key

        for key in keys:
            self.wait_until(lambda key=key: is_bound(key))

    def timestamp(self):
        return int(self.objects("tso")[0]["timestamp"])

    def seconds(self):
        """Returns the time of a new timestamp."""
        return (self.timestamp() >> 18) / 1000

    def wait_for_check_ins(self):
        """Waits until the stores and the scheduler know each other's present state."""
        files = [store.data / "CHECK-IN" for store in self.stores]
        for _ in range(3):
            old = {file.read_bytes() for file in files}
            self.wait_until(lambda old=old: all(file.read_bytes() not in old for file in files))

    def wait_for_highest_level(self):
        self.wait_until(lambda: "format level" not in self.insist("doctor"))

    def wait_for_doctor(self, text):
        self.wait_until(lambda: text in self.ctl("--deadline", "2s", "doctor").stdout)
        self.assertEqual(self.last.returncode, 1)

    def follow(self, title, page="recovery.md", **values):
        """Runs the commands in a section of the manual, and says yes. Returns their output."""
        section = (ROOT / "docs" / page).read_text().split(f"## {title}\n")[1]
        script = section.split("```")[1].removeprefix("sh").replace("\\\n", "").strip()
        output = ""
        for line in re.sub(r"\b[A-Z]+\b", lambda name: str(values[name[0]]), script).splitlines():
            words = shlex.split(line)
            if words[-1] == "&":
                self.scheduler.words = words[:-1]
                self.scheduler.start()
            else:
                output += self.ctl(*words[1:], typed="yes\n").stdout
                self.assertEqual(self.last.returncode, 0, self.last)
        return output
