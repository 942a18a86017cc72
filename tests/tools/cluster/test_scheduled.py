"""Tests ./tinykv up, status and down for clusters with a scheduler, with fake_server.py."""

from __future__ import annotations

import os
import shutil
from pathlib import Path
from unittest import mock

from tinykv.cluster import address, group, scheduled, server
from tinykv.cluster.up import add_store
from tinykv.console import Failure, UsageError

from ..helpers import FAKE_SERVER, printed, python_program
from .test_commands import RunningTest


class ScheduledTest(RunningTest):
    stage = 3

    def setUp(self) -> None:
        super().setUp()
        self.program(scheduled.PROGRAM, python_program(FAKE_SERVER))
        self.client("echo '{\"regions\": 1}'\n" * 9)

    def client(self, script: str) -> None:
        self.file("build/release/bin/tinykv-ctl", f"#!/bin/sh\n{script}").chmod(0o755)

    def names(self) -> list[str]:
        return [member.name for member in self.members() if member.alive()]

    def flags(self, name: str) -> dict[str, str]:
        return group.pairs(self.member(name).flags)

    def add_store(self) -> str:
        return printed(add_store, self.workspace, self.server)

    def test_the_product_of_stage_4_gets_a_raw_port(self) -> None:
        (self.workspace.root / "database/raw").mkdir(parents=True)
        raw_port = group.nth(self.options.scheduler_listen, 2, "test")
        self.assertIn(f"TiKV's raw clients use {raw_port}\n", self.up(stage=4))
        self.assertEqual(self.flags("scheduler-1")[scheduled.RAW_PORT_FLAG], "1")
        self.assertNotIn(scheduled.RAW_PORT_FLAG, self.flags("store-1"))

    def test_up_ends_only_when_store_list_shows_the_copies(self) -> None:
        calls = self.file("calls")
        self.client(
            f"echo \"$*\" >> {calls}\n"
            "for store in 1 2 3; do\n"
            f"  echo \"{{\\\"regions\\\": $((store <= $(wc -l < {calls})))}}\"\n"
            "done\n"
        )
        self.assertIn("copying the regions: 3 copies", self.up())
        self.assertEqual(calls.read_text().count("--json store list\n"), 3)

    def test_up_says_so_if_it_cannot_ask_for_the_stores(self) -> None:
        self.client("echo 'the token is missing'; exit 3")
        self.assertIn("stage 3 is up", self.up())
        self.assertIn("store list: the token is missing", self.warnings.getvalue())

    def test_up_starts_a_scheduler_before_the_stores(self) -> None:
        text = self.up()
        self.assertEqual(self.names(), ["scheduler-1", "store-1", "store-2", "store-3"])
        self.assertIn("scheduler-1 leads", text)
        self.assertIn(f"scheduler-1  {self.options.scheduler_listen}  leader", text)
        second = group.nth(self.options.listen, 2, "test")
        self.assertRegex(text, rf"store-2      {second}  follower .* id 1002\n")
        self.assertIn(f"tinykv-ctl --address {self.options.listen},", text)
        self.assertIn("store list\n", text)
        self.assertIn("./tinykv up --add-store\n", text)
        self.assertEqual(
            self.flags("store-1")["--cluster.scheduler"], str(self.options.scheduler_listen)
        )
        code, text = self.status()
        self.assertEqual(code, 0)
        self.assertIn("stage 3 is serving\n", text)

    def test_three_schedulers_know_each_other_and_the_stores_know_them(self) -> None:
        self.up(schedulers=3, stores=1)
        names = ["scheduler-1", "scheduler-2", "scheduler-3", "store-1"]
        self.assertEqual(self.names(), names)
        stores = self.flags("scheduler-2")["--cluster.stores"]
        self.assertEqual([one.partition("=")[0] for one in stores.split(",")], ["1", "2", "3"])
        known = ",".join(one.partition("=")[2] for one in stores.split(","))
        self.assertEqual(self.flags("store-1")["--cluster.scheduler"], known)
        self.assertEqual(len(set(known.split(","))), 3)

    def test_a_restart_keeps_all_servers_and_their_data(self) -> None:
        self.up(schedulers=3)
        self.add_store()
        names = self.names()
        self.assertIn("--cluster.new", self.flags("scheduler-1"))
        self.assertEqual(self.down()[0], 0)
        self.assert_nothing_left()
        self.up()
        self.assertEqual(self.names(), names)
        self.assertNotIn("--cluster.new", self.flags("scheduler-1"))

    def test_up_completes_a_first_start_that_was_killed(self) -> None:
        left = self.root / "left"

        def copy_and_fail(*_: object) -> None:
            (self.data / "scheduler-1").mkdir()
            (self.data / "store-2").mkdir()
            shutil.copytree(self.data, left)
            raise Failure("killed")

        with mock.patch("tinykv.cluster.up.start", copy_and_fail):
            self.assert_up_fails("killed", schedulers=3, stores=2)
        shutil.copytree(left, self.data, dirs_exist_ok=True)
        self.up()
        self.assertEqual(len(self.names()), 5)
        self.assertIn(self.flags("scheduler-3")["--cluster.id"], (left / "first-start").read_text())
        self.assertFalse((self.data / "first-start").exists())

    def test_add_store_uses_the_settings_of_the_others(self) -> None:
        self.up()
        text = self.add_store()
        self.assertIn("store-4 is up", text)
        flags = self.flags("store-4")
        self.assertEqual(flags["--data"], str(self.data / "store-4"))
        self.assertEqual(flags["--listen"], str(group.nth(self.options.listen, 4, "test")))
        self.assertEqual(set(flags), set(self.flags("store-1")))
        self.assertIn("up already", self.up(stores=4))

    def test_tls_is_used_by_all_servers_until_down(self) -> None:
        self.assertIn(f"https://{self.options.status_listen}/", self.up(tls=True))
        self.add_store()
        authority = Path(self.flags("store-4")["--security.ca"])
        self.assertEqual(self.flags("scheduler-1")["--security.ca"], str(authority))
        self.assertEqual(self.status()[0], 0)
        self.assertIsNone(server.ask(self.options.status_listen))
        self.down()
        self.assertFalse(authority.exists())
        self.up()
        with self.assertRaisesRegex(Failure, "up without TLS"):
            self.up(tls=True)

    def test_each_new_cluster_has_another_id(self) -> None:
        self.up(schedulers=3, stores=1)
        first = self.flags("scheduler-1")["--cluster.id"]
        self.assertEqual(self.flags("scheduler-3")["--cluster.id"], first)
        self.down()
        shutil.rmtree(self.data)
        self.up(stores=1)
        self.assertNotEqual(self.flags("scheduler-1")["--cluster.id"], first)

    def test_a_store_that_joins_later_gets_the_id_of_the_cluster(self) -> None:
        self.up(schedulers=0, scheduler_listen=None, stores=1)
        first = self.flags("store-1")["--cluster.id"]
        self.down()
        self.up(schedulers=0, scheduler_listen=None, stores=2)
        self.assertEqual(self.flags("store-2")["--cluster.id"], first)

    def test_add_store_needs_a_running_cluster_with_a_scheduler(self) -> None:
        with self.assertRaisesRegex(Failure, "first run: ./tinykv up"):
            self.add_store()
        self.up(schedulers=0, scheduler_listen=None)
        with self.assertRaisesRegex(Failure, "stage 3 is up without a scheduler"):
            self.add_store()

    def test_if_a_new_store_does_not_start_the_others_keep_running(self) -> None:
        self.up()
        names = self.names()
        with mock.patch.dict(os.environ, {"FAKE_SERVER": "crash:4"}):
            with self.assertRaisesRegex(Failure, "store-4: stage3-server was killed"):
                self.add_store()
        self.assertEqual(self.names(), names)
        self.assertFalse((self.data / "store-4").exists())

    def test_if_a_store_does_not_start_the_scheduler_ends_too(self) -> None:
        with mock.patch.dict(os.environ, {"FAKE_SERVER": "crash:2"}):
            self.assert_up_fails("store-2: stage3-server was killed by SIGKILL")
        self.assertEqual(list(self.data.glob("*")), [])

    def test_up_restarts_a_dead_scheduler(self) -> None:
        self.up()
        names = self.names()
        self.kill_member("scheduler-1")
        self.kill_member("store-1")
        self.up()
        self.assertEqual(self.names(), names)

    def test_up_forgets_a_store_whose_data_was_deleted(self) -> None:
        self.up(stores=4)
        self.kill_member("store-2")
        shutil.rmtree(self.data / "store-2")
        self.up()
        self.assertIn("store-2 is left out", self.warnings.getvalue())
        self.assertEqual(self.names(), ["scheduler-1", "store-1", "store-3", "store-4"])
        self.add_store()
        self.assertIn("store-2", self.names())

    def test_a_store_that_was_removed_is_named(self) -> None:
        with mock.patch.dict(os.environ, {"FAKE_SERVER": "removed:3"}):
            text = self.up()
        self.assertRegex(text, "store-3  was removed from the cluster; end it with kill .*/store-3")
        self.assertEqual(self.status()[0], 0)

    def test_data_without_a_scheduler_needs_a_decision(self) -> None:
        self.up(schedulers=0, scheduler_listen=None)
        self.assertEqual(self.names(), ["store-1", "store-2", "store-3"])
        self.down()
        self.assert_up_fails(f"the cluster in {self.data} has no scheduler; .*--schedulers 0")
        self.up(schedulers=0, scheduler_listen=None)

    def test_the_number_of_servers_cannot_be_changed_by_up(self) -> None:
        self.up()
        with self.assertRaisesRegex(Failure, "up with --schedulers 1, not 3"):
            self.up(schedulers=3)
        self.down()
        self.assert_up_fails(r"has 1 scheduler\(s\), not 3; docs/operate/running.md", schedulers=3)
        self.assert_up_fails("there are 3 stores in", UsageError, stores=2)
        self.assert_up_fails(
            "remove --schedulers 0", UsageError, schedulers=0, scheduler_listen=None
        )

    def test_impossible_numbers_are_refused(self) -> None:
        self.assert_up_fails("must be 1, or 3", UsageError, schedulers=2)
        self.assert_up_fails("this cluster has no scheduler", UsageError, schedulers=0)
        self.assert_up_fails(
            "stage 2 has no scheduler; add --stage 3", UsageError, stage=2, schedulers=1
        )

    def test_a_store_on_all_interfaces_has_an_address(self) -> None:
        everywhere = address.Address("0.0.0.0", self.options.listen.port)
        self.up(listen=everywhere, stores=1)
        self.assertEqual(self.flags("store-1")["--cluster.address"], str(everywhere.reachable))

    def test_a_configuration_must_not_name_the_scheduler(self) -> None:
        config: Path = self.file("a.toml", '[cluster]\nscheduler = "10.0.0.1:2379"\n')
        self.assert_up_fails("remove cluster.scheduler", UsageError, config=config)
