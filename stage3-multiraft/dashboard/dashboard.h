// Dashboard serves a page about the cluster on the status port of a scheduler, and its metrics.
//
// It looks at the cluster every 2 s. Requests get the last view, so they never wait for the
// scheduler. Only the leader knows the cluster. The page of another member leads to the leader.
//
// The page asks for two JSON objects. All ages and times are in seconds.
//
//   /cluster  {"self": 1, "leader": 1, "members": [{"id": 1, "url": "http://10.0.0.1:2379"}],
//              "age": 1,               of this view
//              "cluster": {…}}         only on the leader; see ToJson() in cluster_json.cc
//   /history  {"ages": [20, 10, 0],    one for each point of the last hour, the oldest first
//              "regions": [7, 7, 8],   and more series; see History::ToJson()
//              "stores": [{"id": 4, "leaders": [null, 2, 3], "bytes": [null, 4096, 8192]}]}
//
// Both have a limited size, which does not depend on the number of regions.
//
// Thread-safety: Pages() and Collect() are safe.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "common/base/metrics.h"
#include "common/base/mutex.h"
#include "common/server/status_server.h"
#include "stage3-multiraft/dashboard/history.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"

namespace tinykv {

class Dashboard {
 public:
  // All arguments must outlive the dashboard. `actor` is that of the scheduler.
  Dashboard(StoreId self, scheduler::Scheduler& scheduler, Executor& actor, const Clock& clock);
  ~Dashboard();

  Dashboard(const Dashboard&) = delete;
  Dashboard& operator=(const Dashboard&) = delete;

  // Begins to look at the cluster. To stop, destroy the actor.
  void Start();

  std::vector<StatusPage> Pages();
  void Collect(MetricSink& sink);

 private:
  struct View;

  asio::awaitable<void> Work();
  asio::awaitable<std::shared_ptr<const View>> Look();
  std::shared_ptr<const View> latest();
  std::string ClusterPage();
  std::string HistoryPage();

  const StoreId self_;
  scheduler::Scheduler& scheduler_;
  Executor& actor_;
  const Clock& clock_;
  Mutex mutex_;
  std::shared_ptr<const View> latest_ ABSL_GUARDED_BY(mutex_);
  History history_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv
