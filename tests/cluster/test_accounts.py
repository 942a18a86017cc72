"""Follows "Accounts of the same machine" in docs/operate/security.md."""

import http.client
import os
import shutil
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests import harness

from .cluster import BIN, ClusterTest

OTHER_USER = 65534
REFUSAL = "admits only its own user"


def page_for_other_user(server: harness.Server, path: str) -> tuple[int, str]:
    """Returns the status and the text of a page, as another account gets it."""
    os.seteuid(OTHER_USER)
    try:
        end = socket.socket()  # It belongs to the user who has created it.
    finally:
        os.seteuid(0)
    with end:
        end.connect((server.status.host, server.status.port))
        connection = http.client.HTTPConnection(str(server.status))
        connection.sock = end
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


@unittest.skipUnless(os.geteuid() == 0, "only root can act as another user")
class AccountsTest(ClusterTest):
    has_faults = False

    def setUp(self) -> None:
        super().setUp()
        self.public = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.public.chmod(0o755)
        self.copy = shutil.copy(BIN / harness.CTL, self.public)
        if "tinykv-ctl" not in self.as_other_user("--version").stdout:
            self.skipTest("another user cannot load the libraries of tinykv-ctl")

    def as_other_user(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.copy, "--deadline=30s", *words],
            user=OTHER_USER,
            group=OTHER_USER,
            extra_groups=[],
            cwd=self.public,
            capture_output=True,
            text=True,
            check=False,
        )

    def test_another_account_needs_credentials_on_every_port(self) -> None:
        secret = self.public / "secret"
        secret.write_text("0123456789abcdef")
        secret.chmod(0o600)
        os.chown(secret, OTHER_USER, OTHER_USER)
        flags = ["--security.secret-file", str(secret)]
        self.begin(stores=1, flags=[*flags, "--scheduler.raw-port-offset=1"], store_flags=flags)
        store = self.stores[0]
        for address in (store.address, self.scheduler.address, self.scheduler.raw_address):
            self.assertIn(REFUSAL, self.as_other_user("--address", address, "get", "a").stderr)
        for server in (store, self.scheduler):
            for path in ("/", "/status", "/metrics"):
                status, text = page_for_other_user(server, path)
                self.assertEqual((status, REFUSAL in text), (403, True))
            self.assertEqual(page_for_other_user(server, "/livez"), (200, "ok\n"))
        words = ["--address", store.address, "--token-file", str(secret), "get", "a"]
        self.assertEqual(self.as_other_user(*words).stdout, "1\n")

    def test_the_operator_can_admit_all_accounts(self) -> None:
        users = self.file("users", "anonymous read\n")
        for name, flag in (("granted", f"--security.users-file={users}"), ("open", "--insecure")):
            server = self.cluster.add_server(name, "stage1-server")
            server.flags.append(flag)
            server.start()
            done = self.as_other_user("--address", server.address, "scan")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(page_for_other_user(server, "/status")[0], 200)
