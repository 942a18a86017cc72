// lsm-bench compares our storage engine with RocksDB and LevelDB. `./tinykv bench lsm` builds and
// starts it.
//
// It starts itself for each engine in each round, so that memory and processor time belong to one
// engine. These processes print their results as lines "WORKLOAD<tab>MEASURE<tab>VALUE".
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <optional>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "benchmarks/lsm/comparison.h"
#include "benchmarks/lsm/run.h"
#include "benchmarks/lsm/workloads.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/version.h"
#include "common/env/file_system.h"
#include "graders/process/child_process.h"

namespace tinykv::bench {
namespace {

struct Options {
  std::vector<std::string> against;
  std::vector<std::string> only;
  size_t rounds = 5;
  uint64_t records = 2'000'000;
  double seconds_per_workload = 2;
  bool is_large = false;
  bool has_text = false;
  std::string json_file;
  std::string folder = "lsm-bench-data";
  std::vector<std::string> peers;  // each as "NAME,FILE,BUILD"; see Subject
  bool only_check = false;
  // A process that measures one engine gets the index of its subject and the name of its group.
  std::optional<size_t> subject;
  std::string group;
};

std::set<std::string> WorkloadNames() {
  std::set<std::string> names;
  for (const bool is_large : {false, true}) {
    for (const Group& group : Groups(is_large)) {
      for (const Workload& workload : group.workloads) names.insert(workload.name);
    }
  }
  return names;
}

// Returns the groups without the workloads that --only excludes.
std::vector<Group> WantedGroups(const Options& options) {
  std::vector<Group> groups = Groups(options.is_large);
  if (options.only.empty()) return groups;
  for (Group& group : groups) {
    std::erase_if(group.workloads, [&](const Workload& workload) {
      return !std::ranges::contains(options.only, workload.name);
    });
  }
  std::erase_if(groups, [](const Group& group) { return group.workloads.empty(); });
  return groups;
}

void AddFlags(CLI::App& app, Options& options) {
  app.add_option("--against", options.against, "also measure these engines: rocksdb, leveldb")
      ->delimiter(',')
      ->check(CLI::IsMember({"rocksdb", "leveldb"}));
  app.add_option("--only", options.only, "measure only these workloads, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember(WorkloadNames()));
  app.add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--seconds", options.seconds_per_workload,
                 "seconds per workload and round, unless the number of operations is fixed")
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
  app.add_option("--records", options.records, "records of 116 bytes; 10,000,000 with --large")
      ->check(CLI::Range(1000, 1'000'000'000))
      ->capture_default_str();
  app.add_flag("--large", options.is_large, "measure other workloads, with more data");
  app.add_flag("--text", options.has_text, "use values of letters instead of arbitrary bytes");
  app.add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench lsm` passes these flags. The help does not show them.
  app.add_option("--folder", options.folder)->group("");
  app.add_option("--peer", options.peers)->group("");
  app.add_flag("--check", options.only_check)->group("");
  // This program passes these flags to the processes that it starts.
  app.add_option("--subject", options.subject)->group("");
  app.add_option("--group", options.group)->group("");
}

absl::StatusOr<std::vector<Subject>> SubjectsOf(const Options& options) {
  if (!options.against.empty() && options.peers.empty()) {
    return InvalidArgument("--against needs the libraries that ./tinykv bench lsm installs");
  }
  std::vector<Subject> subjects = {{.name = "tinykv", .library = "", .build = "this tree"}};
  for (const std::string& text : options.peers) {
    const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits(',', 2));
    if (parts.size() != 3) return InvalidArgument("--peer ", text, " is not NAME,FILE,BUILD");
    subjects.push_back({parts[0], parts[1], parts[2]});
  }
  return subjects;
}

// Measures one engine in this process, and prints the results.
void MeasureHere(const Subject& subject, const Options& options) {
  Run run({.subject = subject,
           .folder = Concat(options.folder, "/", subject.name),
           .records = options.records,
           .duration = std::chrono::duration_cast<Duration>(
               std::chrono::duration<double>(options.seconds_per_workload)),
           .has_text = options.has_text});
  for (const Group& group : WantedGroups(options)) {
    if (group.name != options.group) continue;
    for (const Workload& workload : group.workloads) run.Measure(workload);
  }
  for (const Result& result : run.results()) {
    std::printf("%s\t%s\t%.9g\n", result.workload.c_str(), result.measure.c_str(), result.value);
  }
}

// Measures the subject with this index in a new process, and adds its results. `command` is the
// command line of this process.
absl::Status MeasureInProcess(std::vector<std::string> command, size_t subject, const Group& group,
                              Comparison& comparison) {
  command.insert(command.end(), {"--subject", Concat(subject), "--group", group.name});
  TKV_ASSIGN_OR_RETURN(const auto process, ChildProcess::Start(command));
  for (auto line = process->ReadLine(); line.ok(); line = process->ReadLine()) {
    const std::vector<std::string> parts = absl::StrSplit(*line, '\t');
    double value = 0;
    if (parts.size() != 3 || !absl::SimpleAtod(parts[2], &value)) {
      return Internal("the process has printed ", Quote(*line), ", which is not a result");
    }
    comparison.Add(subject, {parts[0], parts[1], value});
  }
  if (const int status = process->Wait(); status != 0) {
    return Internal("the process has ended with status ", status);
  }
  return absl::OkStatus();
}

absl::Status RunRounds(const std::vector<std::string>& command, const Options& options,
                       const std::vector<Subject>& subjects, Comparison& comparison) {
  for (size_t round = 0; round < options.rounds; ++round) {
    for (const Group& group : WantedGroups(options)) {
      for (size_t turn = 0; turn < subjects.size(); ++turn) {
        const size_t subject = (round + turn) % subjects.size();  // Take turns in being the first.
        std::fprintf(stderr, "round %zu: measuring the %s workloads of %s …\n", round + 1,
                     group.name.c_str(), subjects[subject].name.c_str());
        TKV_RETURN_IF_ERROR(MeasureInProcess(command, subject, group, comparison));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status Main(const std::vector<std::string>& command, const Options& options) {
  if (WantedGroups(options).empty()) {
    return InvalidArgument("--only names no workload that is measured ",
                           options.is_large ? "with --large" : "without --large");
  }
  if (options.only_check) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const std::vector<Subject> subjects, SubjectsOf(options));
  if (options.subject.has_value()) {
    MeasureHere(subjects.at(*options.subject), options);
    return absl::OkStatus();
  }
  Comparison comparison(subjects);
  TKV_RETURN_IF_ERROR(RunRounds(command, options, subjects, comparison));
  std::fputs(comparison.ToTable().c_str(), stdout);
  if (options.json_file.empty()) return absl::OkStatus();
  std::ofstream file(options.json_file);
  return file << comparison.ToJson() << std::flush ? absl::OkStatus()
                                                   : ErrnoStatus("write", options.json_file, errno);
}

}  // namespace
}  // namespace tinykv::bench

int main(int argc, char** argv) {
  CLI::App app("Measures storage engines in one run.", "lsm-bench");
  app.set_version_flag("--version", tinykv::VersionLine(app.get_name()));
  tinykv::bench::Options options;
  tinykv::bench::AddFlags(app, options);
  CLI11_PARSE(app, argc, argv);
  if (options.is_large && app.count("--records") == 0) options.records = 10'000'000;
  std::vector<std::string> command(argv, argv + argc);
  command[0] = tinykv::ProgramPath("lsm-bench");
  tinykv::bench::FailOnError(tinykv::bench::Main(command, options));
  return 0;
}
