// The doctor compares what the stores say with what the scheduler knows about them.
#include <algorithm>
#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/product/recovery/rebuild.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "tools/ctl/cluster_view.h"
#include "tools/ctl/product/operator_commands.h"

namespace tinykv::ctl {
namespace {

constexpr size_t kKeyColumns = 24;
// The scheduler writes about three entries per second.
constexpr uint64_t kMemberLagMax = 15;
constexpr Duration kCallTimeMin = std::chrono::milliseconds(100);
constexpr Duration kPassingTime = std::chrono::milliseconds(700);
constexpr int kLooksMax = 4;
constexpr char kNoStore[] = "no store answers";

struct Finding {
  std::string problem;
  std::string remedy;
  bool is_outage = false;  // It makes requests fail.
  bool is_note = false;    // It is worth knowing, but no problem.
  bool may_pass = false;   // Each split or election causes it for a moment.
};

std::string NamesOfStores(const std::set<StoreId>& stores) {
  return Concat(stores.size() == 1 ? "store " : "stores ", absl::StrJoin(stores, ", "));
}

class Examination {
 public:
  Examination(const Session& session, ClusterStatus cluster)
      : session_(session), cluster_(std::move(cluster)) {}

  std::vector<Finding> Run() && {
    ExamineScheduler();
    ExamineStores();
    ExamineRegions();
    ExamineZones();
    AddOwnFindings(cluster_, "store ");
    std::ranges::stable_partition(findings_, &Finding::is_outage);
    return std::move(findings_);
  }

 private:
  bool HasNoTime() const {
    return session_.deadline.limit().end() - SystemClock().Now() < kCallTimeMin;
  }
  // Silent servers may have used up the time, which says nothing about the scheduler.
  void NoteLackOfTime() {
    findings_.push_back({"the time was not enough to examine the scheduler",
                         "run this command again, with a longer --deadline"});
  }

  void ExamineScheduler() {
    if (HasNoTime()) return NoteLackOfTime();
    if (const absl::Status status = CheckScheduler(session_, cluster_); !status.ok()) {
      has_scheduler_ = true;
      findings_.push_back({std::string(MessageOf(status)),
                           "start it. If its data is lost, run: tinykv-ctl recover scheduler",
                           true});
      return;
    }
    if (cluster_.regions.empty()) return;
    const auto config = AskScheduler(session_, &SchedulerRpcs::GetClusterConfig,
                                     schedulerpb::GetClusterConfigRequest());
    const auto all =
        AskScheduler(session_, &SchedulerRpcs::GetAllStores, schedulerpb::GetAllStoresRequest());
    if (!all.ok() && HasNoTime()) return NoteLackOfTime();
    if (!config.ok() || !all.ok() || all->stores().empty()) return;
    has_scheduler_ = true;
    replicas_ = static_cast<int>(config->cluster().max_peer_count());
    for (const metapb::Store& store : all->stores()) {
      if (store.state() == metapb::Tombstone) {
        explained_.insert(store.id());
      } else if (!store.location().empty()) {
        zones_[store.id()] = store.location().substr(0, store.location().find('/'));
      }
    }
    ExamineMembers();
    const auto known =
        AskRegistrar(session_, &care::CareClient::Stub::Examine, carepb::ExamineRequest());
    if (absl::IsDeadlineExceeded(known.status())) return NoteLackOfTime();
    if (!known.ok()) return;  // An older scheduler knows no more.
    unavailable_ = known->unavailable_regions();
    for (const carepb::Problem& problem : known->problems()) {
      findings_.push_back({problem.text(), problem.remedy()});
      explained_.insert(problem.store_id());
    }
    if (std::string hold = DescribeBlockingHold(session_); !hold.empty()) {
      findings_.push_back({.problem = std::move(hold),
                           .remedy = "if it is not needed, run: tinykv-ctl gc release NAME",
                           .is_note = true});
    }
    if (known->level().active() >= care::kFormatLevelMax) return;
    const std::string waits_for = absl::StrJoin(known->level_waits_for(), ", ");
    findings_.push_back(
        {.problem =
             Concat("the format level is ", std::max(known->level().active(), 1U), " of ",
                    care::kFormatLevelMax, waits_for.empty() ? "" : ", and waits for ", waits_for),
         .remedy = waits_for.empty() ? "wait some seconds" : "start and upgrade all servers",
         .is_note = true});
  }

  void ExamineMembers() {
    const auto members =
        AskScheduler(session_, &SchedulerRpcs::GetMembers, schedulerpb::GetMembersRequest());
    if (!members.ok() || members->leader().client_urls().empty()) return;
    ClientOptions options = session_.options;
    options.address = AddressInUrl(members->leader().client_urls(0));
    const auto group = ReadClusterStatus(options);
    if (!group.ok() || group->regions.empty()) return;
    const RegionLeader& region = group->regions.front();
    // The members of a standalone server are its stores.
    if (!group->HasTransactions()) AddOwnFindings(*group, "scheduler ");
    const auto add = [&](StoreId id, const char* problem, const char* advice) {
      findings_.push_back({Concat("member ", id, " of the scheduler ", problem),
                           Concat(advice, ", run: tinykv-ctl --address ", options.address,
                                  " region remove-peer 1 ", id)});
    };
    const std::set<StoreId> missing = MissingOf(*group, region);
    for (const StoreId id : missing) add(id, "does not work", "start it. If its data is lost");
    // A leader never repeats entries that a member has acknowledged, so an old copy falls behind.
    for (const StoreCondition& member : group->stores) {
      const kvrpcpb::PeerStatus* peer = FindWorkingPeer(member, region.region_id);
      const bool is_member = raftstore::FindPeerOnStore(region.region, member.store_id) != nullptr;
      if (is_member && peer != nullptr && LagOf(region, *peer) > kMemberLagMax) {
        add(member.store_id, "lags behind",
            "wait some seconds. If it was started from an old copy, it never catches up. Then");
      }
    }
  }

  void ExamineStores() {
    for (const StoreCondition& store : cluster_.stores) {
      const bool has_no_regions = absl::IsUnimplemented(store.error);  // It is of stage 1.
      const bool is_explained = store.store_id != 0 && explained_.contains(store.store_id);
      if (TroubleOf(store).empty() || has_no_regions || is_explained) continue;
      findings_.push_back({Concat("the store at ", store.address, " ", TroubleOf(store)),
                           "start it, or read its log"});
    }
  }

  // Adds what the servers know about themselves, such as jobs that keep failing.
  void AddOwnFindings(const ClusterStatus& servers, std::string_view kind) {
    for (const StoreCondition& server : servers.stores) {
      for (const kvrpcpb::Finding& found : server.status.findings()) {
        findings_.push_back({.problem = Concat(kind, server.store_id, " ", found.problem()),
                             .remedy = found.remedy(),
                             .is_note = found.is_note()});
      }
    }
  }

  // Names the zones whose loss would stop regions. With one zone, the operator knows this.
  void ExamineZones() {
    std::set<std::string> all;
    for (const auto& [store, zone] : zones_) all.insert(zone);
    if (all.size() < 2) return;
    for (const std::string& zone : all) {
      const auto is_there = [&](const metapb::Peer& peer) {
        const auto found = zones_.find(peer.store_id());
        return !peer.is_learner() && found != zones_.end() && found->second == zone;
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

  // Returns the stores on which a region lacks a working peer.
  static std::set<StoreId> MissingOf(const ClusterStatus& cluster, const RegionLeader& region) {
    std::set<StoreId> missing;
    for (const metapb::Peer& peer : region.region.peers()) missing.insert(peer.store_id());
    for (const StoreCondition& store : cluster.stores) {
      if (FindWorkingPeer(store, region.region_id) != nullptr) missing.erase(store.store_id);
    }
    return missing;
  }

  // The problem is empty if there is none.
  Finding FindingOf(const RegionLeader& region) const {
    const std::set<StoreId> missing = MissingOf(cluster_, region);
    const int peers = region.region.peers_size();
    std::set<StoreId> learners;
    for (const metapb::Peer& peer : region.region.peers()) {
      if (peer.is_learner()) learners.insert(peer.store_id());
    }
    const auto is_voter = [&](StoreId store) { return !learners.contains(store); };
    if (2 * std::ranges::count_if(missing, is_voter) >= raftstore::VotersIn(region.region)) {
      return {
          "no majority without " + NamesOfStores(missing),
          Concat("start or repair ", NamesOfStores(missing), ". If the data there is lost, run: ",
                 has_scheduler_ ? "tinykv-ctl recover stores " + absl::StrJoin(missing, " ")
                                : "tinykv-ctl directory dump"),
          true};
    }
    if (region.store_id == 0)
      return {"no leader", "wait some seconds; then check the network between the stores", true};
    if (!learners.empty()) {
      return {"a new peer that has not caught up on " + NamesOfStores(learners),
              "wait. If this lasts, check the network and the disk there, or run: tinykv-ctl "
              "region remove-peer REGION STORE"};
    }
    if (!missing.empty()) {
      return {"no working peer on " + NamesOfStores(missing),
              "stop no other store until tinykv-ctl region list succeeds"};
    }
    if (peers >= replicas_) return {};
    return {Concat("only ", peers, " of ", replicas_, " copies"),
            Concat("wait, add a store, or run: tinykv-ctl scheduler config replicas ", peers)};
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
                         (finding.is_outage || !MissingOf(cluster_, *regions.front()).empty());
      finding.problem = Concat(
          "region ", first.id(), " (", RangeText(first.start_key(), first.end_key(), kKeyColumns),
          ")", regions.size() == 1 ? " has " : Concat(" and ", regions.size() - 1, " more have "),
          problem);
    }
    const auto is_silent = [](const StoreCondition& store) {
      return !store.error.ok() && !absl::IsUnimplemented(store.error);
    };
    if (std::ranges::all_of(cluster_.stores, is_silent))
      findings_.push_back({kNoStore, "start the stores, or correct --address", true});
    const auto gaps = care::Without(metapb::Region(), known);
    if (!gaps.empty() && (has_scheduler_ || !known.empty())) {
      findings_.push_back(
          {"no store that answers has the keys " +
               RangeText(gaps[0].start_key(), gaps[0].end_key(), kKeyColumns),
           "start the other stores. If their data is lost, run: tinykv-ctl recover stores ID…",
           true});
    }
    if (unavailable_ > 0 && std::ranges::none_of(findings_, &Finding::is_outage)) {
      findings_.push_back(
          {Concat(Counted(unavailable_, "region"),
                  " cannot serve requests, because the leader or most peers do not work"),
           "solve the problems of the stores", true});
    }
  }

  const Session& session_;
  const ClusterStatus cluster_;
  std::vector<Finding> findings_;
  bool has_scheduler_ = false;
  int replicas_ = 0;
  uint64_t unavailable_ = 0;  // regions, according to the scheduler
  std::map<StoreId, std::string> zones_;
  std::set<StoreId> explained_;  // These stores were removed, or have a finding.
};

absl::StatusOr<std::vector<Finding>> Examine(const Session& session) {
  TKV_ASSIGN_OR_RETURN(ClusterStatus cluster, ReadClusterStatus(session.options));
  // Look for the scheduler at the stores that answer.
  ClientOptions options = session.options;
  std::vector<std::string> answering;
  for (const StoreCondition& store : cluster.stores) {
    if (store.error.ok()) answering.push_back(store.address);
  }
  if (!answering.empty()) options.address = absl::StrJoin(answering, ",");
  return Examination(session.With(session.client, options), std::move(cluster)).Run();
}

// The stores create a new region one after the other, and must then elect its leader. That is no
// outage. So this looks again while all stores work, and the deadline leaves time for it.
absl::StatusOr<std::vector<Finding>> ExaminePatiently(const Session& session) {
  const auto timers = MakeThreadExecutor({.name = "doctor"});
  for (int looks = 1;; ++looks) {
    const Duration began = SystemClock().Now();
    auto findings = Examine(session);
    if (!findings.ok() || looks == kLooksMax) return findings;
    const Duration now = SystemClock().Now();
    const bool has_time = now + 2 * (kPassingTime + now - began) < session.deadline.limit().end();
    if (!has_time || std::ranges::none_of(*findings, &Finding::may_pass)) return findings;
    WaitFor(InlineExecutor(), SleepFor(*timers, kPassingTime));
  }
}

}  // namespace

ExitCode RunDoctor(Session& session, const Arguments& /*arguments*/) {
  const auto findings = ExaminePatiently(session);
  if (!findings.ok()) return session.Fail(findings.status());
  for (const auto& [problem, remedy, is_outage, is_note, may_pass] : *findings) {
    if (session.json) {
      session.PrintJson(
          {{is_note ? "note" : "problem", problem}, {"remedy", remedy}, {"is_outage", is_outage}});
    } else {
      const char* kind = is_note ? "note:    " : "warning: ";
      session.out << (is_outage ? "outage:  " : kind) << problem << "\n  to do: " << remedy << '\n';
    }
  }
  const bool is_well = std::ranges::all_of(*findings, &Finding::is_note);
  if (is_well && !session.json) session.out << "no problem was found\n";
  return is_well ? ExitCode::kOk : ExitCode::kNotFound;
}

std::string ExplainOutage(const Session& session) {
  ClientOptions options = session.options;
  options.deadline = std::chrono::seconds(1);
  if (session.options.deadline < options.deadline) return "";  // The user is in a hurry.
  const auto findings = Examine(session.With(session.client, options));
  if (!findings.ok() || findings->empty() || !findings->front().is_outage) return "";
  if (findings->front().problem == kNoStore) return "";  // The error says this, too.
  return findings->front().problem + "; tinykv-ctl doctor says what to do";
}

}  // namespace tinykv::ctl
