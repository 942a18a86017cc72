"""Has the names of the pods of tools/packaging/kubernetes.yaml, and the text of their secret."""

import base64
from collections.abc import Mapping

from .layout import SCHEDULERS, Layout

FOLDER = "kubernetes"
SECRET = f"{FOLDER}/secret.yaml"

HEAD = """\
# This file has the private key of all servers of cluster {id}. Keep it secret.
apiVersion: v1
kind: Secret
metadata: {{name: tinykv, namespace: "{namespace}"}}
data:
"""


def domain(namespace: str, role: str) -> str:
    """Returns the domain of the pods whose role is "scheduler" or "store"."""
    return f"tinykv-{role}.{namespace}.svc.cluster.local"


def pods(namespace: str, role: str) -> list[str]:
    """Returns the host names of the first three pods of a role."""
    return [f"tinykv-{role}-{number}.{domain(namespace, role)}" for number in range(SCHEDULERS)]


def certified_names(namespace: str) -> list[str]:
    """Returns the names of the one certificate of all pods. A forwarded port is on localhost."""
    return [*(f"*.{domain(namespace, role)}" for role in ("scheduler", "store")), "localhost"]


def secret(layout: Layout, files: Mapping[str, bytes]) -> str:
    """Returns the manifest of a secret with these files, and with the cluster's id."""
    entries = {**files, "cluster-id": str(layout.id).encode()}
    lines = [f'  {name}: "{base64.b64encode(one).decode()}"\n' for name, one in entries.items()]
    return HEAD.format(id=layout.id, namespace=layout.namespace) + "".join(lines)
