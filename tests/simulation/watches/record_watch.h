// RecordWatch checks that a scheduler has saved what it has told: its own engine must cover each
// timestamp, id, new safe point and break of the history in its answers. So a missing save needs no
// crash to be found.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>

#include "tests/simulation/watches/running_stores.h"
#include "tests/simulation/watches/traffic.h"

namespace tinykv::simulation {

class RecordWatch {
 public:
  void See(const Exchange& exchange);
  // Looks at the schedulers, unless it has done so a moment ago. REQUIRES: called between events.
  void Look(RunningStores& stores, Duration now);

 private:
  // Told has the highest numbers in the answers of a scheduler. Their records only grow.
  struct Told {
    uint64_t timestamp_ms = 0;
    uint64_t id = 0;
    uint64_t safe_point = 0;
    uint64_t last_break = 0;
  };
  // A store that is opened again may have to apply its log first, so it begins a new Opening.
  struct Opening {
    const RunningStore* store = nullptr;
    Duration since = {};  // Only the answers to later requests count.
    Told told = {};
  };

  // Runs on the actor of the store.
  static void Compare(const RunningStore& scheduler, const Told& told);

  Duration next_look_ = {};
  std::map<const Process*, Opening> openings_;
};

}  // namespace tinykv::simulation
