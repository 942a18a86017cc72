// ToyScheduler is a scheduler for tests of its clients, over real gRPC on this machine. It has
// several members, which share their data. Each order comes from the test.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv {

class ToyScheduler {
 public:
  static constexpr uint64_t kClusterId = 9;
  static constexpr size_t kNoLeader = ~size_t{0};

  // Starts the members. Member 0 leads.
  explicit ToyScheduler(size_t members = 1);
  ~ToyScheduler();

  std::string address(size_t member = 0) const;
  // Changes the leader, and ends all streams. If `member` is kNoLeader, no member leads.
  void SetLeader(size_t member);
  // Makes GetMembers return only the first `members`, and the leader. By default, it returns all.
  void Announce(size_t members);
  // Stops a member. Its address then refuses connections.
  void Stop(size_t member);

  // Sends this order in answer to all later reports of its region.
  void SetOrder(const schedulerpb::RegionHeartbeatResponse& order);

  // Returns the last report of each region, and the last state of each store.
  std::map<uint64_t, schedulerpb::RegionHeartbeatRequest> regions() const;
  std::map<uint64_t, schedulerpb::StoreStats> stats() const;
  std::vector<metapb::Store> stores() const;

 private:
  class Member;

  mutable Mutex mutex_;
  size_t leader_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t announced_ ABSL_GUARDED_BY(mutex_) = ~size_t{0};
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 1000;
  uint64_t first_store_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, metapb::Store> stores_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, schedulerpb::StoreStats> stats_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, schedulerpb::RegionHeartbeatRequest> regions_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, schedulerpb::RegionHeartbeatResponse> orders_ ABSL_GUARDED_BY(mutex_);

  std::vector<std::unique_ptr<Member>> members_;  // They use everything above.
};

}  // namespace tinykv
