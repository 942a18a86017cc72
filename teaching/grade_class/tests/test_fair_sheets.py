"""Tests that the sheets of a checkoff are of like difficulty, and have the contracts they need."""

import unittest

from tinykv.checkoff import bugs, fairness, plant
from tinykv.checkoff.contracts import Contracts
from tinykv.workspace import here

HEAD = "void Send(const Log& log, int limit) {"
BODY = """
  size_t bytes = 0;
  for (int i = 0; i < log.size(); ++i) {
    bytes += log[i].size();
  }
  if (bytes_ <= limit) Record(bytes);
  vote_ = log.id();
  Flush();
"""
RIGHT = f"{HEAD}{BODY}}}\n"


class FairnessTest(unittest.TestCase):
    def test_a_bug_that_shows_without_any_knowledge_is_too_easy(self):
        for old, new, reason in (
            ("    bytes += log[i].size();\n", "", "leaves an empty block"),
            ("Record(bytes)", "Record()", "leaves a variable unused"),
            ("bytes_ <= limit", "bytes_", "leaves a variable unused"),
            ("i = 0", "i = 1", "changes the start of a loop"),
        ):
            with self.subTest(old):
                reasons = fairness.of_code(RIGHT, RIGHT.replace(old, new))
                self.assertEqual(reasons, [f"easier: the bug {reason}"])

    def test_a_changed_boundary_and_a_missing_call_are_fair(self):
        for old, new in (("<=", "<"), ("  Flush();\n", "")):
            self.assertEqual(fairness.of_code(RIGHT, RIGHT.replace(old, new)), [])

    def test_a_failure_must_neither_name_the_bug_nor_be_hard_to_follow(self):
        wrong = RIGHT.replace("  vote_ = log.id();\n", "")

        def reasons(sentence, steps):
            return " ".join(fairness.of_failure(RIGHT, wrong, sentence, "step\n" * steps))

        self.assertEqual(reasons("two leaders", 12), "")
        self.assertIn("names the variable", reasons("the vote is 0, but must be 1", 5))
        self.assertIn("the example is long", reasons("two leaders", 19))
        self.assertIn("no example", reasons("two leaders", 0))

    def test_easy_bugs_do_not_use_up_the_attempts(self):
        easy, fair = (
            bugs.Bug("a.cc", "Send", 0, HEAD, BODY, BODY.replace(*change))
            for change in (("i = 0", "i = 1"), ("<=", "<"))
        )
        self.assertEqual(plant.order_of([*[easy] * 100, fair], "secret")[0], 100)


class ContractsTest(unittest.TestCase):
    """Reads the real course."""

    @classmethod
    def setUpClass(cls):
        cls.contracts = Contracts(here().root, "stage2-raftkv/raft/raft_core_replication.cc")

    def names(self, function, body):
        lists = self.contracts.around(function, body)
        return [[text.partition("(")[0] for text in texts] for texts in lists]

    def test_each_call_gets_the_contract_of_its_own_class(self):
        body = "progress->Sent(1, v.size()); log_.CommitTo(1); CommitTo(1); RefuseAppend(1, a);"
        needed, further = self.names("RaftCore::SendAppend", body)
        of_core = ["RaftCore::CommitTo", "RaftCore::RefuseAppend"]
        self.assertEqual(needed, ["Progress::Sent", "RaftLog::CommitTo", *of_core])
        self.assertEqual(len({*further} - {*needed}), 4)

    def test_a_contract_brings_the_text_to_which_it_refers(self):
        self.assertIn("as described above", self.contracts.of("Progress::Acknowledge"))
        self.assertIn("kReplicate", self.contracts.around("Progress::Acknowledge", "")[0][-1])
        self.assertIn("Progress::Nudge", self.names("RaftCore::OnHeartbeatResponse", "")[0])
