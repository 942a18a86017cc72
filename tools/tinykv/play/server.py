"""Serves the page on loopback, and passes its scripts to the core."""

import contextlib
import json
import os
import socket
import sys
import threading
from collections.abc import Callable, Mapping
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path, PurePosixPath
from typing import Any

HOST = "127.0.0.1"
SCRIPT_BYTES_MAX = 256 << 10
CONNECTIONS_MAX = 32

TYPES = {".html": "text/html", ".css": "text/css", ".js": "text/javascript"}
POLICY = "default-src 'self'; img-src data:; frame-ancestors 'none'; form-action 'none'"

# An action gets the body of a POST request, and returns the answer.
Action = Callable[[bytes], Mapping[str, Any]]


def owner_of(client: tuple[str, int], server: tuple[str, int]) -> int | None:
    """Returns the user who has the client's end of a connection open on this machine."""
    # An IPv6 socket can connect to an IPv4 address, too.
    for table, prefix in (("tcp", b""), ("tcp6", bytes(10) + b"\xff\xff")):
        ends = []
        for host, port in (client, server):
            packed = prefix + socket.inet_aton(host)
            words = (packed[at : at + 4] for at in range(0, len(packed), 4))
            digits = "".join(f"{int.from_bytes(word, sys.byteorder):08X}" for word in words)
            ends.append(f"{digits}:{port:04X}")
        file = Path("/proc/net", table)
        for fields in map(str.split, file.read_text().splitlines() if file.exists() else []):
            # A closed socket has no inode, and may seem to belong to root.
            if fields[1:3] == ends and fields[9] != "0":
                return int(fields[7])
    return None


class Server(ThreadingHTTPServer):
    """Answers GET with `files`, and POST with `actions`. One action runs at a time."""

    request_queue_size = CONNECTIONS_MAX

    def __init__(self, port: int, files: Mapping[str, bytes], actions: Mapping[str, Action]):
        super().__init__((HOST, port), Handler)
        self.files = files
        self.actions = actions
        self.turn = threading.Lock()
        self._connections = threading.Semaphore(CONNECTIONS_MAX)

    @property
    def address(self) -> str:
        """The address of the page."""
        return f"http://{HOST}:{self.server_port}/"

    def verify_request(self, request: Any, client_address: Any) -> bool:
        return self._connections.acquire(blocking=False)

    def process_request_thread(self, request: Any, client_address: Any) -> None:
        try:
            super().process_request_thread(request, client_address)
        finally:
            self._connections.release()


class Handler(BaseHTTPRequestHandler):
    """Answers one request."""

    server: Server
    timeout = 10

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # The reader has closed the page.
            super().handle()

    def do_GET(self) -> None:
        name = self.path.partition("?")[0].removeprefix("/") or "index.html"
        if refusal := self.refusal():
            self.send_error(HTTPStatus.FORBIDDEN, refusal)
        elif name not in self.server.files:
            self.send_error(HTTPStatus.NOT_FOUND)
        else:
            self.answer(TYPES[PurePosixPath(name).suffix], self.server.files[name])

    def do_POST(self) -> None:
        action = self.server.actions.get(self.path.removeprefix("/"))
        length = self.headers.get("Content-Length", "")
        if refusal := self.refusal():
            self.send_error(HTTPStatus.FORBIDDEN, refusal)
        elif action is None:
            self.send_error(HTTPStatus.NOT_FOUND)
        elif not length.isdecimal():
            self.send_error(HTTPStatus.LENGTH_REQUIRED)
        elif len(length) > 9 or int(length) > SCRIPT_BYTES_MAX:
            self.send_error(HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        else:
            body = self.rfile.read(int(length))
            with self.server.turn:
                answer = action(body)
            self.answer("application/json", json.dumps(answer).encode())

    def refusal(self) -> str:
        """Returns why the request is refused, or ""."""
        if not self.is_from_own_page():
            return f"Open {self.server.address} itself"
        if owner_of(self.client_address, self.connection.getsockname()) not in (0, os.geteuid()):
            return "This page belongs to another account; run ./tinykv play yourself"
        return ""

    def is_from_own_page(self) -> bool:
        """Returns false for requests of other sites, also if their name leads to loopback.

        The port may be any, because a container or SSH may forward it.
        """
        host = self.headers.get("Host", "")
        is_local = host.partition(":")[0] in (HOST, "localhost")
        is_embedded = self.path != "/" and self.headers.get("Sec-Fetch-Site") == "cross-site"
        origin = self.headers.get("Origin", f"http://{host}")
        return is_local and not is_embedded and origin == f"http://{host}"

    def answer(self, kind: str, body: bytes) -> None:
        """Sends a successful answer."""
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", f"{kind}; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", POLICY)
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        """Prints nothing, because the page shows all errors."""
