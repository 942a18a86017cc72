// Task 3c-step executes one operator. Orders get lost, the region splits and elects leaders, and an
// administrator changes its peers. The task knows what has happened, so it knows the next step.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage3-multiraft/scheduler/next_step.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::grading {
namespace next_step {

namespace gen = rc::gen;
using scheduler::AddPeer;
using scheduler::FindPeer;
using scheduler::IsPending;
using scheduler::Operator;
using scheduler::Order;
using scheduler::PeerOn;
using scheduler::RegionReport;
using scheduler::RemovePeer;

// The region has peers on the stores 1, 2 and 3, and store 1 leads it.
enum class Plan { kAdd, kMoveLeader, kMoveFollower, kTransfer, kRemoveLeader, kRemoveFollower };

struct Step {
  enum class Kind { kReport, kLoseOrder, kGetData, kElect, kSplit, kAddOther, kRemoveNew };
  Kind kind = Kind::kReport;
  uint64_t value = 0;  // selects the new leader, or the store of the administrator's peer
};

struct Program {
  Plan plan = Plan::kMoveLeader;
  std::vector<Step> steps = {};
};

rc::Gen<Program> AnyProgram() {
  using Kind = Step::Kind;
  const auto step =
      Build<Step>(Set(&Step::kind, gen::weightedElement<Kind>({{10, Kind::kReport},
                                                               {3, Kind::kLoseOrder},
                                                               {5, Kind::kGetData},
                                                               {3, Kind::kElect},
                                                               {2, Kind::kSplit},
                                                               {2, Kind::kAddOther},
                                                               {1, Kind::kRemoveNew}})),
                  Set(&Step::value, InRange<uint64_t>(0, 5)));
  return Build<Program>(
      Set(&Program::plan,
          gen::element(Plan::kMoveLeader, Plan::kMoveFollower, Plan::kAdd, Plan::kTransfer,
                       Plan::kRemoveLeader, Plan::kRemoveFollower)),
      Set(&Program::steps, gen::resize(20, gen::container<std::vector<Step>>(step))));
}

Operator OperatorFor(Plan plan, const RegionReport& region) {
  Operator made;
  if (plan == Plan::kAdd) made = scheduler::PlanAddition(region, 4);
  if (plan == Plan::kMoveLeader) made = scheduler::PlanMove(region, PeerOn(1), 4);
  if (plan == Plan::kMoveFollower) made = scheduler::PlanMove(region, PeerOn(2), 4);
  if (plan == Plan::kTransfer) made = scheduler::PlanTransfer(region, 3);
  if (plan == Plan::kRemoveLeader) made = scheduler::PlanRemoval(region, PeerOn(1), 3);
  if (plan == Plan::kRemoveFollower) made = scheduler::PlanRemoval(region, PeerOn(2), 3);
  if (made.add.store_id() != 0) made.add.set_id(PeerOn(4).id());
  return made;
}

std::string Describe(const scheduler::Step& step) {
  switch (step.kind) {
    case scheduler::Step::Kind::kWait:
      return "kWait";
    case scheduler::Step::Kind::kDone:
      return "kDone";
    case scheduler::Step::Kind::kObsolete:
      return "kObsolete";
    case scheduler::Step::Kind::kOrder:
      break;
  }
  const Order& order = step.order;
  if (order.has_transfer_leader()) {
    return Concat("the order to make store ", order.transfer_leader().peer().store_id(),
                  " the leader");
  }
  if (!order.has_change_peer()) return "an empty order";
  const bool adds = order.change_peer().change_type() == eraftpb::AddNode;
  return Concat("the order to ", adds ? "add" : "remove", " the peer on store ",
                order.change_peer().peer().store_id());
}

class Session {
 public:
  Session(const Program& program, std::vector<std::string>& done)
      : done_(done), plan_(OperatorFor(program.plan, region_)) {
    std::string parts = "the region has peers on stores 1, 2 and 3, and store 1 leads; the plan:";
    if (plan_.add.store_id() != 0) parts += Concat(" add a peer on store 4;");
    if (plan_.leader != 0) parts += Concat(" make store ", plan_.leader, " the leader;");
    if (plan_.remove.store_id() != 0) {
      parts += Concat(" remove the peer on store ", plan_.remove.store_id(), ";");
    }
    parts.pop_back();
    done_.push_back(parts);
  }

  Result Do(const Step& step) {
    if (has_ended_) return std::nullopt;
    metapb::Region& region = *region_.mutable_region();
    switch (step.kind) {
      case Step::Kind::kReport:
      case Step::Kind::kLoseOrder:
        return Report(step.kind == Step::Kind::kLoseOrder);
      case Step::Kind::kGetData:
        if (region_.pending_peers().empty()) break;
        region_.clear_pending_peers();
        done_.push_back("the new peer gets its data");
        break;
      case Step::Kind::kElect: {
        const metapb::Peer& next = region.peers(static_cast<int>(step.value) % region.peers_size());
        if (IsPending(region_, next.id())) break;
        Lead(next);
        done_.push_back(Concat("the region elects store ", next.store_id()));
        break;
      }
      case Step::Kind::kSplit:
        region.mutable_region_epoch()->set_version(region.region_epoch().version() + 1);
        done_.push_back("the region splits");
        break;
      case Step::Kind::kAddOther:
        AddOther(1 + step.value);
        break;
      case Step::Kind::kRemoveNew:
        if (FindPeer(region_, PeerOn(4).id()) == nullptr || region_.leader().store_id() == 4) break;
        Change(RemovePeer(region_, PeerOn(4)));
        is_changed_by_others_ = true;
        done_.push_back("an administrator removes the new peer on store 4");
        break;
    }
    return std::nullopt;
  }

  Result Finish() { return std::nullopt; }

 private:
  struct Expected {
    scheduler::Step step = {};
    std::string reason = {};
  };

  // The store may be one of the plan, but the peer is another one.
  void AddOther(StoreId store) {
    if (scheduler::FindPeerOn(region_, store) != nullptr) return;
    metapb::Peer peer = PeerOn(store);
    peer.set_id(peer.id() + 1000);
    Change(AddPeer(region_, peer));
    is_changed_by_others_ = true;
    done_.push_back(Concat("an administrator adds peer ", peer.id(), " on store ", store));
  }

  Result Report(bool loses_order) {
    const scheduler::Step step = NextStep(plan_, region_);
    const Expected expected = NextExpected();
    done_.push_back(Concat("the region reports: peers on stores", StoresOf(region_), "; store ",
                           region_.leader().store_id(), " leads"));
    // If the leader changes after the last change of the peers, the plan may count as done.
    const bool may_end = plan_.remove.store_id() != 0 && IsRemoved() && !is_changed_by_others_;
    const bool is_done = may_end && step.kind == scheduler::Step::Kind::kDone;
    if (!is_done && (step.kind != expected.step.kind ||
                     step.order.SerializeAsString() != expected.step.order.SerializeAsString())) {
      return Wrong(Concat("NextStep() returns ", Describe(step), ", but must return ",
                          Describe(expected.step), ": ", expected.reason,
                          Describe(step) == Describe(expected.step)
                              ? Concat("; the orders differ: ", step.order.ShortDebugString())
                              : ""));
    }
    has_ended_ =
        step.kind == scheduler::Step::Kind::kDone || step.kind == scheduler::Step::Kind::kObsolete;
    if (step.kind != scheduler::Step::Kind::kOrder) return std::nullopt;
    done_.push_back(
        Concat("the scheduler sends ", Describe(step), loses_order ? "; it is lost" : ""));
    if (!loses_order) Execute(step.order);
    return std::nullopt;
  }

  Expected NextExpected() const {
    using Kind = scheduler::Step::Kind;
    const StoreId leader = region_.leader().store_id();
    if (is_changed_by_others_) {
      return {{.kind = Kind::kObsolete}, "the peers have also changed in another way"};
    }
    if (plan_.add.store_id() != 0 && FindPeer(region_, plan_.add.id()) == nullptr) {
      return {{.kind = Kind::kOrder, .order = AddPeer(region_, plan_.add)},
              "the new peer comes first"};
    }
    if (!region_.pending_peers().empty()) {
      return {{.kind = Kind::kWait}, "the new peer has no data yet"};
    }
    if (plan_.leader != 0 && leader != plan_.leader) {
      return {
          {.kind = Kind::kOrder, .order = scheduler::TransferLeader(region_, PeerOn(plan_.leader))},
          Concat("store ", leader, " still leads")};
    }
    if (plan_.remove.store_id() == 0 || IsRemoved()) {
      return {{.kind = Kind::kDone}, "all parts are executed"};
    }
    if (leader == plan_.remove.store_id()) {
      return {{.kind = Kind::kObsolete}, "the peer to remove has become the leader"};
    }
    return {{.kind = Kind::kOrder, .order = RemovePeer(region_, plan_.remove)},
            "only this part is left"};
  }

  bool IsRemoved() const { return FindPeer(region_, plan_.remove.id()) == nullptr; }

  static std::string StoresOf(const RegionReport& region) {
    std::string stores;
    for (const metapb::Peer& peer : region.region().peers()) {
      stores += Concat(' ', peer.store_id(), IsPending(region, peer.id()) ? " (no data)" : "");
    }
    return stores;
  }

  void Lead(const metapb::Peer& next) {
    *region_.mutable_leader() = next;
    region_.set_term(region_.term() + 1);
  }

  void Execute(const Order& order) {
    if (order.has_change_peer()) {
      Change(order);
      if (order.change_peer().change_type() == eraftpb::AddNode) {
        *region_.add_pending_peers() = order.change_peer().peer();
      }
    } else {
      Lead(order.transfer_leader().peer());
    }
  }

  void Change(const Order& order) {
    const schedulerpb::ChangePeer& change = order.change_peer();
    metapb::Region& region = *region_.mutable_region();
    if (change.change_type() == eraftpb::AddNode) {
      *region.add_peers() = change.peer();
    } else {
      const auto remove_from = [&](auto& peers) {
        const auto is_removed = [&](const auto& peer) { return peer.id() == change.peer().id(); };
        peers.erase(std::remove_if(peers.begin(), peers.end(), is_removed), peers.end());
      };
      remove_from(*region.mutable_peers());
      remove_from(*region_.mutable_pending_peers());
    }
    region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + 1);
  }

  std::vector<std::string>& done_;
  RegionReport region_ = scheduler::ReportOf({.conf_ver = 7});
  const Operator plan_;
  bool is_changed_by_others_ = false;
  bool has_ended_ = false;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

// The peer on store 2 lags, perhaps forever. Plans that remove it must not wait for it.
Result CheckLaggingPeer() {
  for (const Plan kind : {Plan::kRemoveFollower, Plan::kMoveFollower}) {
    RegionReport region = scheduler::ReportOf({.conf_ver = 7});
    *region.add_pending_peers() = PeerOn(2);
    const Operator plan = OperatorFor(kind, region);
    if (kind == Plan::kMoveFollower) {
      *region.mutable_region()->add_peers() = plan.add;
      region.mutable_region()->mutable_region_epoch()->set_conf_ver(8);
    }
    const scheduler::Step step = NextStep(plan, region);
    const scheduler::Step right = {.kind = scheduler::Step::Kind::kOrder,
                                   .order = RemovePeer(region, plan.remove)};
    if (Describe(step) == Describe(right)) continue;
    return Wrong(Concat("NextStep() returns ", Describe(step), ", but must return ",
                        Describe(right),
                        ": this peer is pending, but a plan waits only for its new peer"));
  }
  return std::nullopt;
}

Result RunSeed(uint64_t seed) {
  if (Result found = CheckSteps<Session, Program>(seed, AnyProgram())) return found;
  return Guarded(CheckLaggingPeer);
}

}  // namespace next_step

Task SchedulerStep() { return {.id = "3c-step", .run = next_step::RunSeed}; }

}  // namespace tinykv::grading
