"""Runs a real Kubernetes with one node and CoreDNS in a root, without a way to the outside."""

import hashlib
import json
import re
import resource
import secrets
import shutil
from collections.abc import Sequence
from pathlib import Path

from tinykv.process import output_of

from tools.packaging.package import debs, libraries
from . import host
from .check import Check
from .laptop import micromamba
from .roots import Root

VERSION = "1.34"
PACKAGES = (
    *("containerd", "runc", "containernetworking-plugins", "busybox-static"),
    *("iproute2", "openssl", "python3-pip", "curl"),
)
PROGRAMS = (
    *("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"),
    *("etcd", "coredns"),
)
OUR_PROGRAMS = ("tinykv-server", "tinykv-scheduler", "tinykv-ctl")  # The image has these.
ADDRESS = "10.244.0.1"  # It exists only on a bridge in the root.
SANDBOX = "sandbox:local"
VOLUMES = 12
KUBECONFIG = "/root/.kube/config"
CONTROLLERS = (
    "statefulset,endpointslice,disruption,nodelifecycle,namespace,"
    "persistentvolume-binder,pvc-protection,pv-protection"
)
# The kubelet insists on these values. It sees plain files, so the kernel keeps its own settings.
KERNEL = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}
CONTAINERD = f"""\
version = 2
disabled_plugins = [
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper",
]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{SANDBOX}"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
"""
COREFILE = f"""\
.:53 {{
  bind {ADDRESS}
  kubernetes cluster.local {{
    kubeconfig {KUBECONFIG} node
    ttl SECONDS
  }}
  CACHE
}}
"""


def start(check: Check, programs: Path, images: Sequence[str], dns_seconds: int) -> Root:
    """Returns a node that has an image of the servers in `programs` under each of these names.

    The node has tinykv-ctl and grpcio, too. CoreDNS caches names for `dns_seconds`.
    """
    root = new_root(check)
    root.run("pip install --quiet --target /srv/python --only-binary :all: grpcio protobuf")
    start_control_plane(root)
    write_image(root, programs, [SANDBOX, *images])
    install_ctl(root)
    prepare_system(root)
    write_settings(root, dns_seconds)
    start_programs(root)
    root.write("/srv/volumes.json", "\n".join(json.dumps(volume(n)) for n in range(VOLUMES)))
    root.run(f"mkdir -p /volumes/{{0..{VOLUMES - 1}}}/lost+found")
    root.run("kubectl create --validate=false -f /srv/volumes.json")
    root.wait_for('taints=$(kubectl get node node -o jsonpath={.spec.taints}); test -z "$taints"')
    return root


def new_root(check: Check) -> Root:
    """Returns a root that has PROGRAMS, and a clone of the working tree."""
    downloads = download(check)
    root = Root(check, PACKAGES, "node")
    for name in PROGRAMS:
        root.copy_in(downloads / name, f"/usr/local/bin/{name}")
    root.clone()
    return root


def download(check: Check) -> Path:
    """Returns a folder with PROGRAMS from conda-forge. The cache keeps it."""
    kept = check.cache / f"kubernetes-{VERSION}"
    if not kept.exists():
        check.note(f"installing Kubernetes {VERSION}")
        packages = [f"kubernetes-{part}={VERSION}" for part in ("server", "node", "client")]
        with host.folder(check.cache) as work:
            words = ["create", "--yes", "--prefix", str(work / "env"), "--channel", "conda-forge"]
            output_of([micromamba(), *words, *packages, "etcd", "coredns"])
            (work / "env/bin").rename(kept)
    return kept


def write_image(root: Root, programs: Path, names: Sequence[str]) -> None:
    """Writes /srv/image.tar. Its user is that of the Dockerfile, but busybox replaces Debian."""
    layer = root.file("/srv/image/layer")
    for folder in ("usr/bin", "usr/lib"):
        (layer / folder).mkdir(parents=True)
    for name in OUR_PROGRAMS:
        program = programs / debs.PROGRAMS[name]
        output_of(["strip", "-o", layer / "usr/bin" / name, program])
        # The image has no ld.so.cache, so the loader would not find a library of another GCC.
        own = [file for file in libraries.loaded_by(program) if not libraries.package_of(file)]
        for file in own:
            shutil.copy(file, layer / "usr/lib")
        loaded = map(Path, re.findall(r"/\S+", output_of(["ldd", program])))
        output_of(["cp", "--dereference", "--parents", *(set(loaded) - set(own)), layer])
    shutil.copy(root.path / "bin/busybox", layer / "usr/bin")
    for name in ("sh", "sleep", "tar"):
        (layer / "usr/bin" / name).symlink_to("busybox")
    root.run("cd /srv/image; tar -C layer -cf layer.tar .")
    digest = hashlib.sha256(root.file("/srv/image/layer.tar").read_bytes()).hexdigest()
    config = {
        "architecture": root.run("dpkg --print-architecture"),
        "os": "linux",
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        "config": {"User": "10001:10001", "Env": ["PATH=/usr/bin"], "Cmd": ["sleep", "86400"]},
    }
    root.write("/srv/image/config.json", json.dumps(config))
    manifest = [{"Config": "config.json", "RepoTags": names, "Layers": ["layer.tar"]}]
    root.write("/srv/image/manifest.json", json.dumps(manifest))
    root.run("tar -C /srv/image -cf /srv/image.tar layer.tar config.json manifest.json")


def install_ctl(root: Root) -> None:
    """Lets the node run the image's tinykv-ctl, with the libraries that it was built for."""
    files = [f"/{path.relative_to(root.path)}" for path in root.path.glob("srv/image/**/*.so*")]
    loader = next(file for file in files if "/ld-linux" in file)
    folders = ":".join({str(Path(file).parent) for file in files})
    command = f"{loader} --library-path {folders} /srv/image/layer/usr/bin/tinykv-ctl"
    root.write("/usr/local/bin/tinykv-ctl", f'#!/bin/sh\nexec {command} "$@"\n')
    root.file("/usr/local/bin/tinykv-ctl").chmod(0o755)


def prepare_system(root: Root) -> None:
    """Gives the root what the kubelet expects of a machine."""
    root.write("/etc/hosts", f"127.0.0.1 localhost\n{ADDRESS} node\n")
    root.write("/etc/resolv.conf", f"nameserver {ADDRESS}\n")
    root.write("/etc/machine-id", secrets.token_hex(16) + "\n")
    root.run("ln -s null /dev/kmsg")
    for name, value in KERNEL.items():
        root.write(f"/srv/kernel/{name}", f"{value}\n")
        root.run(f"mount --bind /srv/kernel/{name} /proc/sys/{name}")
    # On a busy host, the root's own cgroup gets the weight that its 13 servers would have alone.
    root.run(f"f=/sys/fs/cgroup/cpu/cpu.shares; [ ! -e $f ] || echo {13 * 1024} >$f")


def write_credentials(root: Root) -> None:
    """Writes the files with which all programs reach the API server as its administrator."""
    token = secrets.token_hex(16)
    root.write("/etc/kubernetes/tokens", f"{token},admin,1,system:masters\n")
    root.run("openssl genrsa -out /etc/kubernetes/accounts.key 2048")
    cluster = {"server": f"https://{ADDRESS}:6443", "insecure-skip-tls-verify": True}
    kubeconfig = {
        "current-context": "node",
        "users": [{"name": "admin", "user": {"token": token}}],
        "clusters": [{"name": "node", "cluster": cluster}],
        "contexts": [{"name": "node", "context": {"cluster": "node", "user": "admin"}}],
    }
    root.write(KUBECONFIG, json.dumps({"apiVersion": "v1", "kind": "Config", **kubeconfig}))


def write_settings(root: Root, dns_seconds: int) -> None:
    """Writes the settings of the node's programs."""
    # There are few addresses, so a new pod soon gets the old address of another one.
    addresses = {"subnet": "10.244.0.0/24", "rangeStart": "10.244.0.10", "rangeEnd": "10.244.0.23"}
    network = {"cniVersion": "0.4.0", "name": "pods", "type": "bridge", "bridge": "cni0"}
    ipam = {"type": "host-local", "ranges": [[addresses]]}
    root.write("/etc/cni/net.d/pods.conf", json.dumps({**network, "ipam": ipam}))
    root.write("/etc/containerd/config.toml", CONTAINERD)
    cache = f"cache {dns_seconds}" if dns_seconds else ""
    corefile = COREFILE.replace("SECONDS", str(dns_seconds)).replace("CACHE", cache)
    root.write("/etc/kubernetes/Corefile", corefile)
    kubelet = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
        "clusterDNS": [ADDRESS],
        "clusterDomain": "cluster.local",
        # The API server has no certificate for kubectl exec. Only the root reaches the kubelet.
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        # The kubelet asks for no more than this process has, and leaves the host's disk alone.
        "oomScoreAdj": int(Path("/proc/self/oom_score_adj").read_text()),
        "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        "protectKernelDefaults": True,
        "failSwapOn": False,
        "makeIPTablesUtilChains": False,
        "localStorageCapacityIsolation": False,
        "imageGCHighThresholdPercent": 100,
        "evictionHard": {"memory.available": "1Mi"},
        "enforceNodeAllocatable": [],
    }
    root.write("/etc/kubernetes/kubelet.json", json.dumps(kubelet))


def spawn(root: Root, name: str, flags: str = "") -> None:
    """Starts a program of Kubernetes. It ends with the root."""
    root.run(f"cd /etc/kubernetes; {name} {flags} >/var/log/{name}.log 2>&1 &")


def start_control_plane(root: Root, *, api_flags: str = "", controller_flags: str = "") -> None:
    """Takes the root offline, and starts a Kubernetes that has no nodes yet."""
    root.go_offline()
    root.run("ip link add cni0 up address 02:00:00:00:00:01 type bridge")
    root.run(f"ip address add {ADDRESS}/24 dev cni0")
    write_credentials(root)
    root.check.cleanup.callback(root.attempt, "tail -n 20 /var/log/kube*.log", seconds=20)
    spawn(root, "etcd", "--data-dir /run/etcd")
    spawn(
        root,
        "kube-apiserver",
        f"--etcd-servers=http://127.0.0.1:2379 --advertise-address={ADDRESS} {api_flags} "
        "--token-auth-file=tokens --service-cluster-ip-range=10.96.0.0/24 "
        "--service-account-issuer=node --service-account-key-file=accounts.key "
        "--service-account-signing-key-file=accounts.key "
        "--disable-admission-plugins=ServiceAccount --enable-priority-and-fairness=false",
    )
    root.wait_for("kubectl get namespace default")
    alone = f"--kubeconfig={KUBECONFIG} --leader-elect=false --secure-port=0"
    controllers = f"--controllers={CONTROLLERS} {controller_flags}"
    spawn(root, "kube-controller-manager", f"{alone} {controllers}")
    spawn(root, "kube-scheduler", alone)


def start_programs(root: Root) -> None:
    """Starts the programs of the node."""
    spawn(root, "containerd")
    root.wait_for("ctr --namespace k8s.io images import /srv/image.tar")
    spawn(root, "coredns", "-conf Corefile")
    flags = f"--kubeconfig={KUBECONFIG} --node-ip={ADDRESS} --housekeeping-interval=60s"
    spawn(root, "kubelet", f"--config=kubelet.json {flags}")


def volume(number: int) -> dict[str, object]:
    """Returns a volume that is a folder of the node. A claim uses it up."""
    anywhere = {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": f"disk-{number}"},
        "spec": {
            "capacity": {"storage": "100Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": f"/volumes/{number}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}},
        },
    }
