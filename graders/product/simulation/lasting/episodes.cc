#include "graders/product/simulation/lasting/episodes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "common/client/cluster_status.h"
#include "graders/product/simulation/clients/shift.h"
#include "graders/product/simulation/goals.h"
#include "graders/product/simulation/lasting/probes.h"
#include "graders/product/simulation/lasting/sickness.h"
#include "graders/product/simulation/watches/running_stores.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::simulation {
namespace {

// The servers have this time to notice a fault. The doctor then gets some tries, because the
// scheduler may be moving a region.
constexpr std::chrono::seconds kNoticeTime{16};
constexpr int kDoctorTries = 3;

class Episodes {
 public:
  explicit Episodes(Cluster& cluster) : cluster_(cluster) { Watch(); }

  void PlayOne(LastingFault kind) {
    for (const char* key : Probes::kKeys) SplitAt(key);
    AwaitHealth();
    Host& victim = DrawVictim();
    if (!IsScheduler(cluster_, victim) || cluster_.schedulers().size() > 1) {
      Insist(cluster_, "get leave to stop a healthy cluster's server",
             [&] { return AskToStop(victim); });
    }
    kind_ = kind;
    const Duration began = cluster_.Now();
    const uint64_t resignations = cluster_.resignations();
    sickness_ = MakeSick(cluster_, kind, victim);
    const std::string fault =
        Concat("the lasting fault '", NameOf(kind), "' of ", victim.name(), sickness_.text);
    cluster_.Log(situation_ = "during " + fault);
    Thread::Sleep(kNoticeTime);
    CheckReadiness(victim);
    CheckDoctor();
    if (sickness_.must_resign && !Thread::Await([&] { return !Leads(victim); }, kNoticeTime)) {
      Found(victim.name(), " still leads ", situation_);
    }
    if (sickness_.hits_all_alike && cluster_.resignations() != resignations) {
      Found("leaderships have moved between equally sick servers ", situation_);
    }
    if (!sickness_.stops_service) Operate(victim);
    const Duration long_end = began + Plan::kStoreDownTime + std::chrono::seconds(12);
    if (random_.OneIn(2)) Thread::Sleep(std::max(long_end - cluster_.Now(), Duration(0)));
    cluster_.Log(situation_ = "after " + fault);
    sickness_.heal();
    sickness_.stops_service = false;
    AwaitHealth();
  }

 private:
  struct Seen {
    StoreId id = 0;
    std::set<StoreId> leaders = {};  // that its peers follow
  };

  // Runs as an event of the world, again and again.
  void Watch() {
    const Duration wait = probes_.Check(sickness_.stops_service, situation_);
    if (kind_) cluster_.coverage().NoteWait(*kind_, wait);
    for (const RunningStore* running : cluster_.running_stores().All()) {
      if (!running->is_at_rest()) continue;
      Seen& seen = servers_[&cluster_.HostOf(running->process)] = {.id = running->store->id()};
      for (const auto& [region, peer] : running->store->peers()) {
        const metapb::Peer* leader = raftstore::FindPeer(peer->region(), peer->core().leader());
        if (leader != nullptr) seen.leaders.insert(leader->store_id());
        if (peer->core().role() != raft::Role::kLeader || !running->store->status().ok()) continue;
        if (running->is_scheduler() || sickness_.may_cost_copies ||
            raftstore::VotersIn(peer->region()) >= 3)
          continue;
        Found("region ", region, " has lost a good copy ", situation_);
      }
    }
    cluster_.world().After(std::chrono::milliseconds(50), [this] { Watch(); });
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
  Host& DrawVictim() {
    const bool is_scheduler = random_.OneIn(cluster_.schedulers().size() > 1 ? 2 : 5);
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

  void Operate(Host& victim) {
    if (random_.OneIn(3)) {
      const Host& to = IsScheduler(cluster_, victim) ? Any(cluster_.stores()) : victim;
      ChangeRegion("transfer", Probes::kKeys[random_.Uniform(Probes::kKeys.size())],
                   Concat(servers_[&to].id));
    }
    Host& other = Any(cluster_.servers());
    if (&other != &victim && AskToStop(other).ok()) {
      StopAndWait(other);
      Rest(cluster_, std::chrono::seconds(20));
      RunInWorld(cluster_, [&] { other.Start(); });
    }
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
          std::chrono::seconds(3));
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
      if (victim.process().is_ready) Found(victim.name(), " is still ready ", situation_);
      cluster_.Log(Concat(victim.name(), " is not ready ", situation_));
    }
    if (sickness_.stops_service) return;
    std::vector<Host*> healthy = cluster_.servers();
    for (Host* sick : sickness_.sick) std::erase(healthy, sick);
    if (Thread::Await([&] { return CheckReady(healthy).ok(); }, kNoticeTime)) return;
    Found(MessageOf(CheckReady(healthy)), ' ', situation_);
  }

  void CheckDoctor() {
    std::string wrong;
    for (int tries = 0; tries < kDoctorTries; ++tries) {
      const std::string output(MessageOf(RunCtl(cluster_, "doctor", {}, /*json=*/true)));
      const bool may_be_lost = sickness_.stops_service && !sickness_.shows_life;
      if (!may_be_lost && absl::StrContains(output, "tinykv-ctl recover"))
        Found("the doctor offers a recovery ", situation_);
      wrong = CompareWithTruth(output);
      if (wrong.empty()) return;
      Thread::Sleep(std::chrono::seconds(2));
    }
    Found("the doctor ", wrong, ' ', situation_);
  }

  // Returns what is wrong with the doctor's output, or "".
  std::string CompareWithTruth(const std::string& output) {
    std::set<std::string> sick;
    for (const Host* host : sickness_.sick) {
      sick.insert(
          Concat(IsScheduler(cluster_, *host) ? "scheduler " : "store ", servers_[host].id));
    }
    bool has_cause = sickness_.cause.empty();
    for (const auto line : absl::StrSplit(output, '\n', absl::SkipEmpty())) {
      const nlohmann::json finding = nlohmann::json::parse(std::string(line));
      if (!finding.contains("problem")) continue;
      const std::string server = finding["server"];
      const std::string cause = finding["cause"];
      const bool is_read_only = kind_ == LastingFault::kReadOnlyDisk && cause == "disk_error";
      if (sick.contains(server) && (cause == sickness_.cause || is_read_only)) has_cause = true;
      if (sickness_.stops_service) continue;
      if (finding["is_outage"] == true)
        return Concat("reports the outage ", finding["problem"].dump());
      // The jobs of healthy servers fail, too, if they need a sick one.
      if (!server.empty() && !sick.contains(server) && cause != "background")
        return Concat("wrongly says ", finding["problem"].dump());
    }
    if (output.empty() && !sickness_.shows_life) return "finds no problem";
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
    Insist(cluster_, "get healthy " + situation_, check, std::chrono::seconds(3));
  }

  Cluster& cluster_;
  Random random_ = Random(cluster_.plan().seed).Fork();
  Probes probes_{cluster_};
  std::map<const Host*, Seen> servers_;  // Its order must not matter.
  std::optional<LastingFault> kind_;
  Sickness sickness_ = {.may_cost_copies = true};
  std::string situation_ = "without a fault";
};

}  // namespace

void PlayEpisodes(Cluster& cluster) {
  for (Host* store : cluster.stores()) store->disk().SetCapacity(Disk::kUsualBytes);
  // The events of the world refer to this object until its end.
  Episodes& episodes = *std::make_unique<Episodes>(cluster).release();
  for (const LastingFault kind : cluster.plan().lasting_faults) episodes.PlayOne(kind);
}

}  // namespace tinykv::simulation
