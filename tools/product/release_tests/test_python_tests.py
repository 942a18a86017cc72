"""Runs the tests of each released Python client, with its manual, on today's package."""

import os
import subprocess
import unittest

from product.clients import own_client
from product.python.tests.test_package import DEV, TEST_TOOLS
from tests.helpers import ScratchTest
from tinykv.workspace import here

# The tests of 1.0.1 are those of 1.0.0.
FOLDERS = {
    "ea0b741b": "tools/tests/python_client",
    "71fa1504": "tools/tests/python_client",
    "d11efada": "tools/product/python/tests",
    "119de00d": "tools/product/python/tests",
}

# These tests expect a wrong result, or the refusal of something that now works.
OUTDATED = [
    # Only puts obey limits.key_bytes, so a longer key can be read and locked.
    "asyncio_test.py::test_tasks_share_requests_and_get_their_own_answers",
    "calls_test.py::test_refusals_have_codes",
    "data_test.py::test_bad_input_is_refused_and_writes_nothing",
    "locks_test.py::test_a_failure_at_one_key_releases_the_others",
    # pack() now accepts a tuple as a part.
    "calls_test.py::test_tuple_keys_keep_their_order_and_their_format",
    # Release 1.1.0 refused these functions, or repeated them after they had ended their transaction
    # and returned. Both broke right programs of 1.0.0, so run() now only warns.
    "functions_test.py::test_a_conflict_is_retried_whatever_becomes_of_it",
    "functions_test.py::test_work_that_is_only_returned_is_refused",
]


@unittest.skipUnless(os.environ.get("TINYKV_OLD_TESTS"), "needs TINYKV_OLD_TESTS=1, and git")
class ReleasedTestsTest(ScratchTest):
    def test_they_pass_with_todays_package(self):
        libraries = [*own_client.NEWEST_LIBRARIES, *own_client.WEB_LIBRARIES, *TEST_TOOLS]
        python = own_client.installed(here(), f"{own_client.NAME}-old-tests", libraries)
        for release, tests in FOLDERS.items():
            with self.subTest(release):
                self.run_tests(python, release, tests)

    def run_tests(self, python, release, tests):
        folder = self.root / release
        folder.mkdir()
        files = subprocess.check_output(["git", "archive", release], cwd=here().root)
        subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)
        (folder / "build").symlink_to(here().build("release").parent)
        words = ["-q", "--tb=short", "-p", "no:cacheprovider", f"--rootdir={folder / tests}"]
        words += (f"--deselect={name}" for name in OUTDATED)
        done = subprocess.run(
            [python, "-m", "pytest", *words],
            cwd=folder / tests,
            env=os.environ | {"TINYKV_DEV": str(DEV)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=1800,
        )
        self.assertEqual(done.returncode, 0, done.stdout[-20_000:])
