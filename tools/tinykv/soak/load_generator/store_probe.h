// StoreProbe sends reads to one store, whether it leads or not.
//
// A client leaves a store that does not answer, and asks the new leader. Therefore, it would hardly
// ever find an old leader that was paused or cut off, still believes that it leads, and answers
// with old data. A probe continues to ask such a store. Its reads have a long timeout, and may wait
// in the socket of a paused store. Whenever the answer comes, it must include all writes that were
// acknowledged before the read began.
//
// A read names the region that had the key when the store last reported its regions. So an old
// leader is also asked for keys that its region has lost in a split.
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
#include "common/base/random.h"
#include "common/client/region_routes.h"
#include "common/env/executor.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "tools/tinykv/soak/load_generator/register_checker.h"

namespace tinykv::soak {

class StoreProbe {
 public:
  // This is called for each read that the store has served. All other answers are ignored.
  using OnAnswer = std::function<void(const RegisterChecker::Read& read,
                                      const std::optional<std::string>& value)>;

  struct Options {
    std::string address = {};
    uint32_t keys = 0;
    uint64_t seed = 0;
    const RegisterChecker* checker = nullptr;  // must outlive the probe
    OnAnswer on_answer = {};
  };
  explicit StoreProbe(const Options& options);
  ~StoreProbe();  // Cancels open reads. REQUIRES: the `executor` of Start() is destroyed.

  StoreProbe(const StoreProbe&) = delete;
  StoreProbe& operator=(const StoreProbe&) = delete;

  // Reads random keys at a fixed interval until `executor` is destroyed. Does not wait for answers.
  void Start(Executor& executor);

 private:
  struct Call {
    RegisterChecker::Read read = {};
    grpc::ClientContext context = {};
    kvrpcpb::RawGetRequest request = {};
    kvrpcpb::RawGetResponse response = {};
    kvrpcpb::StoreStatusResponse status = {};  // the answer of AskForRegions()
  };
  using Calls = std::list<Call>;

  // Returns a new call, or nothing if there are too many.
  std::optional<Calls::iterator> Begin();
  void End(Calls::iterator call);
  void AskForRegions();
  void Read();
  void OnRead(const Call& call);

  const Options options_;
  const std::unique_ptr<tinykvpb::TinyKv::Stub> stub_;
  Random random_;
  uint64_t turns_ = 0;
  Mutex mutex_;
  CondVar ended_;
  Calls calls_ ABSL_GUARDED_BY(mutex_);
  RegionRoutes regions_ ABSL_GUARDED_BY(mutex_);  // as the store has reported them
};

}  // namespace tinykv::soak
