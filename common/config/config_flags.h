// LoadConfig() parses the command line of a program that has a Config. There is one flag for each
// key, and these:
//
//   --config FILE    reads a TOML file first; flags override it
//   --check-config   checks the configuration and exits
//   --help, --version
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/config/config.h"
#include "common/env/file_system.h"

namespace tinykv {

// ProgramAction is what the command line asks the program to do.
enum class ProgramAction { kRun, kCheckConfig, kHelp, kPrintVersion };

struct ProgramDescription {
  std::string name;
  std::string purpose;  // one sentence for --help
  // If true, variables such as TINYKV_CLUSTER_STORE_ID override the file. Flags override them.
  bool reads_environment = false;
};

// This variable can take the place of --config.
inline constexpr char kConfigVariable[] = "TINYKV_CONFIG";

// Returns the value of an environment variable, or "" if it is not set.
std::string EnvironmentValue(const std::string& name);

// Sets the keys of `config` from the file, if the command line names one, and then from the flags.
// Sets nothing for kHelp and kPrintVersion.
// Errors: kInvalidArgument; the message is one line that names the flag or FILE:LINE, and says what
// would be right. Also returns the errors of LoadConfigFile().
absl::StatusOr<ProgramAction> LoadConfig(FileSystem& file_system, const ProgramDescription& program,
                                         int argc, const char* const* argv, const Config& config);

// Returns the output of --help.
std::string HelpText(const ProgramDescription& program, const Config& config);

}  // namespace tinykv
