// StoreCare and SchedulerCare protect a cluster from operators' mistakes and from failing machines.
//
// The classes here do nothing, which is enough for the course. extras/care/ has those of the
// product. Hand-outs lack that folder, so students need not compile it.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/server/server.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {

class CallRunner;
namespace scheduler {
class Leadership;
class Scheduler;
}  // namespace scheduler

// Thread-safety: the const methods are safe.
class StoreCare {
 public:
  virtual ~StoreCare() = default;

  // Runs before the store opens. Errors: why it must not.
  virtual absl::Status Admit(raftstore::Engines, const raft_serverpb::StoreIdent&) {
    return absl::OkStatus();
  }
  // Begins to watch the open store, which must live until Close().
  virtual void Start(raftstore::Store&, Server&, Metrics&) {}
  // Runs before the engines close. It may close the store. A second call does nothing.
  virtual void Close() {}

  // See StageParts::Health().
  virtual absl::Status Health() const { return absl::OkStatus(); }
  // Returns whether the store should get no peers and no leaders.
  virtual bool IsBusy() const { return false; }
  // Returns whether the store may delete data because of its date.
  virtual bool TrustsClock() const { return true; }
};

// Thread-safety: none. After Start(), the scheduler's actor owns it.
class SchedulerCare {
 public:
  virtual ~SchedulerCare() = default;

  virtual void Start(scheduler::Scheduler&, CallRunner&, Server&, Metrics&) {}
  // See Leadership::Environment::check_records.
  virtual absl::Status CheckRecords(scheduler::Leadership&, bool /*for_ids*/) {
    return absl::OkStatus();
  }
};

// `config` names a scheduler. All arguments must outlive the result.
std::unique_ptr<StoreCare> MakeStoreCare(const ServerConfig& config, const Server& server,
                                         const Clock& clock, bool has_transactions);
// `seed` must differ from that of all earlier processes.
std::unique_ptr<SchedulerCare> MakeSchedulerCare(Executor& actor, const Clock& clock,
                                                 uint64_t seed);

}  // namespace tinykv
