#include "tests/simulation/lasting/episodes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "common/client/cluster_status.h"
#include "common/client/raw_client.h"
#include "stage2-raftkv/raftstore/region.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/probes.h"
#include "tests/simulation/lasting/replicas.h"
#include "tests/simulation/lasting/sickness.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

using std::chrono::seconds;

// The servers have this time to notice a fault. The doctor then gets some tries, because the
// scheduler may be moving a region.
constexpr seconds kNoticeTime{16};
constexpr int kDoctorTries = 3;
// If a server stays away for this time, the probes notice an outage.
constexpr seconds kStopTime{20};

// Returns the findings in the doctor's JSON output, without the notes.
std::vector<nlohmann::json> ProblemsIn(const std::string& output) {
  std::vector<nlohmann::json> problems;
  for (const auto line : absl::StrSplit(output, '\n', absl::SkipEmpty())) {
    nlohmann::json finding = nlohmann::json::parse(std::string(line));
    if (finding.contains("problem")) problems.push_back(std::move(finding));
  }
  return problems;
}

class Episodes {
 public:
  explicit Episodes(Cluster& cluster) : cluster_(cluster) { Watch(); }

  void PlayOne(LastingFault kind) {
    if (kind == LastingFault::kLostKind) cluster_.network().kinds_seen.emplace();
    for (const char* key : Probes::kKeys) SplitAt(key);
    AwaitHealth();
    Host& victim = DrawVictim(kind);
    if (kind == LastingFault::kAbsence && !IsScheduler(cluster_, victim)) CrashBriefly(victim);
    if (kind == LastingFault::kLostKind) {
      TransferLeader(victim);  // The messages of an election should be among the kinds.
      Thread::Sleep(seconds(10));
    }
    if (!IsScheduler(cluster_, victim) || cluster_.schedulers().size() > 1) {
      Insist(cluster_, "get leave to stop a healthy cluster's server",
             [&] { return AskToStop(victim); });
    }
    kind_ = kind;
    const Duration began = cluster_.Now();
    const uint64_t resignations = cluster_.resignations();
    const StoreId victim_id = servers_[&victim].id;
    probes_.writes_large_values = kind == LastingFault::kLostSize;
    if (kind == LastingFault::kWrongDate) PutLiveKeys();
    sickness_ = MakeSick(cluster_, kind, victim, probes_.hosts());
    const std::string fault =
        Concat("the lasting fault '", NameOf(kind), "' of ", victim.name(), sickness_.text);
    Enter("during " + fault);
    if (sickness_.is_judged_by_effects) {
      JudgeEffects(victim);
    } else if (kind == LastingFault::kWrongDate) {
      JudgeWrongDate(victim);
    } else if (kind == LastingFault::kLostDisk) {
      JudgeLostDisk(victim, victim_id);
    } else {
      JudgeKnownCause(victim, resignations);
    }
    if (complaint_) {
      SetSituation(complaint_->situation);
      Found(complaint_->sentence);
    }
    const Duration long_end = began + Plan::kStoreDownTime + seconds(12);
    if (random_.OneIn(2)) Thread::Sleep(std::max(long_end - cluster_.Now(), Duration(0)));
    Enter("after " + fault);
    sickness_.heal();
    sickness_.stops_service = probes_.writes_large_values = false;
    const Duration healed = cluster_.Now();
    AwaitHealth();
    Thread::Await([&] { return probes_.OldestBegin() >= healed; });  // Watch() limits this wait.
  }

 private:
  struct Seen {
    StoreId id = 0;
    std::set<StoreId> leaders = {};  // that its peers follow
  };

  struct Complaint {
    std::string situation;
    std::string sentence;
  };

  // An applier hangs in its first task, which may be the installation of a snapshot. A store looks
  // at its replicas once per second, so it does not know the order of tasks that are closer.
  void NoteWorkOfStalledApplier(const raftstore::Peer& peer) {
    const raft::RaftLog& log = peer.core().log();
    if (peer.applied().index >= log.committed()) return;
    std::optional<Duration>& since = sickness_.blocks_applier_since;
    if (!since) since = cluster_.Now();
    if (peer.applied().index < log.last_included().index && cluster_.Now() - *since < seconds(2))
      sickness_.grace = kGraceOfLongWork;
  }

  // Runs as an event of the world, again and again.
  void Watch() {
    const Duration wait = probes_.Check(sickness_.stops_service, sickness_.grace);
    if (kind_) cluster_.coverage().NoteWait(*kind_, wait);
    for (const RunningStore* running : cluster_.running_stores().All()) {
      if (!running->is_at_rest()) continue;
      Seen& seen = servers_[&cluster_.HostOf(running->process)] = {.id = running->store->id()};
      for (const auto& [region, peer] : running->store->peers()) {
        if (running->process.stalled_executor == "apply") NoteWorkOfStalledApplier(*peer);
        const metapb::Peer* leader = raftstore::FindPeer(peer->region(), peer->core().leader());
        if (leader != nullptr) seen.leaders.insert(leader->store_id());
        if (peer->core().role() != raft::Role::kLeader || !running->store->status().ok()) continue;
        if (running->is_scheduler() || sickness_.may_cost_copies ||
            raftstore::VotersIn(peer->region()) >= 3)
          continue;
        Found("region ", region, " has lost a good copy");
      }
    }
    replicas_.Look();
    cluster_.world().After(std::chrono::milliseconds(50), [this] { Watch(); });
  }

  void Enter(const std::string& situation) {
    situation_ = situation;
    cluster_.Log(situation);
    SetSituation(situation);
  }

  // Notes a finding that ends the run only before the healing. If clients are hurt until then, that
  // is the more useful finding.
  void Complain(const std::string& sentence) {
    cluster_.Log("wrong: " + sentence);
    if (!complaint_) complaint_ = Complaint{situation_, sentence};
  }

  // A store that has lost its leaderships by elections looks idle, but must not get them back yet.
  void CrashBriefly(Host& store) {
    if (!Leads(store) || Thread::Await([&] { return !Leads(store); }, seconds(3))) return;
    Enter(Concat("after a short crash of ", store.name()));
    RunInWorld(cluster_, [&] { store.Crash(sim::CrashKind::kProcess); });
    if (!Thread::Await([&] { return !Leads(store); }, kNoticeTime))
      Found(store.name(), " still leads");
    Thread::Sleep(seconds(3));  // The other regions elect their leaders, too.
    RunInWorld(cluster_, [&] { store.Start(); });
    if (Thread::Await([&] { return Leads(store); }, seconds(30)))
      Found(store.name(), " has got a leadership back");
    AwaitHealth();
  }

  void JudgeKnownCause(Host& victim, uint64_t earlier_resignations) {
    Thread::Sleep(kNoticeTime);
    CheckReadiness(victim);
    CheckDoctor();
    if (sickness_.must_resign && !Thread::Await([&] { return !Leads(victim); }, kNoticeTime))
      Found(victim.name(), " still leads");
    if (sickness_.hits_all_alike && cluster_.resignations() != earlier_resignations)
      Found("leaderships have moved between equally sick servers");
    if (!sickness_.stops_service) Operate(victim);
  }

  void JudgeEffects(Host& victim) {
    if (sickness_.hits_clients) return Thread::Sleep(kNoticeTime);
    bool is_noticeable = Observe(victim);
    if (sickness_.stops_service) return CheckDoctor();
    if (random_.OneIn(2)) {
      TransferLeader(victim);
      is_noticeable = Observe(victim);
    }
    CheckDoctor();
    // A fault without an effect, such as lost votes while no member campaigns, is hidden from the
    // servers. It would be unfair to blame can-stop for what it does after the next stop.
    if (!is_noticeable) return;
    std::vector<Host*> partners = cluster_.servers();
    random_.Shuffle(partners);
    for (Host* other : partners) {
      if (std::ranges::count(sickness_.sick, other) > 0 || !replicas_.ShareGroup(victim, *other))
        continue;
      if (RestartIfAllowed(*other, kStopTime)) return;
    }
  }

  // Compares the doctor and /readyz with the effects of the fault for a while. Returns whether the
  // servers can know of it at the end. They can if for the last kStallTime a replica was stalled, a
  // task has waited for the stalled actor, or messages within Raft groups were lost again and
  // again.
  bool Observe(Host& victim) {
    constexpr seconds kHitGapMax{4};
    Duration last_hit = cluster_.Now();
    Duration hit_since = last_hit;
    uint64_t hits = CountHits(victim);
    const seconds time =
        seconds(10) + (random_.OneIn(4) ? Replicas::kSnapshotStallTime : Replicas::kStallTime);
    for (const Duration end = cluster_.Now() + time + sickness_.grace; cluster_.Now() < end;) {
      CheckWaitingClient();
      CheckStalledReplica();
      Thread::Sleep(seconds(1));
      if (const uint64_t before = std::exchange(hits, CountHits(victim)); hits != before)
        last_hit = cluster_.Now();
      if (cluster_.Now() - last_hit > kHitGapMax) hit_since = cluster_.Now();
    }
    return replicas_.FindLongStall() || cluster_.Now() - hit_since >= Replicas::kStallTime;
  }

  uint64_t CountHits(Host& victim) {
    uint64_t hits = victim.process().stall_hits;
    for (const Host* other :
         IsScheduler(cluster_, victim) ? cluster_.schedulers() : cluster_.stores())
      hits += HitsBetween(victim, *other);
    return hits;
  }

  uint64_t HitsBetween(const Host& one, const Host& other) {
    uint64_t sum = 0;
    for (const auto& [link, hits] : cluster_.network().loss.hits) {
      if (link == std::pair(one.node(), other.node()) ||
          link == std::pair(other.node(), one.node()))
        sum += hits;
    }
    return sum;
  }

  // Returns the servers that may be blamed. If only one link has lost messages so far, then no
  // server can tell which of its two ends is at fault.
  std::vector<Host*> Suspects() {
    std::vector<Host*> suspects = sickness_.sick;
    if (!sickness_.is_judged_by_effects) return suspects;
    std::vector<Host*> hit = cluster_.servers();
    std::erase_if(hit, [&](const Host* other) { return HitsBetween(*suspects[0], *other) == 0; });
    if (hit.size() == 1) suspects.push_back(hit.front());
    return suspects;
  }

  bool IsAboutSuspect(const nlohmann::json& problem) {
    return std::ranges::any_of(Suspects(), [&](const Host* host) {
      return problem["server"] ==
             Concat(IsScheduler(cluster_, *host) ? "scheduler " : "store ", servers_[host].id);
    });
  }

  std::string AskDoctor() {
    return std::string(MessageOf(RunCtl(cluster_, "doctor", {}, /*json=*/true)));
  }

  bool DoctorNamesSuspect() {
    return std::ranges::any_of(ProblemsIn(AskDoctor()),
                               [this](const auto& problem) { return IsAboutSuspect(problem); });
  }

  void CheckWaitingClient() {
    const Duration since = probes_.OldestBegin();
    if (cluster_.Now() - since < Replicas::kStallTime + sickness_.grace) return;
    if (!RunCtl(cluster_, "doctor").ok()) return;
    // The client may not have noticed yet that the cluster works again.
    if (Thread::Await([&] { return probes_.OldestBegin() != since; }, seconds(3))) return;
    Complain("the doctor finds no problem, although a client makes no progress");
  }

  void CheckStalledReplica() {
    const auto stall = replicas_.FindLongStall();
    if (!stall || cluster_.Now() - stall->since < Replicas::kStallTime + sickness_.grace) return;
    const bool are_ready = CheckReady(Suspects()).ok();
    const bool is_named = DoctorNamesSuspect();
    if (const auto later = replicas_.FindLongStall(); !later || later->since != stall->since)
      return;
    const std::string fact = Concat(", although ", stall->text, " for ",
                                    (cluster_.Now() - stall->since) / seconds(1), " s");
    if (!is_named) Complain("the doctor names no sick server" + fact);
    if (are_ready) Complain("all sick servers are ready" + fact);
  }

  // Each region gets a raw key that lives for less than the error of any wrong date.
  void PutLiveKeys() {
    const std::unique_ptr<RawClient> raw = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (const char* key : Probes::kKeys) {
      Insist(cluster_, "put a raw key",
             [&] { return raw->PutWithTtl(key, "live", std::chrono::minutes(30)); });
    }
  }

  // A store with a wrong date must not hide these keys, so it gets a region to lead.
  void CheckLiveKeys(Host& victim) {
    if (!IsScheduler(cluster_, victim)) TransferLeader(victim);
    const std::unique_ptr<RawClient> raw = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (const char* key : Probes::kKeys) {
      Insist(cluster_, "read a raw key", [&]() -> absl::Status {
        TKV_ASSIGN_OR_RETURN(const auto value, raw->Get(key));
        if (!value) Found("the raw key ", Quote(key), " has expired early");
        return absl::OkStatus();
      });
    }
  }

  // The probes check the timestamps meanwhile.
  void JudgeWrongDate(Host& victim) {
    Thread::Sleep(kNoticeTime);
    if (!DoctorNamesSuspect()) Complain("the doctor does not name " + victim.name());
    CheckDoctor();
    CheckLiveKeys(victim);
    std::vector<Host*> others = cluster_.schedulers();
    others.push_back(&Any(cluster_.stores()));
    std::erase(others, &victim);
    random_.Shuffle(others);
    for (Host* other : others) {
      if (RestartIfAllowed(*other, seconds(3))) Thread::Sleep(seconds(8));
    }
    // Timestamps do not go back, so they need this time to fall behind by over a minute.
    if (IsScheduler(cluster_, victim) && Leads(victim)) Thread::Sleep(seconds(70));
  }

  // The operator does nothing. An orchestrator stops another store as soon as all are ready.
  void JudgeLostDisk(Host& victim, StoreId lost) {
    constexpr seconds kRepairTimeMax{60};
    if (!Thread::Await([&] { return CheckReady(cluster_.servers()).ok(); }, kRepairTimeMax))
      Found(MessageOf(CheckReady(cluster_.servers())), " after ", kRepairTimeMax.count(), " s");
    std::vector<Host*> others = cluster_.stores();
    std::erase(others, &victim);
    Restart(Any(others), kStopTime, "was stopped when all servers were ready");
    if (Thread::Await([&] { return replicas_.FindRegionLackingCopy(lost) == 0; }, kRepairTimeMax))
      return;
    Found("region ", replicas_.FindRegionLackingCopy(lost), " still lacks a copy");
  }

  // Asks the other servers, because one with a slow disk may never be at rest.
  bool Leads(const Host& server) {
    const auto& all = IsScheduler(cluster_, server) ? cluster_.schedulers() : cluster_.stores();
    return std::ranges::any_of(all, [&](const Host* other) {
      return other != &server && servers_[other].leaders.contains(servers_[&server].id);
    });
  }

  Host& Any(const std::vector<Host*>& hosts) { return *hosts[random_.Uniform(hosts.size())]; }

  // The sickness of a leader does the most harm.
  Host& DrawVictim(LastingFault kind) {
    bool is_scheduler = random_.OneIn(cluster_.schedulers().size() > 1 ? 2 : 5);
    if (kind == LastingFault::kWrongDate) is_scheduler = !random_.OneIn(4);
    if (kind == LastingFault::kLostDisk) is_scheduler = false;
    const std::vector<Host*> all = is_scheduler ? cluster_.schedulers() : cluster_.stores();
    std::vector<Host*> leaders = all;
    std::erase_if(leaders, [this](const Host* host) { return !Leads(*host); });
    return Any(leaders.empty() || random_.OneIn(4) ? all : leaders);
  }

  // The operator's commands may fail, for example during a merge. That only makes the episode
  // easier.
  void ChangeRegion(const char* command, const char* key, const std::string& argument) {
    const auto status = ReadClusterStatus(cluster_.OptionsOfClient());
    const RegionLeader* region = status.ok() ? status->FindKey(key) : nullptr;
    if (region != nullptr)
      RunCtl(cluster_, Concat("region ", command, ' ', region->region_id, ' ', argument))
          .IgnoreError();
  }
  void SplitAt(const char* key) { ChangeRegion("split", key, key); }

  absl::Status AskToStop(const Host& server) {
    return RunCtl(cluster_, "can-stop " + server.address());
  }

  // Gives the victim a region to lead, or any store if the victim is a scheduler.
  void TransferLeader(const Host& victim) {
    const Host& to = IsScheduler(cluster_, victim) ? Any(cluster_.stores()) : victim;
    ChangeRegion("transfer", Probes::kKeys[random_.Uniform(Probes::kKeys.size())],
                 Concat(servers_[&to].id));
  }

  void Restart(Host& server, Duration absence, const char* how) {
    Enter(Concat(situation_, ", and after ", server.name(), ' ', how));
    StopAndWait(server);
    Thread::Sleep(absence);
    RunInWorld(cluster_, [&] { server.Start(); });
  }

  bool RestartIfAllowed(Host& server, Duration absence) {
    if (!AskToStop(server).ok()) return false;
    Restart(server, absence, "was stopped with the consent of can-stop");
    return true;
  }

  void Operate(Host& victim) {
    if (random_.OneIn(3)) TransferLeader(victim);
    Host& other = Any(cluster_.servers());
    if (&other != &victim)
      RestartIfAllowed(other, Duration(random_.Uniform(Duration(kStopTime).count())));
    if (!IsScheduler(cluster_, victim) && !sickness_.shows_life && random_.OneIn(3))
      ReplaceStoresExcept(victim);
  }

  // Moves the cluster to new machines, as docs/operate/running.md says.
  void ReplaceStoresExcept(Host& victim) {
    std::vector<Host*> old = cluster_.stores();
    std::erase(old, &victim);
    for (int added = 0; added < 3; ++added)
      cluster_.AddStore().disk().SetCapacity(Disk::kUsualBytes);
    for (const Host* store : old) {
      Insist(
          cluster_, "take a store offline",
          [&] { return RunCtl(cluster_, Concat("store offline ", servers_[store].id)); },
          seconds(3));
    }
    for (Host* store : old) {
      Insist(cluster_, "remove " + store->name(), [&] {
        return store->process().is_serving ? Unavailable("it still serves") : absl::OkStatus();
      });
      RunInWorld(cluster_, [&] { cluster_.LoseStore(*store); });
    }
  }

  void CheckReadiness(Host& victim) {
    if (sickness_.ends_readiness) {
      if (victim.process().is_ready) Found(victim.name(), " is still ready");
      cluster_.Log(Concat(victim.name(), " is not ready ", situation_));
    }
    if (sickness_.stops_service) return;
    std::vector<Host*> healthy = cluster_.servers();
    for (Host* sick : sickness_.sick) std::erase(healthy, sick);
    if (Thread::Await([&] { return CheckReady(healthy).ok(); }, kNoticeTime)) return;
    Found(MessageOf(CheckReady(healthy)));
  }

  void CheckDoctor() {
    std::string wrong;
    for (int tries = 0; tries < kDoctorTries; ++tries) {
      const std::string output = AskDoctor();
      const bool may_be_lost = sickness_.stops_service && !sickness_.shows_life;
      if (!may_be_lost && absl::StrContains(output, "tinykv-ctl recover"))
        Found("the doctor offers a recovery");
      wrong = CompareWithTruth(output);
      if (wrong.empty()) return;
      Thread::Sleep(seconds(2));
    }
    Complain("the doctor " + wrong);
  }

  // Returns what is wrong with the doctor's output, or "".
  std::string CompareWithTruth(const std::string& output) {
    bool has_cause = sickness_.cause.empty();
    for (const nlohmann::json& finding : ProblemsIn(output)) {
      const bool is_sick = IsAboutSuspect(finding);
      const std::string server = finding["server"];
      const std::string cause = finding["cause"];
      const bool is_read_only = kind_ == LastingFault::kReadOnlyDisk && cause == "disk_error";
      if (is_sick && (cause == sickness_.cause || is_read_only)) has_cause = true;
      if (sickness_.stops_service) continue;
      if (finding["is_outage"] == true)
        return Concat("reports the outage ", finding["problem"].dump());
      // The jobs of healthy servers fail, too, if they need a sick one.
      if (!server.empty() && !is_sick && cause != "background")
        return Concat("wrongly says ", finding["problem"].dump());
    }
    if (output.empty() && !sickness_.shows_life && !sickness_.is_judged_by_effects)
      return "finds no problem";
    return has_cause ? "" : "does not name the cause " + sickness_.cause;
  }

  void AwaitHealth() {
    const auto check = [this]() -> absl::Status {
      TKV_RETURN_IF_ERROR(CheckCopies(cluster_));
      TKV_RETURN_IF_ERROR(CheckHealth(cluster_));
      TKV_ASSIGN_OR_RETURN(const ClusterStatus status,
                           ReadClusterStatus(cluster_.OptionsOfClient()));
      for (const StoreCondition& store : status.stores) {
        if (!cluster_.HasStoreAt(store.address))
          return Unavailable("a store still lists ", store.address);
      }
      return absl::OkStatus();
    };
    Insist(cluster_, "get healthy", check, seconds(3));
  }

  Cluster& cluster_;
  Random random_ = Random(cluster_.plan().seed).Fork();
  Probes probes_{cluster_};
  Replicas replicas_{cluster_};
  std::map<const Host*, Seen> servers_;  // Its order must not matter.
  std::optional<LastingFault> kind_;
  Sickness sickness_ = {.may_cost_copies = true};
  std::string situation_;
  std::optional<Complaint> complaint_;  // the first one
};

}  // namespace

void PlayEpisodes(Cluster& cluster) {
  for (Host* store : cluster.stores()) store->disk().SetCapacity(Disk::kUsualBytes);
  // The events of the world refer to this object until its end.
  Episodes& episodes = *std::make_unique<Episodes>(cluster).release();
  for (const LastingFault kind : cluster.plan().lasting_faults) episodes.PlayOne(kind);
}

}  // namespace tinykv::simulation
