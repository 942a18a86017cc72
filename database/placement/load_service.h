// LoadService serves database/proto/loadpb.proto on a member of the scheduler, and adds three
// routes to its dashboard: those of load_board.h, and
//
//   /pages  [{"id": 1, "address": "10.0.0.1:2381"}]   the status pages of the members
//
// The address is null if the member does not answer. A member that knows no page is left out.
//
// Thread-safety: safe.
#pragma once

#include <string>
#include <vector>

#include "common/server/status_server.h"
#include "database/client/cluster_caller.h"
#include "database/placement/load_board.h"
#include "stage3-multiraft/scheduler/service/calls.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::load {

class LoadService {
 public:
  // This object, `caller` and the objects in `parts` must live as long as `actor` runs.
  LoadService(const SchedulerHooks::Parts& parts, const ServerConfig& config, Executor& actor,
              ranges::ClusterCaller& caller);

  std::vector<StatusPage> Pages();

 private:
  void AddPointLater();
  scheduler::Answer<loadpb::ReportResponse> Report(const loadpb::ReportRequest& request);
  std::string FindPages();

  const SchedulerHooks::Parts parts_;
  Executor& actor_;
  ranges::ClusterCaller& caller_;
  LoadBoard board_;
};

}  // namespace tinykv::load
