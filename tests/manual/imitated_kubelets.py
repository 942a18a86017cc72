"""Acts as the kubelet of every node: a pod is ready as soon as it has a node.

It runs in the root of the scenario `placement`. Its argument is the URL of `kubectl proxy`.
"""

import json
import sys
import threading
import urllib.error
import urllib.request
from http import HTTPStatus
from typing import Any

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# If a pod is replaced while `kubectl delete` begins its watch, that command waits for the new pod.
STOP_SECONDS = 1


def send(method: str, url: str, body: dict[str, Any]) -> None:
    """Changes a pod, unless it has been deleted or replaced since its event."""
    kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    data = json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": kind}, method=method)
    try:
        OPENER.open(request).close()
    except urllib.error.HTTPError as error:
        if error.code not in (HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT):
            raise


def main(server: str) -> None:
    """Answers each change of a pod, until the process is killed."""
    while True:  # The API server ends a watch after some time.
        # Without this version, the watch fails if the server's cache is behind etcd.
        for line in OPENER.open(f"{server}/api/v1/pods?watch=true&resourceVersion=0"):
            pod = json.loads(line)["object"]
            about = pod["metadata"]
            url = f"{server}/api/v1/namespaces/{about['namespace']}/pods/{about['name']}"
            if "deletionTimestamp" in about:
                same = {"uid": about["uid"]}
                options = {"gracePeriodSeconds": 0, "preconditions": same}
                threading.Timer(STOP_SECONDS, send, ("DELETE", url, options)).start()
            elif "nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending":
                status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
                same = {"resourceVersion": about["resourceVersion"]}
                send("PATCH", f"{url}/status", {"metadata": same, "status": status})


if __name__ == "__main__":
    main(sys.argv[1])
