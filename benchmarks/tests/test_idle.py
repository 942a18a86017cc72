"""Tests ./tinykv bench idle without real stores."""

from __future__ import annotations

import contextlib
import io
from pathlib import Path
from unittest import mock

from benchmarks import idle
from tests.harness import Server
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure


def status(led: int, without_leader: int = 0) -> dict:
    """Returns the answer of a store with five regions to GET /status."""
    return {"store": {"regions": 5, "regions_led": led, "regions_without_leader": without_leader}}


class IdleTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def test_a_failover_lasts_until_the_remaining_stores_lead_all_regions(self) -> None:
        stores = idle.Stores(Path("programs"), self.root, contextlib.ExitStack())
        children = [mock.Mock() for _ in range(3)]
        for child in children:
            stores.add_store().process = child
        answers = [
            *(status(1), status(4), status(0)),
            *(status(1), status(0)),  # Both still follow the dead store.
            *(status(5), {}),
            *(status(5), status(0, without_leader=2)),
            *(status(3), status(2)),
        ]
        with mock.patch.object(Server, "report", side_effect=answers) as ask:
            stores.kill_leader(5)
        self.assertEqual(ask.call_count, len(answers))
        self.assertEqual([child.kill.called for child in children], [False, True, False])

    def test_the_memory_of_a_store_with_one_region_does_not_count(self) -> None:
        stores = mock.Mock()
        stores.usage.side_effect = [(0.01, 20_000_000), (0.05, 23_000_000)]
        stores.kill_leader.return_value, stores.restart.return_value = 3.5, 4.0
        rows = idle.measure(stores, self.program("splits", "#!/bin/sh\n"), 101, 1)
        self.assertEqual([row.value for row in rows], [0.05, 30, 3.5, 4.0])
        self.assertEqual([str(row).split()[-1] for row in rows], ["met", "MISSED", "MISSED", "met"])

    def test_a_failed_split_ends_the_benchmark(self) -> None:
        stores = mock.Mock()
        stores.usage.return_value = (0.01, 1)
        with self.assertRaisesRegex(Failure, "cannot be split"):
            idle.measure(stores, self.program("fails", "#!/bin/sh\nexit 1\n"), 10, 1)
