// Task cost-raft measures a group of five members, all equally far from each other.
#include <memory>
#include <utility>

#include "graders/raft/promises.h"
#include "graders/raft/raft_invariants.h"
#include "graders/raft/raft_process.h"
#include "graders/stage2/tasks.h"
#include "graders/stage2/write_meter.h"

namespace tinykv::grading {
namespace raft_cost {

constexpr raft::PeerId kMembers = 5;
constexpr Duration kDelay = std::chrono::milliseconds(1);

class Group final : private RaftObserver {
 public:
  explicit Group(uint64_t seed) : seed_(seed), world_({.seed = seed}), meter_(world_, kDelay) {
    disks_.assign(kMembers, RaftDisk(raft::Bootstrapped({1, 2, 3, 4, 5})));
    for (raft::PeerId id = 1; id <= kMembers; ++id) {
      view_.push_back({.id = id, .disk = &disks_[id - 1]});
      const RaftProcess::Setup setup{
          .options = {.id = id, .random_seed = seed * 31 + id, .fast_back_off = true},
          .sync_delay = WriteMeter::kSync};
      RaftObserver& observer = *this;
      world_.AddNode({}, [this, setup, &observer](sim::Machine& machine) {
        return std::make_unique<RaftProcess>(machine, setup, disks_[machine.id() - 1], observer);
      });
    }
    world_.network().SetLinks(WriteMeter::Link(kDelay));
  }
  ~Group() override {
    for (const RaftMemberView& one : view_) {
      if (world_.IsUp(one.id)) world_.Crash(one.id, sim::CrashKind::kProcess);
    }
  }

  Result Measure(CostSheet& sheet) {
    for (const RaftMemberView& one : view_) world_.Start(one.id);
    world_.RunFor(std::chrono::seconds(10));
    for (const RaftMemberView& one : view_) {
      if (one.member->core().role() == raft::Role::kLeader) leader_ = one.id;
    }
    if (leader_ == raft::kNone)
      return Stuck(promise::kElects, "there is no leader after ten seconds");
    auto& leader = static_cast<RaftProcess&>(*world_.process(leader_));
    first_ = applied_ = leader.member().core().log().last_index();
    syncs_ = 0;
    meter_.Run(seed_, leader_ % kMembers + 1,
               [&leader](size_t, std::string data) { leader.Propose({std::move(data)}); });
    if (violation_) return FindingOf(*violation_);
    for (const RaftMemberView& one : view_) {
      if (one.member->applied() == leader.member().applied()) continue;
      return Stuck(promise::kLiveness, "in the end, member ", one.id,
                   " has not applied all entries");
    }
    return meter_.Fill(syncs_, sheet);
  }

 private:
  void OnStart(RaftProcess& process) override {
    view_[process.id() - 1].member = &process.member();
    Note(invariants_.OnStart(view_, process.id()));
  }
  void OnEvent(RaftProcess& process) override {
    Note(invariants_.OnEvent(view_, process.id()));
    if (process.id() != leader_) return;
    for (; applied_ < process.member().applied().index; ++applied_) {
      meter_.NoteDone(applied_ - first_);
    }
  }
  void OnReady(RaftProcess& process) override {
    const raft::Ready& ready = process.member().ready();
    Note(RaftInvariants::OnReady(process.id(), ready, disks_[process.id() - 1]));
    if (ready.must_sync) ++syncs_;
  }
  void OnSend(const raft::Message& message, const RaftDisk& disk) override {
    Note(invariants_.OnSend(message, disk));
  }
  void OnProposal(const raft::RaftCore&, size_t, size_t, bool) override {}
  void OnReads(raft::PeerId, const std::vector<raft::ReadState>&) override {}
  void OnReadRefused(raft::PeerId, uint64_t) override {}
  void OnEnd(raft::PeerId id) override { view_[id - 1].member = nullptr; }

  void Note(RaftInvariants::Result result) {
    if (!violation_) violation_ = std::move(result);
  }

  const uint64_t seed_;
  sim::World world_;
  WriteMeter meter_;
  std::vector<RaftDisk> disks_;
  RaftGroupView view_;
  RaftInvariants invariants_;
  RaftInvariants::Result violation_;
  raft::PeerId leader_ = raft::kNone;
  raft::Index first_ = 0;  // The writes are the entries after this one.
  raft::Index applied_ = 0;
  uint64_t syncs_ = 0;
};

}  // namespace raft_cost

Task RaftCost() {
  return CostTaskOf("raft", [](uint64_t seed, CostSheet& sheet) {
    return raft_cost::Group(seed).Measure(sheet);
  });
}

}  // namespace tinykv::grading
