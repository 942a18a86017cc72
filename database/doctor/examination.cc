// The doctor compares what the stores say with what the scheduler knows about them.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "clients/ctl/cluster_view.h"
#include "common/base/status.h"
#include "common/client/attempt.h"
#include "common/client/tls_failure.h"
#include "database/doctor/judgement.h"
#include "database/upgrades/format_level.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::ctl {
namespace {

using control::Cause;
using control::Finding;
using control::ServerId;

constexpr size_t kKeyColumns = 24;
constexpr size_t kLocationParts = 4;
constexpr char kCannotTell[] =
    "A server that does not answer in time may only be busy, so this command cannot tell whether "
    "it is down. Look at the load of its machine, and ask again with a longer --deadline";

std::string NamesOfStores(const std::set<StoreId>& stores) {
  return Concat(stores.size() == 1 ? "store " : "stores ", absl::StrJoin(stores, ", "));
}

bool FailsInTls(const StoreCondition& server) { return IsCertain(TlsFailureOf(server.error)); }

Finding AboutCluster(Cause cause, std::string problem, std::string_view detail = {}) {
  return control::MakeFinding(cause, {}, std::move(problem), detail);
}

// A server with which TLS fails is running, so starting or recovering it would not help.
Finding AboutFailedCall(const absl::Status& error, Cause cause, ServerId server,
                        std::string problem, std::string_view detail = {}) {
  Finding finding = control::MakeFinding(cause, {server}, std::move(problem), detail);
  if (const std::string tls = AdviceOnTls(error); !tls.empty())
    finding.remedy = IsCertain(TlsFailureOf(error)) ? tls : tls + ". Otherwise, " + finding.remedy;
  return finding;
}

bool HasSignOfLife(const Evidence& evidence, ServerId server) {
  for (const carepb::Problem& problem : evidence.registrar.problems()) {
    const Finding one = control::FindingOf(problem);
    if (one.cause == Cause::kOldCopy && one.server == server) return false;  // It is ending.
  }
  const auto& present = evidence.registrar.stores();
  const auto refuses = [&](const auto& one) {
    return one.store_id == server.id && FailsInTls(one);
  };
  const ClusterStatus& asked = server.is_scheduler ? evidence.members : evidence.cluster;
  return evidence.health.contains(server) ||
         (server.id != 0 && std::ranges::any_of(asked.stores, refuses)) ||
         (!server.is_scheduler && std::ranges::count(present, server.id, &metapb::Store::id) > 0);
}

// Returns whether one of the `asked` servers with this id, or with an unknown id, may only be busy.
// The id 0 stands for all of them. Under load, a server may also miss its check-ins and greetings.
bool MayOnlyBeBusy(const ClusterStatus& asked, uint64_t id = 0) {
  return std::ranges::any_of(asked.stores, [id](const StoreCondition& one) {
    return (id == 0 || one.store_id == 0 || one.store_id == id) && MayBeBusy(one.error);
  });
}

// Returns whether a store runs, but does not tell its regions.
bool MayHideKeys(const Evidence& evidence) {
  return std::ranges::any_of(evidence.cluster.stores, [&](const StoreCondition& store) {
    return MayBeBusy(store.error) ||
           (!TroubleOf(store).empty() && HasSignOfLife(evidence, {.id = store.store_id}));
  });
}

// An old copy has forgotten votes and writes, so it may run only if no other copy does.
StoreId OldCopyToAccept(const Evidence& evidence) {
  const bool is_alone = evidence.cluster.regions.empty() && !MayHideKeys(evidence);
  return is_alone ? evidence.registrar.newest_old_copy() : 0;
}

// Says what to do with a server whose data is lost, damaged or out of date.
std::string WayOut(const Evidence& evidence, ServerId server) {
  if (server.id != 0 && server == ServerId{.id = OldCopyToAccept(evidence)}) {
    return "continue with this copy, which is the newest of those that were started. So first try "
           "to start all other stores. If none has a newer copy, run truncate -s 0 CHECK-IN in "
           "this directory, start the store, and ask doctor again";
  }
  if (!IsReplaceable(evidence, server))
    return "keep what is left of it, as the others cannot replace it now; see the other findings";
  const std::string restart = "move its directory aside, and start it again";
  if (server.is_scheduler) {
    const RegionLeader& group = evidence.members.regions.front();
    const std::vector<StoreCondition>& all = evidence.members.stores;
    const auto leader = std::ranges::find(all, group.store_id, &StoreCondition::store_id);
    if (leader == all.end()) return "first solve the problems of the other members";
    // After a removal, no member can ever rejoin without its data. So that comes last.
    const bool can_rejoin = group.region.region_epoch().conf_ver() <= 1;
    return Concat(can_rejoin ? restart + ". But if it lacks the setting cluster.bootstrap, " : "",
                  "run: tinykv-ctl --address ", leader->address, " region remove-peer 1 ",
                  server.id);
  }
  if (evidence.stores.empty()) return "see docs/operate/recovery.md";
  const auto record = std::ranges::find(evidence.stores, server.id, &metapb::Store::id);
  if (record == evidence.stores.end()) return Concat("run: tinykv-ctl recover stores ", server.id);
  if (record->state() == metapb::Offline)
    return "wait: it is offline, so its peers are replaced if enough other stores are up";
  return Concat(restart, ". Then run: tinykv-ctl store offline ", server.id);
}

class Examination {
 public:
  explicit Examination(const Evidence& evidence) : evidence_(evidence) {}

  control::Diagnosis Run() && {
    ExamineScheduler();
    ExamineMembers();
    ExamineStores();
    ExamineRegions();
    ExamineZones();
    AddNotesOfScheduler();
    return std::move(diagnosis_);
  }

 private:
  // Returns the stores that the scheduler or a region names, and that show no sign of life.
  std::set<StoreId> DeadStores() const {
    std::set<StoreId> dead;
    for (const RegionLeader& region : cluster_.regions) {
      for (const metapb::Peer& peer : region.region.peers()) dead.insert(peer.store_id());
    }
    for (const metapb::Store& store : evidence_.stores) {
      if (store.state() != metapb::Tombstone) dead.insert(store.id());
    }
    std::erase_if(dead, [this](StoreId id) { return HasSignOfLife(evidence_, {.id = id}); });
    return dead;
  }

  // A store that starts does not listen until it has asked the scheduler.
  bool LacksLeadingMember() const {
    const ClusterStatus& group = evidence_.members;
    return !group.stores.empty() && (group.regions.empty() || group.regions.front().store_id == 0);
  }

  void AddUnknown(ServerId server, const StoreCondition& one) {
    const char* life = FailsInTls(one) ? "it runs" : "other servers have just heard it";
    const std::string problem =
        Concat("the state of ", server.Name(), " is unknown: ", life, ", but it ", TroubleOf(one));
    diagnosis_.Add(AboutFailedCall(one.error, Cause::kOutOfReach, server, problem, one.address));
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
    if (const absl::Status& error = evidence_.scheduler_error; !error.ok()) {
      const Cause cause = WhySchedulerFails();
      // If other servers hear the members, their own findings are the better advice.
      diagnosis_.Add(AboutFailedCall(cause == Cause::kSchedulerSick ? absl::OkStatus() : error,
                                     cause, {}, Concat(MessageOf(error))));
    } else if (const absl::Status& later = evidence_.later_error; !later.ok()) {
      diagnosis_.Add(
          AboutFailedCall(later, Cause::kPartlyUnknown, {},
                          Concat("a part of the cluster's state is unknown: ", MessageOf(later))));
    }
  }

  void AddNotesOfScheduler() {
    if (evidence_.has_unfinished_restore) {
      diagnosis_.Add(AboutCluster(Cause::kUnfinishedRestore,
                                  "a restore is not finished, so the cluster may lack keys"));
    }
    if (!evidence_.blocking_hold.empty())
      diagnosis_.Add(AboutCluster(Cause::kHold, evidence_.blocking_hold));
    for (const auto& [name, problem] : evidence_.late_backups)
      diagnosis_.Add(AboutCluster(Cause::kLateBackup, problem, name));
    for (const auto& [problem, remedy] : evidence_.faulty_backups)
      diagnosis_.Add(AboutCluster(Cause::kFaultyBackup, problem, remedy));
    const carepb::ExamineResponse& known = evidence_.registrar;
    if (!known.has_level() || known.level().active() >= control::kFormatLevelMax) return;
    const std::string waits_for = absl::StrJoin(known.level_waits_for(), ", ");
    diagnosis_.Add(AboutCluster(
        Cause::kFormatLevel,
        Concat("the format level is ", std::max(known.level().active(), 1U), " of ",
               control::kFormatLevelMax, waits_for.empty() ? "" : ", and waits for ", waits_for),
        waits_for.empty() ? "wait some seconds" : "start and upgrade all servers"));
  }

  void ExamineMembers() {
    const ClusterStatus& group = evidence_.members;
    if (group.regions.empty()) {  // No member has told its state.
      for (const StoreCondition& member : group.stores) ExamineMember(member.store_id, {});
      return;
    }
    const RegionLeader& region = group.regions.front();
    if (raftstore::VotersIn(region.region) == 2) {
      diagnosis_.Add(
          AboutCluster(Cause::kTwoMembers,
                       "the scheduler has two members, so it stops if either of them fails"));
    }
    for (const metapb::Peer& member : region.region.peers())
      ExamineMember(member.store_id(), region);
  }

  void ExamineMember(StoreId member, const RegionLeader& region) {
    const std::vector<StoreCondition>& all = evidence_.members.stores;
    const ServerId server = {.is_scheduler = true, .id = member};
    const auto there = std::ranges::find(all, server.id, &StoreCondition::store_id);
    const auto add = [&](Cause cause, const char* problem) {
      diagnosis_.Add(control::MakeFinding(
          cause, {server}, Concat("member ", server.id, " of the scheduler ", problem)));
    };
    const bool is_listed = there != all.end();
    const auto* peer = is_listed ? FindWorkingPeer(*there, region.region_id) : nullptr;
    if (peer != nullptr) {
      if (LagOf(region, *peer) > kMemberLagMax) add(Cause::kMemberLags, "lags behind");
    } else if (diagnosis_.Explains(server)) {
      return;
    } else if (is_listed && !there->error.ok() && HasSignOfLife(evidence_, server)) {
      AddUnknown(server, *there);
    } else if (!is_listed || !TroubleOf(*there).empty()) {
      add(Cause::kMemberSilent, "does not work");
    } else if (region.store_id != 0 || there->status.findings().empty()) {
      // Without a leader, there is no more advice than the member has given itself.
      add(Cause::kMemberEmpty, "does not work");
    }
  }

  void ExamineStores() {
    for (const StoreCondition& store : cluster_.stores) {
      const ServerId server = {.id = store.store_id};
      const bool has_no_regions = absl::IsUnimplemented(store.error);  // It is of stage 1.
      if (TroubleOf(store).empty() || has_no_regions || diagnosis_.Explains(server)) continue;
      if (!store.error.ok() && HasSignOfLife(evidence_, server)) {
        AddUnknown(server, store);
        continue;
      }
      const Cause cause = LacksLeadingMember() ? Cause::kWaitsForScheduler : Cause::kNoAnswer;
      // An address that only the user has named may be that of a scheduler.
      const char* kind = store.store_id == 0 ? "the server at " : "the store at ";
      const char* ask = ". If it runs, give --address another server, which may know the cause";
      diagnosis_.Add(AboutFailedCall(store.error, store.error.ok() ? Cause::kStopped : cause,
                                     server, Concat(kind, store.address, " ", TroubleOf(store)),
                                     evidence_.health.empty() ? ask : ""));
    }
    // A rebuilt scheduler knows only the stores that have run since.
    for (const StoreId id : dead_) {
      if (evidence_.stores.empty() ||
          std::ranges::count(evidence_.stores, id, &metapb::Store::id) > 0)
        continue;
      diagnosis_.Add(control::MakeFinding(
          Cause::kSilent, {{.id = id}},
          Concat("store ", id, " has peers, but the scheduler does not know it")));
    }
  }

  // Names the places whose loss would stop regions. These are the zones, or if all stores are in
  // one, the next parts of the locations. With one place, the operator knows this.
  void ExamineZones(size_t parts = 1) {
    std::set<std::string> all;
    std::map<StoreId, std::string> zones;
    size_t unknown = 0;  // A store without a location may be anywhere else.
    for (const metapb::Store& store : evidence_.stores) {
      if (store.state() == metapb::Tombstone) continue;
      if (store.location().empty()) {
        ++unknown;
        continue;
      }
      std::vector<std::string> place = absl::StrSplit(store.location(), '/');
      place.resize(std::min(parts, place.size()));
      all.insert(zones[store.id()] = absl::StrJoin(place, "/"));
    }
    const size_t places = all.size() + unknown;
    if (places == 1 && parts < kLocationParts) return ExamineZones(parts + 1);
    if (places < 2) return;
    const char* const kind = parts == 1 ? "zone" : "location";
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
      diagnosis_.Add(AboutCluster(places < 3 ? Cause::kTwoZones : Cause::kUnevenZones,
                                  Concat("the loss of ", kind, " ", Quote(zone), " would stop ",
                                         Counted(static_cast<uint64_t>(stopped), "region")),
                                  kind));
    }
  }

  // Returns whether a store does not answer this command, although it seems to work.
  bool IsOutOfReach(const StoreCondition& store) const {
    const auto health = evidence_.health.find({.id = store.store_id});
    if (store.error.ok() || health == evidence_.health.end()) return false;
    return control::CanServe(control::StateOf(health->second));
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

  // Returns the last resort for keys that cannot do without the dead stores. It loses data.
  std::string LastResort() const {
    const auto may_be_busy = [this](StoreId id) { return MayOnlyBeBusy(cluster_, id); };
    if (std::ranges::any_of(dead_, may_be_busy)) return Concat(". ", kCannotTell);
    if (!evidence_.has_scheduler) return ". If their data is lost, run: tinykv-ctl directory dump";
    // A store that only hangs also seems dead if those who hear it have not answered.
    if (!evidence_.scheduler_error.ok() || !evidence_.later_error.ok()) return "";
    if (dead_.empty() || OldCopyToAccept(evidence_) != 0) return "";
    const auto is_replaced = [this](StoreId id) {
      return diagnosis_.StateOf({.id = id}) == control::State::kReplaced;
    };
    if (std::ranges::any_of(dead_, is_replaced)) {
      return ". Other stores have their addresses, so look for their disks first. Only if these "
             "are lost for good, see \"Continuing without a majority\" in docs/operate/recovery.md";
    }
    return Concat(
        ". If the data of ", NamesOfStores(dead_), " is lost, run: tinykv-ctl recover stores ",
        absl::StrJoin(dead_, " "),
        ". Their old or damaged directories may have later writes than the other stores, "
        "so keep them, and follow \"Getting later writes back\" in docs/operate/recovery.md");
  }

  // The problem is empty if there is none.
  Finding FindingOf(const RegionLeader& region) const {
    const std::set<StoreId> missing = MissingOf(region);
    const int peers = region.region.peers_size();
    const int voters = raftstore::VotersIn(region.region);
    std::set<StoreId> learners;
    std::vector<ServerId> working;
    int dead_voters = 0;
    for (const metapb::Peer& peer : region.region.peers()) {
      const StoreId id = peer.store_id();
      if (peer.is_learner()) learners.insert(id);
      if (!peer.is_learner() && !missing.contains(id)) working.push_back({.id = id});
      dead_voters += !peer.is_learner() && dead_.contains(id);
    }
    if (2 * std::ssize(working) <= voters) {
      return AboutCluster(Cause::kNoMajority, "no majority without " + NamesOfStores(missing),
                          2 * dead_voters < voters ? "" : LastResort());
    }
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
        !control::CanServe(control::StateOf(leader->second))) {
      return AboutCluster(Cause::kUnservedRegions,
                          Concat("a leader that cannot serve, on store ", region.store_id));
    }
    if (!HaveSpace(evidence_, {{.id = region.store_id}}, 1) ||
        !HaveSpace(evidence_, working, voters))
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
    // A lower number than that of the stores would take copies from the other regions.
    const auto stores = std::max<int64_t>(std::ssize(cluster_.stores), peers);
    return AboutCluster(
        Cause::kFewCopies, Concat("only ", peers, " of ", evidence_.replicas, " copies"),
        stores >= evidence_.replicas
            ? "wait while the scheduler adds peers"
            : Concat("add a store, or run: tinykv-ctl scheduler config replicas ", stores));
  }

  Finding FindingOfSilentStores() const {
    if (!evidence_.lone_scheduler.empty()) {
      return AboutCluster(Cause::kNoStore, "there is no store yet",
                          "start one with --cluster.scheduler " + evidence_.lone_scheduler +
                              ". But if this scheduler replaces a lost one, start no new store: "
                              "name the old stores with --address");
    }
    const auto may_run = [](const auto& one) { return !AdviceOnTls(one.error).empty(); };
    const bool has_reason = MayHideKeys(evidence_) || LacksLeadingMember() ||
                            OldCopyToAccept(evidence_) != 0 ||
                            std::ranges::any_of(cluster_.stores, may_run);
    return AboutCluster(
        Cause::kNoStore, cluster_.stores.empty() ? "no store is known" : "no store answers",
        has_reason ? "see the other findings" : "start the stores, or correct --address");
  }

  void ExamineRegions() {
    std::map<std::string, std::vector<const RegionLeader*>> by_problem;
    for (const RegionLeader& region : cluster_.regions)
      by_problem[FindingOf(region).problem].push_back(&region);
    by_problem.erase("");
    for (const auto& [problem, regions] : by_problem) {
      const metapb::Region& first = regions.front()->region;
      Finding& finding = diagnosis_.Add(FindingOf(*regions.front()));
      finding.may_pass = std::ranges::all_of(cluster_.stores, &StoreCondition::Works) &&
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
    const std::vector<metapb::Region> gaps = MissingKeys(cluster_);
    if (!gaps.empty() && (evidence_.has_scheduler || !cluster_.regions.empty())) {
      const std::string keys = RangeText(gaps[0].start_key(), gaps[0].end_key(), kKeyColumns);
      diagnosis_.Add(AboutCluster(Cause::kMissingKeys, "no store that answers has the keys " + keys,
                                  MayHideKeys(evidence_) ? "" : LastResort()));
    }
    const uint64_t unavailable = evidence_.registrar.unavailable_regions();
    // The scheduler knows only the reports of the regions, which may be old.
    if (unavailable > 0 && std::ranges::all_of(diagnosis_.Findings(), &Finding::is_note)) {
      diagnosis_.Add(AboutCluster(Cause::kUnreported,
                                  Concat("the scheduler counts ", Counted(unavailable, "region"),
                                         " as unavailable, although all regions have a leader")));
    }
  }

  const Evidence& evidence_;
  const ClusterStatus& cluster_ = evidence_.cluster;
  const std::set<StoreId> dead_ = DeadStores();
  control::Diagnosis diagnosis_{
      evidence_.health,
      {evidence_.registrar.problems().begin(), evidence_.registrar.problems().end()}};
};

}  // namespace

control::Diagnosis DiagnoseCluster(const Evidence& evidence) { return Examination(evidence).Run(); }

std::string AdviceOn(const Finding& finding, const Evidence& evidence) {
  const bool is_member = finding.server.is_scheduler;
  const ClusterStatus& asked = is_member ? evidence.members : evidence.cluster;
  if (finding.rule().state == control::State::kSilent && MayOnlyBeBusy(asked, finding.server.id))
    return Concat(finding.remedy, ". ", kCannotTell);
  // Only the stores can name the members of a scheduler that does not answer.
  if (finding.cause == Cause::kSchedulerDown &&
      MayOnlyBeBusy(evidence.members.stores.empty() ? evidence.cluster : evidence.members))
    return Concat("start it, or repair its network. ", kCannotTell);
  return finding.Advice(finding.rule().loss.empty() ? "" : WayOut(evidence, finding.server));
}

}  // namespace tinykv::ctl
