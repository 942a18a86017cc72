// Leadership is the time in which one scheduler is active and serves all requests. It begins after
// the scheduler's Raft group has elected this member, and ends at the first doubt.
//
// While it lasts, no write of an earlier leader can take effect. This follows from the order in
// which it begins:
//
//   1. Write the term of the leader. The group accepts a write only from the leader, so no earlier
//      leader can write any more. Writes of an earlier leadership of this process come first,
//      because a process sends them in order.
//   2. Load the records. They contain everything that was ever written before step 1. A scheduler
//      that loads first may miss a write that is still on its way.
//   3. Reserve timestamps and ids above those of all earlier leaders, and serve.
//
// Thread-safety: none. The scheduler's actor owns it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/monitor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/storage/storage.h"
#include "stage2-raftkv/raft/types.h"
#include "stage3-multiraft/scheduler/scheduler_core.h"
#include "stage3-multiraft/scheduler/service/records.h"
#include "stage3-multiraft/scheduler/service/timestamp_oracle.h"

namespace tinykv::scheduler {

class Leadership {
 public:
  // All members must outlive the leadership.
  struct Environment {
    Storage& storage;  // of the scheduler's Raft group
    TimestampOracle& timestamps;
    Clock& clock;
    // Runs before each reservation of timestamps or ids, unless it is empty. While it returns an
    // error, none are reserved, because the records may be out of date.
    std::function<absl::Status(Leadership&, bool for_ids)> check_records = {};
    // If this is set, a request for an id waits a moment for check_records.
    Executor* actor = nullptr;
    Monitor& monitor = Monitor::None();
  };

  // Makes this member the active scheduler in `term`. REQUIRES: its last leadership is over.
  // Errors: region errors if this member does not lead the group; kDataLoss if a record is damaged.
  static asio::awaitable<absl::StatusOr<std::shared_ptr<Leadership>>> Begin(
      const Environment& environment, const SchedulerOptions& options, raft::Term term);

  Leadership(const Leadership&) = delete;
  Leadership& operator=(const Leadership&) = delete;

  raft::Term term() const { return term_; }
  Duration began() const { return began_; }
  bool is_over() const { return is_over_; }
  void End();

  // Saves records. After an error, the outcome is unknown, and the leadership is over.
  // A storage may apply concurrent writes in any order, so only one runs at a time. The records of
  // the calls that come meanwhile share the next one.
  asio::awaitable<absl::Status> Save(WriteSet writes);

  // Checks that this member still leads, and reserves more timestamps and ids if few are left. Also
  // tells the core how much time has passed. Call this often, but not twice at the same time. After
  // an error, the leadership is over.
  asio::awaitable<absl::Status> Renew();

  // Returns an id for a store, a region or a peer.
  asio::awaitable<absl::StatusOr<uint64_t>> NewId();

  // Returns TimestampOracle::NowMillis(). A date that is long after the saved timestamps may come
  // from a wrong clock, and would expire holds. So this returns the error of check_records for such
  // a date, as long as there is one. It also fails if the leadership is over.
  absl::StatusOr<uint64_t> NowMillis();

  // Return the bounds that were saved last. records() has those with which this leadership began.
  uint64_t id_bound() const { return id_bound_; }
  int64_t timestamp_bound_ms() const { return timestamp_bound_ms_; }

  // A change of a record takes effect here first and is saved afterwards. So later changes include
  // it. If it cannot be saved, the leadership is over, and the next leader loads the records again.
  Records& records() { return records_; }
  SchedulerCore& core() { return core_; }
  Storage& storage() { return environment_.storage; }
  TimestampOracle& timestamps() { return environment_.timestamps; }
  Duration now() const { return environment_.clock.Now(); }
  Monitor& monitor() const { return environment_.monitor; }

 private:
  using Waiters = std::vector<absl::AnyInvocable<void(bool)>>;

  Leadership(const Environment& environment, const SchedulerOptions& options, raft::Term term,
             Records records);

  asio::awaitable<absl::Status> WriteUnsaved();
  absl::Status CheckRecords(bool for_ids);
  asio::awaitable<absl::Status> ReserveIds();
  asio::awaitable<absl::Status> ReserveTimestamps();
  // Lowers a safe point that is in the future. Old releases have accepted one.
  asio::awaitable<absl::Status> RepairSafePoint();

  const Environment environment_;
  const raft::Term term_;
  const Duration began_;
  bool is_over_ = false;
  std::map<std::string, Modify> unsaved_;  // by key; all records are in one column family
  uint64_t writes_done_ = 0;
  std::weak_ptr<Waiters> waiters_;  // The running write owns them, because they own this object.
  Records records_;
  uint64_t id_bound_ = records_.id_bound;
  int64_t timestamp_bound_ms_ = records_.timestamp_bound_ms;
  IdRange ids_;
  SchedulerCore core_;
};

}  // namespace tinykv::scheduler
