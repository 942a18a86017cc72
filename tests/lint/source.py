"""Describes a C++ file for the house rules, with the layer to which it belongs."""

from dataclasses import dataclass
from functools import cached_property
from pathlib import PurePosixPath

from tinykv import cpp_text

# The layers from the lowest to the highest. A folder may include only itself and those before it.
LAYERS = [
    "proto",
    "common",
    "lsm",
    "stage1-standalone",
    "stage2-raftkv",
    "stage3-multiraft",
    "stage4-txn",
    "clients",
    "database",
    "graders",
    "project",
    "tools",
    "teaching",
    "tests",
    "benchmarks",
]

# Hand-outs lack these folders, so the others must not include or import their files.
ABOVE_THE_COURSE = (
    *("database/", "clients/python/", "teaching/", "tests/", "benchmarks/", "tools/packaging/"),
)

# Only tests may include these helpers.
TEST_HELPERS = ("_test_util.h", "_test_util.cc")


@dataclass(frozen=True)
class Source:
    """A source file. `path` is relative to the root of the project."""

    path: PurePosixPath
    text: str

    @cached_property
    def code(self) -> str:
        """The text without comments and literals."""
        return cpp_text.code_of(self.text)

    @property
    def layer(self) -> str:
        """The layer of the file. The student's engine belongs to the layer of the given one."""
        return "lsm" if self.path.parts[0] == "engine-track" else layer_of(str(self.path))

    @property
    def is_grader(self) -> bool:
        """Whether the file belongs to the graders, or to the tools that may use them."""
        return self.layer in LAYERS[LAYERS.index("graders") :]

    @property
    def is_test(self) -> bool:
        """Whether the file is a test or a helper of tests."""
        return self.path.name.endswith(("_test.cc", *TEST_HELPERS))


def layer_of(path: str) -> str:
    """Returns the top-level folder of a file."""
    return path.partition("/")[0]
