"""Tests how ./tinykv build configures and compiles, with a fake cmake."""

from __future__ import annotations

import os
from unittest import mock

from tinykv import build
from tinykv.console import Failure
from tinykv.flags import Parser
from tinykv.workspace import EDITABLE

from .helpers import ScratchTest, printed

# This fake cmake logs its arguments. With --fresh, it creates the same cache file as the real one.
CMAKE = """#!/bin/sh
[ "$1" != --version ] || { echo "cmake version 4.4.0"; exit; }
echo "$*" >> cmake.log
case "$1" in
--fresh)
  [ ! -e broken ] || { echo "CMake Error: no compiler"; exit 1; }
  mkdir -p "build/$3" && echo "CMAKE_HOME_DIRECTORY:INTERNAL=$PWD" > "build/$3/CMakeCache.txt" ;;
--build)
  [ ! -e meanwhile ] || . ./meanwhile
  [ ! -e wrong ] || { cat wrong; printf 'FAILED: a.o\\nc++\\na.cc:1: error: what?\\n'; exit 1; }
  [ -e built ] && echo "ninja: no work to do." || { echo "[1/1] a.cc"; touch built; } ;;
esac
"""


class BuildTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.program("cmake", CMAKE)
        self.file("CMakePresets.json", "{}")
        path = f"{self.root / 'bin'}:{os.environ['PATH']}"
        self.enterContext(mock.patch.dict(os.environ, {"PATH": path}))
        self.enterContext(mock.patch("tinykv.setup.ensure"))

    def build(self, *targets: str) -> tuple[str, list[str]]:
        """Builds. Returns the output and the calls of cmake."""
        log = self.root / "cmake.log"
        log.unlink(missing_ok=True)
        text = printed(build.build, self.workspace, "release", targets)
        return text, log.read_text().splitlines()

    def test_a_second_build_does_not_configure(self) -> None:
        text, calls = self.build()
        self.assertEqual(calls[0], "--fresh --preset release")
        self.assertIn("1 steps", text)
        text, calls = self.build()
        self.assertEqual([call.split()[0] for call in calls], ["--build"])
        self.assertIn("up to date", text)

    def test_a_conda_environment_is_kept_out_of_a_build(self) -> None:
        self.file("conda/conda-meta/history")
        self.file("conda/bin/cmake", "#!/bin/sh\nexit 1\n").chmod(0o755)
        conda = self.root / "conda"
        os.environ["PATH"] = f"{conda}/bin:{os.environ['PATH']}"
        flags = f"--fresh --preset release -DCMAKE_IGNORE_PREFIX_PATH={conda}"
        self.assertEqual(self.build()[1][0], flags)
        self.file("broken")
        with self.assertRaisesRegex(Failure, f"conda or Homebrew in {conda} are not used"):
            build.configure(self.workspace, "debug")

    def test_a_file_that_was_replaced_by_an_older_one_counts_as_changed(self) -> None:
        self.file(EDITABLE, "kept.cc\nreplaced.cc\nmissing.cc\n")
        kept, replaced = self.file("kept.cc"), self.file("replaced.cc")
        self.build()
        os.utime(self.file("build/release/.ninja_log"), (2, 2))
        replaced.write_text("other")
        for file in (kept, replaced):
            os.utime(file, (1, 1))
        self.build()
        self.assertEqual(kept.stat().st_mtime, 1)
        self.assertGreater(replaced.stat().st_mtime, 2)

    def test_a_file_that_was_saved_during_the_build_is_newer_than_its_object(self) -> None:
        self.file(EDITABLE, "a.cc\n")
        source, early = self.file("a.cc"), self.file("build/release/early.o")
        late = self.file("build/release/a.cc.o")
        os.utime(source, (1, 1))
        os.utime(early, (2, 2))
        self.file("meanwhile", f"touch -d @3 a.cc; touch -d @4 '{late}'")
        self.build()
        self.assertLess(late.stat().st_mtime_ns, source.stat().st_mtime_ns)
        self.assertEqual((source.stat().st_mtime, early.stat().st_mtime), (3, 2))

    def test_changed_presets_and_a_moved_checkout_are_configured_anew(self) -> None:
        self.build()
        presets = self.root / "CMakePresets.json"
        os.utime(presets, (presets.stat().st_atime, presets.stat().st_mtime + 10))
        self.assertFalse(build.is_configured(self.workspace, "release"))
        build.stamp(self.workspace, "release").touch()
        os.utime(presets, (0, 0))
        self.assertTrue(build.is_configured(self.workspace, "release"))
        self.file("build/release/CMakeCache.txt", "CMAKE_HOME_DIRECTORY:INTERNAL=/elsewhere\n")
        self.assertFalse(build.is_configured(self.workspace, "release"))

    def test_a_failed_configuration_is_tried_again(self) -> None:
        broken = self.file("broken")
        with self.assertRaises(Failure) as caught:
            self.build()
        self.assertIn("no compiler", caught.exception.details)
        broken.unlink()
        self.assertEqual(len(self.build()[1]), 2)

    def test_a_log_shows_the_progress_of_a_long_build(self) -> None:
        with mock.patch("tinykv.console.Step.LOG_INTERVAL_SECONDS", 0):
            self.assertIn("building release … 1/1 after", self.build()[0])
        (self.root / "built").unlink()
        self.assertNotIn("1/1", self.build()[0])

    def test_only_the_targets_wanted_are_built(self) -> None:
        self.assertRegex(self.build("a", "b")[1][-1], "--target a b$")

    def test_an_editor_gets_the_generated_headers_of_its_own_preset(self) -> None:
        build.command(self.workspace, Parser(), ["--editor"])
        calls = (self.root / "cmake.log").read_text().splitlines()
        self.assertEqual(calls[0], "--fresh --preset lint")
        self.assertRegex(calls[1], "build/lint .*--target generated_headers$")

    def test_a_failed_build_shows_the_error_and_not_the_warnings_of_other_steps(self) -> None:
        self.file("wrong", "b.cc:1: warning: why?\n" * 1000)
        with self.assertRaisesRegex(Failure, "the release build .* failed") as caught:
            self.build()
        self.assertEqual(caught.exception.details, "FAILED: a.o\nc++\na.cc:1: error: what?")
