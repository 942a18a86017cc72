// Coverage counts what has really happened in simulations: each feature, and each pair of features
// in the same second. A feature counts when it has succeeded, not when a client has tried it. The
// same holds for the methods of the servers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/env/clock.h"

namespace tinykv::simulation {

enum class Feature {
  // Clients and operators cause these.
  kOptimistic,
  kPessimistic,
  kSerializable,
  kTikv,
  kLargeTxn,
  kRawKeys,
  kChangeStream,
  kBackup,
  kContinuousBackup,
  kUndo,
  kRestore,
  kRangeDeletion,
  kPlacement,
  kLeaderTransfer,
  kLoneRead,
  kAsyncCommit,
  kAbandonedCommit,  // Its client has reported an async commit, and then left all locks behind.
  // Servers do these.
  kDeadlock,
  kHandover,  // A transaction has got a lock that another one had.
  kIngestion,
  kGarbageCollection,
  kNewTable,
  kSplit,
  kMerge,
  kMove,
  kSnapshot,
  // These are faults.
  kCrash,
  kPowerLoss,
  kOrderlyStop,
  kPause,
  kPartition,
  kSlowDisk,
  kSlowThread,
  kLateCall,
  kFullDisk,
  kLostStore,
  kLateAddress,
  kLostSchedulerDisk,
  kUnequalSettings,
};
inline constexpr size_t kFeatures = static_cast<size_t>(Feature::kUnequalSettings) + 1;
static_assert(kFeatures <= 64);

// These faults hit a cluster one at a time (lasting/episodes.h).
enum class LastingFault {
  kCutLink,
  kCutOff,
  kSlowDisk,
  kAllDisksSlow,
  kHungDisk,
  kFullDisk,
  kReadOnlyDisk,
  kNoDescriptors,
  kPause,
  kPauseOfMany,
  kNewAddress,
  kAbsence,
  kStalledActor,
  kLostSize,
  kLostKind,
  kWrongDate,
  kLostDisk,
};
inline constexpr size_t kLastingFaults = static_cast<size_t>(LastingFault::kLostDisk) + 1;

// In a Race, another client commits a key while a body relies on it (clients/tickets.cc).
enum class Race {
  // The body uses the key in one of these ways.
  kPut,
  kLock,
  kLockFirst,     // Lock(), and then GetForUpdate()
  kLockLast,      // GetForUpdate(), and then Lock()
  kGetForUpdate,  // The race needs a lost lock, as does the next one.
  kAdd,
  // The other client commits in one of these ways.
  kOnePhaseCommit,
  kAsyncCommit,
  kTwoPhaseCommit,
};
inline constexpr size_t kRaces = static_cast<size_t>(Race::kTwoPhaseCommit) + 1;

std::string_view NameOf(Feature feature);
std::string_view NameOf(LastingFault fault);
std::string_view NameOf(Race race);

// A Coverage has no pointers, so processes can share it. Thread-safety: none.
class Coverage {
 public:
  // Notes that `feature` has happened between two times of one run.
  void Note(Feature feature, Duration from, Duration until);
  // Notes for how long a client has waited during a lasting fault, or after it.
  void NoteWait(LastingFault fault, Duration wait);
  void NoteRace(Race race) { ++races_[static_cast<size_t>(race)]; }
  // Returns the number of successful calls of a method, for the caller to raise. Adds the method.
  uint64_t& CallsOf(std::string_view path);
  // Adds what `run` has noted to the counts of this object.
  void Add(const Coverage& run);

  // Return the names of the features, or of the pairs, whose count is zero.
  std::vector<std::string> MissingFeatures() const;
  std::vector<std::string> MissingPairs() const;

  // Returns the paths of the methods without a successful call.
  std::vector<std::string> MissingMethods() const;

  // Returns a table of the counts.
  std::string Table() const;

 private:
  static constexpr size_t kSecondsMax = 1024;

  struct Method {
    std::array<char, 64> path = {};  // empty in the unused ones at the end
    uint64_t calls = 0;
  };

  std::array<Method, 256> methods_ = {};
  std::array<uint64_t, kSecondsMax> noted_ = {};  // a bit for each feature
  // The number of seconds with both features. The diagonal has those with one.
  std::array<std::array<uint64_t, kFeatures>, kFeatures> seconds_ = {};
  std::array<std::optional<Duration>, kLastingFaults> longest_waits_ = {};
  std::array<uint64_t, kRaces> races_ = {};
};

}  // namespace tinykv::simulation
