// raft-play runs the Raft core of this tree for ./tinykv play:
//
//   raft-play frame < SCRIPT   prints the state at the end of the script (frame.h)
//   raft-play check < SCRIPT   runs the script as the graders do, and prints the finding
//   raft-play search           runs the task 2a-search, and prints its finding as a script
//   raft-play record           reads "TASK FIRST_SEED SEEDS", and prints the steps (recorder.h)
//
// Everything that the core prints goes to standard error. There, "frame" begins the output of each
// line of the script with the character 30 and the number of the line.
#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <iterator>
#include <optional>
#include <sstream>
#include <string>

#include "common/base/strings.h"
#include "graders/raft/play/frame.h"
#include "graders/raft/play/recorder.h"
#include "graders/raft/play/way_script.h"
#include "graders/raft/raft_script.h"
#include "graders/stage2/tasks.h"
#include "graders/task/crash_stack.h"
#include "stage2-raftkv/raft/skipped_holes.h"

namespace tinykv::grading {
namespace {

struct Answer {
  std::string text = {};
  int status = 0;
};

std::string ReadScript() { return {std::istreambuf_iterator<char>(std::cin), {}}; }

std::string LineOf(const Finding& finding) {
  return Concat(NameOf(finding.verdict), ": ", finding.sentence, '\n');
}

Answer AnswerFrame() {
  const auto mark = [](size_t line) { std::cerr << Concat('\x1e', line, '\n'); };
  return {.text = FrameOf(PlaySession(ReadScript(), mark))};
}

Answer AnswerCheck() {
  const RaftScript script{.name = "from the playground", .text = ReadScript()};
  std::optional<raft::SkippedHoles> replication;
  if (NeedsNoReplication(script.text)) replication.emplace();
  sim::Trace trace(false);
  const Result finding = Guarded([&] { return RunScript(script, trace); });
  if (!finding) return {.text = "passed\n"};
  return {.text = finding->program + LineOf(*finding), .status = 1};
}

Answer AnswerSearch() {
  const Result finding = Guarded([] { return RaftSearch().run(1); });
  if (!finding) return {.text = "passed\n", .status = 1};
  if (!OfferedWay()) return {.text = LineOf(*finding), .status = 1};
  return {.text = ScriptOfWay(*OfferedWay())};
}

Answer AnswerRecord(std::FILE* answers) {
  std::istringstream words(ReadScript());
  std::string id;
  Seeds seeds;
  words >> id >> seeds.first >> seeds.count;
  for (const Task& task :
       {RaftLogTask(), RaftVote(), RaftTimeout(), RaftFollower(), RaftReady(), RaftBudget()}) {
    if (task.id != id) continue;
    const absl::Status status = RecordFailure(task, seeds, answers);
    return {.text = std::string(status.message()), .status = status.ok() ? 0 : 2};
  }
  return {.text = Concat("no task ", Quote(id), " has scenes\n"), .status = 2};
}

Answer AnswerOf(const std::string& mode, std::FILE* answers) {
  if (mode == "record") return AnswerRecord(answers);
  if (mode == "frame") return AnswerFrame();
  if (mode == "check") return AnswerCheck();
  if (mode == "search") return AnswerSearch();
  return {.text = "usage: raft-play frame|check|search|record; ./tinykv play calls it\n",
          .status = 2};
}

}  // namespace
}  // namespace tinykv::grading

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  grading::InstallCrashStack();
  std::FILE* answers = fdopen(dup(STDOUT_FILENO), "w");
  if (answers == nullptr || dup2(STDERR_FILENO, STDOUT_FILENO) < 0) return 2;
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  const grading::GraderChecks checks;
  const grading::Answer answer = grading::AnswerOf(argc == 2 ? argv[1] : "", answers);
  std::fwrite(answer.text.data(), 1, answer.text.size(), answers);
  return std::fclose(answers) == 0 ? answer.status : 2;
}
