// SchedulerMembers is what the parts of a store know together about the members of the scheduler.
//
// A store has several connections to the scheduler, and some are idle for hours. On its own, such a
// connection would know only the configured addresses, which may all be gone when it is needed.
// While this object exists, every SchedulerConnection of the process that is opened with the same
// addresses adds to it, and learns from it.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"

namespace tinykv {

class SchedulerMembers {
 public:
  struct List {
    uint64_t cluster_id = 0;  // 0 if it is unknown
    std::vector<std::string> addresses = {};

    bool operator==(const List&) const = default;
  };

  // Returns the object for the text `configured` (ClientOptions::address), and creates it if
  // necessary. Connections that are opened later use it.
  static std::shared_ptr<SchedulerMembers> Share(const std::string& configured);
  // Returns null if no result of Share() for this text exists.
  static std::shared_ptr<SchedulerMembers> Find(const std::string& configured);

  // Sets the cluster of the store, and forgets the members of any other one.
  void SetCluster(uint64_t cluster_id);
  // Returns the argument of SetCluster(), or 0 before that call.
  uint64_t cluster_of_store() const;
  // Replaces the members, unless `list` is empty or belongs to another cluster than the known one.
  void Learn(List list);
  List list() const;

 private:
  mutable Mutex mutex_;
  List list_ ABSL_GUARDED_BY(mutex_);
  bool knows_store_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv
