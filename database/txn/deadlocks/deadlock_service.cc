#include "database/txn/deadlocks/deadlock_service.h"

#include <memory>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/server/rpc.h"
#include "database/txn/deadlocks/wait_graph.h"

namespace tinykv::control {
namespace {

struct SharedGraph {
  Mutex mutex;
  WaitGraph graph ABSL_GUARDED_BY(mutex);
};

}  // namespace

void ServeDeadlocks(Server& server, const Clock& clock, std::function<bool()> is_leader) {
  const auto detect = [&clock, is_leader = std::move(is_leader),
                       shared = std::make_shared<SharedGraph>()](UnaryCall& call) -> absl::Status {
    if (!is_leader()) return Unavailable("this scheduler is not the leader");
    lockpb::DetectRequest request;
    TKV_RETURN_IF_ERROR(call.Parse(request));
    MutexLock lock(shared->mutex);
    call.SetResponse(shared->graph.Update(request, clock.Now()));
    return absl::OkStatus();
  };
  server.AddRpc({"/lockpb.Deadlocks/Detect", Role::kStore, CallKind::kUrgent,
                 [detect](UnaryCall& call) { call.Finish(detect(call)); }});
}

}  // namespace tinykv::control
