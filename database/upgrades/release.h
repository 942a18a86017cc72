// These functions refuse the servers of releases before 1.2.0, from which no rolling upgrade leads
// here. No server tells its version, but since 1.2.0 its health has the setting tikv_protocol in a
// place that no earlier release has used for it. Raft's streams have a check of their own
// (common/transport/store_identity.h).
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "common/base/strings.h"
#include "common/transport/store_identity.h"
#include "proto/carepb.pb.h"

namespace tinykv::control {

// Errors: kFailedPrecondition, with the way to upgrade, if `health` is that of an older `server`.
inline absl::Status CheckRelease(const carepb::Health& health, std::string_view server) {
  const int place = health.server().is_scheduler() ? 8 : 9;
  if (place < health.settings_size() && health.settings(place).name() == "tikv_protocol") {
    return absl::OkStatus();
  }
  return OldReleaseError(server);
}

// Does the same for a store that checks in. Its release shows only when it has started.
inline absl::Status CheckRelease(const carepb::CheckInRequest& request) {
  if (!request.has_health() && request.greetings().empty()) return absl::OkStatus();
  return CheckRelease(request.health(), Concat("store ", request.store_id()));
}

}  // namespace tinykv::control
