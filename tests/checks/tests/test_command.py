"""Tests the list of checks, and how ./tinykv test and check-all choose from it."""

import contextlib
import io
import json
import re
import shlex
import unittest
from dataclasses import asdict
from unittest import mock

from tinykv import cli
from tinykv.console import UsageError
from tinykv.flags import Parser
from tinykv.workspace import here

from tests.checks import command, python_tests, table
from tests.checks.runner import Record, Runner
from tests.tools.helpers import ScratchTest

GROUPS = table.groups(1)
CHECKS = [*GROUPS["ci"], *GROUPS["long"]]

REPORT = """<testsuites><testsuite>
<testcase classname="a.A" name="passes" time="0" />
<testcase classname="a.A" name="fails"><failure message="short">on purpose</failure></testcase>
<testcase classname="" name="broken"><error message="short">no module</error></testcase>
<testcase classname="a.A" name="needs_a_tool"><skipped message="no tool" /></testcase>
<testcase classname="tests.tools.test_machine.A" name="x"><skipped message="no root" /></testcase>
</testsuite></testsuites>"""


class Parsed(Exception):
    """Ends a command after it has accepted its flags."""


class TableTest(unittest.TestCase):
    def test_names_differ_and_each_check_waits_only_for_earlier_ones(self) -> None:
        earlier = set()
        for check in CHECKS:
            self.assertNotIn(check.name, {*earlier, *GROUPS})
            self.assertLessEqual(set(check.after), earlier)
            earlier.add(check.name)

    def test_each_command_accepts_its_flags(self) -> None:
        parse = Parser.parse

        def parse_only(*arguments, **options):
            parse(*arguments, **options)
            raise Parsed

        self.enterContext(mock.patch.object(Parser, "parse", parse_only))
        for check in CHECKS:
            for words in re.findall(r"\./tinykv ([^;]+)", check.command):
                with self.subTest(words), self.assertRaises(Parsed):
                    cli.dispatch(here(), shlex.split(words))

    def test_each_python_test_that_ci_leaves_out_exists_and_has_a_long_check(self) -> None:
        commands = {check.name: check.command for check in GROUPS["long"]}
        for check, names in {**table.LONG_TESTS, "all-releases": table.MIDDLE_RELEASES}.items():
            for path, *inner in (name.split("::") for name in names):
                self.assertIn(path, commands[check])
                self.assertTrue((here().root / path).exists(), path)
                for name in inner:
                    self.assertRegex((here().root / path).read_text(), f"(class|def) {name}")

    def test_the_modules_that_may_skip_exist(self) -> None:
        for name in python_tests.MAY_SKIP:
            self.assertTrue((here().root / f"{name[:-1].replace('.', '/')}.py").exists(), name)

    def test_the_workflow_names_only_known_checks(self) -> None:
        text = (here().root / ".github/workflows/ci.yml").read_text()
        names = json.loads(re.findall(r"'(\[.*\])'", text)[0])
        self.assertGreater(len(command.chosen(names, GROUPS)), len(GROUPS["ci"]))


class ChoiceTest(ScratchTest):
    def test_a_check_brings_those_that_it_needs(self) -> None:
        names = [check.name for check in command.chosen(["tsan", "walk"], GROUPS)]
        self.assertEqual(names, ["servers", "build", "walk", "tsan"])
        self.assertRaisesRegex(UsageError, "mean 'tsan'", command.chosen, ["tsann"], GROUPS)

    def test_results_count_only_for_the_same_files_and_seed(self) -> None:
        def seed_of(seed: int | None = None, is_new: bool = False) -> int:
            return command.record_of(self.workspace, seed, is_new=is_new).seed

        self.file("a.cc", "old")
        saved = Record(command.record_of(self.workspace, None, is_new=False).tree, 7)
        self.file(f"build/checks/{Runner.RECORD}", json.dumps(asdict(saved)))
        self.assertEqual((seed_of(), seed_of(8)), (7, 8))
        self.assertNotEqual(seed_of(is_new=True), 7)
        self.file("a.cc", "new")
        self.assertNotEqual(seed_of(), 7)

    def test_all_is_the_quick_check_and_the_slow_ones_and_needs_no_further_tool(self) -> None:
        def checks_of(flag: str) -> dict[str, object]:
            with mock.patch.object(command, "run") as run:
                cli.dispatch(self.workspace, ["test", flag])
            return {check.name: check for check in run.call_args.args[1]}

        everything = checks_of("--all")
        self.assertEqual(everything.keys() - checks_of("--slow").keys(), {"quick"})
        self.assertEqual(everything["quick"].command, "./tinykv test")
        self.assertFalse(any(one.tools or "--strict" in one.command for one in everything.values()))

    def test_the_quick_checks_run_a_tenth_of_the_seeds(self) -> None:
        for count, quick in ((1, 1), (9, 1), (25, 2), (2000, 200)):
            self.assertEqual(len(command.first_seeds(range(1, count + 1))), quick)

    def test_a_strict_run_fails_a_skipped_test_unless_it_needs_root(self) -> None:
        report = self.file("report.xml", REPORT)
        with contextlib.redirect_stdout(io.StringIO()):
            lax, strict = (python_tests.cases_of(report, is_strict=on) for on in (False, True))
        self.assertEqual((str(lax), len(lax.skipped)), ("1 passed, 2 failed", 2))
        self.assertEqual([case.name for case in lax.failed], ["a.A.fails", "broken"])
        self.assertEqual(strict.failed[-1].message, "it was skipped: no tool")
        self.assertEqual(strict.skipped, ["tests.tools.test_machine.A.x: no root"])
