"""Follows the guide for Kubernetes while two clients write.

TINYKV_PROGRAMS names a folder with built servers. TINYKV_STEPS chooses some of STEPS, with spaces
between them. TINYKV_DNS_SECONDS lets CoreDNS cache the names of pods.
"""

import itertools
import json
import os
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv import build
from tinykv.console import Failure, UsageError, duration

from tools.packaging.package import debs
from . import backups, kubernetes_node, pages
from .check import Check, Scenario
from .pages import Block
from .roots import CHECKOUT, Terminal

GUIDE = "docs/operate/kubernetes.md"
PREPARE = Block(GUIDE, "--kubernetes tinykv")
TRIAL = Block(GUIDE, "/minDomains/d")
START = Block(GUIDE, "kubectl create namespace")
EXAMINE = Block(GUIDE, "put greeting")
ADD_USER = Block(GUIDE, "--user shop=write")
UPDATE = Block(GUIDE, "set image")
REPLACE = Block(GUIDE, "delete pod tinykv-store-0")
GROW = Block(GUIDE, "--replicas 4")
SHRINK = Block(GUIDE, "store offline")
CHANGE = Block(GUIDE, "patch configmap")
STOP = Block(GUIDE, "--replicas 0")
RESUME = Block(GUIDE, "scale statefulset tinykv-scheduler --replicas 3")
REMOVE = Block(GUIDE, "delete namespace")
FORWARD = "kubectl -n tinykv port-forward tinykv-scheduler-0 2381"

IMAGES = ("registry.example.com/tinykv:1", "registry.example.com/tinykv:2")
KUBECTL = "kubectl -n tinykv"
CTL = "tinykv-ctl"  # This one runs on the node.
CLIENTS = ("python", "c++")
REGIONS = 8
COMMAND_SECONDS_MAX = 400  # The guide has loops that never end if the cluster is broken.
PAUSE_SECONDS_MAX = 15


@dataclass(frozen=True)
class Write:
    """One line of kubernetes_writer.py."""

    ended: float
    key: str
    error: str  # It is empty if the write was acknowledged.


def writes_in(text: str) -> list[Write]:
    """Parses the complete lines of a writer."""
    lines = [line.split(" ", 2) for line in text.split("\n")[:-1]]
    return [Write(float(end), key, "" if rest == "ok" else rest) for end, key, rest in lines]


def longest_pause(writes: Sequence[Write], begin: float, end: float) -> float:
    """Returns the longest time between `begin` and `end` without an acknowledged write."""
    times = [write.ended for write in writes if not write.error and begin < write.ended < end]
    return max(late - early for early, late in itertools.pairwise([begin, *times, end]))


class Cluster:
    """A cluster that was started as the guide says, with its writers."""

    def __init__(self, check: Check, programs: Path, dns_seconds: int) -> None:
        self.check = check
        self.root = root = kubernetes_node.start(check, programs, IMAGES, dns_seconds)
        self.admin = Terminal(root, "root", CHECKOUT)
        self.admin.seconds_max = COMMAND_SECONDS_MAX
        state = f"{KUBECTL} get pods -o wide; tail -n 200 /var/log/pods/*/*/*.log"
        check.cleanup.callback(root.attempt, state, seconds=20)
        for block in (PREPARE, TRIAL, START, EXAMINE, ADD_USER):
            self.admin.follow(block)
        self.admin.run(". ~/my-cluster/clients/admin/admin.env")
        stores = self.admin.run(f"{CTL} --json store list").splitlines()
        places = [json.loads(store)["location"] for store in stores]
        check.expect(places == ["/node"] * 3, "each store knows its node", "\n".join(stores))
        for prefix in range(1, REGIONS):
            region = json.loads(self.wait_for(f"{CTL} --json region show --key {prefix}"))
            self.wait_for(f"{CTL} region split {region['region']} {prefix}")
        as_shop = ". ~/my-cluster/clients/shop/shop.env"
        self.wait_for(f"{as_shop}; {CTL} put order 1")
        writer = "PYTHONPATH=clients/python:/srv/python python3 -P"
        writer += " tests/manual/kubernetes_writer.py"
        for client in (*CLIENTS, "disk"):
            files = f">/srv/{client}.writes 2>/var/log/{client}.log"
            root.run(self.admin.script(f"{as_shop}; {writer} {client} {REGIONS} {files} &"))
        self.expect_health("in the new cluster")

    def wait_for(self, script: str) -> str:
        """Repeats a command of the administrator until it succeeds, and returns its output."""
        return self.root.wait_for(self.admin.script(script))

    def writes(self, client: str) -> list[Write]:
        """Returns all writes that a client has ended."""
        return writes_in(self.root.file(f"/srv/{client}.writes").read_text())

    def expect_writes(self, when: str, rounds: int = 2) -> None:
        """Waits until each client has written to each region this often."""
        for client in CLIENTS:
            goal = sum(not write.error for write in self.writes(client)) + rounds * REGIONS
            count = f"$(grep -c ' ok$' /srv/{client}.writes)"
            self.root.wait_for(f"cat /var/log/{client}.log; test {count} -ge {goal}")
        self.check.note(f"ok: writes succeed {when}")

    def expect_health(self, when: str) -> None:
        """Waits until all pods are ready, doctor is content, and writes succeed."""
        for name in ("scheduler", "store"):
            self.wait_for(f"{KUBECTL} rollout status statefulset tinykv-{name}")
        self.wait_for(f"{CTL} doctor")
        self.expect_writes(f"and doctor finds no problem {when}")

    def measure(self, name: str, step: Callable[[Cluster], None]) -> None:
        """Takes a step, and reports how the writers have fared until all is well again."""
        begin = time.time()
        step(self)
        self.expect_health(f"after {name}")
        end = time.time()
        pause = longest_pause(self.writes("disk"), begin, end)
        took = duration(end - begin)
        self.check.note(f"{name} has taken {took}; the disk's longest pause was {pause:.1f} s")
        for client in CLIENTS:
            writes = self.writes(client)
            errors = [one.error for one in writes if one.error and one.ended > begin]
            pause = longest_pause(writes, begin, end)
            claim = f"{name}, {client}: the longest pause, {pause:.1f} s, is short"
            self.check.expect(pause <= PAUSE_SECONDS_MAX, claim, "\n".join(errors))
            if errors:
                self.check.note(f"{len(errors)} writes have failed, the first with {errors[0]}")

    def expect_no_loss(self) -> None:
        """Looks for each write that has been acknowledged so far."""
        keys = {one.key for client in CLIENTS for one in self.writes(client) if not one.error}
        self.admin.run(f"{CTL} dump /srv/all.tsv")
        found = set(self.root.file("/srv/all.tsv").read_text().splitlines())
        lost = sorted(key for key in keys if f"{key}\t{key}" not in found)
        claim = f"none of {len(keys)} acknowledged writes is lost"
        self.check.expect(not lost, claim, "\n".join(lost))


def update_schedulers(cluster: Cluster) -> None:
    """Gives the schedulers another image."""
    for command in UPDATE.commands()[:2]:
        cluster.admin.type(command)


def update_stores(cluster: Cluster) -> None:
    """Gives the stores another image."""
    for command in UPDATE.commands()[2:]:
        cluster.admin.type(command)


def lose_and_evict(cluster: Cluster) -> None:
    """Replaces a volume, evicts another store as early as possible, and keeps that one away."""
    cluster.admin.follow(REPLACE)
    cluster.wait_for(f"{KUBECTL} get pod tinykv-store-0 -o jsonpath={{.spec.nodeName}} | grep .")
    selector = "statefulset.kubernetes.io/pod-name=tinykv-store-1"
    cluster.admin.run(f"kubectl drain node --pod-selector {selector}")
    cluster.expect_writes("while the evicted store has no node", rounds=5)
    cluster.admin.run("kubectl uncordon node")


def lose_and_update(cluster: Cluster) -> None:
    """Begins a rolling update while a store has no volume. Kubernetes does not wait for it."""
    cluster.admin.run("kubectl cordon node")
    cluster.admin.follow(REPLACE)
    cluster.admin.run(f"{KUBECTL} rollout restart statefulset tinykv-store")
    deleted = "-o jsonpath={.metadata.deletionTimestamp}"
    cluster.wait_for(f"{KUBECTL} get pod tinykv-store-2 {deleted} | grep .")
    cluster.expect_writes("while one store is missing, and Kubernetes deletes another", rounds=8)
    cluster.admin.run("kubectl uncordon node")


def add_store(cluster: Cluster) -> None:
    """Adds a fourth store, and waits until it has replicas."""
    cluster.admin.follow(GROW)
    cluster.wait_for(f"{CTL} store list | awk '/tinykv-store-3/ && $4 + 0 > 1' | grep .")


def remove_store(cluster: Cluster) -> None:
    """Removes the fourth store."""
    cluster.admin.follow(SHRINK)
    stores = cluster.admin.run(f"{CTL} --json store list")
    cluster.check.expect(len(stores.splitlines()) == 3, "three stores remain", stores)


def change_setting(cluster: Cluster) -> None:
    """Changes a setting of all servers, and looks for it in the process of each one."""
    cluster.admin.follow(CHANGE)
    for pod in (f"tinykv-{role}-{n}" for role in ("scheduler", "store") for n in range(3)):
        variables = cluster.admin.run(f"{KUBECTL} exec {pod} -- busybox strings /proc/1/environ")
        cluster.check.expect("TINYKV_TXN_KEEP_VERSIONS=1h" in variables, f"{pod} has the setting")


def open_dashboard(cluster: Cluster) -> None:
    """Reads the dashboard through a forwarded port, and verifies its certificate."""
    cluster.root.run(f"{pages.inline(GUIDE, FORWARD)} >/var/log/kubectl.log 2>&1 &")
    keys = '--cacert "$TINYKV_TLS_CA" --cert "$TINYKV_TLS_CERTIFICATE" --key "$TINYKV_TLS_KEY"'
    cluster.wait_for(f"curl -fsS --noproxy '*' -m 10 -o /dev/null {keys} https://localhost:2381/")


def back_up(cluster: Cluster) -> None:
    """Adds the continuous backup, uses and updates it, and copies its volume."""
    admin = Terminal(cluster.root, "root", CHECKOUT)  # The two pages have different functions ctl.
    admin.seconds_max = COMMAND_SECONDS_MAX
    admin.follow(backups.MANIFEST)
    backups.undo_deletion(admin, "/backup/tinykv", f"{KUBECTL} delete pod tinykv-backup-0")
    admin.follow(backups.UPDATE)
    admin.follow(backups.COPY_VOLUME)


STEPS = {
    step.__name__.replace("_", "-"): step
    for step in (
        *(update_schedulers, update_stores, lose_and_evict, lose_and_update),
        *(add_store, remove_store, change_setting, open_dashboard, back_up),
    )
}


def stop_and_remove(cluster: Cluster) -> None:
    """Stops the cluster under its writers, starts it again, and then removes it."""
    begin = time.time()
    cluster.admin.follow(STOP)
    cluster.check.note(f"the stop has taken {duration(time.time() - begin)}")
    cluster.admin.follow(RESUME)
    cluster.expect_health("after the stop")
    cluster.expect_no_loss()
    cluster.admin.follow(STOP)
    cluster.admin.follow(REMOVE)
    left = cluster.admin.run("kubectl get pods,pvc,secrets --all-namespaces -o name")
    cluster.check.expect(not left, "no pod, claim or secret is left", left)


def programs_of(check: Check) -> Path:
    """Returns the folder that the user has named, or else builds the servers."""
    targets = [debs.PROGRAMS[name] for name in kubernetes_node.OUR_PROGRAMS]
    if not (given := os.environ.get("TINYKV_PROGRAMS")):
        build.build(check.workspace, "release", targets)
        return check.workspace.program("release", targets[0]).parent
    if missing := [target for target in targets if not Path(given, target).is_file()]:
        raise Failure(f"TINYKV_PROGRAMS: {given} lacks {missing[0]}")
    return Path(given).resolve()


def chosen_steps(check: Check, known: Sequence[str], blocks: Sequence[Block]) -> Sequence[str]:
    """Returns the steps that the user wants. If some are skipped, `blocks` count as typed."""
    names = os.environ.get("TINYKV_STEPS", "").split() or known
    if unknown := [name for name in names if name not in known]:
        raise UsageError(f"TINYKV_STEPS: there is no step {unknown[0]}, only {' '.join(known)}")
    if skipped := [name for name in known if name not in names]:
        check.note(f"skipped: {' '.join(skipped)}")
        check.typed.update(command for block in blocks for command in block.commands())
    return names


def kubernetes(check: Check) -> None:
    """Starts a cluster, takes the chosen steps, and removes it."""
    names = chosen_steps(check, list(STEPS), BLOCKS)
    if not re.fullmatch(r"[0-9]|[12][0-9]|30", dns := os.environ.get("TINYKV_DNS_SECONDS", "0")):
        raise UsageError(f"TINYKV_DNS_SECONDS must be a number from 0 to 30, and not '{dns}'")
    cluster = Cluster(check, programs_of(check), int(dns))
    for name in names:
        cluster.measure(name, STEPS[name])
    stop_and_remove(cluster)


BLOCKS = [
    *(PREPARE, TRIAL, START, EXAMINE, ADD_USER, UPDATE, REPLACE, GROW, SHRINK),
    *(CHANGE, backups.MANIFEST, backups.UPDATE, backups.COPY_VOLUME, STOP, RESUME, REMOVE),
]
SCENARIOS = [
    Scenario("kubernetes", "its guide, on a real node", kubernetes, BLOCKS, is_nightly=False),
]
