"""Builds a tiny project with our CMake functions, in a folder whose name has special characters."""

import os
import shutil
import subprocess
import unittest
from unittest import mock

from tinykv import build
from tinykv.console import Failure
from tinykv.workspace import Workspace, here

from .helpers import ScratchTest, printed

TOOLS = ("c++", "ccache", "cmake", "ninja", "protoc")
OURS = ("CMakePresets.json", "proto/CMakeLists.txt", "common/cmake/*.*")

# The project has one step of each kind that puts a path into a command or a dependency file.
PROJECT = {
    "CMakeLists.txt": """\
cmake_minimum_required(VERSION 4.4)
project(tinykv LANGUAGES CXX)
include(common/cmake/tinykv.cmake)
function(tinykv_test)
endfunction()
add_subdirectory(proto)
add_subdirectory(part)
""",
    "part/CMakeLists.txt": """\
tinykv_program(program SOURCES main.cc given.cc DEFINITIONS FOLDER="${PROJECT_SOURCE_DIR}")
target_precompile_headers(program PRIVATE <stddef.h>)
add_dependencies(program generated_headers)
""",
    "graders/handout-files.txt": "part/main.cc\n",
    "part/main.cc": "#include <stdio.h>\nint Own(), Given();\n"
    'int main() { printf("%s %d", FOLDER, Own() + Given()); }\n',
    "part/own/own.cc": "int Own() { return 1; }\n",
    "part/given.cc": '#include "part/given.h"\nint Given() { return kGiven; }\n',
    "part/given.h": "const int kGiven = 2;\n",
    "proto/metapb.proto": 'syntax = "proto3";\n',
    "proto/errorpb.proto": 'syntax = "proto3";\nimport "metapb.proto";\n',
    "proto/raft_cmdpb.proto": 'syntax = "proto3";\nimport "errorpb.proto";\n',
    "proto/eraftpb.proto": 'syntax = "proto3";\n',
    "proto/raft_serverpb.proto": 'syntax = "proto3";\n',
}


class RefusedPathTest(ScratchTest):
    def test_a_path_that_the_tools_cannot_handle_is_refused_before_cmake_runs(self):
        faults = {f"a{letter}b": repr(letter) for letter in '"#$:;<>\\|\t\n'}
        faults |= dict.fromkeys(("a[b", "a]b"), "a square bracket without its partner")
        for name, fault in faults.items():
            with self.subTest(name), self.assertRaises(Failure) as caught:
                build.configure(Workspace(self.root / name), "release")
            self.assertIn(f"contains {fault}; rename or move the folder", str(caught.exception))

    def test_a_path_that_is_slow_without_ccache_gets_a_warning(self):
        for ccache, count in (("/usr/bin/ccache", 0), (None, 1)):
            with (
                mock.patch.multiple(build, setup=mock.DEFAULT, configure=mock.DEFAULT),
                mock.patch.multiple(build, compile_targets=mock.DEFAULT, toolchain=mock.DEFAULT),
                mock.patch("shutil.which", return_value=ccache),
            ):
                text = printed(build.build, Workspace(self.root / "R&D"), "release")
            self.assertEqual(text.count("contains '&'; install ccache"), count)


class WarningTest(ScratchTest):
    def test_warnings_of_other_tools_of_generated_code_and_doubtful_ones_do_not_count(self):
        lines = [
            "[1/4] Building CXX object proto/CMakeFiles/raft_proto.dir/raft_proto.cc.o",
            "a.pb.cc:1:2: warning: 'f' is deprecated [-Wdeprecated-declarations]",
            "[2/4] Building CXX object doubtful.o",
            "a.cc:1:2: warning: array subscript 3 is outside array bounds [-Warray-bounds=]",
            '    1 | puts("a: warning: b");',
            "[3/4] Building CXX object shadow.o",
            "b.cc:1:2: warning: declaration of 'a' shadows a parameter [-Wshadow]",
            "[4/4] Linking CXX executable bin/a",
            "mold: warning: a text relocation",
        ]
        found = build.objects_with_warnings(self.workspace, lines)
        self.assertEqual(found, {"doubtful.o", "shadow.o"})
        self.file("HANDOUT")
        self.assertEqual(build.objects_with_warnings(Workspace(self.root), lines), {"shadow.o"})


@unittest.skipUnless(all(map(shutil.which, TOOLS)), "needs ./tinykv setup")
class SpecialPathTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, CCACHE_DIR=str(self.root / "cache")))
        self.root /= "Ann's R&D (1) [new], 100% +=@~!{}^`*? 杭州"
        self.workspace = Workspace(self.root)
        for pattern in OURS:
            for path in here().root.glob(pattern):
                self.file(str(path.relative_to(here().root)), path.read_text(encoding="utf-8"))
        for name, text in PROJECT.items():
            self.file(name, text)

    def build(self):
        """Returns the names of the objects and generated headers that a build has written."""
        before = self.outputs()
        build.configure(self.workspace, "nogrpc")
        build.compile_targets(self.workspace, "nogrpc", ["program"])
        return {name for name, _ in self.outputs() - before}

    def outputs(self):
        folder = self.workspace.build("nogrpc")
        paths = [*folder.glob("part/**/*.o"), *folder.glob("proto/**/*.pb.h")]
        return {(path.name, path.stat().st_mtime_ns) for path in paths}

    def test_in_ci_a_warning_fails_each_build_also_if_it_comes_from_the_cache(self):
        self.file("part/given.cc", "int Given() { int unused; return 2; }\n")
        with mock.patch.dict(os.environ, {build.FAIL_ON_WARNINGS: "0"}):
            self.assertIn("program_all.cc.o", self.build())
        next(self.root.rglob("program_all.cc.o")).unlink()
        self.enterContext(mock.patch.dict(os.environ, {build.FAIL_ON_WARNINGS: "1"}))
        for _ in range(2):
            with self.assertRaisesRegex(Failure, "the compiler has warned") as caught:
                self.build()
            self.assertIn("[-Wunused-variable]", caught.exception.details)
        self.file("part/given.cc", "int Given() { return 2; }\n")
        self.assertEqual(self.build(), {"program_all.cc.o"})

    def test_a_build_repeats_only_the_steps_whose_inputs_have_changed(self):
        self.assertIn("own.cc.o", self.build())
        self.assertEqual(self.build(), set())

        self.file("part/given.h", "const int kGiven = 4;\n")
        self.file("proto/eraftpb.proto", 'syntax = "proto3";\nimport "raft_cmdpb.proto";\n')
        self.assertEqual(self.build(), {"program_all.cc.o", "eraftpb.pb.h"})
        said = subprocess.check_output([self.workspace.program("nogrpc", "program")], text=True)
        self.assertEqual(said, f"{self.root} 5")

        (self.root / "proto/errorpb.proto").touch()
        self.assertEqual(self.build(), {"errorpb.pb.h", "raft_cmdpb.pb.h", "eraftpb.pb.h"})
