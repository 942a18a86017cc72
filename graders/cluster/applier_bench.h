// ApplierBench runs an applier with its kv engine on a simulated disk, without the rest of a store.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "stage2-raftkv/raftstore/applier.h"

namespace tinykv::grading {

// KvContent holds all pairs that clients can read, by column family and key, such as "lock k".
using KvContent = std::map<std::string, std::string>;
std::string ToString(const KvContent& content);
// Describes the first pair in which `found` differs from `wanted`. Returns "" if they are equal.
std::string DifferenceOf(const KvContent& found, const KvContent& wanted);

class ApplierBench {
 public:
  // `handlers` must outlive the bench.
  ApplierBench(uint64_t seed, const raftstore::AdminHandlers& handlers);

  // Opens the engine. Must be called first, and again after FailPower().
  absl::Status Open();
  // Creates an applier that begins with `region`. REQUIRES: the engine is open.
  void Start(raftstore::AppliedRegion region, raftstore::Applier::Listener listener);
  // Runs the applier until it has nothing to do.
  void Work();
  // Destroys the applier and the engine. Unsynced data may be lost.
  void FailPower();

  // Gives the applier the entries of one region.
  void Apply(raftstore::ApplyEntries entries);

  lsm::DB& kv() { return *kv_; }
  lsm::Options options();
  raftstore::Applier& applier() { return *applier_; }
  sim::SimFileSystem& disk() { return disk_; }

  absl::StatusOr<KvContent> Content();
  // Returns the stored apply state, or an empty one if none is stored.
  absl::StatusOr<raft_serverpb::RaftApplyState> ApplyState(raftstore::RegionId region);
  // Returns the stored states of a region. They have no applied_term. Missing states are empty.
  absl::StatusOr<raftstore::AppliedRegion> Stored(raftstore::RegionId region);
  // Runs the applier, and returns what it has in memory about a region. This is empty if the
  // applier has stopped or lacks the region.
  raftstore::AppliedRegion Captured(raftstore::RegionId region);

 private:
  Random random_;
  sim::SimClock clock_;
  sim::SimFileSystem disk_;
  sim::SimExecutor executor_;
  const raftstore::AdminHandlers& handlers_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::Applier> applier_;
};

}  // namespace tinykv::grading
