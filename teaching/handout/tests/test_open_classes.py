"""Tests hand-outs in which students write whole classes."""

from __future__ import annotations

import unittest

from teaching.handout import open_classes
from teaching.handout.open_classes import OpenClass
from tinykv.console import Failure

HEADER = """\
// Counter counts.
#pragma once

#include <vector>

#include "common/base/status.h"
#include "stage1/other.h"

namespace tinykv {

class Counter {
 public:
  explicit Counter(int first);

  int count() const { return count_; }
  // Adds a number.
  void Add(int number);

 private:
  void Check() const;

  int count_;
};

}  // namespace tinykv
"""
SOURCE = """\
// Counts.
#include <utility>

#include "stage1/counter.h"

namespace tinykv {
namespace {

int Twice(int x) { return x + x; }

}  // namespace

Counter::Counter(int first)
    : count_(Twice(first)) {}

void Counter::Add(int number) {
  // >>> SOLUTION 1-add: add it
  count_ += number;
  // <<< SOLUTION
}

// Stops if the count is invalid.
void Counter::Check() const {
  if (count_ < 0) Stop();
}

}  // namespace tinykv
"""
TEXTS = {"stage1/counter.h": HEADER, "stage1/counter.cc": SOURCE}
COUNTER = OpenClass("1-counter", "Counter", tuple(TEXTS))


class OpenClassesTest(unittest.TestCase):
    def test_a_header_keeps_only_the_public_interface(self) -> None:
        header = open_classes.emptied(TEXTS, [COUNTER])["stage1/counter.h"]
        self.assertIn('  int count() const { YourCodeHere("1-counter"); }\n', header)
        self.assertIn("  // Adds a number.\n  void Add(int number);\n", header)
        self.assertIn(
            " private:\n  // EXERCISE 1-counter: choose the state and the private functions\n};\n", header
        )
        self.assertIn(
            'status.h"\n#include "common/base/your_code_here.h"\n#include "stage1/other.h"\n', header
        )

    def test_a_header_loses_the_declarations_of_its_private_part(self) -> None:
        text = HEADER.replace("class Counter {", "struct Secret;\n\nclass Step;\n\nclass Counter {")
        text = text.replace("int count_;", "Secret* count_;").replace("int number", "Step& step")
        header = open_classes.emptied(TEXTS | {"stage1/counter.h": text}, [COUNTER])
        self.assertIn("namespace tinykv {\n\nclass Step;\n\nclass", header["stage1/counter.h"])

    def test_a_source_keeps_only_the_heads_of_public_functions(self) -> None:
        source = open_classes.emptied(TEXTS, [COUNTER])["stage1/counter.cc"]
        self.assertEqual(
            source,
            """\
// Counts.
#include "stage1/counter.h"

#include "common/base/your_code_here.h"

namespace tinykv {

Counter::Counter(int first) { YourCodeHere("1-counter"); }

void Counter::Add(int number) { YourCodeHere("1-counter"); }

}  // namespace tinykv
""",
        )

    def test_given_code_may_need_a_part_of_the_class(self) -> None:
        one = OpenClass("1-counter", "Counter", tuple(TEXTS), dropped=("Check",), kept=("Add",))
        emptied = open_classes.emptied(TEXTS, [one])
        self.assertIn("  int count_;\n", emptied["stage1/counter.h"])
        self.assertIn("{ return count_; }", emptied["stage1/counter.h"])
        self.assertNotIn("Check", "".join(emptied.values()))
        self.assertIn("  count_ += number;\n", emptied["stage1/counter.cc"])

    def test_mistakes_in_the_list_are_found(self) -> None:
        unknown = OpenClass("1-counter", "Counter", tuple(TEXTS), dropped=("Chek",))
        with self.assertRaisesRegex(Failure, "declares Chek 0 times"):
            open_classes.emptied(TEXTS, [unknown])
        with self.assertRaisesRegex(Failure, "has no class Adder"):
            open_classes.emptied(TEXTS, [OpenClass("1-adder", "Adder", tuple(TEXTS))])
        source = SOURCE.replace("}  // namespace tinykv", "void F() {}\n\n}  // namespace tinykv")
        with self.assertRaisesRegex(Failure, "contains F, which is in no open class"):
            open_classes.emptied(TEXTS | {"stage1/counter.cc": source}, [COUNTER])

    def test_tasks_name_the_class_instead_of_its_holes(self) -> None:
        renamed = open_classes.classes_of_holes(TEXTS, [COUNTER])
        self.assertEqual(renamed, {"1-add": "1-counter"})
        self.assertEqual(
            open_classes.renamed_holes('holes = [\n  "1-add", "1-x",\n  "1-add",\n]\n', renamed),
            'holes = ["1-counter", "1-x"]\n',
        )
