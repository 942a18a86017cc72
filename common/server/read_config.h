// These functions collect the settings of a server from all their sources.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/server/server_main.h"

namespace tinykv {

// Returns the name for the help, the version and errors. It differs from that of the build if the
// program's file has its installed name. The name of a link to the file does not count.
std::string ShownName(const ServerProgram& program);

// Changes the defaults in `server` by LOG_LEVEL, the configuration file, the variables TINYKV_* and
// the flags. Later sources override earlier ones. Errors: the setting that is wrong.
absl::StatusOr<ProgramAction> ReadConfig(const ServerProgram& program, int argc, char** argv,
                                         ServerConfig* server);

}  // namespace tinykv
