// The doctor compares what the stores say with what the scheduler knows about them.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/product/recovery/rebuild.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "tools/ctl/cluster_view.h"
#include "tools/ctl/product/doctor/judgement.h"

namespace tinykv::ctl {
namespace {

using care::Finding;

constexpr size_t kKeyColumns = 24;
constexpr char kSchedulerFirst[] =
    "repair the scheduler first, because a store that starts waits for it";
constexpr char kRejoin[] =
    " and it has the setting cluster.bootstrap, start it with an empty directory. ";

std::string NamesOfStores(const std::set<StoreId>& stores) {
  return Concat(stores.size() == 1 ? "store " : "stores ", absl::StrJoin(stores, ", "));
}

bool IsCertain(std::string_view advice) { return !advice.empty() && advice != kMayNeedTls; }

bool FailsInTls(const StoreCondition& server) {
  return IsCertain(AdviceOnTls(MessageOf(server.error)));
}

class Examination {
 public:
  explicit Examination(const Evidence& evidence) : evidence_(evidence) {}

  std::vector<Finding> Run() && {
    const auto& problems = evidence_.registrar.problems();
    findings_ = care::DiagnoseServers(evidence_.health, {problems.begin(), problems.end()});
    ExamineScheduler();
    ExamineMembers();
    ExamineStores();
    ExamineForgottenStores();
    ExamineRegions();
    ExamineZones();
    AddNotesOfScheduler();
    AdviseOnTls();
    std::ranges::stable_sort(
        findings_, {}, [](const Finding& one) { return std::pair(!one.is_outage, one.is_note); });
    return std::move(findings_);
  }

 private:
  bool HasSignOfLife(care::ServerId server) const {
    const auto& present = evidence_.registrar.stores();
    const auto refuses = [&](const StoreCondition& one) {
      return one.store_id == server.id && FailsInTls(one);
    };
    const ClusterStatus& asked = server.is_scheduler ? evidence_.members : cluster_;
    return evidence_.health.contains(server) ||
           (server.id != 0 && std::ranges::any_of(asked.stores, refuses)) ||
           (!server.is_scheduler && std::ranges::count(present, server.id, &metapb::Store::id) > 0);
  }

  // Returns whether a finding already says why a server does not work.
  bool IsExplained(care::ServerId server) const {
    return server.id != 0 && std::ranges::any_of(findings_, [&](const Finding& one) {
             return one.server == server && !one.is_note && one.cause != "background";
           });
  }

  // A server with which TLS fails is running, so starting or recovering it would not help.
  void AdviseOnTls() {
    for (Finding& finding : findings_) {
      const std::string advice = AdviceOnTls(finding.problem);
      if (advice.empty()) continue;
      // A server that is dying, or lacks file descriptors, also closes connections.
      finding.remedy = IsCertain(advice) ? advice : Concat(advice, ". Otherwise, ", finding.remedy);
    }
  }

  void AddUnknown(care::ServerId server, const StoreCondition& condition) {
    findings_.push_back(
        {.problem = Concat("the state of ", server.Name(), " is unknown: ",
                           FailsInTls(condition) ? "it runs" : "other servers have just heard it",
                           ", but it ", TroubleOf(condition)),
         .remedy = Concat(
             "run this command again. If this lasts, check the network from this machine to ",
             condition.address),
         .server = server,
         .cause = "unknown"});
  }

  std::string RemedyForScheduler() const {
    constexpr char kRecover[] = "If its data is lost, run: tinykv-ctl recover scheduler";
    if (absl::IsFailedPrecondition(evidence_.scheduler_error))
      return Concat("start it with its own directory. ", kRecover);
    if (std::ranges::any_of(evidence_.members.stores, FailsInTls))
      return "TLS fails with some of its members; see the other findings";
    int living = 0;
    bool is_used = false;
    bool has_cause = false;
    for (const auto& [server, health] : evidence_.health) {
      living += server.is_scheduler;
      has_cause = has_cause || (server.is_scheduler && IsExplained(server));
      is_used = is_used || (health.checks_in() && health.scheduler_error().empty());
    }
    if (is_used && !has_cause) {
      return "the cause is unknown, because a store has just reached it. Run this command again. "
             "If this lasts, check the network from this machine to the scheduler";
    }
    const std::vector<RegionLeader>& group = evidence_.members.regions;
    if (2 * living > (group.empty() ? std::ssize(evidence_.members.stores)
                                    : raftstore::VotersIn(group.front().region))) {
      return "most of its members run. Solve their problems, or read their logs";
    }
    return Concat("start it, or repair its network. ", kRecover);
  }

  void ExamineScheduler() {
    if (absl::IsFailedPrecondition(evidence_.scheduler_error)) {
      // An empty scheduler answers reports with advice for a new cluster, which is wrong here.
      std::erase_if(findings_, [](const Finding& one) {
        return absl::StrContains(one.problem, "cannot report to the scheduler");
      });
    }
    if (!evidence_.scheduler_error.ok()) {
      findings_.push_back(
          {std::string(MessageOf(evidence_.scheduler_error)), RemedyForScheduler(), true});
      // The problems of its members are the causes, so they come before their effects.
      std::ranges::stable_partition(findings_,
                                    [](const Finding& one) { return one.server.is_scheduler; });
    } else if (!evidence_.later_error.ok()) {
      findings_.push_back({.problem = Concat("a part of the cluster's state is unknown: ",
                                             MessageOf(evidence_.later_error)),
                           .remedy = "run this command again, with a longer --deadline",
                           .cause = "unknown"});
    }
  }

  void AddNotesOfScheduler() {
    if (!evidence_.blocking_hold.empty()) {
      findings_.push_back({.problem = evidence_.blocking_hold,
                           .remedy = "if it is not needed, run: tinykv-ctl gc release NAME",
                           .is_note = true});
    }
    const carepb::ExamineResponse& known = evidence_.registrar;
    if (!known.has_level() || known.level().active() >= care::kFormatLevelMax) return;
    const std::string waits_for = absl::StrJoin(known.level_waits_for(), ", ");
    findings_.push_back(
        {.problem =
             Concat("the format level is ", std::max(known.level().active(), 1U), " of ",
                    care::kFormatLevelMax, waits_for.empty() ? "" : ", and waits for ", waits_for),
         .remedy = waits_for.empty() ? "wait some seconds" : "start and upgrade all servers",
         .is_note = true});
  }

  void ExamineMembers() {
    const ClusterStatus& group = evidence_.members;
    RegionLeader region;
    if (group.regions.empty()) {  // No member has told its state.
      for (const StoreCondition& member : group.stores)
        region.region.add_peers()->set_store_id(member.store_id);
    } else {
      region = group.regions.front();
    }
    const auto find = [&](StoreId id) {
      return std::ranges::find(group.stores, id, &StoreCondition::store_id);
    };
    if (raftstore::VotersIn(region.region) == 2 && !group.regions.empty()) {
      findings_.push_back(
          {.problem = "the scheduler has two members, so it stops if either of them fails",
           .remedy = "add a third; see \"Adding and removing servers\" in docs/operating.md",
           .is_note = true});
    }
    for (const metapb::Peer& member : region.region.peers()) {
      const care::ServerId server = {.is_scheduler = true, .id = member.store_id()};
      if (IsExplained(server)) continue;
      const auto add = [&](const char* problem, const char* cause, std::string remedy,
                           const char* if_lost) {
        if (region.store_id != 0) {
          remedy += Concat(". ", if_lost);
          // After a removal, no member can ever rejoin with an empty directory. So that comes last.
          const bool can_rejoin = region.region.region_epoch().conf_ver() <= 1;
          if (can_rejoin) remedy += Concat(kRejoin, if_lost, " and it lacks that setting");
          remedy += Concat(", run: tinykv-ctl --address ", find(region.store_id)->address,
                           " region remove-peer 1 ", server.id);
        }
        findings_.push_back({.problem = Concat("member ", server.id, " of the scheduler ", problem),
                             .remedy = remedy,
                             .server = server,
                             .cause = cause});
      };
      const auto there = find(server.id);
      const bool is_listed = there != group.stores.end();
      const auto* peer = is_listed ? FindWorkingPeer(*there, region.region_id) : nullptr;
      if (is_listed && !there->error.ok() && HasSignOfLife(server)) {
        AddUnknown(server, *there);
      } else if (peer == nullptr && is_listed && TroubleOf(*there).empty()) {
        // Without a leader, there is no more advice than the member has given itself.
        if (region.store_id == 0 && !there->status.findings().empty()) continue;
        add("does not work", "silent", "it runs, but has no data yet, so wait or read its log",
            "If this lasts");
      } else if (peer == nullptr) {
        add("does not work", "silent", "start it", "If its data is lost");
      } else if (LagOf(region, *peer) > kMemberLagMax) {
        // A leader never repeats entries that a member has acknowledged.
        add("lags behind", "lag",
            "wait some seconds. Only an old copy of its directory never catches up",
            "If it was started from an old copy");
      }
    }
  }

  void ExamineStores() {
    for (const StoreCondition& store : cluster_.stores) {
      const care::ServerId server = {.id = store.store_id};
      const bool has_no_regions = absl::IsUnimplemented(store.error);  // It is of stage 1.
      if (TroubleOf(store).empty() || has_no_regions || IsExplained(server)) continue;
      if (!store.error.ok() && HasSignOfLife(server)) {
        AddUnknown(server, store);
        continue;
      }
      // An address that only the user has named may be that of a scheduler.
      const char* kind = store.store_id == 0 ? "the server at " : "the store at ";
      findings_.push_back({.problem = Concat(kind, store.address, " ", TroubleOf(store)),
                           .remedy = evidence_.health.empty()
                                         ? "start it, or read its log. If it runs, give --address "
                                           "another server, which may know the cause"
                                         : "start it, or read its log",
                           .server = server,
                           .cause = store.error.ok() ? "stopped" : "silent"});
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
      findings_.push_back(
          {.problem = Concat("store ", id, " has peers, but the scheduler does not know it"),
           .remedy = Concat("start it. If its data is lost, run: tinykv-ctl recover stores ", id),
           .server = {.id = id},
           .cause = "silent"});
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
      findings_.push_back({.problem = Concat("the loss of zone ", Quote(zone), " would stop ",
                                             Counted(static_cast<uint64_t>(stopped), "region")),
                           .remedy = all.size() < 3
                                         ? "add a store in a third zone"
                                         : "wait while the scheduler moves peers, or add zones",
                           .is_note = true});
    }
  }

  // Returns whether a store does not answer this command, although it seems to work.
  bool IsOutOfReach(const StoreCondition& store) const {
    const auto health = evidence_.health.find({.id = store.store_id});
    if (store.error.ok() || health == evidence_.health.end()) return false;
    return care::FitnessOf(health->second) != care::Fitness::kUnable;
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
  std::string RemedyForMajority(const RegionLeader& region,
                                const std::set<StoreId>& missing) const {
    std::set<StoreId> dead;
    int dead_voters = 0;
    for (const metapb::Peer& peer : region.region.peers()) {
      if (HasSignOfLife({.id = peer.store_id()})) continue;
      dead.insert(peer.store_id());
      dead_voters += !peer.is_learner();
    }
    const std::string repair = "start or repair " + NamesOfStores(missing);
    if (!evidence_.scheduler_error.ok() || 2 * dead_voters < raftstore::VotersIn(region.region))
      return Concat(repair, "; see the other findings");
    return Concat(repair, ". If the data there is lost, run: ",
                  evidence_.has_scheduler ? "tinykv-ctl recover stores " + absl::StrJoin(dead, " ")
                                          : "tinykv-ctl directory dump");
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
    if (2 * std::ranges::count_if(missing, is_voter) >= raftstore::VotersIn(region.region)) {
      return {"no majority without " + NamesOfStores(missing), RemedyForMajority(region, missing),
              true};
    }
    if (region.store_id == 0) {
      const auto may_lead = [&](const StoreCondition& store) {
        return IsOutOfReach(store) &&
               raftstore::FindPeerOnStore(region.region, store.store_id) != nullptr;
      };
      if (std::ranges::any_of(cluster_.stores, may_lead)) {
        return {"no leader among the stores that answer", "see the other findings", true};
      }
      if (!evidence_.scheduler_error.ok()) return {"no leader", kSchedulerFirst, true};
      return {"no leader", "wait some seconds; then check the network between the stores", true};
    }
    const auto leader = evidence_.health.find({.id = region.store_id});
    if (leader != evidence_.health.end() &&
        care::FitnessOf(leader->second) == care::Fitness::kUnable &&
        evidence_.scheduler_error.ok()) {
      return {Concat("a leader that cannot serve, on store ", region.store_id),
              "solve the problems of the stores", true};
    }
    if (TakesNoData(region, missing))
      return {"too little disk space for new data", "solve the problems of the stores", true};
    if (!learners.empty()) {
      return {"a new peer that has not caught up on " + NamesOfStores(learners),
              "wait. If this lasts, check the network and the disk there, or run: tinykv-ctl "
              "region remove-peer REGION STORE"};
    }
    if (!missing.empty()) {
      return {"no working peer on " + NamesOfStores(missing),
              "stop no other store until tinykv-ctl can-stop allows it"};
    }
    if (peers >= evidence_.replicas) return {};
    return {Concat("only ", peers, " of ", evidence_.replicas, " copies"),
            Concat("wait, add a store, or run: tinykv-ctl scheduler config replicas ", peers)};
  }

  const char* RemedyForSilentStores() const {
    if (!evidence_.health.empty() && !evidence_.health.begin()->first.is_scheduler)
      return "some of them run, so see the other findings";
    const auto has_advice = [](const Finding& one) { return !AdviceOnTls(one.problem).empty(); };
    if (std::ranges::any_of(findings_, has_advice)) return "see the other findings";
    const ClusterStatus& group = evidence_.members;
    if (!group.stores.empty() && (group.regions.empty() || group.regions.front().store_id == 0))
      return kSchedulerFirst;
    return "start the stores, or correct --address";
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
      Finding& finding = findings_.emplace_back(FindingOf(*regions.front()));
      finding.may_pass = std::ranges::all_of(cluster_.stores, works) &&
                         (finding.is_outage || !MissingOf(*regions.front()).empty());
      finding.problem = Concat(
          "region ", first.id(), " (", RangeText(first.start_key(), first.end_key(), kKeyColumns),
          ")", regions.size() == 1 ? " has " : Concat(" and ", regions.size() - 1, " more have "),
          problem);
    }
    const auto is_silent = [](const StoreCondition& store) {
      return !store.error.ok() && !absl::IsUnimplemented(store.error);
    };
    if (std::ranges::all_of(cluster_.stores, is_silent)) {
      findings_.push_back({kNoStoreAnswers, RemedyForSilentStores(), true});
      return;
    }
    if (evidence_.has_scheduler || !known.empty()) ExamineGaps(known);
    const uint64_t unavailable = evidence_.registrar.unavailable_regions();
    if (unavailable > 0 && std::ranges::none_of(findings_, &Finding::is_outage)) {
      findings_.push_back(
          {Concat(Counted(unavailable, "region"),
                  " cannot serve requests, because the leader or most peers do not work"),
           "solve the problems of the stores", true});
    }
  }

  void ExamineGaps(const std::vector<metapb::Region>& known) {
    const auto gaps = care::Without(metapb::Region(), known);
    if (gaps.empty()) return;
    // A living store that tells no regions may have these keys.
    const auto is_dead = [this](const metapb::Store& store) {
      return store.state() != metapb::Tombstone && !HasSignOfLife({.id = store.id()});
    };
    const auto may_have_keys = [this](const StoreCondition& store) {
      return !TroubleOf(store).empty() && HasSignOfLife({.id = store.store_id});
    };
    const bool may_be_lost = std::ranges::any_of(evidence_.stores, is_dead) &&
                             std::ranges::none_of(cluster_.stores, may_have_keys);
    findings_.push_back({.problem = "no store that answers has the keys " +
                                    RangeText(gaps[0].start_key(), gaps[0].end_key(), kKeyColumns),
                         .remedy = may_be_lost ? "start the other stores. If their data is lost, "
                                                 "run: tinykv-ctl recover stores ID…"
                                               : "start or repair the other stores",
                         .is_outage = true});
  }

  const Evidence& evidence_;
  const ClusterStatus& cluster_ = evidence_.cluster;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> ExamineCluster(const Evidence& evidence) {
  return Examination(evidence).Run();
}

}  // namespace tinykv::ctl
