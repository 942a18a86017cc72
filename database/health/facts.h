// Facts are what a server measures about itself. One pure function turns them into its health,
// which it tells the other servers, and from which everybody reads its symptoms (symptoms.h).
#pragma once

#include <cstdint>
#include <map>

#include "common/env/clock.h"
#include "database/health/symptoms.h"

namespace tinykv::control {

// This thread builds the snapshots that followers wait for. Each of its tasks may take long.
inline constexpr char kSnapshotActor[] = "snapshot";

struct Facts {
  static constexpr Duration kNever = Duration::min() / 2;

  Duration now{0};
  // This has no comparison with other servers yet, and only the waits that were measured here.
  carepb::Health measured = {};
  std::map<uint64_t, Duration> replicas = {};  // since when the store has had each region

  // These say when something was last seen.
  Duration engine_worked_at = kNever;  // on a flush, a compaction, or a snapshot that it installs
  Duration applier_waited_at = kNever;
  Duration snapshot_bytes_sent_at = kNever;
  Duration snapshot_bytes_received_at = kNever;  // or the entries that a learner gets after them
  Duration whole_snapshot_received_at = kNever;
  Duration followed_at = kNever;  // This member of the scheduler did not lead.
  Duration stalled_at = kNever;   // IsStalled() was true.
};

// Returns the server's health. It has the waits for which this server is to blame, whichever server
// has measured them. `before` is the last result, and `others` have the latest ones of the others.
carepb::Health JudgeHealth(const Facts& facts, const HealthMap& others,
                           const carepb::Health& before);

// Returns whether work that depends on this server makes no progress.
bool IsStalled(const carepb::Health& health);

}  // namespace tinykv::control
