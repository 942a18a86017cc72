// The format level of a cluster says which records and commands its servers may write.
//
// It rises in two steps, so that no older program ever meets a newer record. When all servers
// support a level, the scheduler announces it, and each server closes its directory to programs
// that do not. When all have done so, the level becomes active. A new cluster has no older
// programs, so it begins at the highest level that its settings and its first store allow.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "common/base/status.h"
#include "common/server/data_directory.h"
#include "common/storage/region_error.h"
#include "proto/carepb.pb.h"

namespace tinykv::control {

// The format of a data directory is the highest level that was announced to it.
inline constexpr uint32_t kFormatLevelMax = kDataFormatMax;
inline constexpr uint32_t kLevelOfLearners = 2;
inline constexpr uint32_t kLevelOfIngestion = 2;
inline constexpr uint32_t kLevelOfMerges = 3;
inline constexpr uint32_t kLevelOfLockFields = 3;
inline constexpr uint32_t kLevelOfRawKeys = 3;  // next to transactions
inline constexpr uint32_t kLevelOfHistory = 3;  // named holds and deleted ranges
inline constexpr uint32_t kLevelOfAsyncCommit = 4;

// Returns the error for a request that needs a `level` above the active one, as far as the server
// knows that.
inline absl::Status LevelError(uint32_t level, std::string_view feature, bool knows_level) {
  const std::string need = Concat(feature, " needs format level ", level);
  if (!knows_level) return ServerIsBusy(need + ", and this server has not learned the level yet");
  return FailedPrecondition(need, "; tinykv-ctl doctor says what the level waits for");
}

// Both numbers are 0 if the server is silent, or supports no levels.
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

}  // namespace tinykv::control
