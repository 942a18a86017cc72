"""Tests that a grading builds only what the student's work needs."""

import json
from typing import Any

from tinykv.grade import export, points, unstarted

from . import test_grader

FILES = {"log/log.cc": "1-log", "core/core.h": "1-core", "core/core.cc": "1-core"}


class UnstartedTest(test_grader.GradeTest):
    def setUp(self) -> None:
        super().setUp()
        self.tasks("passes")
        first = self.grader.with_name("grade-1-first")
        first.write_bytes(self.grader.read_bytes())
        first.chmod(0o755)
        self.tasks("passes", "wrong")
        text = test_grader.manifest(["passes", "wrong"]).replace("1-get", "1-log", 1)
        text = text.replace("1-get", "1-core").replace("\n", '\nfirst_tasks = ["passes"]\n', 1)
        self.file(points.MANIFEST, text)
        self.file("HANDOUT")
        self.file("core/own/README.md")
        files = {}
        for name, hole in FILES.items():
            files[name] = self.file(name, f'YourCodeHere("{hole}");\n').read_bytes(), [hole]
        self.file(unstarted.BLANKS, unstarted.blanks_text(files))

    def assert_graded(self, built: list[str], verdicts: list[str], **options: Any) -> None:
        self.build.reset_mock()
        report = json.loads(export.as_json(self.grade(**options)))
        self.assertEqual([task["verdict"] for task in report["tasks"]], verdicts)
        self.assertEqual([call.args[2][0] for call in self.build.call_args_list], built)

    def test_an_untouched_part_needs_no_build_unless_a_run_is_asked_for(self) -> None:
        self.assert_graded([], ["not started", "not started"])
        self.assert_graded(["grade-1"], ["passed", "wrong"], seed=2)

    def test_the_small_grader_suffices_until_another_task_can_pass(self) -> None:
        self.file("log/log.cc", 'return 1;\nYourCodeHere("1-log");\n')
        self.assert_graded(["grade-1-first"], ["passed", "not started"])
        self.file("core/core.h", "int term;\n")
        self.assert_graded(["grade-1"], ["passed", "wrong"])
        self.assert_graded(["grade-1-first"], ["passed"], only=["passes"], seed=2)

    def test_a_file_of_the_student_counts_as_work(self) -> None:
        self.file("core/own/helper.cpp")
        self.assert_graded(["grade-1"], ["passed", "wrong"])

    def test_a_damaged_list_spares_nothing(self) -> None:
        self.file(unstarted.BLANKS, "[1]")
        self.assert_graded(["grade-1"], ["passed", "wrong"])
