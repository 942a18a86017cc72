// WaitGraph finds cycles of transactions that wait for each other's locks.
//
// Its edges go from a transaction to a key, and from a key to its owner. So a new owner replaces
// one edge, however many transactions wait. Stores report their waits again and again, and edges
// expire. So an empty graph can take over at any time.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/env/clock.h"
#include "proto/lockpb.pb.h"

namespace tinykv::control {

class WaitGraph {
 public:
  static constexpr Duration kLifetime = std::chrono::seconds(1);

  // The graph ignores further keys while it needs about `bytes_max` of memory.
  explicit WaitGraph(size_t bytes_max = 64 << 20) : bytes_max_(bytes_max) {}

  // Replaces the edges of the keys in `request`. Returns the cycles that they close, without the
  // hashes of their keys. The newest reported wait ends each cycle, and leaves the graph.
  lockpb::DetectResponse Update(const lockpb::DetectRequest& request, Duration now);

 private:
  struct Key {
    uint64_t owner = 0;
    Duration reported = {};
    size_t bytes = 0;
    std::map<uint64_t, kvextpb::LockWait> waits = {};  // by their waiters
  };
  using Edge = std::pair<uint64_t, std::string_view>;  // a waiter, and a key of keys_

  void Add(const lockpb::ContendedKey& contended, Duration now);
  void Remove(std::string_view key);
  // Removes a wait for `key` that closes a cycle, if there is one. Returns the cycle.
  std::optional<lockpb::Deadlock> BreakCycle(std::string_view key);
  kvextpb::LockWait WaitOf(const Edge& edge) const;

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::map<std::string, Key, std::less<>> keys_;
  std::set<Edge> edges_;
  std::set<std::pair<Duration, std::string_view>> by_age_;
};

}  // namespace tinykv::control
