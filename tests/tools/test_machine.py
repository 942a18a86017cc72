"""Tests that a problem of the machine gets no verdict, and that an error of the code still does.

The commands run in a tiny hand-out, with the real CMake, ninja and compiler.
"""

import errno
import os
import shutil
import subprocess
import sys
import time
import unittest
from unittest import mock

from teaching.grade_class.tests import tiny_course
from teaching.grade_class.tests.tiny_course import HEAD, RIGHT, SOURCE
from tinykv import dates, ignored, machine
from tinykv.console import MachineFault
from tinykv.process import can_mount

from .helpers import ScratchTest, git

# This compiler runs the file `trouble` first, once CMake has accepted it.
COMPILER = """#!/bin/sh
if [ -e {root}/trouble ]; then . {root}/trouble; fi
exec "{real}" "$@"
"""
BLAME = r"not built|does not compile|not run|crashed|of 100 points|Traceback"
NOBODY = 65534
HOUR = 3600


@unittest.skipUnless(all(map(shutil.which, ("cmake", "ninja", "c++"))), "needs ./tinykv setup")
class HandOutTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.tree = tiny_course.write_release(self.root / "my tree")
        given = ("given.cc", "main.cc", "CMakeLists.txt", "stage1-standalone/count.h")
        digests = ignored.digests_text({name: (self.tree / name).read_bytes() for name in given})
        (self.tree / ignored.DIGESTS).write_text(digests)
        self.source, self.build = self.tree / SOURCE, self.tree / "build/release"
        self.source.write_text(RIGHT)
        real = shutil.which("c++")
        compiler = self.program("compiler", COMPILER.format(root=self.root, real=real))
        self.variables = {**os.environ, "CXX": str(compiler), "HOME": str(self.root)}

    def tinykv(self, *words, before=(), **more):
        python = os.path.realpath(sys.executable)  # Another user may not get to our link.
        done = subprocess.run(
            [*before, python, "-B", "tools/main.py", *(words or ("grade", "1"))],
            cwd=self.tree,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
            check=False,
            **more,
        )
        return done.stdout

    def assert_passes(self, **more):
        self.assertIn("100 of 100 points", self.tinykv(**more))

    def assert_fault(self, pattern, *words, **more):
        """Returns the command with which the output ends."""
        output = self.tinykv(*words, **more)
        self.assertRegex(output, pattern)
        self.assertNotRegex(output, BLAME)
        self.assertRegex(output, r":\n  \S.*\n\Z")
        return output.splitlines()[-1]

    def paste(self, command):
        subprocess.run(["bash", "-ec", command], check=True, capture_output=True)


class BuildTest(HandOutTest):
    def test_errors_of_the_code_get_a_verdict_whatever_they_say(self):
        for text in (
            "#error No space left on device. Killed signal terminated program cc1plus",
            '#include "absl/nothing.h"',
            '#pragma message("\\nFAILED: a.o\\nc++ -c given.cc\\nKilled")\nwhat',
            "int Missing();\nint Count(int, int) { return Missing(); }",
        ):
            self.source.write_text(f"{HEAD}{text}\n")
            self.assertIn("grade-1 does not compile", self.tinykv(), text)
        self.source.write_text(RIGHT)
        (self.tree / "given.cc").write_text("what")
        self.assertIn("grade-1 does not compile", self.tinykv())

    def test_a_compiler_that_dies_ends_each_command(self):
        self.assert_passes()
        self.source.write_text(f"{RIGHT}\n")
        killer = self.program("killer", "#!/bin/sh\nkill -9 $$\n")
        for trouble in ("kill -9 $$", "ulimit -v 30000", f'set -- -wrapper {killer} "$@"'):
            self.file("trouble", trouble)
            self.assertEqual(self.assert_fault("out of memory"), "  export TINYKV_JOBS=1")
        for words in (["grade", "--watch"], ["grade", "--json", "-"], ["build"]):
            self.assert_fault("out of memory", *words)
        self.assertRegex(self.tinykv("checkoff", "1"), "(?s)out of memory.*machine has a problem")

    def test_tools_and_libraries_that_do_not_fit(self):
        self.file("trouble", "exit 1")
        self.assert_fault("cmake could not configure|without finding an error")
        for trouble in ('set -- -Dputs=1 "$@"', 'set -- -nostdinc "$@"', 'set -- "$@" -lnothing'):
            self.file("trouble")
            self.assert_passes()
            for made in [*self.build.rglob("main.cc.o")]:
                made.unlink()
            self.file("trouble", trouble)
            self.assert_fault("not because of your code")

    def test_files_that_a_crash_has_emptied(self):
        self.assert_passes()
        (self.build / "bin/grade-1").write_text("")
        self.paste(self.assert_fault("grade-1 cannot be started"))
        self.assert_passes()
        made = next(self.build.rglob("given.cc.o"))
        shutil.copy2(made, self.root / "date")
        made.write_bytes(bytes(100))
        subprocess.run(["touch", "-r", self.root / "date", made], check=True)
        (self.build / "bin/grade-1").unlink()
        self.assert_fault("not because of your code")

    def test_a_deleted_file_comes_back_from_git(self):
        git(self.tree, "init")
        git(self.tree, "add", "-A")
        git(self.tree, "commit", "-m", "Work")
        for is_committed in (False, True):
            self.source.unlink()
            if is_committed:
                git(self.tree, "commit", "-am", "A mistake")
            self.paste(self.assert_fault(f"{SOURCE} is missing"))
            self.assert_passes()

    @unittest.skipUnless(can_mount(), "needs mount namespaces")
    def test_a_disk_that_is_full_read_only_or_runs_no_programs(self):
        self.assert_passes()
        self.source.write_text(f"{RIGHT}\n")
        self.build.rename(self.root / "built")
        self.build.mkdir()
        copy = "mount -t tmpfs -o size=100m none build/release && cp -a ../built/. build/release"
        for then, pattern in (
            ("cat /dev/zero >build/release/large", "is full"),
            ("mount -o remount,ro build/release", "read-only"),
            ("mount -o remount,noexec build/release", "runs no programs"),
        ):
            script = f'{copy} && {then}; exec "$@"'
            self.assert_fault(pattern, before=["unshare", "--mount", "sh", "-c", script, "sh"])

    @unittest.skipUnless(os.geteuid() == 0, "needs root, to be another user")
    def test_files_of_another_user(self):
        user = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
        self.paste(f"chown -R {NOBODY} {self.root}")
        self.assert_passes(**user)
        for name in ("build", "build/release/.ninja_log", "build/release/bin", SOURCE):
            self.source.write_text(f"{self.source.read_text()}\n")
            self.paste(f"cd '{self.tree}' && chown -R 0 {name} && chmod go-r {SOURCE}")
            command = self.assert_fault("you may not write", **user)
            self.paste(command.replace("sudo ", ""))
            self.assert_passes(**user)

    @unittest.skipUnless(os.geteuid() == 0 and shutil.which("ccache"), "needs root and ccache")
    def test_a_compiler_cache_of_another_user(self):
        user = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
        self.paste(f"chown -R {NOBODY} {self.root} && mkdir {self.root}/cache")
        self.variables |= {"CMAKE_CXX_COMPILER_LAUNCHER": "ccache"}
        self.variables |= {"CCACHE_DIR": f"{self.root}/cache"}
        self.assertEqual(self.assert_fault("ccache", **user), "  export CCACHE_DISABLE=1")
        self.variables["CCACHE_DISABLE"] = "1"
        self.assert_passes(**user)

    def test_a_task_that_is_killed(self):
        body = "int Count(int, int) { return raise(SIGKILL); }\n"
        self.source.write_text(f"{HEAD}#include <csignal>\n{body}")
        self.assert_fault("the system has killed the task 1-count")


class DatesTest(HandOutTest):
    def shift(self, top, seconds):
        for path, ns in list(dates.dated(top)):
            os.utime(path, ns=(ns, ns + seconds * 10**9), follow_symlinks=False)

    def test_sources_from_the_future_are_built_once(self):
        self.shift(self.tree, 2 * HOUR)
        self.assertRegex(self.tinykv(), "(?s)dated in the future.*100 of 100")
        self.assertIn("up to date", self.tinykv())

    def test_a_change_counts_after_the_clock_went_back(self):
        self.assert_passes()
        self.shift(self.build, HOUR)
        self.shift(self.tree, HOUR)
        self.source.write_text(RIGHT.replace("+= 1", "+= 2"))
        self.assertIn("\n0 of 100 points", self.tinykv())
        self.assertIn("up to date", self.tinykv())

    def test_a_change_counts_if_its_file_is_older_than_the_build(self):
        self.assert_passes()
        self.source.write_text(RIGHT.replace("+= 1", "+= 2"))
        os.utime(self.source, (1, 1))
        self.assertIn("\n0 of 100 points", self.tinykv())

    def test_a_clock_before_the_files_of_the_system(self):
        outer = self.file("system.cmake")
        with (self.tree / "CMakeLists.txt").open("a") as file:
            file.write(f"include({outer})\n")
        os.utime(outer, (time.time() + HOUR,) * 2)
        self.assert_fault("the clock of this machine is wrong")


class QuotaTest(ScratchTest):
    def test_a_quota_counts_although_the_disk_has_space(self):
        machine.check_space(self.root / "later", 1)
        error = OSError(errno.EDQUOT, os.strerror(errno.EDQUOT))
        with mock.patch("os.posix_fallocate", side_effect=error):
            self.assertRaisesRegex(MachineFault, "quota", machine.check_space, self.root, 1)
