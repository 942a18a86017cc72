"""Tests the search for free ports."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from tinykv import ports

# Prints three free ports, and searches them from the port in its argument.
OTHER_PROCESS = """
import os, sys
from tinykv import ports
os.getpid = lambda: 0
ports._tried = ports.PORTS.index(int(sys.argv[1]))
first = ports.free_ports(3)
print(*range(first, first + 3))
"""


class PortsTest(unittest.TestCase):
    def test_no_port_is_returned_twice(self) -> None:
        counts = [1, 3, 6] * 60
        found = [(ports.free_ports(count), count) for count in counts]
        used = {port for first, count in found for port in range(first, first + count)}
        self.assertEqual(len(used), sum(counts))

    def test_another_process_gets_other_ports_although_no_server_listens_yet(self) -> None:
        first = ports.free_ports(3)
        for start in range(first, first + 3):
            words = [sys.executable, "-c", OTHER_PROCESS, str(start)]
            found = subprocess.check_output(words, cwd=Path(ports.__file__).parents[1]).split()
            self.assertEqual(set(map(int, found)) & set(range(first, first + 3)), set())

    def test_the_number_of_open_files_is_bounded(self) -> None:
        before = len(os.listdir("/proc/self/fd"))
        for _ in range(ports.RESERVED_MAX):
            ports.free_ports(3)
        self.assertLessEqual(len(os.listdir("/proc/self/fd")), before + ports.RESERVED_MAX)

    def test_a_used_port_is_not_free(self) -> None:
        port = ports.free_ports(1)
        self.assertTrue(ports.is_free(port))
        with socket.socket() as server:
            server.bind((ports.HOST, port))
            self.assertFalse(ports.is_free(port))
