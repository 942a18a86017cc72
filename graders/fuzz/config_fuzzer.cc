// This fuzzer loads the configuration of a server from a file, and from flags if there are any.
#include <string>
#include <vector>

#include "common/config/config_file.h"
#include "common/config/config_flags.h"
#include "common/config/server_config.h"
#include "graders/fuzz/fuzzer.h"
#include "graders/fuzz/memory_files.h"
#include "proto/fuzz_inputs.pb.h"

namespace tinykv::fuzz {
namespace {

// Settings is created only once, because adding the keys takes longer than loading a file.
struct Settings {
  Settings() { AddServerKeys(keys, &server); }

  ServerConfig server;
  Config keys;
};

absl::Status LoadSettings(const ConfigInput& input, const Config& keys) {
  MemoryFiles files;
  files.Put("server.toml", input.file());
  if (input.flags().empty()) return LoadConfigFile(files, "server.toml", keys);
  std::vector<const char*> words = {"server"};
  for (const std::string& flag : input.flags()) words.push_back(flag.c_str());
  return LoadConfig(files, {.name = "server", .purpose = "Serves."}, static_cast<int>(words.size()),
                    words.data(), keys)
      .status();
}

absl::Status RunConfig(const ConfigInput& input) {
  static Settings settings;
  settings.server = {};
  TKV_RETURN_IF_ERROR(LoadSettings(input, settings.keys));
  TKV_RETURN_IF_ERROR(CheckServerConfig(settings.server));
  absl::Status status;
  for (int stage = 1; stage <= 4; ++stage) {
    status = CheckStageConfig(settings.server, stage);
    if (status.ok()) break;
  }
  return status;
}

}  // namespace

Fuzzer ConfigFuzzer() { return MakeFuzzer(RunConfig); }

}  // namespace tinykv::fuzz
