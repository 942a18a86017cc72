// app-bench is the load generator of `./tinykv bench apps`, which starts one for each system. It
// prints "ok", and then answers each line of its input with "ok WORD…" or "error TEXT":
//
//   prepare                      answers "ready" once the new servers are set up, else the reason
//   load WORKLOAD                inserts the records of a workload; workload.h leads to the names
//   clients COUNT                opens or closes sessions
//   serializable 0|1             chooses the isolation level of the next runs
//   locking 0|1                  chooses whether TinyKV locks the keys that it will change
//   tolerant                     lets later runs count the operations that the system refuses
//   run WORKLOAD WARM_UP_MS MS   answers the operations per second, their p50 and p99 in ms, and
//                                the commits, attempts and refusals of the whole run
//   arrive WORKLOAD [RATE MS]…   the same, but for each MS, RATE operations per second begin on
//                                their own schedule. It replaces the clients.
//   timeline                     answers the operations in each 10 ms of the last run
//   commits WORKLOAD             answers the number of this generator's commits
//   check WORKLOAD [COUNT]       fails unless the data is consistent, and has all these commits
//                                and COUNT of other generators
#include <CLI/CLI.hpp>
#include <iostream>
#include <ranges>
#include <sstream>
#include <string>

#include "benchmarks/apps/delay.h"
#include "benchmarks/apps/generator.h"
#include "common/base/status.h"
#include "common/base/version.h"
#include "common/env/prepare_threads.h"

namespace tinykv::bench::apps {
namespace {

struct GeneratorFlags {
  std::string system;
  Addresses addresses;
  uint32_t rows = 0;
  uint32_t warehouses = 0;
  uint64_t seed = 1;
  uint32_t connections = 1;
  TlsFiles tls;
};

// Parses the numbers of the command run or arrive.
absl::StatusOr<RunTimes> ParseTimes(const std::string& command, std::istringstream& words) {
  using std::chrono::milliseconds;
  constexpr size_t kArrivalsMax = 500'000;  // Each one needs memory from the start.
  RunTimes times;
  for (int first = 0, ms = 0; words >> first >> ms && first >= 0 && ms > 0;) {
    if (command == "run") return RunTimes{milliseconds(first), milliseconds(ms)};
    const int64_t count = int64_t{first} * ms / 1000;
    if (times.arrivals.size() + count > kArrivalsMax)
      return InvalidArgument("too many arrivals; lower --seconds or --share");
    for (int64_t i = 0; i < count; ++i)
      times.arrivals.push_back(times.measured + (Duration(milliseconds(ms)) / count * i));
    times.measured += milliseconds(ms);
  }
  if (command != "arrive" || times.arrivals.empty()) return InvalidArgument("unknown command");
  return times;
}

absl::StatusOr<std::string> AnswerLine(const std::string& line, System& system,
                                       Generator& generator, const Workloads& workloads) {
  std::istringstream words(line);
  std::string command;
  words >> command;
  if (command == "prepare") {
    const absl::Status status = system.Prepare();
    if (absl::IsUnavailable(status)) return std::string(MessageOf(status));
    TKV_RETURN_IF_ERROR(status);
    return "ready";
  }
  if (uint16_t clients = 0; command == "clients" && words >> clients) {
    TKV_RETURN_IF_ERROR(generator.SetClients(clients));
    return "connected";
  }
  if (bool is_serializable = false; command == "serializable" && words >> is_serializable) {
    TKV_RETURN_IF_ERROR(system.SetSerializable(is_serializable));
    return "chosen";
  }
  if (bool is_locking = false; command == "locking" && words >> is_locking) {
    system.SetLocking(is_locking);
    return "chosen";
  }
  if (command == "tolerant") {
    generator.TolerateRefusals();
    return "chosen";
  }
  if (command == "timeline") {
    std::string counts;
    for (const auto& count : generator.timeline()) counts += Concat(count.load(), ' ');
    return counts.substr(0, counts.size() - 1);
  }
  std::string name;
  if (!(words >> name) || !workloads.contains(name)) return InvalidArgument("unknown command");
  const Workload& workload = *workloads.at(name);
  if (command == "commits") return std::to_string(generator.commits(workload));
  if (command == "load" || command == "check") {
    uint64_t other_commits = 0;
    words >> other_commits;
    TKV_RETURN_IF_ERROR(command == "load" ? generator.Load(workload)
                                          : generator.Check(workload, other_commits));
    return "done";
  }
  TKV_ASSIGN_OR_RETURN(const RunTimes times, ParseTimes(command, words));
  TKV_ASSIGN_OR_RETURN(const RunResult result, generator.Run(workload, times));
  return Concat(result.operations_per_second, ' ', result.p50_ms, ' ', result.p99_ms, ' ',
                result.commits, ' ', result.attempts, ' ', result.refusals);
}

absl::StatusOr<std::unique_ptr<System>> OpenSystem(const GeneratorFlags& flags) {
  if (flags.system == "postgres") return OpenPostgres(flags.addresses);
  if (flags.system == "etcd") return OpenEtcd(flags.addresses);
  ClientOptions options = {.address = flags.addresses | std::views::join_with(',') |
                                      std::ranges::to<std::string>()};
  if (flags.tls != TlsFiles{}) {
    TKV_ASSIGN_OR_RETURN(options.credentials, Credentials::Load(flags.tls));
  }
  return flags.system == "raw" ? OpenRawKeys(options) : OpenTinyKv(options, flags.connections);
}

absl::Status AnswerLines(const GeneratorFlags& flags) {
  TKV_ASSIGN_OR_RETURN(const auto system, OpenSystem(flags));
  Workloads workloads = RowWorkloads(flags.rows);
  workloads.merge(OrderWorkloads(flags.warehouses));
  workloads.merge(HotRowWorkloads());
  Generator generator(*system, flags.seed);
  std::cout << "ok" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    const auto answer = AnswerLine(line, *system, generator, workloads);
    std::cout << (answer.ok() ? "ok " + *answer : Concat("error ", MessageOf(answer.status())))
              << std::endl;
  }
  return absl::OkStatus();
}

int RunAppBench(int argc, char** argv) {
  CLI::App app("Generates the load of ./tinykv bench apps.", "app-bench");
  app.set_version_flag("--version", VersionLine(app.get_name()));
  app.require_subcommand(1);
  GeneratorFlags flags;
  CLI::App* generate = app.add_subcommand("generate", "run the commands of standard input");
  generate->add_option("system", flags.system, "raw is TinyKV without transactions")
      ->required()
      ->check(CLI::IsMember({"tinykv", "raw", "postgres", "etcd"}));
  generate->add_option("addresses", flags.addresses, "all servers, the leader first")->required();
  generate->add_option("--rows", flags.rows)->required()->check(CLI::Range(kScanRows, 10'000'000U));
  generate->add_option("--warehouses", flags.warehouses)->required()->check(CLI::Range(1, 1000));
  generate->add_option("--seed", flags.seed, "must differ between the generators of one system");
  generate->add_option("--connections", flags.connections, "the clients share this many Databases")
      ->check(CLI::Range(1, 1000));
  generate->add_option("--tls-ca", flags.tls.ca, "connect to TinyKV with TLS");
  generate->add_option("--tls-certificate", flags.tls.certificate);
  generate->add_option("--tls-key", flags.tls.key);
  std::string device;
  int delay_ms = 0;
  CLI::App* delay = app.add_subcommand("delay", "delay the packets of a TUN device");
  delay->add_option("device", device)->required();
  delay->add_option("milliseconds", delay_ms)->required()->check(CLI::Range(1, 1000));
  CLI11_PARSE(app, argc, argv);
  if (generate->parsed()) PrepareThreads();
  const absl::Status status = generate->parsed()
                                  ? AnswerLines(flags)
                                  : DelayPackets(device, std::chrono::milliseconds(delay_ms));
  if (!status.ok()) std::cerr << "app-bench: " << MessageOf(status) << '\n';
  return status.ok() ? 0 : 1;
}

}  // namespace
}  // namespace tinykv::bench::apps

int main(int argc, char** argv) { return tinykv::bench::apps::RunAppBench(argc, argv); }
