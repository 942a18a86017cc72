// RandomSteps is the program of a task of parts 2b and 2c that tests a single class:
//
//   Result Run(RandomSteps& steps) {
//     ...  // draw the setting
//     while (steps.Next()) { ... }  // draw a call, describe it with Say(), make it and check it
//   }
//
// Each step draws from a seed of its own. So a failing program shrinks by leaving out steps and
// their parts, and by replacing extreme values with usual ones.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/base/strings.h"
#include "graders/cluster/applier_bench.h"
#include "graders/task/finding.h"
#include "graders/task/values.h"
#include "proto/metapb.pb.h"

namespace tinykv::grading {

class RandomSteps {
 public:
  // The first seed is for the setting. If `is_plain` is true, all drawn values are usual ones.
  RandomSteps(std::vector<uint64_t> seeds, bool is_plain);

  // Begins the next step. Returns false if there is none.
  bool Next();

  bool OneIn(uint64_t n) { return random_.OneIn(n); }
  uint64_t Below(uint64_t bound) { return random_.Uniform(bound); }
  uint64_t Draw(const Values& values);
  // Works like Draw(). Shrinking lowers the result, down to `values.low`.
  uint64_t Count(const Values& values);
  // Draws evenly from 1 to `high`. Shrinking lowers the result.
  uint64_t CountUpTo(uint64_t high);
  // Returns false if shrinking has removed the part that was just drawn (step_parts.h).
  bool Keeps(size_t index = 0) const;
  template <typename Action>
  Action DrawWeighted(std::initializer_list<Weighted<Action>> table) {
    return grading::DrawWeighted(random_, table);
  }
  // Draws the number after which indexes, terms, ticks or ids count. It is at most `high`.
  uint64_t Origin(uint64_t high = uint64_t{1} << 61);
  // Draws by how much such a number grows. This is usually at most `usual`, but may be 2^32.
  uint64_t Jump(uint64_t low, uint64_t usual);
  std::string Bytes(const Values& sizes);
  // Draws different keys, in ascending order.
  std::vector<std::string> Keys(size_t count, const Values& sizes);
  // Draws a region without bounds. Its peers have ascending ids.
  metapb::Region Region(uint64_t peers);

  // Adds a line to the description of the program.
  void Say(const std::string& line);
  const std::string& description() const { return description_; }

 private:
  const std::vector<uint64_t> seeds_;
  const bool is_plain_;
  size_t step_ = 0;
  Random random_;
  std::string description_;
};

// Runs the program of `seed`, which has up to `steps_max` steps, and shrinks it if it fails.
Result CheckRandomSteps(uint64_t seed, size_t steps_max,
                        const std::function<Result(RandomSteps&)>& run);

// Returns "OK", the name of a region error such as "not leader", or that of another code.
std::string KindOf(const absl::Status& status);
// Returns all fields of `region` as a short text.
std::string DescribeRegion(const metapb::Region& region);

// KvState is the content of a kv engine with one region.
struct KvState {
  raftstore::AppliedRegion region = {};
  KvContent content = {};
};
// Writes `state` to the engine of `bench`, durably.
absl::Status WriteKvState(ApplierBench& bench, const KvState& state);
// Checks that the engine of `bench` has `wanted`, and that its applier, which must be running, has
// the same region in memory. `when` begins the sentence of a finding.
Result CheckKvState(const Promise& promise, ApplierBench& bench, const KvState& wanted,
                    const std::string& when);
// Returns the key of a pair in a KvContent.
std::string PlaceOf(uint64_t family, const std::string& key);

}  // namespace tinykv::grading
