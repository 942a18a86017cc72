"""Imitates the flags, exit statuses, error messages and status page of a TinyKV server.

The environment variable FAKE_SERVER makes it fail: "crash" kills it before it serves, "stubborn"
ignores SIGTERM, "mute" never reports that it serves, "leaderless" never elects a leader, "removed"
was removed from its cluster. "crash:2" applies only to store 2 of a cluster. Otherwise, store 1
leads. A store with a scheduler refuses to start if the scheduler does not listen.
"""

import http.server
import json
import os
import signal
import socket
import ssl
import sys

NAME = os.path.basename(sys.argv[0])


def fail(status, message):
    print(f"{NAME}: {message}", file=sys.stderr, flush=True)
    sys.exit(status)


def read_flags(words):
    flags = {"--check-config": None}
    while words:
        name = words.pop(0)
        flags[name] = "" if name == "--check-config" else words.pop(0)
    return flags


def bind(address):
    host, port = address.rsplit(":", 1)
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        listener.bind((host, int(port)))
    except OSError as error:
        fail(1, f"cannot listen on {address}: {error.strerror}")
    listener.listen()
    return listener


def configuration(flags):
    settings = {}
    if "--config" in flags:
        for line in open(flags["--config"], encoding="utf-8"):
            key, _, value = line.partition("=")
            if key.strip() not in ("listen", "status_listen", "data"):
                fail(2, f"{flags['--config']}: unknown key '{key.strip()}'")
            settings["--" + key.strip().replace("_", "-")] = json.loads(value)
    return {**settings, **flags}


def number_of(settings):
    """Returns the number of a server in a cluster, or "" for a single server."""
    if "--cluster.scheduler" in settings:
        return settings["--data"][-1]
    return settings.get("--cluster.store-id", "")


def mood_of(settings):
    mood, _, store = os.environ.get("FAKE_SERVER", "").partition(":")
    return mood if store in ("", number_of(settings)) else ""


def begin(settings):
    """Creates the data. Without data, a store may only start in a new cluster."""
    marker = os.path.join(settings["--data"], "begun")
    if os.path.exists(marker):
        return
    if "--cluster.scheduler" in settings:
        find_scheduler(settings["--cluster.scheduler"])
    elif "true" not in (settings.get("--cluster.new"), settings.get("--cluster.join")):
        fail(1, f"data directory {settings['--data']}: there is no store in it")
    open(marker, "w", encoding="utf-8").close()


def find_scheduler(addresses):
    for address in addresses.split(","):
        host, port = address.rsplit(":", 1)
        try:
            socket.create_connection((host, int(port))).close()
        except OSError as error:
            fail(1, f"the scheduler at {address} does not answer: {error.strerror}")


def regions(settings, mood):
    number = number_of(settings)
    if number == "":
        return {}
    leads = 0 if mood == "leaderless" else 1
    role = "leader" if number == str(leads) else "follower"
    first_id = 1000 if "--cluster.scheduler" in settings else 0
    copy = {"applied": 5, "peers": [{}, {}, {}]} if first_id else {}
    return {
        "cluster": {"replicas": 3},
        "store": {"id": first_id + int(number), "removed": mood == "removed"},
        "regions": [{"id": 1, "role": role, "term": 6, "leader_store": leads and first_id + leads} | copy],
    }


def main():
    settings = configuration(read_flags(sys.argv[1:]))
    if settings["--check-config"] is not None:
        sys.exit(0)
    print("starting", file=sys.stderr, flush=True)
    mood = mood_of(settings)
    if mood == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    signal.signal(signal.SIGTERM, signal.SIG_IGN if mood == "stubborn" else lambda *_: os._exit(0))
    try:
        os.makedirs(settings["--data"], exist_ok=True)
    except OSError as error:
        fail(1, f"{settings['--data']}: {error.strerror}")
    if number_of(settings):
        begin(settings)
    clients = bind(settings["--listen"])  # Keeps the port, so that no other process can use it.

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            answer = {
                "serving": mood not in ("mute", "removed"),
                "pid": os.getpid(),
                "address": settings["--listen"],
                "data": settings["--data"],
                "uptime_seconds": 1.5,
                **regions(settings, mood),
            }
            self.wfile.write(json.dumps(answer).encode())

        def log_message(self, *_):
            pass

    bind(settings["--status-listen"]).close()  # Prints the error message if the port is in use.
    host, port = settings["--status-listen"].rsplit(":", 1)
    page = http.server.HTTPServer((host, int(port)), Handler)
    if "--security.ca" in settings:
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=settings["--security.ca"])
        tls.load_cert_chain(settings["--security.certificate"], settings["--security.key"])
        tls.verify_mode = ssl.CERT_REQUIRED
        page.socket = tls.wrap_socket(page.socket, server_side=True)
    page.serve_forever()
    clients.close()


main()
