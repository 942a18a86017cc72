#include "common/config/config_flags.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <utility>
#include <vector>

#include <unistd.h>
#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/config/config_file.h"

namespace tinykv {
namespace {

// Returns the flag for a key, such as "--engine.memtable-bytes" for "engine.memtable_bytes".
std::string FlagOf(const Config::Key& key) {
  std::string flag = Concat("--", key.name);
  std::replace(flag.begin(), flag.end(), '_', '-');
  return flag;
}

constexpr std::string_view kVariablePrefix = "TINYKV_";

// Sets the keys that have a variable. An unknown variable is no error, because other programs use
// the prefix too: Kubernetes sets TINYKV_PORT if a service is called tinykv.
absl::Status LoadEnvironment(const Config& config) {
  std::vector<std::string> names;  // without the prefix, which would make all of them similar
  for (const Config::Key& key : config.keys()) {
    std::string& name = names.emplace_back(absl::AsciiStrToUpper(key.name));
    std::replace(name.begin(), name.end(), '.', '_');
    const std::string variable = Concat(kVariablePrefix, name);
    const std::string value = EnvironmentValue(variable);
    if (!value.empty()) TKV_RETURN_IF_ERROR(Annotate(key.set(value), variable));
  }
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable(*entry, std::strcspn(*entry, "="));
    if (!variable.starts_with(kVariablePrefix)) continue;
    const std::string_view name = variable.substr(kVariablePrefix.size());
    if (std::ranges::count(names, name) > 0) continue;
    const bool has_more_words = std::ranges::any_of(
        names, [name](const std::string& known) { return name.starts_with(known + '_'); });
    if (!has_more_words && DidYouMean(name, names).empty()) continue;
    log::Warning("ignores a variable that looks like a misspelled setting", {{"name", variable}});
  }
  return absl::OkStatus();
}

// Returns the placeholder for a value in the output of --help.
std::string_view PlaceholderOf(Config::Type type) {
  switch (type) {
    case Config::Type::kText:
      return "TEXT";
    case Config::Type::kBool:
      return "true|false";
    case Config::Type::kCount:
      return "NUMBER";
    case Config::Type::kSize:
      return "SIZE";
    case Config::Type::kDuration:
      return "TIME";
  }
  return "";
}

// Returns the heading under which --help lists a key, such as "Settings: engine" for
// "engine.memtable_bytes".
std::string GroupOf(const Config::Key& key) {
  const size_t dot = key.name.find('.');
  return dot == std::string::npos ? "Settings" : Concat("Settings: ", key.name.substr(0, dot));
}

// CommandLine uses CLI11 only to split the command line. The keys check their values, so flags and
// configuration files have the same rules and error messages.
struct CommandLine {
  CommandLine(const ProgramDescription& program, const Config& config)
      : app(program.purpose, program.name) {
    app.set_help_flag();  // Remove CLI11's --help. The next line adds ours.
    app.add_flag("-h,--help", help, "Print this and exit");
    app.add_flag("--version", version, "Print the version and exit");
    app.add_option("--config", config_file, "Read settings from this TOML file; flags win over it")
        ->check(RefuseUrl)
        ->type_name("FILE");
    app.add_flag("--check-config", check_config, "Check the configuration and exit");
    for (const Config::Key& key : config.keys()) {
      auto& [setting_key, text] = settings.emplace_back(&key, "");
      options.push_back(app.add_option(FlagOf(key), text, key.help)
                            ->type_name(std::string(PlaceholderOf(key.type)))
                            ->default_str(key.default_text)
                            ->group(GroupOf(key)));
    }
    if (program.reads_environment) {
      app.footer(
          "Each setting is also an environment variable: --cluster.store-id is "
          "TINYKV_CLUSTER_STORE_ID.");
    }
    app.allow_extras();  // CheckExtras() reports unknown flags.
  }

  // Lets a switch such as --insecure stand without a value. CLI11 then uses the default of the
  // option, so this would put wrong defaults into the help.
  void AllowBareSwitches() {
    for (size_t i = 0; i < options.size(); ++i) {
      if (settings[i].first->type != Config::Type::kBool) continue;
      options[i]->type_size(0, 1)->default_str("true");
    }
  }

  // Reports an unknown flag such as "--lisen", and suggests a similar one.
  absl::Status CheckExtras() const {
    const std::vector<std::string> extras = app.remaining();
    if (extras.empty()) return absl::OkStatus();
    if (!extras.front().starts_with("-")) {
      return InvalidArgument("unexpected argument ", Quote(extras.front()),
                             "; --help shows what there is");
    }
    std::vector<std::string> names = {"--config", "--check-config", "--help", "--version"};
    for (const auto& [key, text] : settings) names.push_back(FlagOf(*key));
    const std::string flag = extras.front().substr(0, extras.front().find('='));
    const std::string suggestion = DidYouMean(flag, names);
    return InvalidArgument("unknown flag ", flag, suggestion, suggestion.empty() ? ";" : "",
                           " --help shows what there is");
  }

  CLI::App app;
  bool help = false;
  bool version = false;
  bool check_config = false;
  std::string config_file;
  std::deque<std::pair<const Config::Key*, std::string>> settings;
  std::vector<CLI::Option*> options;  // one for each key, in the same order
};

}  // namespace

absl::StatusOr<ProgramAction> LoadConfig(FileSystem& file_system, const ProgramDescription& program,
                                         int argc, const char* const* argv, const Config& config) {
  CommandLine line(program, config);
  line.AllowBareSwitches();
  try {
    line.app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return InvalidArgument(error.what());
  }
  TKV_RETURN_IF_ERROR(line.CheckExtras());
  if (line.help) return ProgramAction::kHelp;
  if (line.version) return ProgramAction::kPrintVersion;

  if (program.reads_environment && line.config_file.empty()) {
    line.config_file = EnvironmentValue(kConfigVariable);
  }
  if (!line.config_file.empty()) {
    TKV_RETURN_IF_ERROR(LoadConfigFile(file_system, line.config_file, config));
  }
  if (program.reads_environment) TKV_RETURN_IF_ERROR(LoadEnvironment(config));
  for (size_t i = 0; i < line.options.size(); ++i) {
    if (line.options[i]->count() == 0) continue;
    const auto& [key, text] = line.settings[i];
    TKV_RETURN_IF_ERROR(Annotate(key->set(text), FlagOf(*key)));
  }
  return line.check_config ? ProgramAction::kCheckConfig : ProgramAction::kRun;
}

std::string EnvironmentValue(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  // A file of variables may have the line ends of Windows.
  return std::string(absl::StripSuffix(value == nullptr ? "" : value, "\r"));
}

std::string HelpText(const ProgramDescription& program, const Config& config) {
  return CommandLine(program, config).app.help();
}

}  // namespace tinykv
