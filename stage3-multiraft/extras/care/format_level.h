// The format level of a cluster says which records and commands its servers may write.
//
// It rises in two steps, so that no older program ever meets a newer record. When all servers
// support a level, the scheduler announces it, and each server closes its directory to programs
// that do not. When all have done so, the level becomes active.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "common/server/data_directory.h"
#include "proto/carepb.pb.h"

namespace tinykv::care {

// The format of a data directory is the highest level that was announced to it.
inline constexpr uint32_t kFormatLevelMax = kDataFormatMax;
inline constexpr uint32_t kLevelOfLearners = 2;
inline constexpr uint32_t kLevelOfIngestion = 2;
inline constexpr uint32_t kLevelOfMerges = 3;

// Both numbers are 0 if the server is silent, or too old to tell them.
struct ServerLevel {
  uint32_t supported = 0;
  uint32_t closed = 0;  // Programs below this level refuse its directory.
};
// ServerLevels has all servers of a cluster, by names such as "store 4".
using ServerLevels = std::map<std::string, ServerLevel>;

// Returns `level` after the next step that `servers` allow. Announces no level above `limit`.
inline carepb::FormatLevel NextLevel(carepb::FormatLevel level, const ServerLevels& servers,
                                     uint32_t limit) {
  uint32_t supported = std::min(limit, kFormatLevelMax);
  uint32_t closed = level.announced();
  for (const auto& [name, server] : servers) {
    supported = std::min(supported, server.supported);
    closed = std::min(closed, server.closed);
  }
  level.set_announced(std::max(level.announced(), supported));
  level.set_active(std::max(level.active(), closed));
  return level;
}

// Raises `level` to what another server remembers, as far as this program supports that.
inline void RaiseLevel(carepb::FormatLevel& level, const carepb::FormatLevel& known) {
  level.set_announced(std::max(level.announced(), std::min(known.announced(), kFormatLevelMax)));
  level.set_active(std::max(level.active(), std::min(known.active(), level.announced())));
}

}  // namespace tinykv::care
