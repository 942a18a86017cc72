"""Runs a job in a new network namespace, in which each packet is delayed.

All packets to 127.0.0.1 are routed to a TUN device there, and app-bench hands them back to the
kernel later. So the systems need no proxy and no other settings, and all their links are slow.
"""

import os
import pickle
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from tinykv import cli
from tinykv.console import Failure, say
from tinykv.ports import HOST
from tinykv.process import capture
from tinykv.workspace import here

from tests.clients.driver import Driver
from tests.harness import temporary_folder
from .job import Job, Result
from .rounds import Rounds

DEVICE = "delay"
ROUND_TRIPS = 100

# The rules send the packets of processes to the device, and deliver those that come from it.
SETUP = f"""
PATH=$PATH:/usr/sbin:/sbin
ip link set lo up
ip tuntap add dev {DEVICE} mode tun
ip link set {DEVICE} mtu 65535 txqueuelen 10000 up
settings=/proc/sys/net/ipv4/conf
echo 1 > $settings/{DEVICE}/route_localnet
echo 1 > $settings/{DEVICE}/accept_local
echo 0 > $settings/{DEVICE}/rp_filter
echo 0 > $settings/all/rp_filter
ip route add {HOST} dev {DEVICE} src {HOST} table 10
ip rule add pref 10 iif lo lookup 10
ip rule add pref 20 lookup local
ip rule del pref 0
exec "$@"
"""


def in_namespace(*command: str | Path) -> list[str | Path]:
    """Returns a command line that creates the namespace, and runs `command` in it."""
    user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
    return ["unshare", *user, "--net", "sh", "-ec", SETUP, "sh", *command]


def obstacle() -> str:
    """Returns why this user cannot delay packets, or ""."""
    if shutil.which("unshare") is None:
        return "unshare is missing"
    status, output = capture(in_namespace("true"))
    if status == 0:
        return ""
    return f"it needs ip, /dev/net/tun and a network namespace: {' '.join(output.split())}"


def round_trip_ms() -> float:
    """Returns the median time in which a byte goes through a TCP connection and back."""
    with socket.create_server((HOST, 0)) as listener, ExitStack() as stack:
        near = stack.enter_context(socket.create_connection(listener.getsockname(), timeout=10))
        far = stack.enter_context(listener.accept()[0])
        far.settimeout(10)
        times = []
        for _ in range(ROUND_TRIPS):
            begin = time.monotonic()
            near.sendall(b"x")
            far.sendall(far.recv(1))
            near.recv(1)
            times.append(1000 * (time.monotonic() - begin))
    return statistics.median(times)


def measure(job: Job, state: Path, delay_ms: int) -> tuple[float, list[Result]]:
    """Returns the measured round trip and the results, with this delay in each direction."""
    if delay_ms == 0:
        return announced_round_trip(0), Rounds(job, state).run()
    with ExitStack() as stack:
        file = temporary_folder(state, stack) / "job"
        file.write_bytes(pickle.dumps((job, state, delay_ms)))
        # The child has its own session, so that Ctrl-C does not interrupt it twice.
        child = subprocess.Popen(
            in_namespace(sys.executable, "-m", __name__, file),
            env={**os.environ, "PYTHONPATH": f"{here().tools}:{here().root}"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        try:
            for line in child.stdout or ():
                say(line.rstrip("\n"))
        except BaseException:
            child.terminate()
            raise
        finally:
            child.communicate()
        if child.returncode != 0:
            raise Failure(f"the run with a delay has ended with status {child.returncode}")
        outcome: Failure | tuple[float, list[Result]] = pickle.loads(file.read_bytes())
    if isinstance(outcome, Failure):
        raise outcome
    return outcome


def announced_round_trip(delay_ms: int) -> float:
    """Measures and prints the round trip. Errors: Failure if packets are not delayed."""
    measured = round_trip_ms()
    say(f"with {delay_ms} ms of delay in each direction, a round trip takes {measured:.3f} ms")
    if measured < 2 * delay_ms:
        raise Failure("the packets are not delayed; use --delays 0")
    return measured


def main(file: Path) -> int:
    """Runs the job in `file` inside the namespace, and replaces it by the outcome."""
    signal.signal(signal.SIGTERM, cli.interrupt)
    job, state, delay_ms = pickle.loads(file.read_bytes())
    outcome: Failure | tuple[float, list[Result]]
    try:
        with ExitStack() as stack:
            relay = Driver([job.generator, "delay", DEVICE, str(delay_ms)], file.with_name("log"))
            stack.callback(relay.kill)
            if relay.receive() != ["real-time"]:
                say("without real-time priority, busy processors make the delay longer")
            round_trip = announced_round_trip(delay_ms)
            outcome = round_trip, Rounds(job, state, delay_ms, [relay.pid]).run()
    except Failure as failure:
        outcome = Failure(str(failure), failure.details)
    except KeyboardInterrupt:
        return 1
    file.write_bytes(pickle.dumps(outcome))
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
