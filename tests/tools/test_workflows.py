"""Tests the workflows for GitHub."""

import re
import unittest

from tinykv.files import listed
from tinykv.workspace import here


class WorkflowsTest(unittest.TestCase):
    def test_each_action_is_pinned_to_one_commit(self):
        root = here().root
        files = [*root.glob(".github/workflows/*.yml"), *root.glob("teaching/handout/files/*.yml")]
        text = "".join(file.read_text(encoding="utf-8") for file in files)
        uses = set(re.findall(r"uses: actions/([\w-]+)[/\w]*@(.*)", text))
        self.assertTrue(uses)
        self.assertEqual(len(uses), len(dict(uses)), uses)
        for _, pin in uses:
            self.assertRegex(pin, r"^[0-9a-f]{40}  # v\d+\.\d+\.\d+$")

    def test_only_the_script_with_the_hashes_downloads_a_file(self):
        names = listed(here(), [".sh", ".yml", "Dockerfile"])
        texts = {name: (here().root / name).read_text(encoding="utf-8") for name in names}
        found = [name for name in names if re.search(r"\b(curl|wget) +-", texts[name])]
        self.assertEqual(found, ["tools/toolchain.sh"])

    def test_no_template_lets_a_package_ask_a_question(self):
        root = here().root
        patterns = (
            "teaching/handout/files/*.yml",
            "tools/tinykv/classroom/templates/*.sh",
            ".devc*/D*",
        )
        for file in (file for pattern in patterns for file in root.glob(pattern)):
            text = file.read_text(encoding="utf-8")
            if install := re.search(r"apt-get .*install", text):
                self.assertIn("DEBIAN_FRONTEND=noninteractive", text[: install.start()], file)

    def test_the_students_workflow_passes_on_all_outputs_of_the_report(self):
        text = (here().root / "teaching/handout/files/classroom.yml").read_text(encoding="utf-8")
        for name in ("points", "max_points", "result"):
            self.assertRegex(text, rf" {name}: \S+ steps\.points\.outputs\.{name} ")
            self.assertRegex(text, rf" {name}:\s+value: \S+ jobs\.[\w-]+\.outputs\.{name} ")

    def test_the_checks_run_after_the_sandbox_is_allowed(self):
        text = (here().root / ".github/workflows/ci.yml").read_text(encoding="utf-8")
        before = text[: text.index("run: ./tinykv check-all")]
        self.assertIn("apparmor_restrict_unprivileged_userns=0", before)
