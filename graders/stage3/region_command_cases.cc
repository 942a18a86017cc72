// This file compares the handlers of RegionExtensions() with the functions that they must install.
// Other tasks check these functions.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/sim/sim_clock.h"
#include "graders/stage3/region_cases.h"
#include "graders/stage3/region_draws.h"
#include "graders/stage3/region_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage3-multiraft/raftstore/change_peer.h"
#include "stage3-multiraft/raftstore/region_extensions.h"
#include "stage3-multiraft/raftstore/split.h"
#include "stage3-multiraft/raftstore/transfer_leader.h"

namespace tinykv::grading {
namespace region_commands {

using raftstore::AdminHandler;
using raftstore::AppliedRegion;

// Outcome is everything that results from a command.
struct Outcome {
  absl::Status proposed = {};
  absl::Status applied = {};
  AppliedRegion region = {};
  raftstore::Effect effect = {};
};

Result CheckHandlers(const raftstore::AdminHandlers& handlers) {
  for (const auto type : {raft_cmdpb::CompactLog, raft_cmdpb::TransferLeader,
                          raft_cmdpb::ChangePeer, raft_cmdpb::Split}) {
    const auto found = handlers.find(type);
    const bool acts = type == raft_cmdpb::TransferLeader;
    const std::string name = raft_cmdpb::AdminCmdType_Name(type);
    if (found == handlers.end())
      return Wrong(promise::kCommands, "RegionExtensions() has no handler for " + name);
    const AdminHandler& handler = found->second;
    if (!handler.propose || static_cast<bool>(handler.act) != acts || (!acts && !handler.apply)) {
      return Wrong(promise::kCommands, "the handler of ", name, " must have `propose`, and ",
                   acts ? "`act`" : "`apply` but no `act`");
    }
  }
  if (handlers.at(raft_cmdpb::Split).moves_boundaries) return std::nullopt;
  return Wrong(promise::kMovesBoundaries,
               "the handler of Split must set `moves_boundaries`, or a leader keeps its lease");
}

// Lets a leader with the features change its members twice at once, and then hand over.
Result CheckFeatures(const raftstore::Extensions& extensions) {
  if (!extensions.features || !extensions.policy) {
    return Wrong(promise::kExtensions, "RegionExtensions() must set `features` and `policy`");
  }
  sim::SimClock clock;
  raft::RaftNode node({.id = 1}, raft::Bootstrapped({1, 2}), clock);
  for (auto& feature : extensions.features()) node.AddFeature(std::move(feature));
  bool is_handed_over = false;
  const auto answer = [&](raft::MessageBody body) {
    node.Step({.from = 2, .to = 1, .term = node.core().term(), .body = std::move(body)})
        .IgnoreError();
    while (node.HasReady()) {
      const raft::Ready ready = node.TakeReady();
      is_handed_over |= std::ranges::any_of(ready.messages, raft::Is<raft::TimeoutNow>);
      node.Advance(ready);
    }
  };
  node.StartElection(true);
  answer(raft::Vote{.is_granted = true});
  answer(raft::AppendAck{.match = node.core().log().last_index()});
  const auto change = [&] {
    return node.Propose(raft::EntryType::kConfChange, {raft::Payload("x")});
  };
  if (change().ok() && change().ok()) {
    return Wrong(promise::kExtensions,
                 "with the features of RegionExtensions(), a leader accepts two changes at once");
  }
  answer(raft::HeartbeatResponse{});
  answer(raft::AppendAck{.match = node.core().log().last_index()});
  answer(raft::TransferLeader{});
  if (is_handed_over) return std::nullopt;
  return Wrong(promise::kExtensions,
               "with the features of RegionExtensions(), a leader ignores TransferLeader");
}

DrawnCommand DrawCommand(Random& random, RegionDraws& draws, const metapb::Region& region,
                         const raft::RaftCore& core) {
  enum Type { kSplit, kTransfer, kCompact, kChangePeer };
  const Type type =
      DrawWeighted<Type>(random, {{kSplit, 2}, {kTransfer, 1}, {kCompact, 1}, {kChangePeer, 2}});
  if (type == kSplit) return draws.Split(random, region);
  DrawnCommand command = draws.Change(random, region);
  if (type == kTransfer) {
    const metapb::Peer peer = command.request.change_peer().peer();
    command = {.text = Concat("transfer the leadership to peer ", peer.id())};
    command.request.set_cmd_type(raft_cmdpb::TransferLeader);
    *command.request.mutable_transfer_leader()->mutable_peer() = peer;
  } else if (type == kCompact) {
    const raft::EntryId last = {.index = random.OneIn(2) ? 1 : random.Between(4, 12),
                                .term = core.term()};
    command = {.request = raftstore::CompactLogRequest(last),
               .text = "compact the log to entry " + raft::ToString(last)};
  }
  return command;
}

Outcome OutcomeOf(const AdminHandler& handler, const raft_cmdpb::AdminRequest& request,
                  const raft::RaftCore& core, const AppliedRegion& region) {
  Outcome outcome{.proposed = handler.propose(core, region.region, request), .region = region};
  if (handler.act) return outcome;
  const raft::EntryId id = {.index = region.state.applied_index(), .term = region.applied_term};
  outcome.applied = handler.apply(id, request, outcome.region, outcome.effect);
  return outcome;
}

Outcome RightOutcome(const raft_cmdpb::AdminRequest& request, const raft::RaftCore& core,
                     const AppliedRegion& before) {
  Outcome right{.region = before};
  metapb::Region& region = right.region.region;
  if (request.has_split()) {
    right.proposed = right.applied = raftstore::CheckSplit(region, request.split());
    if (right.applied.ok()) right.effect.begun = {raftstore::ApplySplit(request.split(), region)};
  } else if (request.has_change_peer()) {
    right.proposed = raftstore::CheckChange(core, region, request.change_peer());
    right.applied = raftstore::ApplyChange(request.change_peer(), region);
  } else {
    return OutcomeOf(request.has_compact_log() ? raftstore::CompactLogHandler()
                                               : raftstore::TransferLeaderHandler(),
                     request, core, before);
  }
  return right;
}

// Describes the result of `apply`. If `is_exact` is true, the text is only for comparisons.
std::string Describe(const Outcome& outcome, bool is_exact) {
  const auto text_of = [is_exact](const metapb::Region& region) {
    return is_exact ? region.SerializeAsString() : ToString(region);
  };
  const AppliedRegion& left = outcome.region;
  std::string text =
      Concat(outcome.applied.ok() ? "success" : "an error", ", ", text_of(left.region),
             ", the apply state {", ProtoText(left.state), "} in term ", left.applied_term);
  if (!outcome.applied.ok()) return text;  // The applier ignores the effect.
  for (const metapb::Region& begun : outcome.effect.begun) text += ", the new " + text_of(begun);
  return text;
}

Result Run(const DrawnProgram& program, std::vector<std::string>& done) {
  const raftstore::Extensions extensions = raftstore::RegionExtensions();
  if (Result found = CheckHandlers(extensions.handlers)) return found;
  for (int peer = 0; peer < 2; ++peer) {
    if (Result found = CheckFeatures(extensions)) return found;
  }
  RegionDraws draws(program);
  AppliedRegion region = {.region = draws.first(),
                          .state = raftstore::ApplyStateBehind(raft::kBootstrapEntry),
                          .applied_term = raft::kBootstrapEntry.term};
  for (const uint64_t step : program.steps) {
    Random random(step);
    region.state.set_applied_index(region.state.applied_index() + 1);
    const Leadership leadership = DrawLeadership(random, region.region);
    const raft::RaftCore core = CoreOf(leadership, region.region);
    const DrawnCommand command = DrawCommand(random, draws, region.region, core);
    done.push_back(Concat(ToString(region.region), ": ", command.text, "; ", ToString(leadership)));
    const raft_cmdpb::AdminRequest& request = command.request;
    const Outcome right = RightOutcome(request, core, region);
    const Outcome found =
        OutcomeOf(extensions.handlers.at(request.cmd_type()), request, core, region);
    const std::string name = "the handler of " + raft_cmdpb::AdminCmdType_Name(request.cmd_type());
    if (found.proposed.ok() != right.proposed.ok()) {
      return Wrong(promise::kCommands, name, " returns ", found.proposed.ToString(),
                   " before the proposal, but the check of the command returns ",
                   right.proposed.ToString());
    }
    // No leader proposes these changes, so their results are open.
    const bool is_senseless = !command.flaw.empty() && !command.is_obsolete;
    if (request.has_change_peer() && (is_senseless || right.region.region.peers().empty()))
      continue;
    if (Describe(found, true) != Describe(right, true)) {
      return Wrong(promise::kCommands, name,
                   " applies the command with this result: ", Describe(found, false),
                   "; but it must be: ", Describe(right, false));
    }
    CountWork("commands");
    region = right.region;
  }
  return std::nullopt;
}

}  // namespace region_commands

Result CheckRegionCommands(uint64_t seed) { return CheckDrawn(seed, 16, region_commands::Run); }

}  // namespace tinykv::grading
