#include "common/server/read_config.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/version.h"
#include "common/config/original_flags.h"
#include "common/server/process_usage.h"

namespace tinykv {
namespace {

// Other programs read LOG_LEVEL too, so their names for the levels must not stop a server.
void ReadLogLevel(ServerConfig& server) {
  const std::string value = EnvironmentValue("LOG_LEVEL");
  std::string level = absl::AsciiStrToLower(value);
  if (level == "trace") level = "debug";
  if (level == "warn") level = "warning";
  if (level == "fatal" || level == "critical") level = "error";
  if (log::SetLevel(level).ok()) {
    server.log_level = level;
  } else if (!level.empty()) {
    log::Warning("ignores LOG_LEVEL, which is no level", {{"value", value}});
  }
}

bool NamesCluster(const Config& config) {
  return !EnvironmentValue(kConfigVariable).empty() ||
         std::ranges::any_of(config.keys(), [&](const Config::Key& key) {
           return key.name.starts_with("cluster.") && config.WasSet(key.name);
         });
}

// Lets cluster.address say which of cluster.stores this server is.
absl::Status FindOwnNumber(const Config& config, ServerConfig::Cluster& cluster) {
  if (cluster.address.empty() || cluster.stores.empty() || config.WasSet("cluster.store_id")) {
    return absl::OkStatus();
  }
  TKV_ASSIGN_OR_RETURN(const auto stores, ParseStores(cluster.stores));
  for (const auto& [id, address] : stores) {
    if (address == cluster.address) cluster.store_id = id;
  }
  return absl::OkStatus();
}

// Returns the memory limit of the container or the unit, or 0 if there is none.
uint64_t MemoryLimit() {
  const load::ProcessUsage usage = load::ReadProcessUsage();
  return usage.has_memory_limit ? usage.memory_bytes_max : 0;
}

}  // namespace

std::string ShownName(const ServerProgram& program) {
  constexpr std::pair<std::string_view, std::string_view> kInstalledNames[] = {
      {"stage3-server", "tinykv-raw-server"},
      {"stage4-server", "tinykv-server"},
      {"tinyscheduler-server", "tinykv-scheduler"}};
  std::error_code error;  // Without /proc, the path is empty.
  const std::string file = std::filesystem::read_symlink("/proc/self/exe", error).filename();
  for (const auto& [built, installed] : kInstalledNames) {
    // Linux appends " (deleted)" after an upgrade has replaced the file.
    if (program.name == built && file.starts_with(installed)) return std::string(installed);
  }
  return program.name;
}

absl::StatusOr<ProgramAction> ReadCommandLine(const ProgramDescription& program, int argc,
                                              char** argv, const Config& config) {
  TKV_ASSIGN_OR_RETURN(const ProgramAction action,
                       LoadConfig(PosixFileSystem(), program, argc, argv, config));
  if (action == ProgramAction::kHelp) std::printf("%s", HelpText(program, config).c_str());
  if (action == ProgramAction::kPrintVersion) {
    std::printf("%s\n", VersionLine(program.name).c_str());
  }
  return action;
}

absl::StatusOr<ProgramAction> ReadConfig(const ServerProgram& program, int argc, char** argv,
                                         ServerConfig* server) {
  const ProgramDescription description = {ShownName(program), program.purpose,
                                          /*reads_environment=*/true};
  ReadLogLevel(*server);
  Config config;
  AddServerKeys(config, server);
  std::vector<std::string> words =
      TranslateOriginalFlags({argv, argv + argc}, program.is_scheduler);
  std::vector<char*> ours;
  ours.reserve(words.size());
  for (std::string& word : words) ours.push_back(word.data());
  TKV_ASSIGN_OR_RETURN(
      const ProgramAction action,
      ReadCommandLine(description, static_cast<int>(ours.size()), ours.data(), config));
  if (action == ProgramAction::kHelp) {
    std::printf("%s", HelpOnOriginalFlags(program.is_scheduler).c_str());
  }
  if (action == ProgramAction::kHelp || action == ProgramAction::kPrintVersion) return action;
  if (!NamesCluster(config)) AddDefaultCluster(words, program.stage, program.is_scheduler, *server);
  TKV_RETURN_IF_ERROR(FindOwnNumber(config, server->cluster));
  TKV_RETURN_IF_ERROR(CheckServerConfig(*server));
  TKV_RETURN_IF_ERROR(CheckStageConfig(*server, program.stage));
  TKV_RETURN_IF_ERROR(log::SetLevel(server->log_level));
  ShareMemory(config, *server);
  if (action == ProgramAction::kRun) FitMemoryInto(MemoryLimit(), config, *server);
  if (server->memory_bytes > 0) ReturnFreeMemorySoon();
  // Errors then contain the path in one form only, which the server hides from clients.
  std::error_code error;
  const std::filesystem::path data = std::filesystem::absolute(server->data, error);
  if (!error) server->data = data;
  return action;
}

}  // namespace tinykv
