#include "benchmarks/servers.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::bench {

absl::StatusOr<Servers> FindServers(const std::string& name,
                                    const std::vector<std::string>& flags) {
  for (const std::string& flag : flags) {
    const std::vector<std::string> parts = absl::StrSplit(flag, ',');
    if (parts[0] != name || parts.size() < 3) continue;
    Servers servers{.address = parts[1], .pids = {}};
    for (size_t i = 2; i < parts.size(); ++i) {
      pid_t pid = 0;
      if (!absl::SimpleAtoi(parts[i], &pid)) {
        return InvalidArgument("--subject ", flag, ": ", Quote(parts[i]), " is not a process id");
      }
      servers.pids.push_back(pid);
    }
    return servers;
  }
  return NotFound("no --subject ", name, ",ADDRESS,PID…: where are its servers? ",
                  "./tinykv bench starts them and says so");
}

}  // namespace tinykv::bench
