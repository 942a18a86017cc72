// A Plan is what a seed has drawn before its run: the sizes, the settings, and which clients and
// faults take part. Each of these is absent from many runs, so that it cannot hide the others.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/env/clock.h"
#include "tests/simulation/coverage.h"

namespace tinykv::simulation {

// mistakes/mistakes.cc makes these mistakes of an operator.
enum class Mistake : uint8_t {
  kStaleStore,      // A store starts from an earlier copy of its disk.
  kStaleScheduler,  // All members of the scheduler do so.
  kStaleStoreAndScheduler,
  kLostScheduler,  // All members of the scheduler start with empty disks.
  kLostStores,     // Two stores are given up, and return later.
  kUnreachableStore,
  kWrongClock,
  kLostMinority,  // One store loses its disk, or gets an old one. The doctor says what to do.
  kLostMajority,  // The same happens to two stores, or to all three.
};
inline constexpr uint64_t kMistakes = static_cast<uint64_t>(Mistake::kLostMajority) + 1;

const char* NameOf(Mistake mistake);

// overload.cc lets too many clients do one kind of work.
struct Overload {
  enum class Work : uint8_t {
    kSmall,
    kLarge,
    kRegions,
    kLocks,
    kHotKeys,
    kScans,
    kTimestamps,
    kSpike,
    kCounter,
    kEmptied
  };
  static constexpr uint64_t kWorks = static_cast<uint64_t>(Work::kEmptied) + 1;

  Work work = Work::kSmall;
  uint64_t connections = 1;  // The clients share this many databases.
  Duration step_time = {};   // see Process
  bool loses_store = false;  // Otherwise, regions move during the overload.
  bool grows = false;        // The cluster gets more stores instead, and the clients stay.
};

const char* NameOf(Overload::Work work);

struct Plan {
  // Each disk has this reserve. The scheduler counts at least 1 MiB for a region, so a smaller disk
  // would take too few of them.
  static constexpr uint64_t kReserveBytes = 64 << 20;
  static constexpr std::chrono::seconds kStoreDownTime{30};  // the least that a scheduler accepts
  // A server has this time for an orderly stop. It is twice the default of shutdown_patience.
  static constexpr std::chrono::seconds kStopTimeMax{20};

  static Plan Draw(uint64_t seed);
  static Plan DrawWithMistakes(uint64_t seed);
  static Plan DrawWithOverload(uint64_t seed);
  static Plan DrawWithGrowth(uint64_t seed);
  static Plan DrawWithSlowSyncs(uint64_t seed);
  // Returns a plan that consists of one episode with this fault.
  static Plan DrawWithOnly(LastingFault fault, uint64_t seed);

  // Returns whether clients, the operator or faults try to cause `feature`.
  bool Has(Feature feature) const { return features.contains(feature); }

  uint64_t seed = 0;
  uint64_t stores = 0;
  uint64_t schedulers = 0;
  std::set<Feature> features = {};
  Duration busy_time = {};                        // Clients and faults begin for this long.
  std::vector<LastingFault> lasting_faults = {};  // one for each episode
  bool has_only_episodes = false;
  bool has_only_slow_syncs = false;
  std::vector<Mistake> mistakes = {};     // If there are any, the run consists of them.
  std::optional<Overload> overload = {};  // If there is one, the run consists of it.

  Duration network_delay = {};
  Duration sync_time = {};
  uint64_t locks_per_preemption = 0;    // see Process
  uint64_t disk_bytes = 0;              // of each store; 0 means that it never fills up
  uint64_t table_data_bytes = 0;        // The clients of tables keep about this much.
  Duration think_time = {};             // A client of the shared keys rests up to this long.
  Duration scheduler_clock_error = {};  // The clocks of the schedulers are ahead by up to this.
  // These are the ends of the shared keys. Most transactions use one of the first `hot_keys`.
  std::vector<std::string> shared_keys = {};
  uint64_t hot_keys = 0;
  bool seems_busy = false;   // The scheduler then splits and moves regions because of their load.
  bool aims_faults = false;  // Faults also follow right after messages and events.

  // The flags have these settings, and all that the goals do not need to know.
  uint64_t region_bytes = 0;
  uint64_t memtable_bytes = 0;
  bool manual_gc = false;
  bool bootstraps = false;             // Otherwise, the first start of a scheduler has cluster.new.
  bool has_only_tikv_clients = false;  // for the shared keys
  std::vector<std::string> store_flags = {};
  std::vector<std::string> scheduler_flags = {};
};

std::string TextOf(const Plan& plan);

}  // namespace tinykv::simulation
