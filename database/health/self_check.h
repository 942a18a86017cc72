// SelfCheck measures the health of its own server. Once per second, it writes a file, gives the
// store's actor something to do, and looks at the resources of the process. It has its own thread
// for this, because a sick disk may block for any time.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "database/check_in/record_file.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::control {

class SelfCheck {
 public:
  // All references must outlive this object.
  struct Parts {
    raftstore::Store& store;
    RecordFile& file;
    const Monitor::Job& save_job;  // for the errors of the file
    Monitor& monitor;
    const Clock& clock;
    std::string directory;
    lsm::DB* kv = nullptr;  // may be null if the server writes little
  };

  explicit SelfCheck(Parts parts);

  // Returns what the server knows without asking others. It does not block.
  carepb::Health Measure() const;
  // Returns whether the kv engine has memtables to flush, or tables to compact.
  bool IsEngineBusy() const { return is_engine_busy_; }

 private:
  void Probe(Executor& thread);

  const Parts parts_;
  // This is 0 if the actor has answered. It may do so when this object is gone.
  const std::shared_ptr<std::atomic<Duration>> actor_asked_at_ =
      std::make_shared<std::atomic<Duration>>(Duration(0));
  Duration lacks_descriptors_until_{0};  // Only the thread uses it.
  std::atomic<bool> is_engine_busy_ = false;
  mutable Mutex mutex_;
  carepb::Health probed_ ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor({.name = "disk-probe"});
};

// Returns the part of the health that an open store knows by itself.
carepb::Health HealthOfStore(const raftstore::Store& store, const std::string& directory);

}  // namespace tinykv::control
