// Task 3b-change adds peers to a region and removes some, in any order. It compares the region with
// a list of its peers, and tries out whether the remaining peers could still commit an entry.
#include <iterator>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/region_draws.h"
#include "graders/stage3/region_promises.h"
#include "graders/stage3/region_tasks.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/change_peer.h"

namespace tinykv::grading {
namespace region_change {

using Change = raft_cmdpb::ChangePeerRequest;

bool Adds(const Change& change) { return change.change_type() == eraftpb::AddNode; }

// Tries out whether the leader can commit an entry with the new members.
bool CanCommit(const metapb::Region& region, const Leadership& leadership, const Change& change) {
  raft::Membership next = raftstore::MembersOf(region);
  if (next.erase(change.peer().id()) == 0) next.insert(change.peer().id());
  raft::RaftCore core = CoreOf(leadership, region);
  core.SwitchMembership(next);
  core.Propose(raft::EntryType::kNormal, {raft::Payload("x")}).IgnoreError();
  DropOutput(core);
  const raft::Index last = core.log().last_index();
  for (const raft::PeerId peer : leadership.answering) {
    core.Step({.from = peer,
               .to = core.id(),
               .term = core.term(),
               .body = raft::AppendAck{.match = last}});
  }
  return core.log().committed() == last;
}

// Returns why the command would stop the region, or "". It may also make no sense.
std::string WhyHarmful(const metapb::Region& region, const Leadership& leadership,
                       const DrawnCommand& command) {
  const Change& change = command.request.change_peer();
  if (!Adds(change) && change.peer().id() == leadership.leader) {
    return "the leader would remove itself";
  }
  // A new peer cannot answer before it is a member.
  if (region.peers_size() == 1) return Adds(change) ? "" : "the region has only one peer";
  if (!command.flaw.empty()) {
    // It is open which members such a command would leave, so each silent one is a reason.
    const bool all_answer = std::ssize(leadership.answering) + 1 == region.peers_size();
    return all_answer ? "" : "not all peers answer the leader";
  }
  return CanCommit(region, leadership, change) ? ""
                                               : "too few of the remaining peers answer the leader";
}

// `invalid` and `harmful` are the reasons for each kind of error, or empty.
Result CheckVerdict(const absl::Status& status, const std::string& invalid,
                    const std::string& harmful) {
  const std::string& why = invalid.empty() ? harmful : invalid;
  if (why.empty()) {
    if (status.ok()) return std::nullopt;
    return Wrong(promise::kCheckChange,
                 "CheckChange() refuses a possible change: ", MessageOf(status));
  }
  CountWork("refused changes");
  // If there are reasons of both kinds, both codes are right.
  if (!invalid.empty() && absl::IsInvalidArgument(status)) return std::nullopt;
  if (!harmful.empty() && absl::IsFailedPrecondition(status)) return std::nullopt;
  return Wrong(invalid.empty() ? promise::kHarmful : promise::kSenseless,
               "CheckChange() must return ",
               invalid.empty() ? "kFailedPrecondition" : "kInvalidArgument", ", because ", why,
               ", but it returns ", status.ToString());
}

Result CheckObsolete(const Change& change, const metapb::Region& before) {
  metapb::Region region = before;
  const absl::Status status = raftstore::ApplyChange(change, region);
  if (!absl::IsInvalidArgument(status)) {
    return Wrong(promise::kObsolete, "ApplyChange() returns ", status.ToString(),
                 ", but must return kInvalidArgument, because peer ", change.peer().id(),
                 Adds(change) ? " already is a member" : " is no member");
  }
  if (region.SerializeAsString() == before.SerializeAsString()) return std::nullopt;
  return Wrong(promise::kObsolete,
               "ApplyChange() refuses the change, so the region must stay the same, but it "
               "is now ",
               ToString(region));
}

// Returns which rule the changed region breaks, if any.
Result BrokenRule(const metapb::Region& before, const Change& change,
                  const metapb::Region& region) {
  auto peers = PeersByStore(before);
  if (peers.erase(change.peer().store_id()) == 0) {
    peers[change.peer().store_id()] = change.peer().id();
  }
  if (PeersByStore(region) != peers || region.peers_size() != std::ssize(peers)) {
    return Wrong(promise::kChanges, "it must differ in exactly the peer of the command");
  }
  if (region.region_epoch().conf_ver() - before.region_epoch().conf_ver() != 1) {
    return Wrong(promise::kConfVer, "conf_ver must grow by one with each change");
  }
  metapb::Region rest = region;
  *rest.mutable_peers() = before.peers();
  rest.mutable_region_epoch()->set_conf_ver(before.region_epoch().conf_ver());
  const bool is_same = rest.SerializeAsString() == before.SerializeAsString();
  return is_same ? Result()
                 : Wrong(promise::kChanges, "its id, its keys and its version must stay the same");
}

Result CheckApply(const Change& change, metapb::Region& region) {
  const metapb::Region before = region;
  if (const absl::Status status = raftstore::ApplyChange(change, region); !status.ok()) {
    return Wrong(promise::kChanges, "ApplyChange() refuses a possible change: ", MessageOf(status));
  }
  CountWork("changes of members");
  Result found = BrokenRule(before, change, region);
  if (found) found->sentence.insert(0, Concat("ApplyChange() leaves ", ToString(region), ", but "));
  return found;
}

Result Run(const DrawnProgram& program, std::vector<std::string>& done) {
  RegionDraws draws(program);
  metapb::Region region = draws.first();
  done.push_back("there is " + ToString(region));
  for (const uint64_t step : program.steps) {
    Random random(step);
    const Leadership leadership = DrawLeadership(random, region);
    const DrawnCommand command = draws.Change(random, region);
    const Change& change = command.request.change_peer();
    done.push_back(Concat(command.text, "; ", ToString(leadership)));
    const absl::Status status = raftstore::CheckChange(CoreOf(leadership, region), region, change);
    Result found = CheckVerdict(status, command.flaw, WhyHarmful(region, leadership, command));
    if (!found && command.is_obsolete) found = CheckObsolete(change, region);
    if (found) return found;
    // Another leader may have accepted what this one refuses.
    const bool leaves_peers = Adds(change) || region.peers_size() > 1;
    if (!command.flaw.empty() || !leaves_peers) continue;
    done.push_back("the command is applied, and then arrives again");
    found = CheckApply(change, region);
    if (!found) found = CheckObsolete(change, region);
    if (found) return found;
  }
  return std::nullopt;
}

}  // namespace region_change

Task RegionChange() {
  return {.id = "3b-change",
          .run = [](uint64_t seed) { return CheckDrawn(seed, 12, region_change::Run); }};
}

}  // namespace tinykv::grading
