// Scheduler answers the requests to one member of the scheduler's group. Only the member that leads
// the Raft group is active. The others know who leads, and refuse everything else.
//
// Thread-safety: Tso(), IsActive() and timestamps_taken() may be called on any thread, everything
// else only on the actor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/base/monitor.h"
#include "common/env/executor.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage3-multiraft/scheduler/service/calls.h"

namespace tinykv::scheduler {

class Scheduler {
 public:
  struct Options {
    uint64_t cluster_id = 1;  // of the cluster that is scheduled
    StoreId self = 1;         // the number of this member
    // Returns the addresses (HOST:PORT) of all members.
    std::function<std::map<StoreId, std::string>()> addresses = {};
    bool uses_tls = false;  // for the URLs of the members
    SchedulerOptions core = {};
    decltype(Leadership::Environment::check_records) check_records = {};
  };
  // All members must outlive the scheduler.
  struct Environment {
    Storage& storage;                     // of the scheduler's Raft group
    const raftstore::RegionViews& views;  // of the same group
    Clock& clock;
    Executor& actor;
    Monitor& monitor = Monitor::None();
  };

  Scheduler(Options options, const Environment& environment);

  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // From now on, becomes the active scheduler when this member is elected. To stop, close the store
  // of the group, and then destroy the actor.
  void Start();

  // Returns whether this member leads and serves requests.
  bool IsActive() { return timestamps_.HasTerm(); }

  // Returns the leadership, or null if this member does not lead, or cannot tell whether it does.
  const std::shared_ptr<Leadership>& leadership() const;

  // Returns how many timestamps this member has given out.
  uint64_t timestamps_taken() { return timestamps_.taken(); }

  // Handles a request with `call`, a function of cluster_calls.h or region_calls.h. `request` must
  // be valid until the coroutine ends. Errors: kFailedPrecondition if the request is for another
  // cluster; kUnavailable if this member does not lead; those of `call`.
  template <typename Request, typename Response>
  Answer<Response> Serve(Answer<Response> (*call)(Leadership&, const Request&),
                         const Request& request) {
    TKV_CO_RETURN_IF_ERROR(CheckCluster(request.header()));
    const std::shared_ptr<Leadership> leadership = this->leadership();
    if (leadership == nullptr) co_return Unavailable("this scheduler is not the leader");
    absl::StatusOr<Response> response = co_await call(*leadership, request);
    if (response.ok()) SetCluster(*response);
    co_return response;
  }

  Answer<schedulerpb::GetMembersResponse> GetMembers(const schedulerpb::GetMembersRequest& request);

  // Returns timestamps. If this member has just been elected, waits until it is active.
  Answer<std::optional<schedulerpb::TsoResponse>> Tso(const schedulerpb::TsoRequest& request);

  // Errors: kFailedPrecondition if a request is for another cluster.
  absl::Status CheckCluster(const schedulerpb::RequestHeader& header) const;

 private:
  asio::awaitable<void> Work();
  asio::awaitable<void> TryToLead();
  // Returns whether the Raft group has not answered for so long that another member may lead now,
  // for example because the disk hangs.
  bool IsOutOfTouch() const;
  // Returns the member that leads, or 0 if none is known to serve requests.
  asio::awaitable<StoreId> FindLeader();

  template <typename Response>
  void SetCluster(Response& response) const {
    response.mutable_header()->set_cluster_id(options_.cluster_id);
  }
  template <typename Response>
  void SetCluster(std::optional<Response>& response) const {
    if (response) SetCluster(*response);
  }

  const Options options_;
  const Environment environment_;
  TimestampOracle timestamps_;
  std::shared_ptr<Leadership> leadership_;  // null while this member does not lead
  std::optional<Duration> asking_since_;    // while Work() waits for the Raft group
  bool has_damage_ = false;                 // A record is damaged, and the log says so.
};

}  // namespace tinykv::scheduler
