// This fuzzer loads the configuration of a server from a file, and from flags if there are any.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/config_file.h"
#include "common/config/config_flags.h"
#include "common/config/server_config.h"
#include "common/env/memory_file_system.h"
#include "proto/fuzz_inputs.pb.h"
#include "tests/fuzz/engine_files.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

// Settings is created only once, because adding the keys takes longer than loading a file.
struct Settings {
  Settings() {
    AddServerKeys(keys, &server);
    for (const Config::Key& key : keys.keys()) {
      std::ranges::replace(flags.emplace_back(Concat("--", key.name)), '_', '-');
    }
  }

  ServerConfig server;
  Config keys;
  std::vector<std::string> flags;  // one for each key
};

// Returns the keys that the input mentions. With all keys, setting up the parser of the command
// line would take most of the time.
Config MentionedKeys(const ConfigInput& input, const Settings& settings) {
  Config mentioned;
  // Config has no method that adds a key of another one.
  auto& keys = const_cast<std::vector<Config::Key>&>(mentioned.keys());
  for (size_t i = 0; i < settings.flags.size(); ++i) {
    const Config::Key& key = settings.keys.keys()[i];
    const auto is_flag = [&](std::string_view word) { return word.starts_with(settings.flags[i]); };
    const std::string_view last_part = std::string_view(key.name).substr(key.name.rfind('.') + 1);
    if (std::ranges::any_of(input.flags(), is_flag) ||
        input.file().find(last_part) != std::string::npos) {
      keys.push_back(key);
    }
  }
  return mentioned;
}

absl::Status LoadSettings(const ConfigInput& input, const Settings& settings) {
  MemoryFileSystem files(kDiskBytes);
  PutFile(files, "server.toml", input.file());
  if (input.flags().empty()) return LoadConfigFile(files, "server.toml", settings.keys);
  std::vector<const char*> words = {"server"};
  for (const std::string& flag : input.flags()) words.push_back(flag.c_str());
  return LoadConfig(files, {.name = "server", .purpose = "Serves."}, static_cast<int>(words.size()),
                    words.data(), MentionedKeys(input, settings))
      .status();
}

absl::Status RunConfig(const ConfigInput& input) {
  static Settings settings;
  settings.server = {};
  TKV_RETURN_IF_ERROR(LoadSettings(input, settings));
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
