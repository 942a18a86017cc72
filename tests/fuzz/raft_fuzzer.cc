// This fuzzer sends arbitrary messages to member 1 of a Raft group. The other members may lie. The
// member may then commit wrong entries, but it must not crash, and must keep its own promises.
#include <memory>
#include <utility>

#include "common/base/check.h"
#include "graders/sim/sim_clock.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage2-raftkv/raft/raft_node.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage3-multiraft/raft/leader_transfer.h"
#include "stage3-multiraft/raft/membership_change.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

constexpr Duration kRaftTick = std::chrono::milliseconds(100);

raft::RaftOptions OptionsOf(const RaftInput& input) {
  raft::RaftOptions options = {.id = 1, .election_ticks = 4, .snapshot_ticks_max = 8};
  if (!input.has_extras()) return options;
  options.pre_vote = options.check_quorum = true;
  options.fast_back_off = options.commit_rides_along = true;
  options.lease = {.tick_interval = kRaftTick};
  return options;
}

// Member owns a node, as a peer of a store does.
class Member {
 public:
  Member(const raft::RaftOptions& options, const raft::StoredState& stored)
      : node_(options, stored, clock_), applied_(stored.last_included), members_(stored.members) {
    node_.AddFeature(std::make_unique<raft::LeaderTransfer>());
    node_.AddFeature(std::make_unique<raft::MembershipChange>());
  }

  absl::Status Run(const RaftInput::Step& step) {
    const raft::Term term = node_.core().term();
    const raft::Index committed = node_.core().log().committed();
    absl::Status status = Dispatch(step);
    while (!step.delays_ready() && node_.HasReady()) HandleReady();
    TKV_CHECK(node_.core().term() >= term);
    TKV_CHECK(node_.core().log().committed() >= committed);
    TKV_CHECK(node_.core().log().committed() <= node_.core().log().last_index());
    return status;
  }

 private:
  absl::Status Dispatch(const RaftInput::Step& step) {
    if (step.has_message()) return node_.Step(raft::FromWire(step.message()));
    if (step.has_read()) return node_.ReadIndex(step.read());
    if (step.has_proposal()) {
      const raft::Entry entry = raft::FromWire(step.proposal());
      return node_.Propose(entry.type, {entry.data});
    }
    if (step.campaign()) node_.StartElection();
    if (step.compact()) node_.CompactTo(applied_.index);
    for (uint32_t i = 0; i < step.ticks() % 16; ++i) {
      clock_.Advance(kRaftTick);
      node_.Tick();
    }
    return absl::OkStatus();
  }

  void HandleReady() {
    const raft::Ready ready = node_.TakeReady();
    if (ready.snapshot) {
      TKV_CHECK(ready.snapshot->last.index > applied_.index);
      applied_ = ready.snapshot->last;
      members_ = ready.snapshot->members;
    }
    for (const raft::Entry& entry : ready.committed) Apply(entry);
    node_.Advance(ready);
    if (ready.snapshot_wanted) node_.ProvideSnapshot({.last = applied_, .members = members_});
  }

  // Applies an entry. The size of a membership change says which member it adds or removes.
  void Apply(const raft::Entry& entry) {
    TKV_CHECK(entry.index == applied_.index + 1 && "each entry is applied once, in order");
    applied_ = {.index = entry.index, .term = entry.term};
    if (entry.type != raft::EntryType::kConfChange) return;
    const raft::PeerId peer = 1 + entry.data.view().size() % 5;
    if (!members_.insert(peer).second && members_.size() > 1) members_.erase(peer);
    node_.SwitchMembership(members_);
  }

  sim::SimClock clock_;
  raft::RaftNode node_;
  raft::EntryId applied_;
  raft::Membership members_;
};

absl::Status RunRaft(const RaftInput& input) {
  Member member(OptionsOf(input),
                input.needs_snapshot() ? raft::Uninitialized() : raft::Bootstrapped({1, 2, 3}));
  absl::Status status;
  for (const RaftInput::Step& step : input.steps()) status.Update(member.Run(step));
  return status;
}

}  // namespace

Fuzzer RaftFuzzer() { return MakeFuzzer(RunRaft); }

}  // namespace tinykv::fuzz
