// tinykv-soak-load loads a cluster and checks its answers, while `./tinykv soak` injects faults. It
// prints {"event":"started"}. Then it answers each command on standard input with a line of JSON:
//
//   counts   {"event":"counts",…}   the counters of this phase
//   phase    the same; then a new phase begins
//   check    {"event":"checked","keys":N,"seconds":S,"error":""}   after every key was read
//   stop     {"event":"stopped"}     after the load has ended
//
// At any time, it may print {"event":"violation","what":"…"} for an impossible answer. It then
// continues, and its exit status will be 1. The program ends at the end of its input.
#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/base/version.h"
#include "common/config/config.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"

namespace tinykv::soak {
namespace {

void Print(const nlohmann::json& event) {
  static Mutex mutex;
  MutexLock lock(mutex);
  // JSON cannot contain bytes that are not UTF-8, so replace them. There should be none here.
  const std::string text = event.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  std::printf("%s\n", text.c_str());
  std::fflush(stdout);
}

void PrintViolation(const std::string& what) {
  Print({{"event", "violation"}, {"what", what}, {"unix_ms", SystemClock().UnixMillis()}});
}

void PrintCounts(ClusterLoad& load) {
  nlohmann::json counts = load.counters().ToJson();
  counts["event"] = "counts";
  counts["written"] = load.counters().written();
  counts["timestamps"] = load.counters().timestamps();
  Print(counts);
}

void Check(ClusterLoad& load, uint32_t keys) {
  const Duration begin = SystemClock().Now();
  const absl::Status status = load.ReadAll();
  const std::chrono::duration<double> taken = SystemClock().Now() - begin;
  Print({{"event", "checked"},
         {"keys", keys},
         {"seconds", taken.count()},
         {"error", std::string(MessageOf(status))}});
}

int Run(const SoakLoadOptions& options, bool has_transactions) {
  auto load = (has_transactions ? MakeBankLoad : MakeSoakLoad)(options, PrintViolation);
  if (!load.ok()) {
    std::cerr << "tinykv-soak-load: " << MessageOf(load.status()) << '\n';
    return 2;
  }
  (*load)->Start();
  Print({{"event", "started"}});
  std::string command;
  while (std::getline(std::cin, command)) {
    if (command == "counts" || command == "phase") {
      PrintCounts(**load);
      if (command == "phase") (*load)->counters().StartPhase();
    } else if (command == "check") {
      Check(**load, options.keys);
    } else if (command == "stop") {
      (*load)->Stop();
      Print({{"event", "stopped"}});
    } else {
      std::cerr << "tinykv-soak-load: no command '" << command
                << "'; use counts, phase, check or stop\n";
    }
  }
  (*load)->Stop();
  return (*load)->violations() == 0 ? 0 : 1;
}

int RunWithHistory(SoakLoadOptions options, bool has_transactions, const std::string& path) {
  std::ofstream file(path, std::ios::binary);
  check::JepsenWriter history(file);
  options.history = &history;
  const int status = file ? Run(options, has_transactions) : 0;
  if (file) return status;
  std::cerr << "tinykv-soak-load: cannot write the history to " << path << '\n';
  return 2;
}

int Main(int argc, char** argv) {
  CLI::App app("Loads a cluster and checks every answer. ./tinykv soak starts it.",
               "tinykv-soak-load");
  app.set_version_flag("--version", VersionLine(app.get_name()));
  app.option_defaults()->always_capture_default();
  SoakLoadOptions options;
  bool has_transactions = false;
  std::string deadline = "10s";
  std::string rest = "1m";
  std::string history_path;
  app.add_option("--address", options.addresses, "all stores, separated by commas")->required();
  app.add_option("--schedulers", options.schedulers, "all schedulers, separated by commas");
  app.add_option("--transactions", has_transactions,
                 "transfer money between accounts, instead of writing raw keys");
  app.add_option("--locks", options.takes_locks, "make a third of the transactions pessimistic");
  app.add_option("--serializable", options.is_serializable, "make all transactions serializable");
  app.add_option("--keys", options.keys, "keys that are written again and again, or accounts")
      ->check(CLI::Range(1, 10000000));
  app.add_option("--workers", options.workers, "calls at a time")->check(CLI::Range(1, 1000));
  app.add_option("--rate", options.calls_per_second, "calls per second; half of them write")
      ->check(CLI::Range(1, 1000000));
  app.add_option("--value-bytes", options.value_bytes_max, "bytes of the largest value")
      ->check(CLI::Range(100, 1 << 20));
  const auto check_time = [](const std::string& text) {
    return std::string(ParseDuration(text).status().message());
  };
  app.add_option("--deadline", deadline, "time after which a call gives up")->check(check_time);
  app.add_option("--rest", rest, "time without writes to a key after a call without an answer")
      ->check(check_time);
  app.add_option("--seed", options.seed, "determines keys, values and pauses");
  app.add_option("--history", history_path, "write a history in Jepsen's format to this file");
  CLI11_PARSE(app, argc, argv);
  options.deadline = ParseDuration(deadline).value();
  options.rest = ParseDuration(rest).value();
  if (history_path.empty()) return Run(options, has_transactions);
  return RunWithHistory(options, has_transactions, history_path);
}

}  // namespace
}  // namespace tinykv::soak

int main(int argc, char** argv) { return tinykv::soak::Main(argc, argv); }
