#include "benchmarks/pgbench.h"

#include <filesystem>

#include "common/base/status.h"
#include "common/env/file_system.h"
#include "graders/process/child_process.h"

namespace tinykv::bench {
namespace {

// pgbench's time begins before it connects, and this is how long a connection may take.
constexpr Duration kConnectTime = std::chrono::milliseconds(8);

std::string LengthFlag(const PgbenchOptions& options) {
  if (options.duration == Duration::zero()) return "--transactions=1";
  const auto time = std::chrono::ceil<std::chrono::seconds>(options.in_flight * kConnectTime +
                                                            options.warm_up + options.duration);
  return Concat("--time=", time.count());
}

}  // namespace

absl::StatusOr<LoadResult> RunPgbench(const PgbenchOptions& options) {
  FileSystem& files = PosixFileSystem();
  const std::string script = JoinPath(options.folder, "pgbench.sql");
  TKV_RETURN_IF_ERROR(WriteFileAtomically(files, script, options.script));
  const std::string clients = std::to_string(options.in_flight);
  const std::string log = JoinPath(options.folder, "pgbench_log");
  TKV_ASSIGN_OR_RETURN(
      const auto child,
      ChildProcess::Start({options.program, "--host", options.socket, "--username", "postgres",
                           "--no-vacuum", "--protocol=prepared", "--max-tries=1000", "--file",
                           script, "--client", clients, LengthFlag(options), "--log",
                           "--log-prefix", log, "postgres"}));
  std::string output;
  for (auto line = child->ReadLine(); line.ok(); line = child->ReadLine()) output += *line + "\n";
  if (const int status = child->Wait(); status != 0) {
    return Internal("pgbench has failed with status ", status, ": ", output);
  }
  const std::string log_file = Concat(log, ".", child->pid());
  TKV_ASSIGN_OR_RETURN(const std::string lines, ReadFile(files, log_file));
  std::filesystem::remove(log_file);
  std::filesystem::remove(script);
  return ParsePgbenchLog(lines, options.warm_up);
}

}  // namespace tinykv::bench
