// RegionReader asks stores for their regions, for calls that do not know where their requests go.
// After a change, many calls may need the regions at the same time. They share one answer.
//
// Thread-safety: safe.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/client/aim.h"
#include "common/client/cluster_routes.h"
#include "common/env/clock.h"

namespace tinykv {

class RegionReader {
 public:
  // This function gets the store that was asked.
  using Done = absl::AnyInvocable<void(const StoreRoute& asked, const absl::Status& status)>;

  // `routes` and `clock` must outlive the reader.
  RegionReader(ClusterRoutes& routes, const Clock& clock) : routes_(routes), clock_(clock) {}

  RegionReader(const RegionReader&) = delete;
  RegionReader& operator=(const RegionReader&) = delete;

  // Asks one store, and passes its answer to the routes. Calls `done` after `timeout` at the
  // latest, or at once if the routes know `aim` by now. The request of `aim` must live until then.
  // Errors: those of the rpc, and those of ClusterRoutes::CheckAnswer().
  void Read(const Aim& aim, Duration timeout, Done done);

 private:
  struct Question;

  void OnAnswer(const std::shared_ptr<Question>& question, absl::Status status);

  ClusterRoutes& routes_;
  const Clock& clock_;
  Mutex mutex_;
  std::shared_ptr<Question> last_question_ ABSL_GUARDED_BY(mutex_);  // null if it is answered
};

}  // namespace tinykv
