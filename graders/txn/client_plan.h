// A ClientPlan is a random program of the tasks that run one client on a FaultyCluster. It has only
// the numbers that can shrink. The seed determines everything else.
#pragma once

#include <cstdint>
#include <functional>
#include <ostream>
#include <string>

#include "common/client/txn/transaction_options.h"
#include "graders/task/finding.h"
#include "graders/task/values.h"

namespace tinykv::grading {

struct ClientPlan {
  uint64_t seed = 0;
  uint64_t keys = 1;     // of a transaction
  uint64_t bytes = 0;    // Its keys and values have about this size together.
  uint64_t regions = 1;  // at most
  uint64_t others = 0;   // the number of other transactions that are in the way
  uint64_t faults = 0;   // the seed of the faults, or 0 for none
};
std::ostream& operator<<(std::ostream& out, const ClientPlan& plan);

struct ClientRanges {
  Values keys = {.low = 1, .high = 300, .usual = 6, .rare = 8};
  Values bytes = {.high = 0};
  Values regions = {.low = 1, .high = 40, .usual = 3, .rare = 8};
  Values others = {.high = 0};
};

// Draws the plan of `seed`, runs it, and shrinks it if it fails.
Result CheckClientPlan(uint64_t seed, const ClientRanges& ranges,
                       const std::function<Result(const ClientPlan&)>& run);

// Timing has the options of the client, and the speed of the cluster. The durations fit together:
// a deadline and the life of a lock last for many round trips.
struct Timing {
  TransactionOptions options = {};
  Duration round_trip = {};  // the longest time of a call without a fault
};
Timing DrawTiming(uint64_t seed);

// Returns a duration as text, such as "12.5 ms".
std::string MillisText(Duration duration);

}  // namespace tinykv::grading
