"""Compiles the code of the book's lessons on C++, and compares what it prints with the book.

All blocks of C++ form one program. If a block has a function TryX(), the next block of text is its
output. A block that begins with one of the comments below must fail, and the next block of text has
pieces of the report, with … between them.
"""

import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.manual.pages import FENCE, text_of
from tinykv.workspace import here

LESSONS = ("docs/book/stage2/callbacks.md", "docs/book/stage2/protobuf.md")
DOES_NOT_COMPILE = "// Wrong: this does not compile.\n"
CRASHES = "// Wrong: this crashes.\n"
EXPERIMENT = re.compile(r"^void (Try\w+)\(\)", re.MULTILINE)

# A lesson's code needs a header as soon as it has this word. Few headers compile faster.
HEADERS = {
    "std::": ("<iostream>", "<set>", "<string>", "<utility>", "<vector>"),
    "absl::": ('"absl/functional/any_invocable.h"', '"common/base/status.h"'),
    "asio::": ('"common/env/coroutine.h"',),
    "metapb::": ('"metapb.pb.h"',),
}
SOURCES = (
    *(f"common/base/{name}.cc" for name in ("status", "strings", "tuple", "tuple_text")),
    "common/env/coroutine.cc",
)
# These are the flags of the build, from common/cmake/.
FLAGS = (
    *("-std=c++23", "-DASIO_NO_DEPRECATED", "-DASIO_HAS_STD_ALIGNED_ALLOC=1"),
    *("-Wall", "-Wextra", "-Wshadow", "-Werror"),
    *("-Wno-subobject-linkage", "-Wno-mismatched-new-delete", "-Wno-cpp"),
)
PACKAGES = ("absl_any_invocable", "absl_statusor", "protobuf")


def examples_of(page):
    """Returns each block of C++, with the block of text that follows it, or with None."""
    blocks = [(language, text) for _, language, text in FENCE.findall(text_of(page))]
    return [
        (code, text if following == "text" else None)
        for (language, code), (following, text) in zip(blocks, [*blocks[1:], ("", "")], strict=True)
        if language == "cpp"
    ]


def source_of(blocks):
    """Returns a file with these blocks. Reports count the lines of each block from 1."""
    code = "".join(f'#line 1 "example.cc"\n{block}' for block in blocks)
    headers = [header for word, needed in HEADERS.items() if word in code for header in needed]
    includes = "".join(f"#include {header}\n" for header in headers)
    return f"{includes}namespace tinykv {{}}\nusing namespace tinykv;\n{code}"


def run(*words, **options):
    english = os.environ | {"LC_ALL": "C", "LANG": "C.UTF-8"}  # With LANG=C, g++ prints no "•".
    return subprocess.run(
        words, capture_output=True, text=True, check=False, timeout=600, env=english, **options
    )


class LessonsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-")))
        proto = here().root / "proto"
        generate = ["protoc", f"-I{proto}", f"--cpp_out={cls.folder}", proto / "metapb.proto"]
        subprocess.run(generate, check=True)
        # Other compilers and libraries word their reports differently.
        cls.has_reports_of_book = run("c++", "-dumpfullversion").stdout.startswith("16.")

    def flags(self, kind):
        found = run("pkg-config", kind, *PACKAGES)
        self.assertEqual(found.returncode, 0, found.stderr)
        return shlex.split(found.stdout)

    def compile(self, source, *flags):
        (self.folder / "lessons.cc").write_text(source, encoding="utf-8")
        includes = [f"-I{here().root}", "-isystem", ".", *self.flags("--cflags")]
        return run("c++", *FLAGS, *includes, "lessons.cc", *flags, cwd=self.folder)

    def check_failure(self, result, shown):
        self.assertNotEqual(result.returncode, 0)
        self.assertTrue(shown, "show the report")
        pieces = [" ".join(piece.split()) for piece in re.split(r"[…\n]", shown)]
        rest = " ".join(result.stderr.split())
        for piece in filter(None, pieces) if self.has_reports_of_book else ():
            self.assertTrue(piece in rest, f"the report lacks '{piece}':\n{result.stderr}")
            rest = rest.partition(piece)[2]

    def test_the_compiler_refuses_the_wrong_code_as_the_book_says(self):
        for page in LESSONS:
            before, refused = [], 0
            for code, shown in examples_of(page):
                if not code.startswith(DOES_NOT_COMPILE):
                    before.append(code)
                    continue
                refused += 1
                with self.subTest(code):
                    result = self.compile(source_of([*before, code]), "-fsyntax-only")
                    self.check_failure(result, shown)
            self.assertGreater(refused, 0, page)

    def test_each_experiment_prints_what_the_book_shows(self):
        examples = [one for page in LESSONS for one in examples_of(page)]
        examples = [one for one in examples if not one[0].startswith(DOES_NOT_COMPILE)]
        names = [name for code, _ in examples for name in EXPERIMENT.findall(code)]
        self.assertGreater(len(names), 0)
        calls = "".join(f'if (name == "{name}") {name}();\n' for name in names)
        main = f"int main(int, char** words) {{\nconst std::string name = words[1];\n{calls}}}\n"
        # One file compiles much faster than five, which would each read the same headers.
        library = "".join(f'#include "{file}"\n' for file in (*SOURCES, "metapb.pb.cc"))
        source = library + source_of(code for code, _ in examples) + f'#line 1 "main.cc"\n{main}'
        built = self.compile(source, "-g1", "-fsanitize=address", *self.flags("--libs"))
        self.assertEqual(built.returncode, 0, built.stderr)
        for code, shown in examples:
            for name in EXPERIMENT.findall(code):
                with self.subTest(name):
                    result = run(self.folder / "a.out", name)
                    if code.startswith(CRASHES):
                        self.check_failure(result, shown)
                    else:
                        self.assertEqual((result.returncode, result.stderr), (0, ""))
                        self.assertEqual(result.stdout, shown)
