"""A course with one function in C++, one task and one planted fault. It compiles in a moment."""

import shutil

from tinykv.classroom import autograde, faults
from tinykv.workspace import here

from .stand_in import PART, TASK, write

SOURCE = "stage1-standalone/count.cc"
HEAD = '// YOURS, part 1\n#include "stage1-standalone/count.h"\n'
OPEN = HEAD + 'int Count(int n, int low) {\n  YourCodeHere("1-count");\n}\n'
RIGHT = (
    HEAD
    + """int Count(int n, int low) {
  int found = 0;  // This comment must not appear.
  for (int at = 0; at < n; ++at) {
    if (Item(at) < low) continue;
    if (Item(at) > low + 4 && low > 0) continue;
    found += 1;
  }
  return found;
}
"""
)
HEADER = """// Sets the limit.
void Low();
// Returns an item.
int Item(int at);
// Counts the first n items from low to low + 4. If low is 0, <all> count.
int Count(int n, int low);
#define YourCodeHere(hole) return -1
"""
GIVEN = "#include <cstdlib>\nint Item(int at) { return at; }\n"
FAULT = """[[fault]]
file = "given.cc"
function = "Item"
statement = "return 0;"
tasks = ["1-count"]
"""
GRADER = r"""#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include "stage1-standalone/count.h"
int main(int count, char** words) {
  if (count == 2) return puts("1-count") < 0;
  const char* seed = words[4];
  const int out = atoi(words[8]), right[] = {9, 5, 5};
  char key[99] = " ";
  if (count > 10 && read(atoi(words[10]), key + 1, 90) < 0) return 1;
  dprintf(out, R"({"event":"seed","seed":%s})" "\n" R"({"event":"finished","seeds":1,)", seed);
  for (int low = 0; low < 3; ++low) {
    if (Count(9, low) == right[low]) continue;
    dprintf(out, R"("verdict":"wrong","seed":%s,"sentence":"it is <%d>",)"
                 R"("program":"Low(): low = %d"})",
            seed, Count(9, low), low);
    return 1;
  }
  dprintf(out, R"("verdict":"passed","key":"%s"})", strrchr(key, ' ') + 1);
}
"""
CMAKE = f"""cmake_minimum_required(VERSION 4.4)
set(CMAKE_CXX_COMPILER_WORKS ON)
set(CMAKE_CXX_ABI_COMPILED ON)
project(course CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-Wall -Werror")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${{PROJECT_BINARY_DIR}}/bin)
include_directories(.)
add_executable(grade-1 main.cc given.cc {SOURCE})
"""


def write_reference(root):
    """Writes the course with its solution."""
    shutil.copytree(here().tools / "tinykv", root / "tools/tinykv")
    copied = ("tools/main.py", "CMakePresets.json")
    files = {
        **{name: (here().root / name).read_bytes() for name in copied},
        SOURCE: RIGHT,
        "stage1-standalone/count.h": HEADER,
        "given.cc": GIVEN,
        "main.cc": GRADER,
        "CMakeLists.txt": CMAKE,
        "graders/stage1/points.toml": PART.format("1") + TASK.format("1-count", 1, 100),
    }
    return write(root, files)


def write_release(root):
    """Writes the hand-out."""
    files = {
        SOURCE: OPEN,
        "HANDOUT": "made from 1\n",
        "graders/handout-files.txt": f"{SOURCE}\n",
        faults.TABLE: FAULT,
        autograde.ASSEMBLE: (here().root / "teaching/handout/files/assemble.py").read_bytes(),
    }
    return write(write_reference(root), files)
