"""Runs a scheduler and stores of the release build. Tests can break their disks and clocks."""

import contextlib
import json
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
import urllib.request
from functools import cache
from pathlib import Path

from tests import harness
from tests.tools.helpers import ScratchTest

from .dead_client import DeadClient

ROOT = Path(__file__).resolve().parents[2]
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


@cache
def faults_library():
    """Compiles FAULTS, and returns the content of the shared library."""
    with tempfile.TemporaryDirectory(prefix="tinykv-test-") as folder:
        library = Path(folder, "faults.so")
        compiler = ["c++", "-w", "-shared", "-fPIC", "-xc++", "-", "-o", library]
        subprocess.run(compiler, input=FAULTS, text=True, check=True)
        return library.read_bytes()


class Server(harness.Server):
    def spawn(self, **options):
        if (library := self.data.with_name("faults.so")).exists():
            self.env |= {"LD_PRELOAD": str(library), "FAULTS": str(self.data)}
        # Ctrl-C must reach the servers, because unittest then skips its cleanups.
        super().spawn(start_new_session=False, **options)

    def restart(self, *more_flags):
        self.kill()
        self.flags += more_flags
        self.start()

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
        return self.log_file.read_text()

    def page(self, path, tls=None):
        handlers = urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls)
        url = f"{'https' if tls else 'http'}://{self.status}{path}"
        with urllib.request.build_opener(*handlers).open(url, timeout=SECONDS_MAX) as answer:
            return answer.read().decode()

    def json(self, path):
        return json.loads(self.page(path))

    def id(self):
        return self.json("/status")["store"]["id"]


@unittest.skipUnless((BIN / "stage4-server").exists(), "needs ./tinykv build")
class ClusterTest(ScratchTest):
    has_faults = True  # False saves the time for compiling the faults of disks and clocks.

    def setUp(self):
        super().setUp()
        self.cluster = harness.Cluster(BIN, self.root, self.enterContext(contextlib.ExitStack()))
        self.cluster.server_type = Server
        self.stores, self.schedulers = self.cluster.stores, self.cluster.schedulers
        self.ctl = ctl = self.cluster.ctl
        ctl.cwd, ctl.poll_seconds = self.root, 0.5
        ctl.check = lambda: None  # Many tests expect a server to end.
        self.must, self.insist = ctl.must, ctl.insist
        self.addresses, self.objects = ctl.addresses, ctl.objects
        self.regions, self.split, self.timestamp = ctl.regions, ctl.split, ctl.timestamp

    @property
    def last(self):
        return self.ctl.last

    def begin(self, stores=3, stage=4, schedulers=1, flags=(), store_flags=()):
        self.begin_scheduler(schedulers, flags)
        for _ in range(stores):
            self.add_store(*store_flags, stage=stage)
        self.insist("put", "a", "1")
        if stores >= 3:
            self.insist("doctor")

    def begin_scheduler(self, schedulers=1, flags=()):
        library = self.root / "faults.so"
        if self.has_faults and not library.exists():  # A running server may have mapped it.
            library.write_bytes(faults_library())
        del self.stores[:], self.schedulers[:]  # A test may lose its cluster, and begin another.
        for member in self.cluster.add_schedulers(schedulers, *flags):
            member.start()
        self.scheduler = self.schedulers[0]

    def add_store(self, *flags, stage=4):
        store = self.cluster.add_store(*flags, stage=stage)
        store.start()
        return store

    def lose_cluster(self):
        for server in (*self.stores, self.scheduler):
            server.lose()

    def join_scheduler(self, announced=None):
        """Starts and adds a member of the scheduler. It may announce a wrong address."""
        number = len(self.schedulers) + 1
        member = self.cluster.add_server(f"scheduler-{number}", "tinyscheduler-server")
        member.address = announced or member.address
        self.schedulers.append(member)
        member.flags += [*harness.member_flags(number, self.schedulers), "--cluster.join", "true"]
        member.flags += ["--cluster.id", self.scheduler.json("/status")["scheduler"]["cluster_id"]]
        member.start()
        self.insist("--address", self.scheduler.address, "region", "add-peer", 1, number)
        return member

    def standalone(self, name, *flags):
        """Returns a standalone server, which has not started yet. Commands now go to it."""
        self.stores[:] = self.cluster.add_members(name, "stage4-server", 1, *flags)
        return self.stores[0]

    def open_ctl(self, *words, **options):
        child = self.enterContext(self.ctl.spawn(*words, **options))
        self.addCleanup(child.kill)
        return child

    def start_ctl(self, *words):
        return self.open_ctl(*words, stdout=subprocess.DEVNULL, stderr=None)

    def with_fault(self, name, number):
        """Returns the words that run a command with a fault of FAULTS."""
        self.file(f"{name}.{name}", str(number))
        return ["env", f"LD_PRELOAD={self.root}/faults.so", f"FAULTS={self.root}/{name}"]

    def leave_locks(self, *keys, commits_primary=False):
        """Leaves a transaction that puts "2" at the keys. The cluster must have one region."""
        if not shutil.which("curl"):
            self.skipTest("curl is not installed: apt-get install curl")
        client = DeadClient(self.stores[0].address, self.timestamp(), list(map(str.encode, keys)))
        client.prewrite(b"2", ttl_ms=3000)
        if commits_primary:
            client.commit_primary(self.timestamp())

    def locked_keys(self):
        return [lock["key"] for lock in self.objects("locks") if lock["kind"] != "reservation"]

    def peers(self):
        return [peer for region in self.regions() for peer in region["peers"]]

    def wait_until(self, holds):
        self.ctl.until("the condition holds", holds)

    def seconds(self):
        """Returns the time of a new timestamp."""
        return (self.timestamp() >> 18) / 1000

    def wait_for_check_ins(self):
        """Waits until the stores and the scheduler know each other's present state."""
        files = [store.data / "CHECK-IN" for store in self.stores]
        for _ in range(3):
            old = {file.read_bytes() for file in files}
            self.wait_until(lambda old=old: all(file.read_bytes() not in old for file in files))

    def wait_for_text(self, text, *words):
        """Repeats a command until it prints a text. With a short deadline, it may learn less."""
        self.wait_until(lambda: text in self.ctl(*words).stdout + self.last.stderr)
        return self.last

    def wait_for_doctor(self, text):
        self.wait_until(lambda: text in self.ctl("--deadline", "2s", "doctor").stdout)
        self.assertEqual(self.last.returncode, 1)

    def follow(self, title, page="recovery.md", **values):
        """Runs the commands in a section of the manual, and says yes. Returns their output."""
        section = (ROOT / "docs/operate" / page).read_text().split(f"## {title}\n")[1]
        script = section.split("```")[1].removeprefix("sh").replace("\\\n", "").strip()
        output = ""
        for line in re.sub(r"\b[A-Z]+\b", lambda name: str(values[name[0]]), script).splitlines():
            words = shlex.split(line)
            if words[-1] == "&":
                self.scheduler.program = BIN / words[0]
                self.scheduler.flags = [*words[1:-1], "--status-listen", self.scheduler.status]
                self.scheduler.start()
            else:
                output += self.must(*words[1:], typed="yes\n")
        return output
