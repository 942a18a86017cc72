// ClusterHistory reads the committed changes of a running cluster, and manages named holds.
//
// All methods block. Their errors are those of snapshots and of the scheduler.
//
// Thread-safety: safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "clients/ctl/time_text.h"
#include "common/client/connection.h"
#include "common/client/txn/database.h"
#include "common/client/txn/grpc_cluster.h"
#include "database/backup/changes.h"
#include "database/client/cluster_caller.h"
#include "proto/rangepb.pb.h"

namespace tinykv::ctl::backup {

class ClusterHistory {
 public:
  // Horizon is the oldest timestamp from which the cluster has all changes of a range.
  struct Horizon {
    uint64_t timestamp = 0;
    std::string cause = {};  // a clause that says why it has no older ones
  };
  // Breaks says what keeps a reader of all keys from getting the changes after a timestamp.
  struct Breaks {
    Horizon horizon = {};  // It ignores the deletions.
    // These ranges were deleted with their history. They are sorted, and share no keys.
    std::vector<Selection> deleted = {};
    uint64_t last_deletion = 0;  // 0 if there are no such ranges
  };
  using PageVisitor = absl::FunctionRef<absl::Status(kvextpb::ChangesResponse&)>;

  // Connects through `options.address`, or else through the stores that `earlier` knows. It may be
  // null. `options` must have a clock. Errors: kFailedPrecondition if the cluster has no
  // transactions.
  static absl::StatusOr<std::unique_ptr<ClusterHistory>> Open(
      const ClientOptions& options, const ClusterHistory* earlier = nullptr);

  uint64_t id() const { return store_.cluster_id(); }
  // These options have the addresses of all stores.
  const ClientOptions& options() const { return options_; }
  Database& database() { return *database_; }

  absl::StatusOr<uint64_t> Now();
  // `now` must be a new timestamp. If the date disagrees, all after `since` is in doubt.
  absl::StatusOr<Timeline> TimelineAt(uint64_t now, uint64_t since = 0);
  absl::StatusOr<Horizon> HorizonOf(const std::string& start, const std::string& end);
  absl::StatusOr<Breaks> BreaksAfter(uint64_t timestamp);
  absl::StatusOr<bool> HasRawKeys();

  // Reads changes in the order of their keys, and keeps only one page in memory.
  // REQUIRES: `changes.until` is not in the future.
  absl::Status ReadPages(const Selection& changes, PageVisitor visit);
  absl::Status ReadChanges(const Selection& changes, ChangeVisitor visit);

  // Reads the data of a range at `range.until`, as changes without a commit timestamp.
  absl::Status ReadData(const Selection& range, PageVisitor visit);

  // Returns the timestamp of each named hold.
  absl::StatusOr<std::map<std::string, uint64_t>> Holds();
  absl::Status SetHold(const std::string& name, uint64_t timestamp, std::chrono::seconds ttl);
  absl::Status EndHold(const std::string& name);

 private:
  ClusterHistory() = default;

  absl::Status Connect();
  absl::StatusOr<rangepb::DeletedRanges> ListBreaks();
  // The scheduler forgets the breaks below the safe point, so the caller must list them first.
  absl::StatusOr<Horizon> HorizonAmong(const rangepb::DeletedRanges& breaks,
                                       const rangepb::DeletedRange& keys);

  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "client-timers"});
  ClientOptions options_;
  kvrpcpb::StoreStatusResponse store_;
  std::unique_ptr<Connection> connection_;
  std::unique_ptr<GrpcCluster> cluster_;
  std::unique_ptr<Database> database_;
  std::unique_ptr<Services> services_;
  std::unique_ptr<ranges::ClusterCaller> scheduler_;
};

}  // namespace tinykv::ctl::backup
