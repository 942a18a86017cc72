// tinykv-dev runs a whole cluster in memory, for the tests of applications
// (docs/operate/running.md).
#include <chrono>
#include <cstdlib>
#include <string>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/config/config.h"
#include "common/server/process_output.h"
#include "database/dev/dev_cluster.h"

namespace tinykv {
namespace {

constexpr char kDevName[] = "tinykv-dev";
constexpr Duration kHealthInterval = std::chrono::milliseconds(100);

void AddDevKeys(Config& config, DevOptions* options) {
  constexpr Config::Range<uint64_t> kPorts = {0, 65535};
  constexpr uint64_t kBytesMax = uint64_t{1} << 40;
  config.Add("raw", &options->raw, "Store only raw keys, as stage 3 does");
  config.AddCount("stores", &options->stores, {1, 9}, "Number of stores");
  config.AddSize("memory", &options->memory_bytes, {16 << 20, kBytesMax},
                 "Memory for the data of all stores; the program ends if it needs more");
  config.AddSize("region_bytes", &options->region_bytes, {64 << 10, kBytesMax},
                 "Split regions that are larger than this");
  config.AddCount("port", &options->port, kPorts, "Port of the first store; 0 takes a free one");
  config.AddCount("scheduler_port", &options->scheduler_port, kPorts,
                  "Port of the scheduler; 0 takes a free one");
  config.AddCount("dashboard_port", &options->dashboard_port, kPorts,
                  "Port of the dashboard; 0 takes a free one");
  config.AddCount("raw_port", &options->raw_port, kPorts,
                  "Port of the scheduler for TiKV's raw clients; 0 takes a free one");
}

// Serves until a stop signal arrives or the cluster fails.
absl::Status ServeDevCluster(DevCluster& cluster) {
  const absl::Status started = cluster.Start();
  if (!started.ok()) return absl::IsCancelled(started) ? absl::OkStatus() : started;
  PrintLine(Concat(R"({"address":")", cluster.StoreAddresses(), R"(","scheduler":")",
                   cluster.scheduler_address(), R"(","dashboard":"http://)",
                   cluster.dashboard_address(), R"(","raw_scheduler":")",
                   cluster.raw_scheduler_address(), R"("})"));
  while (!WaitForStopSignal(kHealthInterval)) TKV_RETURN_IF_ERROR(cluster.Health());
  return absl::OkStatus();
}

// Prints why the program ends, and returns `exit_status`.
int FailDev(const absl::Status& status, int exit_status) {
  PrintErrorLine(Concat(kDevName, ": ", MessageOf(status)));
  FlushOutput();
  return exit_status;
}

// Returns the same exit statuses as RunServer().
int RunDev(int argc, char** argv) {
  PrepareProcess();
  DevOptions options;
  std::string log_level = "warning";
  Config config;
  AddDevKeys(config, &options);
  config.Add("log_level", &log_level, "debug, info, warning, error or off",
             OneOf({"debug", "info", "warning", "error", "off"}));
  const ProgramDescription program = {
      kDevName,
      "Runs a whole cluster in memory, for tests. When it is ready, it prints its addresses in one "
      "line of JSON."};
  const auto action = ReadCommandLine(program, argc, argv, config);
  if (!action.ok()) return FailDev(action.status(), 2);
  if (*action != ProgramAction::kRun) return 0;
  TKV_CHECK(log::SetLevel(log_level).ok());

  DevCluster cluster(options);
  const absl::Status status = ServeDevCluster(cluster);
  if (status.ok()) FlushOutput();
  // The data ends with the process anyway. Closing the servers would only make the caller wait.
  std::_Exit(status.ok() ? 0 : FailDev(status, 1));
}

}  // namespace
}  // namespace tinykv

int main(int argc, char** argv) { return tinykv::RunDev(argc, argv); }
