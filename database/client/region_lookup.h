// RegionLookup asks the scheduler for regions, and passes the answers to the routes of a client.
//
// The scheduler may be down, or may not know of a change yet. The client then asks a store.
//
// Thread-safety: safe, but only one of the methods that block may run at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/client/cluster_routes.h"
#include "common/client/scheduler_connection.h"

namespace tinykv {

class RegionLookup {
 public:
  // A question ends after about this time.
  static constexpr Duration kDeadline = std::chrono::milliseconds(600);

  // `routes` and `clock` must outlive this object.
  RegionLookup(ClientOptions options, ClusterRoutes& routes, const Clock& clock);

  // Returns false for some time after the scheduler has not answered.
  bool IsAvailable() const { return clock_.Now() >= next_attempt_.load(); }

  // Blocks until the routes have the region of `aim`. Returns false if they lack it, or if it may
  // be out of date.
  bool Find(const Aim& aim);

  // Returns false if the cluster is known to have no scheduler.
  bool MayHaveScheduler() const { return next_attempt_.load() != Duration::max(); }

  // Reads the list of stores again if it is old, or if a store has failed. Blocks.
  void RefreshStores();

  // Returns the region of `key` with its leader, and tells the routes. Blocks.
  absl::StatusOr<RegionRoute> FindLeader(const std::string& key);

  // Replaces all routes by the stores of the scheduler `asked`. Blocks.
  // Errors: kFailedPrecondition if it is no scheduler, or has no store; those of the calls.
  absl::Status LeaveScheduler(const StoreRoute& asked);

 private:
  bool MeansNoScheduler(const absl::Status& error) const;
  template <typename Request, typename Response>
  absl::StatusOr<Response> Ask(SchedulerConnection::Method<Request, Response> method,
                               Request request);
  // Returns the region of `aim`, and some of the following ones.
  absl::StatusOr<schedulerpb::ScanRegionsResponse> AskForRegions(const Aim& aim);
  absl::StatusOr<bool> Learn(const Aim& aim);
  absl::StatusOr<schedulerpb::GetAllStoresResponse> AskForStores();
  absl::Status LearnStores();

  ClientOptions options_;
  ClusterRoutes& routes_;
  const Clock& clock_;
  std::atomic<Duration> next_attempt_ = Duration::zero();
  Duration pause_ = Duration::zero();  // after the last lookup
  Duration next_refresh_ = Duration::zero();
  std::unique_ptr<SchedulerConnection> scheduler_;  // null before the first question
  std::set<uint64_t> stores_;                       // whose addresses the routes have got
  std::map<uint64_t, std::string> answers_;         // the last epoch and leader, by region
};

}  // namespace tinykv
