// Evidence is all that the servers of a cluster report. The commands doctor and can-stop first
// gather it, and then judge it with the pure functions of judgement.h.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "clients/ctl/session.h"
#include "common/client/cluster_status.h"
#include "database/health/diagnosis.h"

namespace tinykv::ctl {

struct Evidence {
  ClusterStatus cluster = {};
  ClusterStatus members = {};  // the Raft group of the scheduler; empty if it is unknown
  // This has each server that has answered, or that another one has just heard.
  control::HealthMap health = {};

  bool has_scheduler = false;
  absl::Status scheduler_error = {};  // the result of CheckScheduler()
  absl::Status later_error = {};      // why some of the following is unknown
  int replicas = 0;
  std::vector<metapb::Store> stores = {};  // including the removed ones
  carepb::ExamineResponse registrar = {};
  bool has_unfinished_restore = false;
  std::string blocking_hold = {};
  std::map<std::string, std::string> late_backups = {};    // see DescribeLateBackups()
  std::map<std::string, std::string> faulty_backups = {};  // see DescribeFaultyBackups()
  std::string lone_scheduler = {};  // its address, if it works but knows no store
};

// Asks all servers. The session may have addresses of stores or of schedulers. Each step gets only
// a share of the time that is left, so that a silent server hides no other. Errors: those of
// ReadClusterStatus() and FindStoresOfScheduler(); a refusal of the credentials.
absl::StatusOr<Evidence> GatherEvidence(const Session& session);
// Returns the ranges of keys that are in none of the regions.
std::vector<metapb::Region> MissingKeys(const ClusterStatus& cluster);

}  // namespace tinykv::ctl
