"""Runs the tests of the last released Python client, with its manual, on today's package."""

import os
import subprocess
import unittest

from tests.clients import own_client
from clients.python.tests.test_package import DEV, TEST_TOOLS
from tests.tools.helpers import ScratchTest
from tinykv.workspace import here

RELEASE = "119de00d"
TESTS = "tools/product/python/tests"  # in that release

# These tests expect a behaviour that the changelog's upgrade steps have ended.
OUTDATED = [
    # They rely on snapshot isolation as the default, or on the text of an error.
    "calls_test.py::test_delete_range_includes_keys_that_the_snapshot_lacks",
    "serializable_test.py::test_a_scan_ends_with_its_transaction",
    "serializable_test.py::test_nothing_is_committed_without_the_check",
    # They delete a range without an end.
    "calls_test.py::test_each_order_of_two_calls_on_one_key",
    "calls_test.py::test_each_call_gives_up_while_the_stores_hang",
    # Their functions leave work unfinished.
    "functions_test.py::test_work_that_may_need_the_transaction_commits_with_a_warning",
    # Their functions commit another transaction in several attempts.
    "locks_test.py::test_run_ends_after_its_timeout_and_leaves_foreign_conflicts_alone",
    "overload_test.py::test_a_transaction_goes_on_without_a_reservation_that_the_store_refuses",
    "reservations_test.py::test_a_function_that_outlasts_any_reservation_makes_none",
    "reservations_test.py::test_reservations_end_if_each_conflict_is_at_another_key",
    "reservations_test.py::test_locks_shows_a_reservation_and_its_waiter",
    "serializable_test.py::test_a_slow_transaction_does_not_starve",
    "serializable_test.py::test_a_conflict_inside_the_function_leads_to_a_reservation",
]


@unittest.skipUnless(os.environ.get("TINYKV_OLD_TESTS"), "needs TINYKV_OLD_TESTS=1, and git")
class ReleasedTestsTest(ScratchTest):
    def test_they_pass_with_todays_package(self):
        libraries = [*own_client.NEWEST_LIBRARIES, *own_client.WEB_LIBRARIES, *TEST_TOOLS]
        python = own_client.installed(here(), f"{own_client.NAME}-old-tests", libraries)
        folder = self.root / RELEASE
        folder.mkdir()
        files = subprocess.check_output(["git", "archive", RELEASE], cwd=here().root)
        subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)
        (folder / "build").symlink_to(here().build("release").parent)
        words = ["-q", "--tb=short", "-p", "no:cacheprovider", f"--rootdir={folder / TESTS}"]
        words += (f"--deselect={name}" for name in OUTDATED)
        done = subprocess.run(
            [python, "-m", "pytest", *words],
            cwd=folder / TESTS,
            env=os.environ | {"TINYKV_DEV": str(DEV)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=1800,
        )
        self.assertEqual(done.returncode, 0, done.stdout[-20_000:])
