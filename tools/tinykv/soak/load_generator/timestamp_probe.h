// TimestampProbe asks one scheduler for timestamps, whether it leads or not.
//
// A client asks only the leader. Like a StoreProbe, this probe continues to ask a scheduler that
// was paused or cut off and may still believe that it leads. Its requests have a long timeout.
// Whenever the answer comes, the timestamps must be above those of all requests that had ended
// before this one began.
//
// Thread-safety: none. The answers arrive on gRPC's threads.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "common/base/mutex.h"
#include "common/env/executor.h"
#include "proto/schedulerpb.grpc.pb.h"
#include "tools/tinykv/soak/load_generator/timestamp_checker.h"

namespace tinykv::soak {

class TimestampProbe {
 public:
  // This is called for each answer with timestamps. `wrong` says why they are impossible.
  using OnAnswer = std::function<void(const std::optional<std::string>& wrong)>;

  struct Options {
    std::string address = {};
    uint64_t cluster_id = 1;
    TimestampChecker* checker = nullptr;  // must outlive the probe
    OnAnswer on_answer = {};
  };
  explicit TimestampProbe(const Options& options);
  // Cancels open requests. REQUIRES: the `executor` of Start() is destroyed.
  ~TimestampProbe();

  TimestampProbe(const TimestampProbe&) = delete;
  TimestampProbe& operator=(const TimestampProbe&) = delete;

  // Asks at a fixed interval until `executor` is destroyed. Does not wait for answers.
  void Start(Executor& executor);

 private:
  class Call;

  void Ask();
  void End(const Call* call);

  const Options options_;
  const std::unique_ptr<schedulerpb::Scheduler::Stub> stub_;
  Mutex mutex_;
  CondVar ended_;
  std::list<Call> calls_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::soak
