// These tests check the messages of failing scripts and of invalid scripts.
#include "graders/raft/raft_script.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace tinykv::grading {
namespace {

Result RunText(const std::string& text) {
  sim::Trace trace(true);
  return RunScript({.name = "test", .text = text}, trace);
}

std::string SentenceOf(const std::string& text) {
  const Result finding = RunText(text);
  return finding ? finding->sentence : "";
}

TEST(RaftScript, PassesIfTheGroupMeetsAllExpectations) {
  EXPECT_FALSE(RunText("group 3\ncampaign 1\ndeliver all\nexpect 1 leader\nexpect all commit 1\n"));
}

TEST(RaftScript, LetsPeersJoinAndLeave) {
  EXPECT_FALSE(
      RunText("group 2\nspare 3\ncampaign 1\ndeliver all\nchange 1 add 3\ndeliver all\n"
              "expect 1 members 1 2 3\nchange 1 remove 2\nexpect 1 not-members 1 3\n"));
}

TEST(RaftScript, DropsRepeatsAndDelaysSingleMessages) {
  EXPECT_EQ(SentenceOf("group 3\ncampaign 1\nduplicate first\nexpect message 1->2 x2\n"
                       "expect message 1->3 x1\ndrop first 1->2\nexpect message 1->2 x1\n"
                       "delay 1->3\ndeliver first\nexpect 2 term 1\nexpect 3 term 0\n"),
            "");
}

TEST(RaftScript, MendsOneLink) {
  EXPECT_EQ(SentenceOf("group 3\nisolate 1\nmend 1-2\ncampaign 1\ndeliver all\n"
                       "expect 2 term 1\nexpect 3 term 0\n"),
            "");
}

TEST(RaftScript, TicksAtAllRunningPeers) {
  EXPECT_EQ(SentenceOf("group 3\ncrash 3\ntick all 19\nexpect all candidate\n"), "");
}

TEST(RaftScript, RunsOneMemberOfALargerGroup) {
  EXPECT_EQ(SentenceOf("group 1\npeer 1 members 1 10 11\nrestart 1\nexpect 1 members 1 10 11\n"
                       "send 10->1 Heartbeat term 1 round 7\nexpect message 1->10 round 7\n"
                       "expect no message round 6\nsend 10->1 Append term 1 prev 4@1\n"
                       "expect message rejected 4\nexpect no message rejected 3\n"),
            "");
}

TEST(RaftScript, TakesLimitsAsNumbers) {
  EXPECT_EQ(SentenceOf("group 2 in-flight-bytes=3\ncampaign 1\ndeliver all\nfill 1 0\nfill 1 3\n"
                       "fill 1 1\nexpect 1 data - - xxx x\nexpect message Append x2\n"),
            "");
  for (const char* option : {"seed=x", "message-bytes=0", "heartbeat-ticks=10", "wings=2"}) {
    EXPECT_TRUE(RunText(std::string("group 3 ") + option)) << option;
  }
}

TEST(RaftScript, NamesTheActualState) {
  EXPECT_EQ(SentenceOf("group 3\ncampaign 1\nexpect 1 leader   # it has one vote\n"),
            "\"expect 1 leader\" does not hold: member 1 is a candidate. The script says why it "
            "would hold with correct code: \"it has one vote\" (script test, line 3)");
}

TEST(RaftScript, SaysThatTheCommentsDescribeCorrectCode) {
  const Result finding = RunText("group 3  # three members\nexpect 1 leader\n");
  ASSERT_TRUE(finding);
  EXPECT_TRUE(finding->program.starts_with("  # The comments say what happens with correct code"));
}

TEST(RaftScript, SaysWhyARequestForAVoteGetsNoAnswer) {
  const auto explanations = [](const std::string& options) {
    const Result finding =
        RunText("group 3" + options +
                "\nmember 1 term 5\ntick 2 20\ntick 3 20\ndrop all\n"
                "campaign 1\ndeliver all\ncampaign 2\ndeliver RequestVote\nexpect 2 leader\n");
    return std::ranges::count_if(finding.value().events, [](const std::string& event) {
      return event.find("by_leader is false") != std::string::npos;
    });
  };
  EXPECT_EQ(explanations(" check-quorum"), 2);
  EXPECT_EQ(explanations(""), 0);
}

TEST(RaftScript, ListsTheMessagesInFlightIfOneIsMissing) {
  EXPECT_EQ(SentenceOf("group 2\ncampaign 1\nexpect message 1->2 RequestVote term 7\n"),
            "\"expect message 1->2 RequestVote term 7\" does not hold: in flight is 1->2 "
            "RequestVote term 1, last entry 0 of term 0 (script test, line 3)");
}

TEST(RaftScript, MarksTheLine) {
  const Result finding = RunText("group 3\nexpect 1 leader\n");
  ASSERT_TRUE(finding);
  EXPECT_EQ(finding->program, "  group 3\n> expect 1 leader\n");
  EXPECT_EQ(finding->verdict, Verdict::kWrong);
}

TEST(RaftScript, ReportsAnInvalidScriptAsAMistakeOfTheGrader) {
  for (const char* line :
       {"fly 1", "spare 5", "expect 1 happy", "expect 9 leader", "campaign 9", "deliver Nonsense",
        "change", "start 9", "mend x", "expect message 1->2 Append prev 4"}) {
    const Result finding = RunText(std::string("group 3\n") + line + "\n");
    ASSERT_TRUE(finding) << line;
    EXPECT_EQ(finding->verdict, Verdict::kCrashed) << line;
    EXPECT_NE(finding->sentence.find("the script itself is wrong"), std::string::npos) << line;
  }
}

TEST(RaftScript, StopsAtAViolation) {
  // The two members have committed different entries, which never happens in a correct group.
  EXPECT_EQ(
      SentenceOf("group 2\nmember 1 log 1 term 2 commit 1\nmember 2 log 2 term 2 commit 1\n"
                 "expect no leader\n"),
      "StateMachineSafety: member 2 has \"\" of term 2 committed at index 1, where member 1 has "
      "committed \"\" of term 1 (script test, line 4)");
}

TEST(RaftScript, RecordsEventsInTheTrace) {
  sim::Trace trace(true);
  EXPECT_FALSE(RunScript({.name = "test", .text = "group 2\ncampaign 1\ndrop all\n"}, trace));
  const auto events = trace.LastEvents(10);
  ASSERT_EQ(events.size(), 4);
  EXPECT_NE(events[1].find("1 -> 2"), std::string::npos);
}

TEST(RaftScript, IgnoresLinesWithOnlyAComment) {
  EXPECT_FALSE(RunText("#\ngroup 1\n  # really\n"));
}

}  // namespace
}  // namespace tinykv::grading
