// Servers are a running system to measure. `./tinykv bench` starts them, and passes where they are.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv::bench {

struct Servers {
  std::string address;      // of the server to call, usually HOST:PORT
  std::vector<pid_t> pids;  // of all servers
};

// Returns the servers of the system `name`. `flags` contains the values of the flag --subject,
// which have the form "NAME,ADDRESS,PID,PID…". Errors: kNotFound if `flags` does not contain it;
// kInvalidArgument if a process id is invalid.
absl::StatusOr<Servers> FindServers(const std::string& name, const std::vector<std::string>& flags);

}  // namespace tinykv::bench
