#include "stage3-multiraft/raft/membership_change.h"

#include "common/base/status.h"

namespace tinykv::raft {

absl::Status MembershipChange::BeforePropose(RaftCore& core, EntryType type,
                                             const std::vector<Payload>& data) {
  // The core itself refuses the proposals of other roles.
  if (type != EntryType::kConfChange || core.role() != Role::kLeader) return absl::OkStatus();
  if (data.size() > 1 || core.HasChangeInProgress()) {
    return Unavailable("the members change one at a time");
  }
  if (core.has_committed_in_term()) return absl::OkStatus();
  return Unavailable("the leader has not committed an entry of its term yet");
}

}  // namespace tinykv::raft
