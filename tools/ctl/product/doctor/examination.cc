// The doctor compares what the stores say with what the scheduler knows about them.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_join.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/product/recovery/rebuild.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "tools/ctl/cluster_view.h"
#include "tools/ctl/product/doctor/judgement.h"

namespace tinykv::ctl {
namespace {

using care::Cause;
using care::Finding;
using care::ServerId;

constexpr size_t kKeyColumns = 24;

std::string NamesOfStores(const std::set<StoreId>& stores) {
  return Concat(stores.size() == 1 ? "store " : "stores ", absl::StrJoin(stores, ", "));
}

bool IsCertain(std::string_view advice) { return !advice.empty() && advice != kMayNeedTls; }

bool FailsInTls(const StoreCondition& server) {
  return IsCertain(AdviceOnTls(MessageOf(server.error)));
}

Finding AboutCluster(Cause cause, std::string problem, std::string_view detail = {}) {
  return care::MakeFinding(cause, {}, std::move(problem), detail);
}

// A server with which TLS fails is running, so starting or recovering it would not help.
void AdviseOnTls(Finding& finding) {
  const std::string advice = AdviceOnTls(finding.error);
  if (advice.empty()) return;
  // A server that is dying, or lacks file descriptors, also closes connections.
  finding.remedy = IsCertain(advice) ? advice : Concat(advice, ". Otherwise, ", finding.remedy);
}

class Examination {
 public:
  explicit Examination(const Evidence& evidence) : evidence_(evidence) {}

  care::Diagnosis Run() && {
    ExamineScheduler();
    ExamineMembers();
    ExamineStores();
    ExamineForgottenStores();
    ExamineRegions();
    ExamineZones();
    AddNotesOfScheduler();
    return std::move(diagnosis_);
  }

 private:
  bool HasSignOfLife(ServerId server) const {
    const auto& present = evidence_.registrar.stores();
    const auto refuses = [&](const StoreCondition& one) {
      return one.store_id == server.id && FailsInTls(one);
    };
    const ClusterStatus& asked = server.is_scheduler ? evidence_.members : cluster_;
    return evidence_.health.contains(server) ||
           (server.id != 0 && std::ranges::any_of(asked.stores, refuses)) ||
           (!server.is_scheduler && std::ranges::count(present, server.id, &metapb::Store::id) > 0);
  }

  // Returns whether another store has the address of this one.
  bool IsReplaced(StoreId store) const {
    return diagnosis_.StateOf({.id = store}) == care::State::kReplaced;
  }

  bool HasLeadingMember() const {
    const std::vector<RegionLeader>& group = evidence_.members.regions;
    return !group.empty() && group.front().store_id != 0;
  }

  void AddUnknown(ServerId server, const StoreCondition& condition) {
    const std::string problem = Concat(
        "the state of ", server.Name(),
        " is unknown: ", FailsInTls(condition) ? "it runs" : "other servers have just heard it",
        ", but it ", TroubleOf(condition));
    diagnosis_.Add(care::MakeFinding(Cause::kOutOfReach, {server}, problem, condition.address))
        .error = MessageOf(condition.error);
  }

  Cause WhySchedulerFails() const {
    const ClusterStatus& group = evidence_.members;
    if (absl::IsFailedPrecondition(evidence_.scheduler_error)) return Cause::kSchedulerLacksStores;
    if (std::ranges::any_of(group.stores, FailsInTls)) return Cause::kSchedulerRefusesTls;
    int living = 0;
    bool is_used = false;
    bool has_cause = false;
    for (const auto& [server, health] : evidence_.health) {
      living += server.is_scheduler;
      has_cause = has_cause || (server.is_scheduler && diagnosis_.Explains(server));
      is_used = is_used || (health.checks_in() && health.scheduler_error().empty());
    }
    if (is_used && !has_cause) return Cause::kSchedulerOutOfReach;
    const auto voters = group.regions.empty() ? std::ssize(group.stores)
                                              : raftstore::VotersIn(group.regions.front().region);
    const auto empty = std::ranges::count_if(group.stores, [](const StoreCondition& member) {
      const auto has_data = [](const auto& peer) { return !peer.region().peers().empty(); };
      return TroubleOf(member).empty() && std::ranges::none_of(member.status.peers(), has_data);
    });
    const bool had_data = !group.regions.empty() || !cluster_.regions.empty();
    if (empty > 0 && 2 * empty >= voters && had_data) return Cause::kSchedulerDisksLost;
    return 2 * living > voters ? Cause::kSchedulerSick : Cause::kSchedulerDown;
  }

  void ExamineScheduler() {
    if (!evidence_.scheduler_error.ok()) {
      const std::string error(MessageOf(evidence_.scheduler_error));
      Finding& finding = diagnosis_.Add(AboutCluster(WhySchedulerFails(), error));
      // If other servers hear the members, their own findings are the better advice.
      if (finding.cause != Cause::kSchedulerSick) finding.error = error;
    } else if (!evidence_.later_error.ok()) {
      const std::string error(MessageOf(evidence_.later_error));
      diagnosis_
          .Add(AboutCluster(Cause::kPartlyUnknown,
                            "a part of the cluster's state is unknown: " + error))
          .error = error;
    }
  }

  void AddNotesOfScheduler() {
    if (!evidence_.blocking_hold.empty())
      diagnosis_.Add(AboutCluster(Cause::kHold, evidence_.blocking_hold));
    const carepb::ExamineResponse& known = evidence_.registrar;
    if (!known.has_level() || known.level().active() >= care::kFormatLevelMax) return;
    const std::string waits_for = absl::StrJoin(known.level_waits_for(), ", ");
    diagnosis_.Add(AboutCluster(
        waits_for.empty() ? Cause::kLevelRises : Cause::kLevelWaits,
        Concat("the format level is ", std::max(known.level().active(), 1U), " of ",
               care::kFormatLevelMax, waits_for.empty() ? "" : ", and waits for ", waits_for)));
  }

  void ExamineMembers() {
    const ClusterStatus& group = evidence_.members;
    RegionLeader region;
    if (group.regions.empty()) {  // No member has told its state.
      for (const StoreCondition& member : group.stores)
        region.region.add_peers()->set_store_id(member.store_id);
    } else {
      region = group.regions.front();
      if (raftstore::VotersIn(region.region) == 2) {
        diagnosis_.Add(
            AboutCluster(Cause::kTwoMembers,
                         "the scheduler has two members, so it stops if either of them fails"));
      }
    }
    for (const metapb::Peer& member : region.region.peers()) ExamineMember(member, region);
  }

  void ExamineMember(const metapb::Peer& member, const RegionLeader& region) {
    const std::vector<StoreCondition>& all = evidence_.members.stores;
    const ServerId server = {.is_scheduler = true, .id = member.store_id()};
    const auto find = [&](StoreId id) {
      return std::ranges::find(all, id, &StoreCondition::store_id);
    };
    const auto there = find(server.id);
    const auto add = [&](Cause cause, const char* problem, const char* condition) {
      const bool can_rejoin = region.region.region_epoch().conf_ver() <= 1;
      const std::string replacement =
          region.store_id == 0 ? ""
                               : care::ReplacementOfMember(server.id, condition, can_rejoin,
                                                           find(region.store_id)->address);
      diagnosis_.Add(care::MakeFinding(cause, {server},
                                       Concat("member ", server.id, " of the scheduler ", problem),
                                       replacement));
    };
    const bool is_listed = there != all.end();
    const auto* peer = is_listed ? FindWorkingPeer(*there, region.region_id) : nullptr;
    if (peer != nullptr) {
      if (LagOf(region, *peer) > kMemberLagMax)
        add(Cause::kMemberLags, "lags behind", "If it was started from an old copy");
    } else if (diagnosis_.Explains(server)) {
      return;
    } else if (is_listed && !there->error.ok() && HasSignOfLife(server)) {
      AddUnknown(server, *there);
    } else if (!is_listed || !TroubleOf(*there).empty()) {
      add(Cause::kMemberSilent, "does not work", "If its data is lost");
    } else if (region.store_id != 0 || there->status.findings().empty()) {
      // Without a leader, there is no more advice than the member has given itself.
      add(Cause::kMemberEmpty, "does not work", "If this lasts");
    }
  }

  void ExamineStores() {
    for (const StoreCondition& store : cluster_.stores) {
      const ServerId server = {.id = store.store_id};
      const bool has_no_regions = absl::IsUnimplemented(store.error);  // It is of stage 1.
      if (TroubleOf(store).empty() || has_no_regions || diagnosis_.Explains(server)) continue;
      if (!store.error.ok() && HasSignOfLife(server)) {
        AddUnknown(server, store);
        continue;
      }
      Cause cause = evidence_.health.empty() ? Cause::kNoAnswerNorWitness : Cause::kNoAnswer;
      // It does not listen until it has asked the scheduler.
      if (!evidence_.members.stores.empty() && !HasLeadingMember())
        cause = Cause::kWaitsForScheduler;
      // An address that only the user has named may be that of a scheduler.
      const char* kind = store.store_id == 0 ? "the server at " : "the store at ";
      diagnosis_
          .Add(care::MakeFinding(store.error.ok() ? Cause::kStopped : cause, {server},
                                 Concat(kind, store.address, " ", TroubleOf(store))))
          .error = MessageOf(store.error);
    }
  }

  // A rebuilt scheduler knows only the stores that have run since. It cannot take others offline.
  void ExamineForgottenStores() {
    if (evidence_.stores.empty()) return;
    std::set<StoreId> forgotten;
    for (const RegionLeader& region : cluster_.regions) {
      for (const metapb::Peer& peer : region.region.peers()) forgotten.insert(peer.store_id());
    }
    for (const metapb::Store& store : evidence_.stores) forgotten.erase(store.id());
    for (const StoreId id : forgotten) {
      if (HasSignOfLife({.id = id})) continue;
      diagnosis_.Add(care::MakeFinding(
          Cause::kForgotten, {{.id = id}},
          Concat("store ", id, " has peers, but the scheduler does not know it"), Concat(id)));
    }
  }

  // Names the zones whose loss would stop regions. With one zone, the operator knows this.
  void ExamineZones() {
    std::set<std::string> all;
    std::map<StoreId, std::string> zones;
    for (const metapb::Store& store : evidence_.stores) {
      if (store.state() == metapb::Tombstone || store.location().empty()) continue;
      all.insert(zones[store.id()] = store.location().substr(0, store.location().find('/')));
    }
    if (all.size() < 2) return;
    for (const std::string& zone : all) {
      const auto is_there = [&](const metapb::Peer& peer) {
        const auto found = zones.find(peer.store_id());
        return !peer.is_learner() && found != zones.end() && found->second == zone;
      };
      const auto stopped = std::ranges::count_if(cluster_.regions, [&](const RegionLeader& led) {
        const auto voters = raftstore::VotersIn(led.region);
        return voters > 1 && 2 * std::ranges::count_if(led.region.peers(), is_there) >= voters;
      });
      if (stopped == 0) continue;
      diagnosis_.Add(AboutCluster(all.size() < 3 ? Cause::kTwoZones : Cause::kUnevenZones,
                                  Concat("the loss of zone ", Quote(zone), " would stop ",
                                         Counted(static_cast<uint64_t>(stopped), "region"))));
    }
  }

  // Returns whether a store does not answer this command, although it seems to work.
  bool IsOutOfReach(const StoreCondition& store) const {
    const auto health = evidence_.health.find({.id = store.store_id});
    if (store.error.ok() || health == evidence_.health.end()) return false;
    return care::CanServe(care::StateOf(health->second));
  }

  // Returns the stores on which a region lacks a working peer, as far as that is known.
  std::set<StoreId> MissingOf(const RegionLeader& region) const {
    std::set<StoreId> missing;
    for (const metapb::Peer& peer : region.region.peers()) {
      // A store that has started without a scheduler does not know where the others are.
      const bool was_asked =
          std::ranges::count(cluster_.stores, peer.store_id(), &StoreCondition::store_id) > 0;
      if (was_asked || evidence_.scheduler_error.ok()) missing.insert(peer.store_id());
    }
    for (const StoreCondition& store : cluster_.stores) {
      const kvrpcpb::PeerStatus* peer = FindWorkingPeer(store, region.region_id);
      if (peer != nullptr ? !MissesLeader(region, *peer) : IsOutOfReach(store))
        missing.erase(store.store_id);
    }
    return missing;
  }

  // A recovery loses data. So it is offered only if the stores that show no sign of life are
  // needed.
  Finding FindingOfMajority(const RegionLeader& region, const std::set<StoreId>& missing) const {
    std::set<StoreId> dead;
    int dead_voters = 0;
    bool may_be_unmounted = false;
    for (const metapb::Peer& peer : region.region.peers()) {
      if (HasSignOfLife({.id = peer.store_id()})) continue;
      dead.insert(peer.store_id());
      dead_voters += !peer.is_learner();
      may_be_unmounted = may_be_unmounted || IsReplaced(peer.store_id());
    }
    Cause cause = may_be_unmounted ? Cause::kMajorityReplaced : Cause::kMajorityLost;
    if (!evidence_.has_scheduler) cause = Cause::kMajorityLostWithoutScheduler;
    if (!evidence_.scheduler_error.ok() || 2 * dead_voters < raftstore::VotersIn(region.region))
      cause = Cause::kMajoritySick;
    return AboutCluster(cause, "no majority without " + NamesOfStores(missing),
                        absl::StrJoin(dead, " "));
  }

  // Returns whether the leader's disk is full, or if too few followers have space for its entries.
  bool TakesNoData(const RegionLeader& region, const std::set<StoreId>& missing) const {
    int unable = 0;
    for (const metapb::Peer& peer : region.region.peers()) {
      const auto found = evidence_.health.find({.id = peer.store_id()});
      const bool is_full =
          found != evidence_.health.end() && !found->second.refuses_writes().empty();
      if (is_full && peer.store_id() == region.store_id) return true;
      const bool refuses_entries =
          is_full && found->second.disk().free() < found->second.reserve_bytes() / 2;
      unable += !peer.is_learner() && (refuses_entries || missing.contains(peer.store_id()));
    }
    return 2 * unable >= raftstore::VotersIn(region.region);
  }

  // The problem is empty if there is none.
  Finding FindingOf(const RegionLeader& region) const {
    const std::set<StoreId> missing = MissingOf(region);
    const int peers = region.region.peers_size();
    std::set<StoreId> learners;
    for (const metapb::Peer& peer : region.region.peers()) {
      if (peer.is_learner()) learners.insert(peer.store_id());
    }
    const auto is_voter = [&](StoreId store) { return !learners.contains(store); };
    if (2 * std::ranges::count_if(missing, is_voter) >= raftstore::VotersIn(region.region))
      return FindingOfMajority(region, missing);
    const bool has_scheduler = evidence_.scheduler_error.ok();
    if (region.store_id == 0) {
      const auto may_lead = [&](const StoreCondition& store) {
        return IsOutOfReach(store) &&
               raftstore::FindPeerOnStore(region.region, store.store_id) != nullptr;
      };
      if (std::ranges::any_of(cluster_.stores, may_lead))
        return AboutCluster(Cause::kNoLeaderInReach, "no leader among the stores that answer");
      return AboutCluster(has_scheduler ? Cause::kNoLeader : Cause::kNoLeaderWithoutScheduler,
                          "no leader");
    }
    const auto leader = evidence_.health.find({.id = region.store_id});
    if (has_scheduler && leader != evidence_.health.end() &&
        !care::CanServe(care::StateOf(leader->second))) {
      return AboutCluster(Cause::kUnservedRegions,
                          Concat("a leader that cannot serve, on store ", region.store_id));
    }
    if (TakesNoData(region, missing))
      return AboutCluster(Cause::kUnservedRegions, "too little disk space for new data");
    // A sick store has its own finding.
    const auto unexplained = [this](std::set<StoreId> stores) {
      std::erase_if(stores, [this](StoreId id) { return diagnosis_.Explains({.id = id}); });
      return stores;
    };
    if (const std::set<StoreId> behind = unexplained(learners); !behind.empty()) {
      return AboutCluster(Cause::kLearnerLags,
                          "a new peer that has not caught up on " + NamesOfStores(behind));
    }
    if (const std::set<StoreId> absent = unexplained(missing); !absent.empty())
      return AboutCluster(Cause::kMissingPeer, "no working peer on " + NamesOfStores(absent));
    if (peers >= evidence_.replicas || !missing.empty()) return {};
    return AboutCluster(Cause::kFewCopies,
                        Concat("only ", peers, " of ", evidence_.replicas, " copies"),
                        Concat(peers));
  }

  Finding FindingOfSilentStores() const {
    const ClusterStatus& group = evidence_.members;
    if (!evidence_.lone_scheduler.empty())
      return AboutCluster(Cause::kNoStoreYet, "there is no store yet", evidence_.lone_scheduler);
    const auto has_advice = [](const Finding& one) { return !AdviceOnTls(one.error).empty(); };
    Cause cause = Cause::kNoStoreAnswers;
    if (!group.stores.empty() && !HasLeadingMember()) cause = Cause::kNoStoreWithoutScheduler;
    if ((!evidence_.health.empty() && !evidence_.health.begin()->first.is_scheduler) ||
        std::ranges::any_of(diagnosis_.Findings(), has_advice)) {
      cause = Cause::kNoStoreForOtherReasons;
    }
    return AboutCluster(cause, cluster_.stores.empty() ? "no store is known" : "no store answers");
  }

  void ExamineRegions() {
    std::map<std::string, std::vector<const RegionLeader*>> by_problem;
    std::vector<metapb::Region> known;
    for (const RegionLeader& region : cluster_.regions) {
      if (region.region.peers().empty()) continue;
      known.push_back(region.region);
      by_problem[FindingOf(region).problem].push_back(&region);
    }
    by_problem.erase("");
    const auto works = [](const StoreCondition& store) { return TroubleOf(store).empty(); };
    for (const auto& [problem, regions] : by_problem) {
      const metapb::Region& first = regions.front()->region;
      Finding& finding = diagnosis_.Add(FindingOf(*regions.front()));
      finding.may_pass = std::ranges::all_of(cluster_.stores, works) &&
                         (finding.is_outage() || !MissingOf(*regions.front()).empty());
      finding.problem = Concat(
          "region ", first.id(), " (", RangeText(first.start_key(), first.end_key(), kKeyColumns),
          ")", regions.size() == 1 ? " has " : Concat(" and ", regions.size() - 1, " more have "),
          problem);
    }
    const auto is_silent = [](const StoreCondition& store) {
      return !store.error.ok() && !absl::IsUnimplemented(store.error);
    };
    if (std::ranges::all_of(cluster_.stores, is_silent)) {
      diagnosis_.Add(FindingOfSilentStores());
      return;
    }
    if (evidence_.has_scheduler || !known.empty()) ExamineGaps(known);
    const uint64_t unavailable = evidence_.registrar.unavailable_regions();
    // The scheduler knows only the reports of the regions, which may be old.
    if (unavailable > 0 && std::ranges::all_of(diagnosis_.Findings(), &Finding::is_note)) {
      diagnosis_.Add(AboutCluster(Cause::kUnreported,
                                  Concat("the scheduler counts ", Counted(unavailable, "region"),
                                         " as unavailable, although all regions have a leader")));
    }
  }

  void ExamineGaps(const std::vector<metapb::Region>& known) {
    const auto gaps = care::Without(metapb::Region(), known);
    if (gaps.empty()) return;
    // A living store that tells no regions may have these keys, and so may an unmounted disk.
    const auto is_dead = [this](const metapb::Store& store) {
      return store.state() != metapb::Tombstone && !HasSignOfLife({.id = store.id()});
    };
    const auto may_have_keys = [this](const StoreCondition& store) {
      return !TroubleOf(store).empty() && HasSignOfLife({.id = store.store_id});
    };
    const auto is_replaced = [this](const metapb::Store& store) { return IsReplaced(store.id()); };
    Cause cause = Cause::kKeysOutOfReach;
    if (std::ranges::any_of(evidence_.stores, is_dead) &&
        std::ranges::none_of(cluster_.stores, may_have_keys)) {
      cause = std::ranges::any_of(evidence_.stores, is_replaced) ? Cause::kKeysReplaced
                                                                 : Cause::kKeysLost;
    }
    diagnosis_.Add(
        AboutCluster(cause, "no store that answers has the keys " +
                                RangeText(gaps[0].start_key(), gaps[0].end_key(), kKeyColumns)));
  }

  const Evidence& evidence_;
  const ClusterStatus& cluster_ = evidence_.cluster;
  care::Diagnosis diagnosis_{
      evidence_.health,
      {evidence_.registrar.problems().begin(), evidence_.registrar.problems().end()}};
};

}  // namespace

care::Diagnosis DiagnoseCluster(const Evidence& evidence) { return Examination(evidence).Run(); }

std::vector<Finding> FindingsIn(const care::Diagnosis& diagnosis) {
  std::vector<Finding> findings = diagnosis.Findings();
  std::ranges::for_each(findings, AdviseOnTls);
  return findings;
}

}  // namespace tinykv::ctl
