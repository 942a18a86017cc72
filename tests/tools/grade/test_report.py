"""Tests the reports of ./tinykv grade for students and for programs."""

from __future__ import annotations

import dataclasses
import json
import os
import xml.etree.ElementTree as ElementTree
from unittest import mock

from tinykv.grade import causes, export, report, verdicts
from tinykv.grade.points import Part
from tinykv.grade.result import NextStep, Report, TaskResult

from ..helpers import ScratchTest, printed

PASSES = TaskResult("1-get", "1", "gets", "passed", 8, 8, seeds=50, seconds=0.5)
NOT_STARTED = TaskResult("1-put", "1", "puts", "not started", 0, 5, "the hole is to be filled")
WRONG = TaskResult(
    "1-scan",
    "1",
    "scans | yields <pairs>",
    "wrong",
    0,
    7,
    sentence="RawScan yielded " + "too much, " * 20 + "\x1b[31m\x00",
    seed=3,
    seeds=3,
    seconds=1.25,
    peak_memory_mb=30.5,
    program="".join(f"{number}. step\n" for number in range(1, 101)),
    events=[f"event {number}" for number in range(100)],
    stack=["a.cc:7  Scan()"],
    printed="".join(f"print {number}\n" for number in range(100)),
    replay="./tinykv grade --only 1-scan --seed 3",
)
CRASHED = TaskResult("1-crash", "1", "", "crashed", 0, 1, "It died.", printed="x\n", replay="again")


def report_of(*tasks: TaskResult, **more) -> Report:
    return Report("release", 1, [Part("1", "Storage", "grade-1")], tasks, **more)


def text_of(*tasks: TaskResult, **more) -> str:
    return printed(report.show, report_of(*tasks, **more))


class TextTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, {"COLUMNS": "120"}))

    def test_the_table_has_a_line_a_task_and_the_points(self) -> None:
        out = text_of(PASSES, NOT_STARTED, WRONG)
        self.assertIn("\n  1-get   passed          8/8  gets\n", out)
        self.assertIn("\n  1-put   not started     0/5  puts\n", out)
        self.assertIn("\npart 1: 8 of 20 points\n", out)
        self.assertEqual(out.splitlines()[-1], "8 of 20 points, 1 of 3 tasks passed")

    def test_a_task_with_real_servers_says_that_a_seed_may_not_repeat(self) -> None:
        real = dataclasses.replace(WRONG, task="1-server-api")
        self.assertNotIn("real servers", text_of(WRONG))
        self.assertIn("real servers", text_of(real))

    def test_a_failure_is_explained(self) -> None:
        out = text_of(PASSES, NOT_STARTED, WRONG)
        for line in (
            "1-scan  wrong  0/7",
            "  seed 3",
            "    1. step",
            "    … and 40 lines more",
            "    … 70 lines before",
            "    event 99",
            "    a.cc:7  Scan()",
            "    print 99",
            "  all prints of this seed: ./tinykv grade --only 1-scan --seed 3 --prints",
            "  again: ./tinykv grade --only 1-scan --seed 3",
        ):
            self.assertIn(f"\n{line}\n", out)
        self.assertNotIn("    61. step", out)
        self.assertNotIn("    event 69", out)
        self.assertNotIn("the hole is to be filled", out)

    def test_it_fits_the_columns_and_leaves_the_terminal_alone(self) -> None:
        out = text_of(WRONG)
        self.assertLessEqual(max(map(len, out.splitlines())), 100)
        self.assertIn("\\x1b[31m\\x00", out)
        self.assertFalse(set(out) & {"\x1b", "\x00"})

    def test_a_common_reason_is_shown_once(self) -> None:
        tasks = [
            TaskResult(name, "1", "", "not run", 0, 1, "no program", replay="again")
            for name in ("a", "b")
        ]
        self.assertEqual(text_of(*tasks).count("no program"), 1)

    def test_compiler_errors_are_shown_once(self) -> None:
        task = TaskResult("1-get", "1", "gets", "not built", 0, 8, "grade-1 could not be built")
        out = text_of(task, compiler_output={"grade-1": "a.cc:1:2: error: what?"})
        self.assertIn("\ngrade-1 does not compile:\n  a.cc:1:2: error: what?\n", out)
        self.assertNotIn("could not be built", out)

    def test_the_next_step_stands_before_the_total(self) -> None:
        out = text_of(NOT_STARTED, next_step=NextStep(["Do", "this"]))
        self.assertTrue(out.endswith("\n\nDo\nthis\n0 of 5 points, 0 of 1 tasks passed\n"))

    def test_one_message_is_told_once_and_another_one_briefly(self) -> None:
        def wrong(name: str, sentence: str) -> TaskResult:
            return dataclasses.replace(WRONG, task=name, sentence=sentence, replay=f"run {name}")

        shown = report_of(
            wrong("late", "Stored: member 3 has no vote (12 steps, the fewest possible)"),
            wrong("other", "Stored: member 1 has no term"),
            wrong("early", "Stored: member 1 has no vote"),
            order=["early", "other", "late"],
        )
        out = printed(report.show, shown)
        self.assertEqual((out.count("has no vote"), out.count("the last events:")), (1, 1))
        self.assertIn(
            "  again: run early\n\n"
            "  This fails in the same way, probably for the same reason: late\n\n"
            "other  wrong  0/7\n  Stored: member 1 has no term\n",
            out,
        )
        self.assertIn("  again: run other\n", out)
        tasks = json.loads(export.as_json(shown))["tasks"]
        self.assertEqual([task["same_as"] for task in tasks], ["early", None, None])
        self.assertEqual(export.as_junit(shown).count("the last events:"), 3)

    def test_crashes_are_the_same_only_at_the_same_place(self) -> None:
        crashes = {
            "a": ("It died.", ["a.cc:1  F()"]),
            "b": ("It died.", ["a.cc:1  F()", "b.cc:2  G()"]),
            "c": ("It died.", ["a.cc:2  F()"]),
            "d": ("It died.", []),
            "e": ("It died.", []),
            "f": ("a check failed at a.cc:1: x", []),
            "g": ("a check failed at a.cc:2: x", []),
        }
        tasks = [
            dataclasses.replace(CRASHED, task=name, sentence=sentence, stack=stack)
            for name, (sentence, stack) in crashes.items()
        ]
        found = ["".join(one.task for one in group) for group in causes.groups(report_of(*tasks))]
        self.assertEqual(found, ["ab", "c", "d", "e", "f", "g"])

    def test_progress_and_tasks_without_points(self) -> None:
        free = dataclasses.replace(PASSES, points=0, max_points=0)
        shown = report_of(free, dataclasses.replace(NOT_STARTED, progress="2 of 3 scripts pass"))
        out = printed(report.show, shown)
        self.assertIn("\n  1-get  passed            -  gets\n", out)
        self.assertIn("\n  1-put  not started     0/5  (2 of 3 scripts pass) puts\n", out)
        self.assertNotIn("part 1: 0 of 0", text_of(free))
        self.assertIn("| ✅ passed | - |", export.as_markdown(shown))
        self.assertIn("| ⬜ not started (2 of 3 scripts pass) | 0/5 |", export.as_markdown(shown))

    def test_a_long_path_stays_whole(self) -> None:
        place = "folder/" * 20 + "a.cc:1:2:"
        out = text_of(PASSES, compiler_output={"grade-1": f"{place} error: what?"})
        self.assertIn(place, out)

    def test_errors_of_the_manifest_are_shown(self) -> None:
        out = text_of(PASSES, errors=["grade-1 has a task x"])
        self.assertIn("\nerror: grade-1 has a task x\n", out)

    def test_a_sanitizers_report_is_shown_from_its_beginning(self) -> None:
        text = "==7==ERROR: AddressSanitizer: x\n" + "    #0 f\n" * 100
        task = TaskResult("a", "1", "", "crashed", 0, 1, printed=text, replay="again")
        lines = report.details(task)
        self.assertIn("the sanitizer's report:", lines)
        self.assertIn("  ==7==ERROR: AddressSanitizer: x", lines)

    def test_the_first_error_of_a_build_is_found(self) -> None:
        lines = [
            "FAILED: a.o",
            "/usr/bin/c++ -c a.cc -o a.o",
            "b.cc:7: warning: unused",
            "In file included from b.cc:1,",
            "                 from a.cc:1:",
            "b.h: In member function 'f':",
            "b.h:3:4: error: 'x' was not declared",
            *["  note"] * 100,
            "ninja: build stopped: subcommand failed.",
        ]
        output = report.first_errors("\n".join(lines))
        self.assertTrue(output.startswith("In file included from b.cc:1,"))
        self.assertTrue(output.endswith("lines more"))
        self.assertEqual(report.first_error(output), "b.h:3:4: error: 'x' was not declared")
        second = ["c.cc: At global scope:", "c.cc:1:2: error: 'y'", "c.cc:2:2: error: 'z'"]
        output = report.first_errors("\n".join(["a.cc:1:2: error: 'x'", "  note", *second]))
        self.assertEqual(
            output.splitlines(),
            ["a.cc:1:2: error: 'x'", "  note", "… and 2 errors more, which this one may cause"],
        )
        self.assertEqual(report.first_error("all wrong"), "all wrong")
        self.assertEqual(report.first_error(""), "see the compiler's output")

    def test_an_error_in_a_template_of_a_library_leads_to_the_line_that_uses_it(self) -> None:
        lines = [
            "In file included from a.cc:9:",
            "/usr/include/tuple: In instantiation of 'pair':",
            *["/usr/include/map:511:37:   required from 'operator[]'"] * 30,
            "a.cc:90:22:   required from here",
            "/usr/include/tuple:1818:9: error: no matching function",
        ]
        output = report.first_errors("\n".join(lines))
        self.assertEqual(output.splitlines(), [*lines[:2], *lines[-2:]])
        self.assertEqual(report.error_place(output), "a.cc:90:22")
        own = "a.cc:9:1:   required from here\na.cc:3:4: error: 'x'"
        self.assertEqual(report.error_place(own), "a.cc:3:4")

    def test_the_notes_of_an_error_are_no_errors_and_lose_their_repetitions(self) -> None:
        for bullet in "•*":
            error = ["a.cc:2:3: error: no match", '    2 |   F("error: ");', "      |   ^"]
            note = [f"  {bullet} error: no type named 'type'", "    b.h:3:8:", "      3 | T::type"]
            use = [f"  {bullet} required from here", "    a.cc:2:3:   ", "      2 |   F();"]
            includes = ["In file included from c.h:1,", "                 from a.cc:1:"]
            output = report.first_errors("\n".join([*error, *includes, *use, *note]))
            self.assertEqual(output.splitlines(), [*error, *note])


class FilesTest(ScratchTest):
    def test_json_has_the_names_that_tools_rely_on(self) -> None:
        content = json.loads(export.as_json(report_of(PASSES, WRONG, errors=["e"])))
        tasks = content.pop("tasks")
        self.assertIsNone(content.pop("next_step"))
        self.assertEqual(
            content,
            {"points": 8, "max_points": 15, "seed_base": 1, "preset": "release", "errors": ["e"]},
        )
        self.assertEqual(
            tasks[0],
            {
                **{"task": "1-get", "part": "1", "verdict": "passed", "points": 8, "max_points": 8},
                **{"seed": None, "seeds": 50, "seconds": 0.5, "peak_memory_mb": 0.0},
                **{"failed_after": None},
                **{"sentence": "", "program": "", "shrunk": True, "events": [], "replay": None},
                "functions": [],
                **{"note": "", "draws": False, "trace": None, "progress": "", "same_as": None},
                **{"remark": "", "promise": ""},
            },
        )
        self.assertEqual(tasks[1]["events"], WRONG.events)
        self.assertEqual((tasks[1]["seed"], tasks[1]["program"]), (3, WRONG.program))

    def test_junit_has_a_case_a_task_and_counts_what_did_not_pass(self) -> None:
        text = export.as_junit(report_of(PASSES, NOT_STARTED, WRONG, errors=["an error"]))
        root = ElementTree.fromstring(text)
        self.assertEqual((root.get("tests"), root.get("failures")), ("4", "3"))
        suite, errors = root.iter("testsuite")
        self.assertEqual((suite.get("tests"), suite.get("failures")), ("3", "2"))
        self.assertEqual(suite.get("time"), "1.750")
        cases = {case.get("name"): case.find("failure") for case in suite}
        self.assertEqual(list(cases), ["1-get", "1-put", "1-scan"])
        self.assertIsNone(cases["1-get"])
        self.assertEqual(cases["1-put"].get("message"), "not started: the hole is to be filled")
        self.assertIn("again: ./tinykv grade --only 1-scan --seed 3", cases["1-scan"].text)
        self.assertEqual(errors[0].find("failure").get("message"), "an error")

    def test_a_step_of_a_workflow_gets_a_table(self) -> None:
        path = self.file("summary.md", "before\n")
        with mock.patch.dict(os.environ, {export.STEP_SUMMARY: str(path)}):
            export.add_step_summary(report_of(PASSES, NOT_STARTED, WRONG))
        text = path.read_text()
        self.assertTrue(text.startswith("before\n### Part 1: Storage\n"))
        self.assertIn("| 1-get | ✅ passed | 8/8 | gets |\n", text)
        self.assertIn("| 1-put | ⬜ not started | 0/5 | puts |\n", text)
        self.assertIn("| ❌ wrong | 0/7 | scans \\| yields &lt;pairs&gt; |\n", text)
        self.assertEqual(text.count("<details>"), 1)
        self.assertIn("again: ./tinykv grade --only 1-scan --seed 3", text)
        self.assertIn("**8 of 20 points, 1 of 3 tasks passed**", text)

    def test_outside_of_github_there_is_no_table(self) -> None:
        with mock.patch.dict(os.environ):
            os.environ.pop(export.STEP_SUMMARY, None)
            export.add_step_summary(report_of(PASSES))
        self.assertEqual(list(self.root.iterdir()), [])

    def test_every_verdict_can_be_shown(self) -> None:
        tasks = [
            TaskResult(verdict, "1", "", verdict, 0, 1, replay="again") for verdict in verdicts.ALL
        ]
        text = export.as_markdown(report_of(*tasks))
        ElementTree.fromstring(export.as_junit(report_of(*tasks)))
        for verdict in verdicts.ALL:
            self.assertIn(f" {verdict} |", text)
