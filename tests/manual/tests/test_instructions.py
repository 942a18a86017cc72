"""Tests ./tinykv check-manual, without creating a root."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from tests.checks import table
from tests.manual import command, host, pages
from tests.manual.check import Check, Scenario, Skipped
from tests.manual.pages import Block, Command
from tests.manual.scenarios import LEFT_OUT, PAGES, SCENARIOS
from tinykv.console import Failure, UsageError
from tinykv.flags import Parser
from tinykv.workspace import here


def forgotten(page):
    blocks = [*LEFT_OUT, *(block for scenario in SCENARIOS for block in scenario.blocks)]
    known = [found for block in blocks if block.page == page for found in block.found()]
    return [found[1] for found in Block(page).found() if found not in known]


class CoverageTest(unittest.TestCase):
    def test_each_block_is_run_or_left_out_with_a_reason(self):
        for page in PAGES:
            self.assertTrue(Block(page).commands(), page)
            self.assertEqual(forgotten(page), [], f"{page}: see tests/manual/scenarios.py")
        self.assertTrue(all(LEFT_OUT.values()))

    def test_a_new_block_is_noticed(self):
        for language, line in (("sh", "new"), ("", "new"), ("zsh", "new"), ("text", "$ new")):
            text = f"{pages.text_of('README.md')}\n  ```{language}\n  {line}\n  ```\n"
            with mock.patch.object(pages, "text_of", return_value=text):
                self.assertEqual(forgotten("README.md"), [f"{line}\n"])

    def test_each_scenario_is_in_a_long_check(self):
        jobs = [(names.split(), debian) for debian, all_ in table.MANUAL.items() for names in all_]
        runs = [run for names, debian in jobs for run in command.chosen(names, debian)]
        self.assertCountEqual(runs, command.chosen([one.name for one in SCENARIOS], None))


class PagesTest(unittest.TestCase):
    def test_a_command_may_have_several_lines(self):
        texts = ["a  # it's first", "for x in y; do\n  b\ndone", "c \\\n  d", "cat <<E\n\n# e\nE"]
        found = pages.commands_in("sh", "\n\n# a comment\n".join(texts))
        self.assertEqual(found, [Command(text) for text in texts])
        self.assertRaises(Failure, pages.commands_in, "sh", "for x in y; do\n")

    def test_a_prompt_separates_commands_from_their_output(self):
        found = pages.commands_in("console", "$ a\n$ b\n1\ntxn> c\n2\n")
        self.assertEqual(found, [Command("a", ""), Command("b", "1\n"), Command("txn> c", "2\n")])

    def test_times_may_differ_but_values_may_not(self):
        shown = "…\nat 11:54:00.176, 13.9 ms\nann\t90\n"
        self.assertTrue(pages.matches(shown, "a\nb\nat 01:02:03.004, 7 ms\r\nann\t90"))
        for rest in ("ann\t91", "", "ann\t90\nbob\t1"):
            self.assertFalse(pages.matches(shown, f"at 01:02:03.004, 7 ms\n{rest}"), rest)


class FolderTest(unittest.TestCase):
    def setUp(self):
        self.parent = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="a b")))

    def test_ctrl_c_deletes_a_folder_but_not_the_target_of_a_link(self):
        (self.parent / "kept").touch()
        with self.assertRaises(KeyboardInterrupt), host.folder(self.parent) as folder:
            (folder / "link").symlink_to(self.parent)
            raise KeyboardInterrupt
        self.assertEqual(list(self.parent.iterdir()), [self.parent / "kept"])

    def test_a_folder_with_a_mount_is_not_deleted(self):
        mounts = self.enterContext(mock.patch.object(host, "MOUNTS", self.parent / "mountinfo"))
        with self.assertRaisesRegex(Failure, "is mounted"), host.folder(self.parent) as folder:
            (folder / "bound").mkdir()
            point = str(folder / "bound").replace(" ", "\\040")
            mounts.write_text(f"9 1 8:0 /home {point} rw - ext4 /dev/sda rw\n")
        self.assertTrue((folder / "bound").exists())


class CommandTest(unittest.TestCase):
    def verdict(self, run, blocks=()):
        check = Check(here(), 12, Path(), Path(), {}, io.StringIO(), contextlib.ExitStack())
        with mock.patch.object(command, "can_mount"), contextlib.redirect_stdout(io.StringIO()):
            return command.verdict_of(Scenario("one", "", run, blocks), check), check.log.getvalue()

    def test_a_refusal_is_skipped_with_its_reason(self):
        verdict, log = self.verdict(mock.Mock(side_effect=Skipped("no cgroups")))
        self.assertEqual(verdict, "skipped")
        self.assertIn("no cgroups", log)

    def test_a_scenario_must_type_all_commands_of_its_blocks(self):
        block = Block("docs/tutorial.md")
        for typed, expected in ((block.commands(), "passed"), (block.commands()[1:], "failed")):
            verdict, _ = self.verdict(lambda check, typed=typed: check.typed.update(typed), [block])
            self.assertEqual(verdict, expected)

    def test_wrong_words_are_refused_before_any_work(self):
        self.enterContext(mock.patch.object(command.setup, "ensure", side_effect=AssertionError))
        for words in ("setpu", "--debian 11", "systemd --debian 13", "--packages /nowhere"):
            self.assertRaises(UsageError, command.command, here(), Parser(), words.split())
