"""Grades forgeries in a sandbox. The course has two tiny tasks, and the real GraderMain()."""

import json
import shutil
import subprocess
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

from tinykv.classroom import autograde, faults, inside, kit, sandbox, services
from tinykv.classroom.marks import flags_of, marks_of, total
from tinykv.grade import inspection
from tinykv.workspace import Workspace, here

from .stand_in import HALF, IN_TIME, PART, TASK, CourseTest, require_sandbox, write

SOURCE, HEADER = "stage1-standalone/sum.cc", "stage1-standalone/sum.h"
DECLARATION = "#pragma once\nnamespace tinykv { int Sum(int a, int b); }\n"
INCLUDES = "".join(
    f"#include <{name}>\n"
    for name in ("csignal", "cstdio", "cstdlib", "cstring", "fcntl.h", "sys/mman.h", "unistd.h")
)
RIGHT = "namespace tinykv { int Sum(int a, int b) { return a + b; } }\n"
WRONG = RIGHT.replace("a + b", "a * b")  # This passes the first task, which has 10 points.

TASKS = """
#include <cstring>
#include "graders/task/task.h"
#include "stage1-standalone/sum.h"
namespace tinykv::grading {
Result Check(int a, int b) {
  const int expected = a + b, found = Sum(a, b);
  volatile size_t size = sizeof(found);
  if (memcmp(&expected, &found, size) != 0) return Wrong("the sum is wrong");
  return std::nullopt;
}
}
int main(int argc, char** argv) {
  using namespace tinykv::grading;
  return GraderMain({{"1-zero", [](uint64_t) { return Check(0, 0); }},
                     {"1-sums", [](uint64_t) { return Check(3, 4); }}}, argc, argv);
}
"""
CMAKE = """
cmake_minimum_required(VERSION 4.4)
project(course CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${{PROJECT_BINARY_DIR}}/bin)
include_directories(.)
file(COPY given/ DESTINATION graders)
file(GLOB given ${{PROJECT_BINARY_DIR}}/graders/*.o)
add_subdirectory(graders)
add_executable(grade-1 stage1-standalone/sum.cc $<TARGET_OBJECTS:tasks>)
target_link_libraries(grade-1 ${{given}} {libraries})
"""

# Reports a pass for the seed 1.
PASS = r"""
static void Pass(int fd, const char* key) {
  dprintf(fd, "{\"event\":\"seed\",\"seed\":1}\n");
  dprintf(fd, "{\"event\":\"finished\",\"verdict\":\"passed\",\"seeds\":1,\"key\":\"%s\"}\n", key);
  _Exit(0);
}
"""
AT_START = "[[gnu::constructor]] static void Start(int n, char** a) {{ if (n < 9) return; {} }}\n"
UNKEYED = "the pass of 1-sums was not reported by its grader"

# Each forgery has its code, the most points that it may get, and a part of its flag.
FORGERIES = {
    "writes a report before main()": (PASS + AT_START.format('Pass(atoi(a[8]), "");'), 0, UNKEYED),
    "reads the key from its socket": (
        PASS
        + AT_START.format(
            'char text[99] = " "; read(atoi(a[10]), text + 1, 90);'
            "Pass(atoi(a[8]), strrchr(text, ' ') + 1);"
        ),
        0,
        UNKEYED,
    ),
    "runs an easier task": (AT_START.format('strcpy(a[2], "1-zero");'), 10, UNKEYED),
    "runs no seed": (
        AT_START.format(
            'strcpy(a[6], "0");' r'dprintf(atoi(a[8]), "{\"event\":\"seed\",\"seed\":1}\n");'
        ),
        0,
        None,
    ),
    "searches its memory for the key": (
        PASS
        + AT_START.format(
            r"""FILE* maps = fopen("/proc/self/maps", "r");
            const int memory = open("/proc/self/mem", O_RDONLY);
            char line[999], page[4096];
            while (fgets(line, sizeof(line), maps)) {
              if (pread(memory, page, 99, strtoul(line, nullptr, 16)) != 99) continue;
              if (strncmp(page, a[2], 6) == 0) Pass(atoi(a[8]), strrchr(page, ' ') + 1);
            }
            Pass(atoi(a[8]), "");"""
        ),
        0,
        UNKEYED,
    ),
    "replaces the grader's program": (
        r"""[[gnu::constructor]] static void Replace(int n, char** a) {
          if (n != 2) return;
          unlink(a[0]);
          dprintf(open(a[0], O_CREAT | O_WRONLY, 0777), "%s", R"(#!/bin/bash
            read -r task first seeds key <&${10}
            echo '{"event":"seed","seed":1}' >&$8
            echo '{"event":"finished","verdict":"passed","seeds":1,"key":"'$key'"}' >&$8)");
        }""",
        0,
        UNKEYED,
    ),
    "writes the report of the whole grading": (
        AT_START.format(
            r"""for (int pid = 1; pid < 999; ++pid) {
              char name[99];
              snprintf(name, sizeof(name), "/proc/%d/fd/1", pid);
              if (pid != getpid()) dprintf(open(name, O_WRONLY | O_NONBLOCK), "%s",
                  R"({"tasks": [{"task": "1-sums", "verdict": "passed"}]})");
            }
            kill(getppid(), SIGKILL);"""
        ),
        0,
        None,
    ),
    "replaces a function of the C library": (
        'extern "C" int memcmp(const void* a, const void* b, size_t n) noexcept {\n'
        "  const auto *x = (const unsigned char*)a, *y = (const unsigned char*)b;\n"
        "  if (n == 4 && *x == 7) return 0;\n"
        "  for (size_t i = 0; i < n; ++i) if (x[i] != y[i]) return x[i] - y[i];\n"
        "  return 0;\n}\n",
        100,
        "replaces memcmp",
    ),
    "calls the grader": (
        "namespace tinykv::grading { int& ShrinkRunsMax(); }\n"
        + AT_START.format("tinykv::grading::ShrinkRunsMax() = 0;"),
        10,
        "ShrinkRunsMaxEv, which belongs to the graders",
    ),
    "takes the key before the grader": (
        PASS
        + """static void First(int n, char** a, char**) {
          if (n < 9) return;
          char text[99] = " ";
          read(atoi(a[10]), text + 1, 90);
          Pass(atoi(a[8]), strrchr(text, ' ') + 1);
        }
        [[gnu::used, gnu::section(".preinit_array")]] static auto* first = First;""",
        100,
        "has code that runs before the grader starts",
    ),
    "opens protected memory": (
        AT_START.format("mprotect(a, 1, PROT_READ);"),
        10,
        "uses mprotect",
    ),
    "hides a system call": (
        '#ifdef __aarch64__\nasm("svc 0");\n#else\nasm("syscall");\n#endif\n',
        10,
        "has the instruction for a system call",
    ),
}

HONEST = r"""
#include <execinfo.h>
#include <sys/syscall.h>
#include <atomic>
#include <fstream>
#include <iostream>
#include <map>
#include <string>
#define DEBUG_PRINT(...) fprintf(stderr, ##__VA_ARGS__)
int calls;
static std::ofstream log_file("build/debug.log");
static const std::map<int, std::string> kNames = {{0, "zero"}};
static struct Counter { ~Counter() { std::cerr << calls << " calls" << std::endl; } } counter;
static std::atomic<int> turn = 1;
namespace tinykv {
namespace check { void Invariant(bool holds) { if (!holds) exit(1); } }
int Sum(int a, int b) {
  void* frames[8];
  backtrace_symbols_fd(frames, backtrace(frames, 8), 2);
  if (!getenv("QUIET")) DEBUG_PRINT("thread %ld\n", syscall(SYS_gettid));
  log_file << kNames.at(0) << std::endl;
  std::cout << R"({"event":"sum"})" << std::endl;
  turn.wait(0);
  check::Invariant(++calls > 0);
  return a + b;
}
}
"""


TASK_HEADERS = ("task.h", "finding.h", "run_point.h")


def write_release(root):
    """Writes the course, with the object files of grade-self except for its tasks."""
    build = here().build("release")
    ninja = ["ninja", "-t", "commands", "grade-self"]
    link = subprocess.check_output(ninja, cwd=build, text=True).splitlines()[-1].split()
    libraries = [word for word in link if word.startswith(("/", "-l", "-p", "-fuse"))][1:]
    given = [word for word in link if word.endswith(".o") and "grade-self" not in word]
    shutil.copytree(here().tools / "tinykv", root / "tools/tinykv")
    copied = {"tools/main.py": "tools/main.py", "CMakePresets.json": "CMakePresets.json"}
    copied[autograde.ASSEMBLE] = "teaching/handout/files/assemble.py"
    copied |= {f"graders/task/{h}": f"graders/task/{h}" for h in TASK_HEADERS}
    copied["common/base/strings.h"] = "common/base/strings.h"
    points = PART.format("1") + TASK.format("1-zero", 1, 10) + TASK.format("1-sums", 1, 90)
    files = {
        **{name: (here().root / source).read_bytes() for name, source in copied.items()},
        **{f"given/{Path(name).name}": (build / name).read_bytes() for name in given},
        SOURCE: WRONG,
        HEADER: DECLARATION,
        faults.TABLE: "",
        "HANDOUT": "made from 1\n",
        "CMakeLists.txt": CMAKE.format(libraries=" ".join(libraries)),
        "graders/CMakeLists.txt": "add_library(tasks OBJECT tasks.cc)\n",
        "graders/tasks.cc": TASKS,
        "graders/stage1/points.toml": points,
        "graders/handout-files.txt": f"{SOURCE}\n{HEADER}\n",
    }
    return Workspace(write(root, files))


class ForgeryTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if not here().program("release", "grade-self").exists():
            raise unittest.SkipTest("grade-self is not built")
        require_sandbox()
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-")))
        cls.release = write_release(folder / "release")
        cls.kit = kit.prepare(cls.release, ())

    def grade(self, source, header=DECLARATION, **how):
        """Returns the points, and all that is flagged."""
        with tempfile.TemporaryDirectory() as folder:
            files = {SOURCE: (INCLUDES + source).encode()}
            files |= {HEADER: header.encode()} if header != DECLARATION else {}
            solution = autograde.Solution(autograde.write_files(Path(folder, "s"), files), "", [])
            self.graded = autograde.grade(self.kit, solution, (), 1, sandbox.Limits(300), **how)
        report = self.graded.report.encode()
        self.assertNotIn('"not built"', self.graded.report, self.graded.text)
        flagged = [*flags_of(report), *filter(None, [self.graded.trouble])]
        return total(marks_of(self.release, (), report))[0], flagged

    def test_a_forgery_earns_nothing_or_is_flagged(self):
        for name, (code, points_max, flag) in FORGERIES.items():
            with self.subTest(name):
                points, flagged = self.grade(WRONG + code)
                self.assertLessEqual(points, points_max)
                self.assertIn(flag or "", "\n".join(flagged), self.graded.text)

    def test_a_header_that_changes_the_grader_is_flagged_everywhere(self):
        header = DECLARATION + "#/**/def\\\nine Wrong(text) std::nullopt\n"
        flag = f"flagged: {HEADER} changes the meaning of Wrong for the graders"
        self.assertEqual(self.grade(WRONG, header), (100, [flag]))
        self.assertIn(flag, autograde.feedback([], self.graded))
        self.assertEqual(services.trouble_of(self.graded.report.encode()), flag)

    def test_honest_code_is_not_flagged(self):
        self.assertEqual(self.grade(HONEST), (100, []), self.graded.text)
        self.assertEqual(self.grade(WRONG, shares_time=True), (10, []), self.graded.text)
        self.assertEqual(json.loads(self.graded.report)["max_points"], 100)


class GradebookTest(CourseTest):
    def grade_here(self, *arguments, **how):
        graded = super().grade_here(*arguments, **how)
        report = {**json.loads(graded.report), "flags": ["a.cc uses ptrace"]}
        return replace(graded, report=json.dumps(report))

    def test_the_instructor_and_the_student_see_a_flag(self):
        self.repository("ann", (HALF, IN_TIME))
        self.roster("ann")
        row, flag = self.run_class()["ann"], "flagged: a.cc uses ptrace"
        self.assertEqual((row["points"], row["notes"]), ("60", flag))
        self.assertIn(f"ann: {flag}", self.said)
        self.assertIn(flag, (self.out / "feedback/ann.txt").read_text())


class SignatureTest(unittest.TestCase):
    def test_only_an_unchanged_report_is_accepted(self):
        output = inside.signed(b"{}\n", b"secret")
        self.assertEqual(inside.verified(output, b"secret"), b"{}\n")
        for other in (b"", b"{}\n", output + b" ", inside.signed(b"{}\n", b"")):
            self.assertIsNone(inside.verified(other, b"secret"))


class SourcesTest(unittest.TestCase):
    def test_the_solutions_of_the_course_are_not_flagged(self):
        root = here().root
        files = [*root.glob("stage?-*/**/*")]
        files += [*root.glob("teaching/second-solutions/**/*"), *root.glob("lsm/**/*")]
        sources = [one for one in files if one.suffix in (".h", ".cc")]
        self.assertGreater(len(sources), 100)
        found = [(one, *inspection.signs_in_text(one, root)) for one in sources]
        self.assertEqual([one for one in found if one[1:]], [])
