// These pure functions say what is wrong with one server, from what it has measured. Stores,
// schedulers, the dashboard and `tinykv-ctl doctor` all use them, so they agree with each other.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "database/health/causes.h"

namespace tinykv::control {

// A server does not work if it, its disk or some of its work has stood still for this long.
inline constexpr std::chrono::milliseconds kStallMax = std::chrono::seconds(5);
// Work may wait for its turn for this long, and a snapshot needs this long to get going.
inline constexpr std::chrono::milliseconds kTurnMax = std::chrono::seconds(30);
// A clock is wrong if it differs from most others by more than this.
inline constexpr int64_t kClockErrorMillisMax = 30'000;
// A larger date is nonsense.
inline constexpr uint64_t kUnixMillisMax = uint64_t{1} << 45;
// The actor of the store has this name in a carepb::Wait.
inline constexpr char kRaftActor[] = "raft";

// HealthMap has the servers of which there is a sign of life.
using HealthMap = std::map<ServerId, carepb::Health>;

struct Symptom {
  Cause cause;
  std::string text;     // follows the name of the server
  ServerId other = {};  // See Finding.
};

// Returns all symptoms. Problems come before notes, and roots before their effects.
std::vector<Symptom> SymptomsOf(const carepb::Health& health);
// Returns the first symptom that puts the server into its state. REQUIRES: it is not kServing.
Symptom WorstSymptomOf(const carepb::Health& health);
Finding FindingOf(const Symptom& symptom, const Subject& subject);
State StateOf(const carepb::Health& health);
// Returns whether the server should answer /readyz with 200.
bool IsReady(const carepb::Health& health);
bool HasSlowDisk(const carepb::Health& health);
// Returns whether a leader measures waits of this step, and they count against the follower.
inline bool IsOfFollower(carepb::Wait::Step step) {
  return step == carepb::Wait::RECEIVE || step == carepb::Wait::SNAPSHOT ||
         step == carepb::Wait::ANSWER;
}
// Returns whether most stores lack the answers of this leading scheduler.
inline bool FailsMostStores(const carepb::Health& health) {
  return 2 * health.stores_unanswered() > health.stores_heard();
}
// Returns whether work has waited for so long that it counts as standing still.
bool StandsStill(const carepb::Wait& wait);

// Returns a text such as "has a clock that is 90 s ahead of the others", or "" if the difference is
// small.
std::string ClockErrorText(int64_t lead_ms);
// Returns the beginning of a message, as the valid UTF-8 that a field of a request needs.
std::string SafeText(const absl::Status& status);

}  // namespace tinykv::control
