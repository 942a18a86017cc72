// CheckLinearizability() checks a history of operations on single keys: is there an order of the
// operations in which a single client of a plain map would have got the same results?
//
// In this order, each operation must take effect at one moment between its call and its return
// (Herlihy and Wing, 1990). The search is the algorithm of Wing and Gong with a cache of visited
// configurations: the "graph search" of Lowe's "Testing for linearizability" (2017). It checks each
// key separately, because a history is linearizable if the history of each key is (locality;
// Herlihy and Wing, theorem 1).
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace tinykv::check {

// Moment is a point in time on the clock of a recorder. Any counter works if it grows with each
// call and each return, so that no two events share a moment.
using Moment = uint64_t;

// This is the return time of an operation without an answer. Such an operation may take effect at
// any moment after its call, or never.
inline constexpr Moment kNeverReturned = std::numeric_limits<Moment>::max();

// Operation is one operation of a client. An operation that has certainly failed, without writing
// anything, does not belong in a history.
struct Operation {
  enum class Type { kGet, kPut, kDelete };

  int client = 0;
  Type type = Type::kGet;
  std::string key = {};
  std::optional<std::string> value = {};  // the value that a get found or a put wrote
  Moment called = 0;
  Moment returned = kNeverReturned;
};

using History = std::vector<Operation>;

enum class Verdict {
  kLinearizable,
  kViolation,
  kUnknown,  // The search reached its limit before it could decide.
};

struct LinearizabilityOptions {
  // The search may visit this many configurations in total. A configuration is a set of operations
  // that have taken effect, and the resulting value. Concurrency can make them exponentially many.
  uint64_t configurations_max = 10'000'000;
};

struct LinearizabilityResult {
  Verdict verdict = Verdict::kLinearizable;
  // This text names the key, the operation that no order explains, and the value that it could have
  // seen. It is empty unless there is a violation.
  std::string explanation;
  // These operations explain the violation. The last one is the operation that no order explains.
  // The others are on the same key and were called before it returned, because later ones cannot
  // have caused the violation. The list is empty unless there is a violation.
  History operations;
  uint64_t configurations = 0;  // number of visited configurations
};

// Checks `history`. All keys are absent when it begins.
// REQUIRES: each operation returns after its call, all puts have a value, and no delete has one.
LinearizabilityResult CheckLinearizability(const History& history,
                                           const LinearizabilityOptions& options = {});

// Returns text such as: client 3: get "k" -> "v" [17, 20].
std::string ToString(const Operation& operation);

}  // namespace tinykv::check
