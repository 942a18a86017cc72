// These functions add the calls of database/proto/rangepb.proto to a scheduler.
#pragma once

#include "database/client/cluster_caller.h"
#include "stage3-multiraft/server/call_runner.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::ranges {

// All members must outlive the requests.
struct SchedulerParts {
  Server& server;
  scheduler::Scheduler& scheduler;
  CallRunner& runner;
  Executor& actor;
  const SchedulerHooks& hooks;
  ClusterCaller& caller;
  Executor& blocking;  // a thread that may wait for stores

  // Copy describes a cluster that has started from the files of another one (cluster.restore).
  struct Copy {
    uint64_t cluster_id = 0;  // 0 if this is no such cluster
    uint64_t started_at = 0;  // a timestamp before all those that this process gives out
  };
  Copy copy = {};
};

// Adds rangepb.History. With `serves_pd`, also adds PD's and etcd's calls for the safe point.
void InstallHistory(const SchedulerParts& parts, bool serves_pd);

// Returns the safe point of the leading member, which confirms with a majority that it still leads.
// Waits for an election. REQUIRES: it runs on `actor`. Errors: kUnavailable if no leader answers.
scheduler::Answer<uint64_t> AskLeaderForSafePoint(scheduler::Scheduler& scheduler, Executor& actor,
                                                  ClusterCaller& caller);

// Adds PD's calls that split and scatter regions, and the one with which clients look for services.
void InstallPlacement(const SchedulerParts& parts);

}  // namespace tinykv::ranges
