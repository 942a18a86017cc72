// The servers also accept the command lines of the original TinyKV, which is written in Go:
//
//   tinykv-server        -path DIR  -addr HOST:PORT  -scheduler HOST:PORT  -loglevel LEVEL
//   tinyscheduler-server -data-dir DIR  -client-urls URL  -L LEVEL  -V
//
// As in Go, such a flag has one or two dashes, and its value follows after = or as the next word.
#pragma once

#include <string>
#include <vector>

#include "common/config/server_config.h"

namespace tinykv {

// Returns `words`, the arguments of a server, with our flags instead of the original's. The
// original has no status page. So its flag for the address also moves that of the status page.
std::vector<std::string> TranslateOriginalFlags(const std::vector<std::string>& words,
                                                bool is_scheduler);

// Returns the lines of --help that list these flags.
std::string HelpOnOriginalFlags(bool is_scheduler);

// If `words` have neither a flag for the cluster nor a configuration file, lets the server begin as
// the original's would. A store of `stage` 3 or later then uses the scheduler on this machine. A
// scheduler is the only one, and begins a new cluster if it has no data.
void AddDefaultCluster(const std::vector<std::string>& words, int stage, bool is_scheduler,
                       ServerConfig& config);

}  // namespace tinykv
