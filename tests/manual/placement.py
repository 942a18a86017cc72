"""Checks where Kubernetes puts the pods of the manifest, before and after routine work.

The API server, the controllers and the scheduler are real. The nodes are imitated, so no container
runs. TINYKV_STEPS chooses some of CASES, with spaces between them.
"""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from . import kubernetes, kubernetes_node
from .check import Check, Scenario
from .kubernetes import GROW, GUIDE, KUBECTL, PREPARE, REMOVE, START, TRIAL, UPDATE
from .pages import Block
from .roots import CHECKOUT, Terminal

ZONE_RULE = Block(GUIDE, "topologyKey: topology.kubernetes.io/zone")
DRAIN = Block(GUIDE, "kubectl cordon")

ZONE = "topology.kubernetes.io/zone"
HOSTNAME = "kubernetes.io/hostname"
ROLES = ("scheduler", "store")
PROXY_PORT = 8001
VOLUMES_PER_NODE = 6
STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {
        "name": "imitated",
        "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
    },
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}


@dataclass(frozen=True)
class Pod:
    """Says where a pod runs. `node` is empty while it has none."""

    node: str
    location: str  # This is the value of cluster.location.


def pod_from(item: Mapping[str, Any]) -> Pod:
    """Reads a pod of the API server, and expands its variables as a kubelet would."""
    node = item["spec"].get("nodeName", "")
    fields = {f"metadata.labels['{key}']": one for key, one in item["metadata"]["labels"].items()}
    fields["spec.nodeName"] = node
    found: dict[str, str] = {}
    for variable in item["spec"]["containers"][0]["env"]:
        path = variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
        text = re.sub(r"\$\((\w+)\)", lambda m: found.get(m[1], m[0]), variable.get("value", ""))
        found[variable["name"]] = fields.get(path, text)
    return Pod(node, found.get("TINYKV_CLUSTER_LOCATION", ""))


def new_node(name: str, zone: str) -> dict[str, object]:
    """Returns a node that is ready. An empty `zone` gives it no such label."""
    size = {"cpu": "4", "memory": "16Gi", "pods": "110"}
    ready = [{"type": "Ready", "status": "True"}]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": {HOSTNAME: name} | ({ZONE: zone} if zone else {})},
        "status": {"capacity": size, "allocatable": size, "conditions": ready},
    }


def new_volume(node: str, number: int, *, is_local: bool) -> dict[str, object]:
    """Returns a volume that only `node` can attach, or else one that every node can."""
    spec: dict[str, object] = {
        "storageClassName": "imitated",
        "capacity": {"storage": "20Gi"},
        "accessModes": ["ReadWriteOnce"],
        "csi": {"driver": "imitated.example", "volumeHandle": f"{node}-{number}"},
    }
    if is_local:
        there = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": [node]}]}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [there]}}
    about = {"name": f"{node}-{number}"}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": about, "spec": spec}


class Site:
    """A Kubernetes with imitated nodes, which has one cluster at a time."""

    def __init__(self, check: Check) -> None:
        self.check = check
        self.zones: dict[str, str] = {}  # This has the zone of each node, or "".
        self.root = root = kubernetes_node.new_root(check)
        kubernetes_node.start_control_plane(
            root,
            api_flags="--feature-gates=PodTopologyLabelsAdmission=true",
            # The nodes send no heartbeats.
            controller_flags="--node-monitor-grace-period=4h --node-startup-grace-period=4h",
        )
        self.admin = Terminal(root, "root", CHECKOUT)
        self.admin.seconds_max = kubernetes.COMMAND_SECONDS_MAX
        check.cleanup.callback(root.attempt, f"{KUBECTL} get pods,events -o wide", seconds=20)
        url = f"http://127.0.0.1:{PROXY_PORT}"
        kubernetes_node.spawn(root, "kubectl", f"proxy --port {PROXY_PORT}")
        root.wait_for(f"curl -fsS --noproxy '*' {url}/version")
        kubelets = f"python3 -P tests/manual/imitated_kubelets.py {url}"
        root.run(self.admin.script(f"{kubelets} >/var/log/kubelets.log 2>&1 &"))
        self.create(STORAGE_CLASS)

    def create(self, *objects: Mapping[str, object]) -> None:
        """Gives these objects to the API server."""
        self.root.write("/srv/objects.json", "\n".join(map(json.dumps, objects)))
        self.root.run("kubectl create --validate=false -f /srv/objects.json")

    def add_nodes(self, *zones: str, has_local_volumes: bool = False) -> None:
        """Adds a node with volumes for each of these zones."""
        for zone in zones:
            name = f"node-{len(self.zones) + 1}"
            self.zones[name] = zone
            numbers = range(VOLUMES_PER_NODE)
            volumes = [new_volume(name, n, is_local=has_local_volumes) for n in numbers]
            self.create(new_node(name, zone), *volumes)
        self.wait_for_nodes()

    def wait_for_nodes(self) -> None:
        """Waits until no node has a taint."""
        taints = "kubectl get nodes -o jsonpath={.items[*].spec.taints[*].key}"
        self.root.wait_for(f'taints=$({taints}); test -z "$taints"')

    def start(self, *edits: Block) -> None:
        """Starts a cluster as the guide says, with these edits of the manifest."""
        for block in (PREPARE, *edits, START):
            self.admin.follow(block)

    def clear(self) -> None:
        """Removes the cluster, the nodes and the volumes."""
        self.admin.follow(REMOVE)
        self.root.run("kubectl delete nodes,pv --all; rm -r ~/my-cluster")
        self.zones.clear()

    def pods(self, role: str) -> list[Pod]:
        """Waits until all pods of a role are ready and current. Returns them by their numbers."""
        self.root.run(f"{KUBECTL} rollout status statefulset tinykv-{role} --timeout 2m")
        listed = self.root.run(f"{KUBECTL} get pods -l app=tinykv-{role} -o json | tr -d ' \\n'")
        return [pod_from(item) for item in json.loads(listed)["items"]]

    def expect_spread(self, when: str, zones: int = 1) -> None:
        """Checks that the first three pods of each role have three nodes, in this many zones."""
        for role in ROLES:
            pods = self.pods(role)
            nodes = [pod.node for pod in pods]
            holds = len(set(nodes[:3])) == 3 and len({self.zones[n] for n in nodes[:3]}) >= zones
            self.check.expect(holds, f"the {role}s are apart {when}: {' '.join(nodes)}")
            if role == "store":
                holds = all(pod.location == f"{self.zones[pod.node]}/{pod.node}" for pod in pods)
                self.check.expect(holds, "each store knows where it is", str(pods))

    def drain(self, node: str, *, deletes_stores: bool = False) -> None:
        """Drains a node, lets the evicted pods start wherever they can, and uncordons it."""
        self.admin.run(f"kubectl cordon {node}")
        self.root.wait_for(f"kubectl get node {node} -o jsonpath={{.spec.taints}} | grep .")
        if deletes_stores:
            self.admin.follow(DRAIN, {"node-1": node})
        else:
            self.admin.run(f"kubectl drain {node} --ignore-daemonsets")
        # Each pod either has a node, or Kubernetes has found that none fits.
        wanted = f"{KUBECTL} get statefulsets -o jsonpath={{.items[*].spec.replicas}} | tr ' ' +"
        verdicts = "{.items[*].status.conditions[?(@.type=='PodScheduled')].status}"
        judged = f'{KUBECTL} get pods -o jsonpath="{verdicts}" | wc -w'
        self.root.wait_for(f"test $({judged}) = $(($({wanted})))")
        self.admin.run(f"kubectl uncordon {node}")
        self.wait_for_nodes()

    def drain_each(self, zones: int = 1, *, deletes_stores: bool = False) -> None:
        """Drains one node after the other, and checks the placement after each."""
        for node in self.zones:
            self.drain(node, deletes_stores=deletes_stores)
            self.expect_spread(f"after the drain of {node}", zones)

    def update(self, zones: int = 1) -> None:
        """Replaces all pods, and checks the placement."""
        self.admin.follow(UPDATE)
        self.expect_spread("after an update", zones)


def three_nodes(site: Site) -> None:
    """Has no spare node, so evicted pods must wait, and the fourth store shares a node."""
    site.add_nodes("", "", "")
    site.start()
    site.expect_spread("at the start")
    site.drain_each()
    site.admin.follow(GROW)
    site.drain_each(deletes_stores=True)
    site.update()


def spare_node(site: Site) -> None:
    """Lets four stores move between four nodes in one zone, and then removes the last store."""
    site.add_nodes("a", "a", "a", "a")
    site.start()
    site.admin.follow(GROW)
    nodes = [pod.node for pod in site.pods("store")]
    site.check.expect(len(set(nodes)) == 4, "the fourth store has the free node", str(nodes))
    site.drain(nodes[0])
    site.expect_spread("after the first store has had to leave its node")
    site.drain_each(deletes_stores=True)
    site.admin.run(f"{KUBECTL} scale statefulset tinykv-store --replicas 3")
    site.admin.run(f"{KUBECTL} wait pod tinykv-store-3 --for delete")
    site.expect_spread("after scaling down")


def local_volumes(site: Site) -> None:
    """Adds an empty node. Two stores that share another node must still return to their volumes."""
    site.add_nodes("", "", "", has_local_volumes=True)
    site.start()
    site.admin.follow(GROW)
    site.add_nodes("", has_local_volumes=True)
    site.update()
    site.drain(site.pods("store")[3].node, deletes_stores=True)
    site.expect_spread("after the drain of the shared node")


def two_zones(site: Site) -> None:
    """Has too few zones for three pods, which must start anyway, and use both."""
    site.add_nodes("a", "a", "a", "b")
    site.start()
    site.expect_spread("at the start", zones=2)
    site.update(zones=2)


def three_zones(site: Site) -> None:
    """Has most nodes in one zone. The preference suffices until a drain, which needs the rule."""
    site.add_nodes("a", "b", "c", "c", "c")
    site.start()
    site.expect_spread("at the start", zones=3)
    site.admin.follow(ZONE_RULE)
    site.admin.run(f"{KUBECTL} apply -f ~/my-cluster/tinykv.yaml")
    site.expect_spread("with the rule for zones", zones=3)
    site.drain_each(zones=3)
    site.admin.follow(GROW)
    site.update(zones=3)


def grown_trial(site: Site) -> None:
    """Begins with all pods on one node. With two more nodes, the plain manifest separates them."""
    site.add_nodes("")
    site.start(TRIAL)
    site.add_nodes("", "")
    site.admin.follow(PREPARE)
    site.admin.run(f"{KUBECTL} apply -f ~/my-cluster/tinykv.yaml")
    site.expect_spread("after the manifest has been applied")


CASES = {
    case.__name__.replace("_", "-"): case
    for case in (three_nodes, spare_node, local_volumes, two_zones, three_zones, grown_trial)
}


def placement(check: Check) -> None:
    """Runs the chosen cases, each with new nodes and a new cluster."""
    names = kubernetes.chosen_steps(check, list(CASES), BLOCKS)
    site = Site(check)
    for name in names:
        check.note(f"case {name}")
        CASES[name](site)
        site.clear()


BLOCKS = [ZONE_RULE, DRAIN]
SCENARIOS = [Scenario("placement", "the pods on imitated nodes of Kubernetes", placement, BLOCKS)]
