"""Tests the server of the playground and its limits, with stand-ins for the core."""

import http.client
import json
import os
import socket
import threading
from unittest import mock

from tinykv.console import Failure, UsageError
from tinykv.play import command, opening
from tinykv.play.core import TARGET, Core
from tinykv.play.server import SCRIPT_BYTES_MAX, Server, owner_of
from tinykv.workspace import here

from ..helpers import ScratchTest


class ServerTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.server = Server(0, {"index.html": b"page"}, {"frame": lambda body: {"n": len(body)}})
        self.addCleanup(self.server.server_close)
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.shutdown)

    def ask(self, path: str, body: bytes | None = None, **headers: str) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.server.server_port)
        self.addCleanup(connection.close)
        fields = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request("GET" if body is None else "POST", path, body, fields)
        answer = connection.getresponse()
        return answer.status, answer.read()

    def test_listens_only_on_loopback(self) -> None:
        self.assertEqual(self.server.socket.getsockname()[0], "127.0.0.1")

    def test_serves_only_its_own_files(self) -> None:
        self.assertEqual(self.ask("/?group=3"), (200, b"page"))
        self.assertEqual(self.ask("/../core.py")[0], 404)
        self.assertEqual(self.ask("/other", b"")[0], 404)

    def test_passes_a_script_on(self) -> None:
        self.assertEqual(json.loads(self.ask("/frame", b"group 3")[1]), {"n": 7})

    def test_refuses_other_sites(self) -> None:
        self.assertEqual(self.ask("/", Host="other.example")[0], 403)
        self.assertEqual(self.ask("/frame", b"", Origin="http://other.example")[0], 403)
        self.assertEqual(self.ask("/index.html", Sec_Fetch_Site="cross-site")[0], 403)

    def test_refuses_other_accounts(self) -> None:
        with mock.patch("tinykv.play.server.owner_of", return_value=os.geteuid() + 1):
            self.assertEqual(self.ask("/")[0], 403)
            self.assertIn(b"another account", self.ask("/frame", b"")[1])

    def test_a_closed_socket_has_no_owner(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            with socket.create_connection(listener.getsockname()) as client:
                ends = client.getsockname(), listener.getsockname()
                self.assertEqual(owner_of(*ends), os.geteuid())
            self.assertIsNone(owner_of(*ends))

    def test_refuses_wrong_sizes(self) -> None:
        self.assertEqual(self.ask("/frame", b"", Content_Length=str(SCRIPT_BYTES_MAX + 1))[0], 413)
        self.assertEqual(self.ask("/frame", b"", Content_Length="-1")[0], 411)

    def test_a_port_that_is_taken_is_named(self) -> None:
        with self.assertRaisesRegex(Failure, "choose another --port"):
            command.listening(self.server.server_port, {}, {})


class CoreTest(ScratchTest):
    def core(self, commands: str) -> Core:
        """Returns a core that reads its script, begins line 2, and runs these commands."""
        text = f"#!/bin/sh\ncat >/dev/null\nprintf '\\0361\\nold\\0362\\nnew' >&2\n{commands}\n"
        self.file(f"build/release/bin/{TARGET}", text).chmod(0o755)
        return Core(self.workspace, "release")

    def test_a_frame_has_the_output_of_the_last_line(self) -> None:
        frame = self.core("echo '{\"lines\": 2}'").frame(b"")
        self.assertEqual(frame, {"lines": 2, "printed": "new"})

    def test_the_end_of_the_process_is_a_failure_of_its_line(self) -> None:
        cases = {"kill -SEGV $$": "Segmentation", "exit 0": "status 0", "exec yes >&2": "16 MiB"}
        for commands, reason in cases.items():
            frame = self.core(commands).frame(b"")
            self.assertEqual(frame["lines"], 2)
            self.assertIn(reason, frame["failure"]["sentence"])

    def test_an_endless_loop_ends(self) -> None:
        self.assertLess(self.core("while :; do :; done").run("frame", seconds=1).status, 0)


class OpeningTest(ScratchTest):
    def test_finds_a_script_by_its_name(self) -> None:
        self.assertIn("group 5", opening.text_of(here(), "figure-8"))
        with self.assertRaisesRegex(UsageError, "did you mean 'figure-8'"):
            opening.text_of(here(), "figure8")

    def test_refuses_a_large_file(self) -> None:
        with self.assertRaisesRegex(Failure, "too large"):
            opening.text_of(here(), str(self.file("large.txt", "#" * (SCRIPT_BYTES_MAX + 1))))
