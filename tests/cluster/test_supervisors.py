"""Starts and watches servers as systemd, Docker and Kubernetes do."""

import contextlib
import select
import shutil
import signal
import socket
import socketserver
import subprocess
import threading
import time
import urllib.error

from tests import harness

from .cluster import SECONDS_MAX, ClusterTest


def ask(server, path):
    try:
        return 200, server.page(path)
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()
    except OSError:
        return 0, ""


class SupervisorTest(ClusterTest):
    has_faults = False

    def add_schedulers(self, count):
        """Adds schedulers that have new disks, and all their settings in the environment."""
        for number in range(count):
            self.schedulers.append(self.cluster.add_server(f"pod-{number}", "tinyscheduler-server"))
        for member in self.schedulers:
            (member.data / "lost+found").mkdir(parents=True)
            member.flags = []
            member.env = {
                "TINYKV_DATA": str(member.data),
                "TINYKV_LISTEN": member.address,
                "TINYKV_STATUS_LISTEN": str(member.status),
                "TINYKV_CLUSTER_ADDRESS": member.address,
                "TINYKV_CLUSTER_STORES": harness.member_flags(1, self.schedulers)[-1],
                "TINYKV_CLUSTER_BOOTSTRAP": "true",
                "TINYKV_CLUSTER_ID": "7",
                "TINYKV_MEMORY_BYTES": "",
                "TINYKV_SCHEDULER_PORT": "tcp://set-by-kubernetes",
            }
        return self.schedulers

    def wait_for_readiness(self, code, *servers):
        self.wait_until(lambda: all(ask(server, "/readyz")[0] == code for server in servers))

    def assert_waits(self, server, reason):
        self.wait_until(lambda: reason in ask(server, "/status")[1])
        self.assertEqual(ask(server, "/livez"), (200, "ok\n"))
        self.assertEqual(ask(server, "/readyz"), (503, "not ready\n"))

    def act_as_systemd(self, server):
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind("")  # Linux chooses a name.
        systemd.settimeout(SECONDS_MAX)
        server.env["NOTIFY_SOCKET"] = "@" + systemd.getsockname()[1:].decode()
        return systemd

    def test_three_schedulers_keep_their_settings_through_lost_disks(self):
        first, second, third = self.add_schedulers(3)
        store = self.cluster.add_store()
        for server in first, second, store:
            server.spawn()
        self.assert_waits(first, "waits for the others")
        self.assert_waits(store, "waits for the scheduler")
        doctor = ("--address", first.address, "--deadline", "2s", "doctor")
        self.wait_until(lambda: self.ctl(*doctor).stdout.count("to do: start it. ") == 1)
        self.assertIn("member 3 of the scheduler does not work", self.last.stdout)
        self.assertIn("to do: start all schedulers", self.last.stdout)
        self.assertNotIn("aside", self.last.stdout)
        third.spawn()
        self.wait_for_readiness(200, *self.cluster.servers)
        self.insist("put", "a", "1")

        for member in self.schedulers:
            before = self.timestamp()
            member.lose()
            member.spawn()
            self.wait_for_readiness(200, member)
            self.assertIn("gets that of the others", member.log())
            self.assertGreater(self.timestamp(), before)
        self.assertEqual(self.insist("get", "a"), "1\n")

        first.lose()
        second.lose()
        first.spawn()
        second.spawn()
        self.assert_waits(second, "has no data either")
        self.wait_for_readiness(503, third, store)
        second.stop()

        third.lose()  # The manual says to rebuild from three empty directories.
        second.spawn()
        third.spawn()
        self.insist("recover", "scheduler", typed="yes\n")
        self.wait_for_readiness(200, *self.cluster.servers)
        self.assertEqual(self.insist("get", "a"), "1\n")
        self.assertGreater(self.timestamp(), before)

    def test_the_doctor_guides_the_replacement_of_a_scheduler(self):
        first, _, third = self.add_schedulers(3)
        self.cluster.add_store()
        for server in self.cluster.servers:
            server.spawn()
        self.wait_for_readiness(200, *self.cluster.servers)
        third.lose()
        self.wait_for_doctor("If its data is lost, move its directory aside, and start it again")
        self.insist("--address", first.address, "region", "remove-peer", 1, 3)
        self.wait_for_doctor("note:    the scheduler has two members")
        self.assertNotIn(third.address, self.insist("scheduler", "members"))
        first.kill()
        members = ("--deadline", "2s", "scheduler", "members")
        self.wait_until(lambda: "no member leads" in self.ctl(*members).stderr)

    def test_a_scheduler_from_an_old_copy_rejoins_as_the_doctor_says(self):
        schedulers = self.add_schedulers(3)
        for one in schedulers:  # A new leader would bring the member up to date.
            one.flags += ["--raft.election-ticks", "50"]
        self.cluster.add_store()
        for server in self.cluster.servers:
            server.spawn()
        self.wait_for_readiness(200, *self.cluster.servers)
        leads = [one.json("/status")["scheduler"]["leads"] for one in schedulers]
        follower = schedulers[leads.index(False)]
        follower.copy()
        self.wait_for_check_ins()
        follower.start_from_copy()
        self.wait_for_doctor(f"member {leads.index(False) + 1} of the scheduler lags behind")
        self.wait_for_doctor("from an old copy, move its directory aside, and start it again")
        follower.lose()
        follower.start()
        self.wait_for_readiness(200, follower)
        self.insist("scheduler", "config", "replicas", 1)
        self.insist("doctor")

    def test_a_single_scheduler_is_not_ready_after_a_lost_disk(self):
        (scheduler,) = self.add_schedulers(1)
        scheduler.start()
        store = self.add_store()
        self.insist("put", "a", "1")
        self.wait_for_readiness(200, scheduler, store)
        self.wait_for_check_ins()
        scheduler.lose()
        scheduler.start()
        self.wait_until(lambda: "cannot report to the scheduler" in store.page("/status"))
        self.wait_for_doctor("the scheduler does not know these stores")
        self.assertIn("recover scheduler", self.last.stdout)
        self.assertNotIn("start a store", self.last.stdout)
        self.wait_for_readiness(503, scheduler, store)
        self.insist("recover", "scheduler", typed="yes\n")
        self.wait_for_readiness(200, scheduler, store)
        self.assertEqual(self.insist("get", "a"), "1\n")

    def test_a_store_checks_in_if_connections_take_long_to_open(self):
        (scheduler,) = self.add_schedulers(1)

        class Distant(socketserver.BaseRequestHandler):
            def handle(self):
                time.sleep(0.3)  # like the round trips of TLS between continents
                with contextlib.suppress(OSError), socket.create_connection(target) as far:
                    other = {far: self.request, self.request: far}
                    while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                        other[source].sendall(data)

        target = tuple(scheduler.address.split(":"))
        proxy = self.enterContext(socketserver.ThreadingTCPServer((target[0], 0), Distant))
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        scheduler.address = f"{target[0]}:{proxy.server_address[1]}"
        scheduler.env["TINYKV_CLUSTER_ADDRESS"] = scheduler.address
        scheduler.env["TINYKV_CLUSTER_STORES"] = f"1={scheduler.address}"
        scheduler.start()
        self.wait_for_readiness(200, self.add_store())
        self.assertEqual(self.stores[0].report()["error"], "")

    def test_systemd_hears_of_a_start_only_if_the_server_has_its_port(self):
        self.add_schedulers(1)  # It never starts.
        store = self.cluster.add_store()
        systemd = self.act_as_systemd(store)
        host, port = store.address.split(":")
        with socket.create_server((host, int(port))):
            store.spawn()
            self.assertEqual(store.process.wait(SECONDS_MAX), 1)
        store.spawn()
        for _ in range(2):
            self.assertIn(b"opens its data", systemd.recv(4096))
        self.assertIn(b"READY=1\nSTATUS=a new store waits", systemd.recv(4096))

    def test_a_server_waits_for_its_address(self):
        if not shutil.which("ip") or subprocess.run(["unshare", "-rn", "true"]).returncode:
            self.skipTest("needs iproute2, and a network namespace")
        (scheduler,) = self.add_schedulers(1)
        scheduler.env |= {"TINYKV_LISTEN": "192.0.2.1:2379", "TINYKV_INSECURE": "true"}
        # The address comes at the end of the input, in a network that only this server has.
        script = """ip link set lo up; exec 3<&0
            (read line <&3; ip address add 192.0.2.1 dev lo) & exec "$0" """
        scheduler.flags = ["-rn", "sh", "-c", script, scheduler.program]
        scheduler.program = "unshare"
        scheduler.spawn(stdin=subprocess.PIPE)
        with scheduler.process.stdin:
            self.wait_until(lambda: "waits for its address" in scheduler.log())
        self.wait_until(lambda: "\n192.0.2.1:2379\n" in scheduler.log())
        scheduler.process.send_signal(signal.SIGTERM)
        self.assertEqual(scheduler.process.wait(SECONDS_MAX), 0)

    def test_a_variable_overrides_the_file_and_a_flag_overrides_both(self):
        server = self.standalone("alone")
        settings = self.file("settings.toml", 'memory_bytes = "300MiB"\n')
        for variables, flags, mebibytes in [
            ({"TINYKV_CONFIG": str(settings), "TINYKV_MEMORY_BYTE": "1"}, [], 300),
            ({"TINYKV_MEMORY_BYTES": "400MiB\r"}, [], 400),
            ({}, ["--memory-bytes", "500MiB"], 500),
        ]:
            server.env |= variables
            server.flags += flags
            server.start()
            self.assertEqual(server.report()["memory_bytes"], mebibytes << 20)
            server.kill()
        self.assertIn("misspelled setting name=TINYKV_MEMORY_BYTE\n", server.log())
        server.env["TINYKV_RAFT_LEASE"] = "perhaps"
        server.spawn()
        self.assertEqual(server.process.wait(SECONDS_MAX), 2)
        self.assertIn("TINYKV_RAFT_LEASE: ", server.log())
