// Task 3b-change adds peers to a region and removes some, in any order. It compares the region with
// a list of its peers, and tries out whether the remaining peers could still commit an entry.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/change_peer.h"

namespace tinykv::grading {
namespace region_change {

namespace gen = rc::gen;
using raft::PeerId;

constexpr PeerId kLeader = 1;
constexpr uint64_t kStores = 5;

struct Step {
  bool adds = true;
  uint64_t store = 1;
  // Removes a peer that never existed. Or adds peer 0 on an odd store, or the leader on an even
  // one.
  bool wrong_peer = false;
  // The stores that answer the leader: one bit for each.
  uint64_t answering = ~uint64_t{0};
  // The command arrives twice.
  bool repeats = false;
};

struct Program {
  std::vector<Step> steps = {};
};

rc::Gen<Program> AnyProgram() {
  const auto step = Build<Step>(
      Set(&Step::adds, gen::element(true, false)),
      Set(&Step::store,
          gen::map(InRange<uint64_t>(1, 4 * kStores + 2),
                   [](uint64_t n) { return n > 4 * kStores ? 0 : 1 + (n - 1) % kStores; })),
      Set(&Step::wrong_peer, gen::weightedElement<bool>({{8, false}, {1, true}})),
      Set(&Step::answering, gen::weightedOneOf<uint64_t>(
                                {{2, gen::just(~uint64_t{0})}, {1, InRange<uint64_t>(0, 64)}})),
      Set(&Step::repeats, gen::weightedElement<bool>({{4, false}, {1, true}})));
  return Build<Program>(
      Set(&Program::steps, gen::resize(12, gen::container<std::vector<Step>>(step))));
}

void Flush(raft::RaftCore& core) {
  while (core.HasReady()) core.Advance(core.TakeReady());
}

class Session {
 public:
  Session(const Program&, std::vector<std::string>& done)
      : done_(done), region_(raftstore::FirstRegion({1, 2, 3})) {
    for (const metapb::Peer& peer : region_.peers()) peers_[peer.store_id()] = peer.id();
  }

  Result Do(const Step& step) {
    const raft_cmdpb::ChangePeerRequest request = RequestOf(step);
    const PeerId peer = request.peer().id();
    done_.push_back(Concat(step.adds ? "add" : "remove", " peer ", peer, " on store ", step.store,
                           "; the leader hears from ", DescribeAnswering(step)));
    const std::string invalid = WhyInvalid(step, peer);
    const std::string harmful = WhyHarmful(step, peer);
    const std::string& why = invalid.empty() ? harmful : invalid;
    const raft::RaftCore leader = LeaderThatHears(step);
    const absl::Status status = raftstore::CheckChange(leader, region_, request);
    if (status.ok() != why.empty()) {
      return Wrong(why.empty()
                       ? Concat("CheckChange() refuses a possible change: ", MessageOf(status))
                       : Concat("CheckChange() must refuse this change, because ", why));
    }
    if (!status.ok()) {
      // If there are reasons of both kinds, both codes are right.
      if (!invalid.empty() && absl::IsInvalidArgument(status)) return std::nullopt;
      if (!harmful.empty() && absl::IsFailedPrecondition(status)) return std::nullopt;
      return Wrong(Concat("CheckChange() must return ",
                          invalid.empty() ? "kFailedPrecondition" : "kInvalidArgument",
                          ", because ", why, ", but it returns ", status.ToString()));
    }
    if (Result found = Apply(request, true)) return found;
    if (step.adds) {
      peers_[step.store] = peer;
    } else {
      peers_.erase(step.store);
    }
    if (step.repeats) {
      done_.push_back("the same command arrives again");
      if (Result found = Apply(request, false)) return found;
    }
    return CheckPeers();
  }

  Result Finish() { return std::nullopt; }

 private:
  raft_cmdpb::ChangePeerRequest RequestOf(const Step& step) {
    raft_cmdpb::ChangePeerRequest request;
    request.set_change_type(step.adds ? eraftpb::AddNode : eraftpb::RemoveNode);
    metapb::Peer& peer = *request.mutable_peer();
    peer.set_store_id(step.store);
    const auto there = peers_.find(step.store);
    if (step.adds) {
      peer.set_id(!step.wrong_peer ? ++next_id_ : step.store % 2 == 0 ? kLeader : 0);
    } else {
      peer.set_id(there == peers_.end() || step.wrong_peer ? ++next_id_ : there->second);
    }
    return request;
  }

  // Returns why the command makes no sense, or "".
  std::string WhyInvalid(const Step& step, PeerId peer) const {
    const auto there = peers_.find(step.store);
    if (step.adds && peer == 0) return "the peer has no id";
    if (step.adds && step.store == 0) return "the peer has no store";
    if (step.adds && peer == kLeader) return "the peer already is a member";
    if (step.adds && there != peers_.end()) return "the store already has a peer of the region";
    if (!step.adds && (there == peers_.end() || there->second != peer)) {
      return "there is no such peer";
    }
    return "";
  }

  // Returns why the command would stop the region, or "". It may also make no sense.
  std::string WhyHarmful(const Step& step, PeerId peer) const {
    if (!step.adds && peer == kLeader) return "the leader would remove itself";
    if (peers_.size() == 1) {
      // A new peer cannot answer before it is a member.
      return step.adds ? "" : "the region has only one peer";
    }
    raft::Membership next = raftstore::MembersOf(region_);
    if (!WhyInvalid(step, peer).empty()) {
      // It is open which members such a command would leave, so each silent one is a reason.
      const auto is_silent = [&](const auto& one) {
        return one.second != kLeader && !Answers(step, one.first);
      };
      return std::ranges::any_of(peers_, is_silent) ? "not all peers answer the leader" : "";
    }
    if (step.adds) {
      next.insert(peer);
    } else {
      next.erase(peer);
    }
    return CanCommit(step, next) ? "" : "too few of the remaining peers answer the leader";
  }

  bool Answers(const Step& step, uint64_t store) const {
    return (step.answering >> store & 1) != 0;
  }

  std::string DescribeAnswering(const Step& step) const {
    std::string text;
    for (const auto& [store, peer] : peers_) {
      if (peer != kLeader && Answers(step, store)) {
        text += Concat(text.empty() ? "peers " : ", ", peer);
      }
    }
    return text.empty() ? "no other peer" : text;
  }

  // Returns peer 1 as the leader. Some other members have answered it since its election.
  raft::RaftCore LeaderThatHears(const Step& step) const {
    const raft::Membership members = raftstore::MembersOf(region_);
    raft::RaftCore core({.id = kLeader, .check_quorum = true}, {.members = members});
    core.StartElection(true);
    Flush(core);
    const auto vote = [&core](PeerId from) {
      core.Step({.from = from,
                 .to = kLeader,
                 .term = core.term(),
                 .body = raft::Vote{.is_granted = true}});
    };
    for (const PeerId member : members) {
      if (core.role() != raft::Role::kLeader && member != kLeader) vote(member);
    }
    for (const auto& [store, peer] : peers_) {
      if (peer != kLeader && Answers(step, store)) {
        vote(peer);  // It comes late, but it is an answer.
      }
    }
    Flush(core);
    return core;
  }

  // Tries out whether the leader can commit an entry with the new members.
  bool CanCommit(const Step& step, const raft::Membership& next) const {
    raft::RaftCore core = LeaderThatHears(step);
    core.SwitchMembership(next);
    core.Propose(raft::EntryType::kNormal, {raft::Payload("x")}).IgnoreError();
    Flush(core);
    const raft::Index last = core.log().last_index();
    for (const auto& [store, peer] : peers_) {
      if (peer == kLeader || !Answers(step, store)) continue;
      core.Step({.from = peer,
                 .to = kLeader,
                 .term = core.term(),
                 .body = raft::AppendAck{.match = last}});
    }
    return core.log().committed() == last;
  }

  Result Apply(const raft_cmdpb::ChangePeerRequest& request, bool is_possible) {
    const metapb::Region before = region_;
    const absl::Status status = raftstore::ApplyChange(request, region_);
    if (status.ok() != is_possible) {
      return Wrong(is_possible
                       ? Concat("ApplyChange() refuses a possible change: ", MessageOf(status))
                       : "ApplyChange() must refuse a change that is already applied");
    }
    if (!is_possible && !absl::IsInvalidArgument(status)) {
      return Wrong(
          Concat("ApplyChange() must return kInvalidArgument for a change that is already "
                 "applied, but it returns ",
                 status.ToString()));
    }
    const uint64_t conf_ver = before.region_epoch().conf_ver() + (is_possible ? 1 : 0);
    if (region_.region_epoch().conf_ver() != conf_ver) {
      return Wrong(Concat("conf_ver is ", region_.region_epoch().conf_ver(), ", but must be ",
                          conf_ver, ": it grows by one with each change"));
    }
    if (region_.region_epoch().version() == before.region_epoch().version()) return std::nullopt;
    return Wrong("the version has changed, although the region has the same keys as before");
  }

  Result CheckPeers() const {
    std::map<uint64_t, PeerId> found;
    for (const metapb::Peer& peer : region_.peers()) found[peer.store_id()] = peer.id();
    if (found == peers_ && region_.peers_size() == static_cast<int>(peers_.size())) {
      return std::nullopt;
    }
    std::string expected;
    for (const auto& [store, peer] : peers_) {
      expected += Concat(" ", peer, " on store ", store, ";");
    }
    expected.back() = '.';
    return Wrong(Concat("the region is now: ", region_.ShortDebugString(),
                        "; but it must have these peers:", expected));
  }

  std::vector<std::string>& done_;
  metapb::Region region_;
  std::map<uint64_t, PeerId> peers_;  // by store
  PeerId next_id_ = 10;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

Result RunSeed(uint64_t seed) { return CheckSteps<Session, Program>(seed, AnyProgram()); }

}  // namespace region_change

Task RegionChange() { return {.id = "3b-change", .run = region_change::RunSeed}; }

}  // namespace tinykv::grading
