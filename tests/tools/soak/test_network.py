"""Tests the networks of ./tinykv soak with real sockets."""

from __future__ import annotations

import gc
import os
import socket
import subprocess
import sys
import threading
import unittest
import warnings

from tinykv.cluster.address import Address
from tinykv.soak import namespaces
from tinykv.soak.namespaces import Namespaces
from tinykv.soak.network import CLIENT
from tinykv.soak.proxies import Proxies

# The time limit for each step. A test that expects silence waits for a shorter time.
PATIENCE_SECONDS = 30.0
SILENCE_SECONDS = 0.3


def connect(where: Address, seconds: float = PATIENCE_SECONDS) -> socket.socket:
    """Returns a connection with a time limit for its calls."""
    return socket.create_connection((where.host, where.port), timeout=seconds)


class ProxyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.network = Proxies([1, 2])
        self.addCleanup(self.network.close)
        place = ("127.0.0.1", self.network.listen(2).port)
        self.listener = self.enterContext(socket.create_server(place))
        self.listener.settimeout(PATIENCE_SECONDS)

    def accept(self) -> socket.socket:
        far = self.enterContext(self.listener.accept()[0])
        far.settimeout(PATIENCE_SECONDS)
        return far

    def pair(self, host: int = 1) -> tuple[socket.socket, socket.socket]:
        """Returns both ends of a connection from a host to store 2."""
        return self.enterContext(connect(self.network.seen_from(host, 2))), self.accept()

    def assert_silent(self, end: socket.socket) -> None:
        end.settimeout(SILENCE_SECONDS)
        with self.assertRaises(TimeoutError):
            end.recv(1)
        end.settimeout(PATIENCE_SECONDS)

    def test_bytes_go_both_ways(self) -> None:
        near, far = self.pair()
        near.sendall(b"ask")
        self.assertEqual(far.recv(10), b"ask")
        far.sendall(b"answer")
        self.assertEqual(near.recv(10), b"answer")

    def test_a_cut_holds_back_one_direction_until_it_heals(self) -> None:
        near, far = self.pair()
        self.network.cut(1, 2)
        near.sendall(b"ask")
        far.sendall(b"answer")
        self.assertEqual(near.recv(10), b"answer")
        self.assert_silent(far)
        self.network.heal()
        self.assertEqual(far.recv(10), b"ask")

    def test_an_isolated_store_neither_sends_nor_receives(self) -> None:
        near, far = self.pair()
        self.network.isolate(2)
        near.sendall(b"ask")
        far.sendall(b"answer")
        self.assert_silent(near)
        self.assert_silent(far)
        self.network.heal()
        self.assertEqual(far.recv(10), b"ask")
        self.assertEqual(near.recv(10), b"answer")

    def test_a_new_connection_waits_for_the_end_of_a_cut(self) -> None:
        self.network.isolate(2)
        near = self.enterContext(connect(self.network.seen_from(CLIENT, 2)))
        near.sendall(b"ask")
        self.listener.settimeout(SILENCE_SECONDS)
        with self.assertRaises(TimeoutError):
            self.listener.accept()
        self.listener.settimeout(PATIENCE_SECONDS)
        self.network.heal()
        self.assertEqual(self.accept().recv(10), b"ask")

    def test_the_end_of_a_connection_is_forwarded(self) -> None:
        near, far = self.pair()
        far.close()
        self.assertEqual(near.recv(10), b"")

    def test_closing_leaves_nothing_of_a_connection_that_has_just_arrived(self) -> None:
        gc.collect()  # The leaks of other tests do not count.
        with warnings.catch_warnings(record=True, action="always") as leaks:
            for _ in range(50):
                network = Proxies([1, 2])
                with connect(network.seen_from(1, 2)):
                    network.close()
            del network
            gc.collect()
        self.assertEqual([str(leak.message) for leak in leaks], [])

    def test_connections_to_a_dead_store_are_closed(self) -> None:
        near = self.enterContext(connect(self.network.seen_from(2, 1)))
        self.assertEqual(near.recv(10), b"")

    def test_other_connections_are_not_affected(self) -> None:
        self.network.cut(1, 2)
        near, far = self.pair(CLIENT)
        near.sendall(b"ask")
        self.assertEqual(far.recv(10), b"ask")

    def test_close_frees_the_ports(self) -> None:
        network = Proxies([1, 2])
        place = network.seen_from(CLIENT, 1)
        with connect(place):
            network.close()
        with self.assertRaises(ConnectionRefusedError):
            connect(place)
        self.assertNotIn(network._thread, threading.enumerate())


# This program sends back all data that it receives.
ECHO = """
import socket, sys
listener = socket.create_server((sys.argv[1], int(sys.argv[2])))
print("listens", flush=True)
while True:
    end, _ = listener.accept()
    while data := end.recv(100):
        end.sendall(data)
"""


@unittest.skipUnless(namespaces.allowed(), "network namespaces need root and iproute2")
class NamespacesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.network = Namespaces([1, 2], os.getpid())
        self.addCleanup(self.network.close)

    def serve(self, store: int) -> None:
        """Starts an echo server at the address of a store."""
        place = self.network.listen(store)
        words = [sys.executable, "-c", ECHO, place.host, str(place.port)]
        child = subprocess.Popen([*self.network.prefix(store), *words], stdout=subprocess.PIPE)
        assert child.stdout is not None
        self.addCleanup(child.stdout.close)
        self.addCleanup(child.wait)
        self.addCleanup(child.kill)
        self.assertEqual(child.stdout.readline(), b"listens\n")

    def echo(self, seconds: float = PATIENCE_SECONDS) -> bytes:
        """Returns the answer of store 1 over a new connection."""
        with connect(self.network.seen_from(CLIENT, 1), seconds) as end:
            end.sendall(b"x")
            return end.recv(1)

    def test_a_store_is_reachable_unless_it_is_isolated(self) -> None:
        self.serve(1)
        self.assertEqual(self.echo(), b"x")
        self.network.isolate(1)
        with self.assertRaises(OSError):
            self.echo(SILENCE_SECONDS)
        self.network.heal()
        self.assertEqual(self.echo(), b"x")

    def test_a_cut_loses_what_one_sends_to_the_other(self) -> None:
        self.serve(1)
        self.network.cut(1, CLIENT)  # Cuts only the answers.
        with self.assertRaises(OSError):
            self.echo(SILENCE_SECONDS)
        self.network.heal()
        self.network.cut(1, 2)
        self.assertEqual(self.echo(), b"x")

    def test_close_removes_everything(self) -> None:
        self.network.cut(1, 2)
        self.network.isolate(2)
        self.network.close()
        tag = namespaces.tag(os.getpid())
        self.assertNotIn(f"{tag}-", namespaces.ip("netns", "list"))
        self.assertNotIn(tag, namespaces.ip("-o", "link"))
