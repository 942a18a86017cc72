// Task 3c-step executes one operator. Orders get lost, the region splits and elects leaders, and an
// administrator changes its peers. The task knows what has happened, so it knows the next step.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/proto_text.h"
#include "common/base/strings.h"
#include "graders/stage3/drawn_program.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/step_parts.h"
#include "graders/task/values.h"
#include "stage3-multiraft/scheduler/next_step.h"

namespace tinykv::grading {
namespace next_step {

using scheduler::AddPeer;
using scheduler::FindPeer;
using scheduler::IsPending;
using scheduler::Operator;
using scheduler::Order;
using scheduler::RegionReport;
using scheduler::RemovePeer;

// Two peers may be on one store at different times, so each text names both numbers.
std::string NameOf(const metapb::Peer& peer) {
  return Concat("peer ", peer.id(), " on store ", peer.store_id());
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
    return Concat("the order to make ", NameOf(order.transfer_leader().peer()), " the leader");
  }
  if (!order.has_change_peer()) return "an empty order";
  const bool adds = order.change_peer().change_type() == eraftpb::AddNode;
  return Concat("the order to ", adds ? "add " : "remove ", NameOf(order.change_peer().peer()));
}

class Session {
 public:
  Session(const DrawnProgram& program, std::vector<std::string>& done)
      : done_(done), last_id_(program.origin) {
    Random random(program.seed);
    metapb::Region& region = *region_.mutable_region();
    region.set_id(++last_id_);
    region.mutable_region_epoch()->set_version(program.origin + random.Between(1, 8));
    region.mutable_region_epoch()->set_conf_ver(program.origin + random.Between(1, 8));
    std::vector<metapb::Peer> peers(1 + DrawShrunk(random, {.low = 1, .high = 9, .usual = 4}));
    for (metapb::Peer& peer : peers) peer = NewPeerOn(++last_id_);
    random.Shuffle(peers);
    for (size_t i = 1; i < peers.size(); ++i) *region.add_peers() = peers[i];
    Lead(AnyMember(random));
    // Other peers lag, perhaps forever. A plan waits only for its new peer.
    for (const metapb::Peer& peer : region.peers()) {
      if (peer.id() != region_.leader().id() && random.OneIn(5) && KeepsPart(random))
        *region_.add_pending_peers() = peer;
    }
    DrawPlan(random, peers[0]);
  }

  Result Do(Random& random) {
    if (has_ended_) return std::nullopt;
    enum Event { kReportLosingOrder, kReport, kCatchUp, kElect, kSplit, kInterfere };
    const Event event = DrawWeighted<Event>(random, {{kReportLosingOrder, 3},
                                                     {kReport, 11},
                                                     {kCatchUp, 7},
                                                     {kElect, 3},
                                                     {kSplit, 2},
                                                     {kInterfere, 2}});
    if (event == kReportLosingOrder) return Report(/*loses_order=*/true);
    if (event == kReport) return Report(/*loses_order=*/false);
    const metapb::Peer member = AnyMember(random);
    if (event == kCatchUp) {
      if (!IsPending(region_, plan_.add.id())) return std::nullopt;
      Erase(plan_.add, *region_.mutable_pending_peers());
      done_.push_back(NameOf(plan_.add) + " gets its data");
    } else if (event == kElect) {
      if (IsPending(region_, member.id())) return std::nullopt;
      Lead(member);
      done_.push_back("the region elects " + NameOf(member));
    } else if (event == kSplit) {
      metapb::RegionEpoch& epoch = *region_.mutable_region()->mutable_region_epoch();
      epoch.set_version(epoch.version() + 1);
      done_.push_back("the region splits");
    } else {
      Interfere(random, member);
    }
    return std::nullopt;
  }

 private:
  struct Expected {
    scheduler::Step step = {};
    std::string reason = {};
    Promise promise = promise::kStepOrder;
  };

  metapb::Peer NewPeerOn(StoreId store) {
    metapb::Peer peer;
    peer.set_store_id(store);
    peer.set_id(++last_id_);
    return peer;
  }

  const metapb::Peer& AnyMember(Random& random) const {
    return region_.region().peers(static_cast<int>(random.Uniform(region_.region().peers_size())));
  }

  // Draws any combination of the three parts.
  void DrawPlan(Random& random, const metapb::Peer& added) {
    plan_.conf_ver = region_.region().region_epoch().conf_ver();
    if (!random.OneIn(3)) plan_.add = added;
    if (!random.OneIn(3)) plan_.remove = AnyMember(random);
    const metapb::Peer& next = plan_.add.id() != 0 && random.OneIn(2) ? added : AnyMember(random);
    const bool may_lead = next.id() != plan_.remove.id() && !IsPending(region_, next.id());
    if (may_lead && !random.OneIn(3)) plan_.leader = next.store_id();
    if (plan_.leader == 0 && plan_.remove.id() == 0) plan_.add = added;
    std::string parts = Concat("the region has ", PeersOf(region_), "; the plan:");
    if (plan_.add.id() != 0) parts += Concat(" add ", NameOf(added), ";");
    if (plan_.leader != 0) parts += Concat(" make store ", plan_.leader, " the leader;");
    if (plan_.remove.id() != 0) parts += Concat(" remove ", NameOf(plan_.remove), ";");
    parts.pop_back();
    done_.push_back(parts);
  }

  // An administrator changes the peers. The store may be one of the plan, but the change is not.
  void Interfere(Random& random, const metapb::Peer& member) {
    enum Action { kRemove, kAddOnSource, kAddOnTarget, kAddAndRemove };
    const Action action = DrawWeighted<Action>(
        random, {{kRemove, 2}, {kAddOnSource, 1}, {kAddOnTarget, 2}, {kAddAndRemove, 1}});
    if (action == kRemove) {
      if (member.id() == region_.leader().id() || member.id() == plan_.remove.id()) return;
      Change(RemovePeer(region_, member));
      done_.push_back("an administrator removes " + NameOf(member));
    } else if (action == kAddOnSource || action == kAddOnTarget) {
      StoreId store = (action == kAddOnSource ? plan_.remove : plan_.add).store_id();
      if (store == 0 || scheduler::FindPeerOn(region_, store) != nullptr) store = ++last_id_;
      const metapb::Peer other = NewPeerOn(store);
      Change(AddPeer(region_, other));
      done_.push_back("an administrator adds " + NameOf(other));
    } else {
      const uint64_t times =
          Draw(random, {.low = 1, .high = uint64_t{1} << 32, .usual = 1, .rare = 2});
      metapb::RegionEpoch& epoch = *region_.mutable_region()->mutable_region_epoch();
      epoch.set_conf_ver(epoch.conf_ver() + 2 * times);
      done_.push_back(Concat("an administrator adds and removes ", Counted(times, "peer")));
    }
    is_changed_by_others_ = true;
  }

  Result Report(bool loses_order) {
    const scheduler::Step step = NextStep(plan_, region_);
    const Expected expected = NextExpected();
    done_.push_back(Concat("the region reports ", PeersOf(region_), "; store ",
                           region_.leader().store_id(), " leads; conf_ver is ",
                           region_.region().region_epoch().conf_ver(), ", and plan.conf_ver is ",
                           plan_.conf_ver));
    // If the leader changes after the last change of the peers, the plan may count as done.
    const bool may_end = plan_.remove.store_id() != 0 && IsRemoved() && !is_changed_by_others_;
    const bool is_done = may_end && step.kind == scheduler::Step::Kind::kDone;
    if (!is_done && (step.kind != expected.step.kind ||
                     step.order.SerializeAsString() != expected.step.order.SerializeAsString())) {
      return Wrong(expected.promise, "NextStep() returns ", Describe(step), ", but must return ",
                   Describe(expected.step), ": ", expected.reason,
                   Describe(step) == Describe(expected.step)
                       ? Concat("; the orders differ: ", ProtoText(step.order))
                       : "");
    }
    CountWork("steps of plans");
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
      return {{.kind = Kind::kObsolete},
              "the peers have also changed in another way",
              promise::kOtherChange};
    }
    if (plan_.add.store_id() != 0 && FindPeer(region_, plan_.add.id()) == nullptr) {
      return {{.kind = Kind::kOrder, .order = AddPeer(region_, plan_.add)},
              "the new peer comes first"};
    }
    if (IsPending(region_, plan_.add.id())) {
      return {{.kind = Kind::kWait}, "the new peer has no data yet"};
    }
    if (plan_.leader != 0 && leader != plan_.leader) {
      return {{.kind = Kind::kOrder,
               .order = scheduler::TransferLeader(region_,
                                                  *scheduler::FindPeerOn(region_, plan_.leader))},
              Concat("store ", leader, " still leads")};
    }
    if (plan_.remove.store_id() == 0 || IsRemoved()) {
      return {{.kind = Kind::kDone}, "all parts are executed"};
    }
    if (leader == plan_.remove.store_id()) {
      return {{.kind = Kind::kObsolete},
              "the peer to remove leads, and has no successor",
              promise::kNoSuccessor};
    }
    return {{.kind = Kind::kOrder, .order = RemovePeer(region_, plan_.remove)},
            "only this part is left"};
  }

  bool IsRemoved() const { return FindPeer(region_, plan_.remove.id()) == nullptr; }

  static std::string PeersOf(const RegionReport& region) {
    std::string peers;
    for (const metapb::Peer& peer : region.region().peers()) {
      peers += Concat(peers.empty() ? "" : ", ", NameOf(peer),
                      IsPending(region, peer.id()) ? " (no data)" : "");
    }
    return peers;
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

  static void Erase(const metapb::Peer& erased,
                    google::protobuf::RepeatedPtrField<metapb::Peer>& peers) {
    const auto is_erased = [&](const metapb::Peer& peer) { return peer.id() == erased.id(); };
    peers.erase(std::remove_if(peers.begin(), peers.end(), is_erased), peers.end());
  }

  void Change(const Order& order) {
    const schedulerpb::ChangePeer& change = order.change_peer();
    metapb::Region& region = *region_.mutable_region();
    if (change.change_type() == eraftpb::AddNode) {
      *region.add_peers() = change.peer();
    } else {
      Erase(change.peer(), *region.mutable_peers());
      Erase(change.peer(), *region_.mutable_pending_peers());
    }
    region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + 1);
  }

  std::vector<std::string>& done_;
  uint64_t last_id_;
  RegionReport region_;
  Operator plan_;
  bool is_changed_by_others_ = false;
  bool has_ended_ = false;
};

Result RunSeed(uint64_t seed) {
  return CheckDrawn(seed, 40, [](const DrawnProgram& program, std::vector<std::string>& done) {
    Session session(program, done);
    for (const uint64_t step : program.steps) {
      Random random(step);
      if (Result found = session.Do(random)) return found;
    }
    return Result();
  });
}

}  // namespace next_step

Task SchedulerStep() { return {.id = "3c-step", .run = next_step::RunSeed}; }

}  // namespace tinykv::grading
