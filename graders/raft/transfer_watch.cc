#include "graders/raft/transfer_watch.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/promises.h"

namespace tinykv::grading {

// Reporter notes the transfers of one member.
class TransferWatch::Reporter final : public raft::Feature {
 public:
  explicit Reporter(TransferWatch& watch) : watch_(watch), transfers_(watch.transfers_) {}

  bool OnUnhandledMessage(raft::RaftCore& core, const raft::Message& message) override {
    const bool begins = raft::Is<raft::TransferLeader>(message) &&
                        core.role() == raft::Role::kLeader && core.members().contains(message.from);
    if (!begins) return false;
    Transfer& last = transfers_[core.id()];
    const uint32_t ticks_max = core.options().election_ticks;
    if (message.from == core.id()) {
      transfers_.erase(core.id());
    } else if (message.from != last.target || last.ticks >= ticks_max) {
      last = {.target = message.from, .ticks_max = ticks_max, .log_end = core.log().last()};
      watch_.orders_[core.id()].queued.try_emplace(last.target, last.log_end);
    }
    return false;
  }
  void AfterTick(raft::RaftCore& core) override {
    const auto transfer = transfers_.find(core.id());
    if (transfer == transfers_.end()) return;
    ++transfer->second.ticks;
    if (!core.members().contains(transfer->second.target)) transfers_.erase(transfer);
  }
  void OnRoleChange(raft::RaftCore& core) override { watch_.OnEnd(core.id()); }
  std::unique_ptr<Feature> Clone() const override { return std::make_unique<Reporter>(*this); }

 private:
  TransferWatch& watch_;
  std::map<raft::PeerId, Transfer>& transfers_;
};

std::unique_ptr<raft::Feature> TransferWatch::NewFeature() {
  return std::make_unique<Reporter>(*this);
}

TransferWatch::Result TransferWatch::OnProposal(const raft::RaftCore& leader, bool is_accepted,
                                                Result otherwise) const {
  const auto found = transfers_.find(leader.id());
  if (found == transfers_.end()) return otherwise;
  const auto& [target, ticks, ticks_max, log_end] = found->second;
  const std::string which = Concat("member ", leader.id(), ", which was asked ", ticks,
                                   " ticks ago to make member ", target, " the leader,");
  if (ticks < ticks_max && leader.members().contains(target)) {
    if (!is_accepted) return std::nullopt;
    return RaftViolation{"NoProposalsInTransfers",
                         which + " accepts a proposal: during a transfer, the log must not grow",
                         promise::kNoProposals};
  }
  if (is_accepted || !otherwise) return otherwise;
  if (ticks < 2 * ticks_max) return std::nullopt;
  return RaftViolation{"TransfersEnd", which + " still refuses proposals", promise::kTransferEnds};
}

void TransferWatch::OnReady(raft::PeerId id) {
  Orders& orders = orders_[id];
  orders.in_ready = std::exchange(orders.queued, {});
  const auto found = transfers_.find(id);
  if (found == transfers_.end() || found->second.ticks >= found->second.ticks_max) return;
  orders.queued[found->second.target] = found->second.log_end;
}

TransferWatch::Result TransferWatch::OnSend(const raft::Message& message,
                                            const RaftGroupView& group) const {
  if (!raft::Is<raft::TimeoutNow>(message)) return std::nullopt;
  const RaftMemberView& sender = group[message.from - 1];
  const raft::RaftCore& leader = sender.member->core();
  if (leader.role() != raft::Role::kLeader || leader.term() != message.term) return std::nullopt;
  const auto orders = orders_.find(message.from);
  const bool is_noted = orders != orders_.end() && orders->second.in_ready.contains(message.to);
  const auto [index, term] =
      is_noted ? orders->second.in_ready.at(message.to) : leader.log().last();
  const RaftDisk& disk = *group[message.to - 1].disk;
  // The leader of a newer term may have replaced the entries. This leader does not know that yet.
  if (disk.hard_state.term > message.term) return std::nullopt;
  if (index <= disk.last_included.index || disk.TermAt(index) == term) return std::nullopt;
  return RaftViolation{"TargetsHaveTheLog",
                       Concat("member ", message.from, " tells member ", message.to,
                              " to start an election, but member ", message.to, " lacks entry ",
                              index, ", so the others may refuse their votes"),
                       promise::kTimeoutNow};
}

void TransferWatch::OnEnd(raft::PeerId id) {
  transfers_.erase(id);
  orders_[id] = {};
}

bool TransferWatch::IsUnderWay() const {
  return std::any_of(transfers_.begin(), transfers_.end(), [](const auto& entry) {
    return entry.second.ticks < 2 * entry.second.ticks_max;
  });
}

}  // namespace tinykv::grading
