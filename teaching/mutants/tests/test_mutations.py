"""Tests the generated mutants: compiles a function with all of them, and runs each one."""

import os
import subprocess
import unittest

from teaching.handout.open_classes import OpenClass
from teaching.handout.tree import read_reference
from teaching.mutants import score
from teaching.mutants.exercises import bodies_in
from teaching.mutants.generated import Fate, Generated, generate, select
from teaching.mutants.trial_tree import Found
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure, UsageError
from tinykv.mutations import Mutation, mutate
from tinykv.switches import INCLUDE
from tinykv.workspace import here

SOURCE = """\
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

struct Pair {
  int low = 0;
  bool is_set = false;
};

int Given(int x) { return x > 0 ? x + 1 : x; }

std::string Describe(std::vector<int> numbers) {
  // >>> SOLUTION 1-describe: a test
  int sum = 0;
  for (const int number : numbers) {
    if (number < 0 || number == 7) continue;  // if (a comment) is; not code
    sum += std::min(number, 5);
  }
  const auto name = [&](const Pair& pair) { return pair.is_set ? pair.low - 1 : 100; };
  switch (sum) {
    case 8:
      sum = name({.low = sum, .is_set = true});
      break;
    default:
      sum = -sum;
  }
  if (const int* first = numbers.data()) sum += *first;
  return std::to_string(sum) + ';';
  // <<< SOLUTION
}

int main() { std::puts(Describe({3, 7, -1, 9, 0}).c_str()); }
"""


CLASS = """\
#include <cstdio>

constexpr int kStep = 2;

struct Clock {
  static bool IsLate(uint64_t now);
  static int Kept();
};

bool Clock::IsLate(uint64_t now) {
  return now > kStep;
}

int Clock::Kept() { return 1; }

int Cut(const char* text) {
  const size_t size = static_cast<uint8_t>(*text) << 9;
  return size;
}

int main() { std::printf("%d %d %d", Clock::IsLate(3), Clock::IsLate(1UL << 63), Cut("\\x81")); }
"""


def mutated(source, first_number=0, classes=()):
    bodies = bodies_in("a.cc", {"a.cc": source}, classes)
    return mutate(source, bodies, first_number, constants={"kStep"})


class MutationsTest(ScratchTest):
    def compiled(self, text):
        """Returns a function that runs the program with some environment variables."""
        source = self.file("a.cc", INCLUDE + text)
        program = self.root / "a"
        subprocess.run(["c++", "-std=c++23", "-I", here().root, source, "-o", program], check=True)
        return lambda **variables: subprocess.check_output(
            program, env=os.environ | variables, text=True
        ).strip()

    def test_a_class_gets_mutants_of_constants_widths_and_signs(self):
        clock = OpenClass("E1-clock", "Clock", ("a.cc",), kept=("Kept", "main"))
        text, mutations = mutated(CLASS, classes=[clock])
        output = self.compiled(text)
        self.assertEqual(output(), "1 1 66048")
        self.assertEqual({one.hole for one in mutations}, {"E1-clock"})
        self.assertEqual(
            {one.name: output(TINYKV_MUTANT=str(one.number)) for one in mutations},
            {
                "IsLate: 32 bits: uint64_t now": "1 0 66048",
                "IsLate: true: now > kStep": "1 1 66048",
                "IsLate: false: now > kStep": "0 0 66048",
                "IsLate: boundary: now > kStep": "1 1 66048",
                "IsLate: signed: now > kStep": "1 0 66048",
                "IsLate: kStep plus one: return now > kStep;": "0 1 66048",
                "Cut: 16 bits: size_t size": "1 1 512",
                "Cut: signed: static_cast<uint8_t>(*text)": "1 1 -65024",
            },
        )

    def test_each_switch_makes_the_change_that_its_name_says(self):
        text, mutations = mutated(SOURCE, first_number=40)
        self.assertEqual(text.count("\n"), SOURCE.count("\n"))
        self.assertIn("int Given(int x) { return x > 0 ? x + 1 : x; }", text)
        output = self.compiled(text)
        reached = self.file("map", "\0" * 100)
        self.assertEqual(output(TINYKV_MUTANT_MAP=str(reached)), "10;")
        results = {one.name: output(TINYKV_MUTANT=str(one.number)) for one in mutations}
        self.assertEqual(
            results,
            {
                "0 plus one: int sum = 0;": "-6;",
                "0 plus one: if (number < 0 || number == 7) continue;": "10;",
                "7 plus one: if (number < 0 || number == 7) continue;": "-10;",
                "5 plus one: sum += std::min(number, 5);": "-6;",
                "1 plus one: const auto name = [&](const Pair& pair) { return pair.is_set": "9;",
                "100 plus one: const auto name = [&](const Pair& pair) { return pair.is_s": "10;",
                "no turn: for (const int number : numbers)": "3;",
                "one turn: for (const int number : numbers)": "0;",
                "true: number < 0 || number == 7": "3;",
                "false: number < 0 || number == 7": "-9;",
                "false: number < 0": "-4;",
                "boundary: number < 0": "10;",
                "false: number == 7": "-10;",
                "drop: sum += std::min(number, 5);": "3;",
                "first: std::min(number, 5)": "-9;",
                "second: std::min(number, 5)": "-12;",
                "true: pair.is_set": "10;",
                "false: pair.is_set": "103;",
                "left only: pair.low - 1": "11;",
                "drop: sum = name({.low = sum, .is_set = true});": "11;",
                "blank: .low = sum": "2;",
                "flip: true": "103;",
                "drop: break;": "-4;",
                "drop: sum = -sum;": "10;",
                "true: const int* first = numbers.data()": "10;",
                "false: const int* first = numbers.data()": "7;",
                "left only: std::to_string(sum) + ';'": "10",
            },
        )
        unreached = [one.name for one in mutations if not reached.read_bytes()[one.number]]
        self.assertEqual(
            unreached,
            [
                "true: pair.is_set",
                "100 plus one: const auto name = [&](const Pair& pair) { return pair.is_s",
                "drop: sum = -sum;",
                "true: const int* first = numbers.data()",
            ],
        )

    def test_equal_code_gets_different_names(self):
        body = "void F() {\n  // >>> SOLUTION 1-f: a\n  G();\n  G();\n  // <<< SOLUTION\n}\n"
        found = [(one.line, one.name) for one in mutated(body)[1]]
        self.assertEqual(found, [(3, "drop: G();"), (4, "drop: G(); #2")])


def mutant(hole, name, is_branch=False):
    return Generated("a.cc", Mutation(0, hole, 1, name, is_branch))


class ScoreTest(ScratchTest):
    def test_the_table_separates_kills_by_other_parts_and_equivalent_mutants(self):
        same = mutant("2A-vote", "c", is_branch=True)
        fates = [
            Fate(mutant("2A-vote", "a", is_branch=True), True, Found("2a-vote", "wrong")),
            Fate(mutant("2A-vote", "b"), False, Found("3b-crash", "stuck")),
            Fate(same, False),
            Fate(mutant("4B-get", "a"), True),
        ]
        self.assertEqual(
            [line.split() for line in score.table(fates, {same})[1:]],
            [
                ["2a", "3", "1", "2", "1", "0", "1/2"],
                ["4b", "1", "0", "0", "0", "1", "0/0"],
                ["all", "4", "1", "2", "1", "1", "1/2"],
            ],
        )
        self.assertEqual(score.percent(9899, 10000), "98.9 %")

    def test_an_entry_needs_a_mutant_and_a_reason(self):
        mutants = [mutant("2A-vote", "drop: a;")]
        for text, message in (
            ('["2A-vote"]\n"drop: b;" = "Why."', "has no mutant 'drop: b;'"),
            ('["2A-vote"]\n"drop: a;" = ""', "needs a reason"),
            ('"drop: a;" = "Why."', "must be in the table of its hole"),
            ('["2A-vote"]\n"Why." = ["drop: a;", "drop: c;"]', "has no mutant 'drop: c;'"),
            ("[", "2a.toml: "),
        ):
            self.file(f"{score.EQUIVALENT}/2a.toml", text)
            with self.assertRaisesRegex(Failure, message):
                score.read_equivalent(self.workspace, mutants)

    def test_stages_parts_and_holes_select_mutants(self):
        mutants = [mutant("2A-vote", "a"), mutant("2B-read", "a"), mutant("4B-get", "a")]
        self.assertEqual(select(mutants, []), mutants)
        self.assertEqual(select(mutants, ["2"]), mutants[:2])
        self.assertEqual(select(mutants, ["2b", "4B-get"]), mutants[1:])
        with self.assertRaisesRegex(UsageError, "'4b-gte' is no stage, part or hole.*4b-get"):
            select(mutants, ["4B-gte"])


class CommittedHolesTest(unittest.TestCase):
    def test_each_equivalent_mutant_exists(self):
        mutants = generate(read_reference(here()))[1]
        self.assertLess(len(score.read_equivalent(here(), mutants)), len(mutants) / 4)
