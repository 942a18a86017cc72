// Reservations makes writers wait for older transactions that keep failing (kvextpb.Reservation).
//
// A transaction waits only for reservations from before its own, so these waits form no cycle. A
// reservation only saves attempts. So the store may lose it.
//
// If there are too many, a crowd wants the same keys, and its transactions are not slow. Their
// reservations would only add requests, and make snapshots wait until they are too old. So the
// store then drops all of them, and takes none for some seconds.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "database/client/range_set.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::txn {

class Reservations {
 public:
  // Both arguments must outlive this object.
  Reservations(const Clock& clock, Executor& executor) : clock_(clock), executor_(executor) {}

  // Begins, renews or ends the reservation of `request`. Returns false if it is not taken.
  bool Update(const kvextpb::RangesRequest& request);
  // Adds the reservations and their waiters to `response`.
  void List(kvextpb::LockWaitsResponse& response);

  // These two methods implement SerializableExtension.
  bool empty() const { return is_empty_; }
  asio::awaitable<absl::StatusOr<uint64_t>> Await(std::vector<std::string> keys, uint64_t start,
                                                  Duration timeout);

 private:
  class Alarm;
  // A client repeats a request that has waited for some time. A Wait also covers the pause between
  // two such requests.
  struct Wait {
    std::string key;
    Duration expiry = {};
  };
  struct Entry {
    // Notes that the transaction `start` has a request that waits until `deadline`.
    void NoteWait(uint64_t start, const std::vector<std::string>& wanted, Duration now,
                  Duration deadline);
    void WakeWaiters(Executor& executor);

    uint64_t since = 0;
    uint64_t attempt = 0;  // the start timestamp of the running attempt
    Duration expiry = {};
    RangeSet keys;
    std::vector<std::weak_ptr<Alarm>> waiters;
    std::map<uint64_t, Wait> waits;  // for List(), by start timestamp
  };

  void DropExpired(Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the last reservation for which the transaction `start` must wait, or null.
  Entry* FindObstacle(const std::vector<std::string>& keys, uint64_t start)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  Executor& executor_;
  std::atomic<bool> is_empty_ = true;
  std::atomic<size_t> waiting_ = 0;
  Mutex mutex_;
  Duration closed_until_ ABSL_GUARDED_BY(mutex_) = Duration::min();
  std::map<uint64_t, Entry> entries_ ABSL_GUARDED_BY(mutex_);  // by id
};

}  // namespace tinykv::txn
