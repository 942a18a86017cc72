// This file measures what a policy of compaction costs, and draws the levels over time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "graders/track-engine/script.h"
#include "lsm/db.h"

namespace tinykv::lsm::track {

enum class Workload {
  kUniform,  // overwrites keys at random
  kSkewed,   // nine of ten writes go to a twentieth of the key space
  kSorted,   // writes each key once, in order
};

// Space and reads are averages over the second half of the writes.
struct Costs {
  double writes = 0;  // bytes written to tables, for each byte of keys and values that users wrote
  double space = 0;   // bytes in tables, for each byte of the newest keys and values
  double reads = 0;  // tables that a search may need: those of level 0, and one of each other level

  std::string Text() const;
};

struct Measurement {
  struct Moment {
    uint64_t user_bytes = 0;
    std::vector<LevelStatistics> levels = {};
  };
  std::vector<Moment> moments;    // one after each flush, when no compaction is due
  std::vector<uint64_t> written;  // the bytes of all tables that were written, by level
  Costs costs;
};

// Returns the options of the engine that is measured. Both arguments must outlive it.
Options CostOptions(FileSystem& disk, Executor& background);

// Runs a workload on a simulated disk.
Result Measure(Workload workload, uint64_t seed, Measurement* measurement);

// Returns a web page with one diagram for each level.
std::string LevelsPage(const std::string& task, uint64_t seed, const Measurement& measurement,
                       const Costs& limits);

// Returns the task for ./tinykv cost, which is in engine_cost_task.cc.
Task EngineCost();

}  // namespace tinykv::lsm::track
