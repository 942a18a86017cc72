#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "common/base/version.h"
#include "graders/task/crash_stack.h"
#include "graders/task/function_trail.h"
#include "graders/task/history_request.h"
#include "graders/task/property.h"
#include "graders/task/replay.h"
#include "graders/task/report_key.h"
#include "graders/task/run_point.h"
#include "graders/task/run_start.h"
#include "graders/task/task.h"
#include "graders/task/trace_request.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::ordered_json;

// If so many seeds have all reached an open hole, the others are not tried.
constexpr uint64_t kSeedsWithoutPassMax = 5;

struct Flags {
  bool list = false;
  std::string task;
  uint64_t seed_base = 1;
  uint64_t seeds = 1;
  int result_fd = STDOUT_FILENO;
  std::string trace_file;
  std::string history_file;
  std::string replay_file;
};

// Writes one event. Its text may come from student code, so bytes that are not UTF-8 are replaced.
void Emit(int fd, const Json& event) {
  const std::string line = event.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
  for (size_t done = 0; done < line.size();) {
    const ssize_t written = write(fd, line.data() + done, line.size() - done);
    if (written <= 0) return;  // The reader has closed the pipe.
    done += static_cast<size_t>(written);
  }
}

// Makes the runs of this thread show that the task goes on: they write an empty line between the
// events. A search starts millions of runs, so there are at most 20 such lines in a second.
void ReportRunsTo(int result_fd) {
  static int fd;
  static std::chrono::steady_clock::time_point next;
  fd = result_fd;
  on_run_start = [] {
    const auto now = std::chrono::steady_clock::now();
    if (now < next) return;
    next = now + std::chrono::milliseconds(50);
    [[maybe_unused]] const ssize_t written = write(fd, "\n", 1);
  };
}

// Writes the trace of the last run, or a message if the task has no trace.
void WriteTrace(const Task& task, const Flags& flags, uint64_t seed, const Result& result) {
  if (flags.trace_file.empty()) return;
  const std::string page = MakeOfferedTrace(task.id, seed, result);
  if (page.empty()) {
    std::cerr << task.id << " has no trace, because it runs nothing that can be drawn\n";
    return;
  }
  std::ofstream file(flags.trace_file, std::ios::binary);
  file << page;
  if (!file.flush()) std::cerr << "cannot write the trace to " << flags.trace_file << '\n';
}

// Writes the history that the run has offered, if any.
void WriteHistory(const Flags& flags, const std::optional<std::string>& history) {
  if (!history) return;
  std::ofstream file(flags.history_file, std::ios::binary);
  file << *history;
  if (!file.flush()) std::cerr << "cannot write the history to " << flags.history_file << '\n';
}

// Runs is the result of the seeds of a task. `finding` is the first failure, or else the first open
// hole that a run has reached, and `seed` is that of this run.
struct Runs {
  uint64_t begun = 0;
  uint64_t passed = 0;
  Result finding = {};
  uint64_t seed = 0;
};

// Runs the seeds until one fails. After an open hole, the other seeds show how much works already.
Runs RunSeeds(const Task& task, const Flags& flags) {
  Runs runs;
  while (runs.begun < flags.seeds && (runs.passed > 0 || runs.begun < kSeedsWithoutPassMax)) {
    const uint64_t seed = flags.seed_base + runs.begun++;
    Emit(flags.result_fd, {{"event", "seed"}, {"seed", seed}});
    run_counters.runs = 0;
    run_counters.points = 0;
    LastShrinking() = {};
    const Result finding = Guarded([&] { return task.run(seed); });
    const std::optional<std::string> history = TakeOfferedHistory();
    const bool has_failed = finding && finding->verdict != Verdict::kNotStarted;
    if (!finding) ++runs.passed;
    if (has_failed || (!runs.finding && (finding || runs.begun == flags.seeds))) {
      runs.finding = finding;
      runs.seed = seed;
      WriteTrace(task, flags, seed, finding);
      WriteHistory(flags, history);
    }
    if (has_failed) break;
  }
  return runs;
}

// Returns how much of a task works if it waits for a hole, or else "".
std::string ProgressOf(const Runs& runs) {
  if (runs.finding->verdict != Verdict::kNotStarted) return "";
  if (runs.passed == 0) return NotedForReport();
  return Concat(runs.passed, " of ", runs.begun, " seeds pass");
}

int RunTask(const Task& task, const Flags& flags) {
  const GraderChecks checks;
  const auto begin = std::chrono::steady_clock::now();
  const Runs runs = RunSeeds(task, flags);
  if (const Result& finding = runs.finding) {
    const std::chrono::duration<double> failed_after = finding->failed_at - begin;
    if (finding->verdict == Verdict::kCrashed) PrintStackOfThrow();
    Emit(flags.result_fd, {{"event", "finished"},
                           {"verdict", NameOf(finding->verdict)},
                           {"seeds", runs.begun},
                           {"seed", runs.seed},
                           {"failed_after", failed_after.count()},
                           {"sentence", finding->sentence},
                           {"promise", Cite(finding->promise)},
                           {"program", finding->program},
                           {"events", finding->events},
                           {"point", {finding->point.run, finding->point.number}},
                           {"shrinks", LastShrinking().accepted},
                           {"cut_short", LastShrinking().is_cut_short},
                           {"trail", Trail()},
                           {"draws", TraceWasOffered()},
                           {"note", NotedForReport()},
                           {"progress", ProgressOf(runs)}});
    return 1;
  }
  Json passed = {{"event", "finished"},      {"verdict", "passed"},     {"seeds", flags.seeds},
                 {"note", NotedForReport()}, {"remark", FirstRemark()}, {"work", CountedWork()}};
  const std::string key = ReportKeyFor(task.id, flags.seed_base, flags.seeds);
  if (!key.empty()) passed["key"] = key;
  Emit(flags.result_fd, passed);
  return 0;
}

int RunWithFlags(const std::vector<Task>& tasks, const Flags& flags) {
  if (flags.list) {
    for (const Task& task : tasks) std::cout << task.id << '\n';
    return 0;
  }
  for (const Task& task : tasks) {
    if (task.id == flags.task) return RunTask(task, flags);
  }
  std::cerr << "no task '" << flags.task << "'; --list prints all tasks\n";
  return 2;
}

}  // namespace

int GraderMain(const std::vector<Task>& tasks, int argc, char** argv) {
  InstallCrashStack();
  // A student's prints must keep their order with those to standard error, and survive a crash.
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  Flags flags;
  CLI::App app("Runs one task of the course. ./tinykv grade is the way to call it.");
  const std::string path = argv[0];
  app.set_version_flag("--version", VersionLine(path.substr(path.rfind('/') + 1)));
  app.add_flag("--list", flags.list, "print the names of all tasks");
  app.add_option("--task", flags.task, "the task to run");
  app.add_option("--seed-base", flags.seed_base, "the first seed")->capture_default_str();
  app.add_option("--seeds", flags.seeds, "the number of seeds")->capture_default_str();
  app.add_option("--result-fd", flags.result_fd, "the file descriptor for events")
      ->capture_default_str();
  app.add_option(kKeyFlag, "the socket with the key for the report; this must be the last flag");
  app.add_flag_callback(
      "--no-shrink", [] { ShrinkRunsMax() = 0; }, "report the first failing program as it is");
  app.add_flag("--strict", RemarksAreFailures(), "fail for broken promises that cost no points");
  app.add_option("--trace", flags.trace_file, "write a page that shows the last run to this file");
  app.add_option("--history", flags.history_file, "write the history of the last run to this file");
  app.add_option("--replay", flags.replay_file, "watch the failure that this file describes");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (!flags.replay_file.empty()) {
    if (const absl::Status status = PrepareReplay(flags.replay_file); !status.ok()) {
      std::cerr << status.message() << '\n';
      return 2;
    }
  }
  if (!flags.trace_file.empty()) WantTrace();
  if (!flags.history_file.empty()) WantHistory();
  if (flags.result_fd > STDERR_FILENO) {
    // Servers that a task starts must not keep the pipe open after the task has ended.
    fcntl(flags.result_fd, F_SETFD, FD_CLOEXEC);
    ReportRunsTo(flags.result_fd);
  }
  return RunWithFlags(tasks, flags);
}

}  // namespace tinykv::grading
