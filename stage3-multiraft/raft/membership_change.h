// MembershipChange makes sure that the members of a group change one at a time (Raft thesis 4.1).
//
// Two memberships that differ by one member have no disjoint majorities, so they cannot elect two
// leaders in the same term. This would not be true if a second change began before the first one is
// applied.
//
// A new leader also waits until it has committed an entry of its own term. Members of the thesis
// need this rule, because they use a change as soon as it is in their log. Our members wait until
// it is applied. For them, the rule is an additional safeguard.
//
// Thread-safety: none. It belongs to a RaftNode.
#pragma once

#include <memory>
#include <vector>

#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::raft {

class MembershipChange final : public Feature {
 public:
  // Refuses a proposal with a membership change (EntryType::kConfChange) that would be unsafe.
  // Accepts all others. A proposal has at most one change.
  // Errors: kUnavailable, because the change is possible a little later.
  absl::Status BeforePropose(RaftCore& core, EntryType type,
                             const std::vector<Payload>& data) override;
  std::unique_ptr<Feature> Clone() const override {
    return std::make_unique<MembershipChange>(*this);
  }
};

}  // namespace tinykv::raft
