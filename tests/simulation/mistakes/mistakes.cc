#include "tests/simulation/mistakes/mistakes.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/check.h"
#include "common/storage/timestamp.h"
#include "database/client/cluster_caller.h"
#include "database/upgrades/format_level.h"
#include "proto/carepb.pb.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/sickness.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

class Mistakes {
 public:
  explicit Mistakes(Cluster& cluster) : cluster_(cluster) {
    cluster.traffic().Watch([this](const Exchange& exchange) {
      if (exchange.stage != Stage::kRequested || exchange.path != "/carepb.Care/CheckIn") return;
      check_ins_[&cluster_.HostOf(exchange.client)] =
          Parsed<carepb::CheckInRequest>(exchange.request);
    });
  }

  void Play() {
    AwaitHealth();
    Faults& faults = faults_.emplace(cluster_, cluster_.Now() + cluster_.plan().busy_time);
    Shift& shift = shift_.emplace(cluster_, faults, "a/");
    shift.AddClient("numbers", [this] { return NewNumberTaker(); });
    for (const Mistake mistake : cluster_.plan().mistakes) {
      AwaitHealth();
      cluster_.Log(Concat("makes the mistake '", NameOf(mistake), "'"));
      Make(mistake);
    }
    AwaitHealth();
    shift.Stop();
    Insist(cluster_, "commit a transaction", [this] { return WriteSharedKeys(); });
    Insist(cluster_, "come to rest", [this] { return CheckRest(cluster_); });
    RunInWorld(cluster_, [this] {
      for (Host* store : cluster_.stores()) store->Crash(sim::CrashKind::kPower);
      for (Host* store : cluster_.stores()) cluster_.Boot(*store);
    });
    shift.End();
    AwaitHealth();
    Insist(cluster_, "tell the regions", [this] { return CheckRoutes(cluster_); });
    Insist(cluster_, "delete stray data", [this] { return CheckNoStrayData(cluster_); });
  }

 private:
  struct Broken {
    Host* host = nullptr;
    bool has_copy = false;  // an old one
  };

  void Make(Mistake mistake) {
    switch (mistake) {
      case Mistake::kStaleStore:
        return StartFromStaleDisks(&AnyStore(), /*has_stale_scheduler=*/false);
      case Mistake::kStaleScheduler:
        return StartFromStaleDisks(/*store=*/nullptr, /*has_stale_scheduler=*/true);
      case Mistake::kStaleStoreAndScheduler:
        return StartFromStaleDisks(&AnyStore(), /*has_stale_scheduler=*/true);
      case Mistake::kLostScheduler:
        return LoseScheduler();
      case Mistake::kLostStores:
        return LoseTwoStores();
      case Mistake::kUnreachableStore:
        return AddUnreachableStore();
      case Mistake::kWrongClock:
        return SetWrongClock();
      case Mistake::kLostMinority:
        return LoseDisks(1);
      case Mistake::kLostMajority:
        // With more stores, no single directory has all keys.
        return LoseDisks(cluster_.stores().size() == 3 && !random_.OneIn(3) ? 3 : 2);
    }
  }

  // Some stores are left with old copies of different ages, or without any data. A key is written
  // before each copy is made, so only the newest directory has all of them.
  void LoseDisks(size_t count) {
    std::vector<Host*> lost = cluster_.stores();
    random_.Shuffle(lost);
    lost.resize(count);
    std::vector<std::string> keys;
    std::map<const Host*, Disk::Files> copies;
    for (Host* store : lost) {
      keys.push_back(WriteLastingKey());
      RunInWorld(cluster_, [&] { copies[store] = store->machine().disk().contents(); });
    }
    if (count < cluster_.stores().size()) keys.push_back(WriteLastingKey());
    Thread::Sleep(seconds(5));
    // The oldest copy may be missing, too.
    if (random_.OneIn(3)) copies.erase(lost.front());
    for (Host* store : lost) {
      broken_[check_ins_.at(store).store_id()] = {store, copies.contains(store)};
    }
    RunInWorld(cluster_, [&] {
      for (Host* store : lost) {
        cluster_.LoseStore(*store);
        store->is_stale = true;
        if (copies.contains(store)) store->disk().Replace(copies.at(store));
      }
    });
    BeginFaults(kFaultTime);
    AwaitEndOfFaults();
    Insist(cluster_, "solve all problems with the doctor's advice", [this] { return AskDoctor(); });
    broken_.clear();
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (const std::string& key : keys) {
      Insist(cluster_, "read " + key, [&]() -> absl::Status {
        TKV_ASSIGN_OR_RETURN(const auto value, client->Get(key));
        if (!value) Found("the doctor's advice has lost the key ", key, ", which a directory had");
        return absl::OkStatus();
      });
    }
  }

  // Returns the key when all of its replicas have it.
  std::string WriteLastingKey() {
    std::string key = Concat("lasting/", ++lasting_keys_);
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    Insist(cluster_, "write " + key, [&] { return client->Put(key, "1"); });
    Thread::Sleep(seconds(3));
    return key;
  }

  // Tries to start the broken stores, and then does what the doctor says. Returns OK if it finds no
  // problem.
  absl::Status AskDoctor() {
    for (const auto& [id, store] : broken_) {
      if (!store.has_copy) continue;
      RunInWorld(cluster_, [&] { store.host->Start(); });
      // One without regions may only wait.
      Thread::Await([&] { return !store.host->is_up(); }, seconds(20));
      RunInWorld(cluster_, [&] { cluster_.LoseStore(*store.host); });
    }
    const CtlResult result = RunCtlForOutput(cluster_, "doctor", {}, /*json=*/true);
    for (const auto line : absl::StrSplit(result.output, '\n')) {
      const auto finding = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
      if (finding.contains("problem")) Follow(finding["remedy"], finding["server"]);
    }
    return result.is_ok ? absl::OkStatus() : Unavailable(result.output);
  }

  // The operator reads the advice as a person would, knows which data is lost, and trusts the rest.
  void Follow(const std::string& advice, const std::string& server) {
    const auto says = [&](const std::string& text) { return absl::StrContains(advice, text); };
    if (says("add a store") && cluster_.stores().size() < 3) cluster_.AddStore();
    std::set<StoreId> named;
    for (const auto& [id, store] : broken_) {
      if (says("tinykv-ctl recover stores") && says(Concat(" ", id))) named.insert(id);
    }
    if (!named.empty() && says(Concat("recover stores ", absl::StrJoin(named, " "), "."))) {
      RecoverStores(named);
      for (const StoreId id : named) broken_.erase(id);
    }
    const auto about = std::ranges::find_if(
        broken_, [&](const auto& one) { return server == Concat("store ", one.first); });
    if (about == broken_.end()) return;
    const StoreId id = about->first;
    Host& host = *about->second.host;
    if (says("truncate -s 0 CHECK-IN")) {
      broken_.erase(id);
      RunInWorld(cluster_, [&] {
        Disk::Files files = host.machine().disk().contents();
        for (auto& [path, content] : files) {
          if (path.ends_with("/CHECK-IN")) content.clear();
        }
        host.disk().Replace(files);
        host.is_stale = false;
        cluster_.ReturnStore(host);
      });
    } else if (says("directory aside") || says("empty directory")) {
      if (cluster_.stores().size() < 2)
        Found("the doctor advises replacing ", server, ", although no majority lives elsewhere");
      broken_.erase(id);
      RunInWorld(cluster_, [&] {
        host.disk().Erase();
        host.is_stale = false;
        cluster_.ReturnStore(host);
      });
      const std::string offline = Concat("store offline ", id);
      if (says(offline)) Insist(cluster_, offline, [&] { return RunCtl(cluster_, offline); });
    }
  }

  // `store` may be null. All members of the scheduler are equally stale.
  void StartFromStaleDisks(Host* store, bool has_stale_scheduler) {
    std::vector<Host*> servers;
    if (has_stale_scheduler) servers = cluster_.schedulers();
    if (store != nullptr) servers.push_back(store);
    std::map<const Host*, Disk::Files> copies;
    RunInWorld(cluster_, [&] {
      for (Host* server : servers) copies[server] = server->machine().disk().contents();
    });
    // A directory that lacks only three seconds of check-ins goes unnoticed.
    Thread::Sleep(seconds(5));
    RunInWorld(cluster_, [&] {
      for (Host* server : servers) {
        server->Crash(sim::CrashKind::kProcess);
        server->disk().Replace(copies.at(server));
        server == store ? StartStale(*store) : cluster_.Boot(*server);
      }
      if (has_stale_scheduler) cluster_.ForgetSchedulerLog();
    });
    // A stale scheduler must hear the stores within 10 s to notice a stale store, and within 1.5 s
    // if a clock was ahead.
    if (!has_stale_scheduler || !was_clock_ahead_)
      BeginFaults(has_stale_scheduler && store != nullptr ? seconds(3) : kFaultTime);
    if (store != nullptr) ReplaceStale(*store);
  }

  void ReplaceStale(Host& store) {
    AwaitEnd(store);
    cluster_.AddStore();
    Insist(cluster_, "replace the stale store's replicas", [&] { return CheckCopies(cluster_); });
    if (RecoverStores({check_ins_.at(&store).store_id()}) > 0)
      Found("the loss of one store has cost a region its majority");
  }

  void LoseScheduler() {
    // An empty scheduler gives out old ids if it hears no store, so no new store may ask for one.
    const bool has_faults = !was_clock_ahead_ && random_.OneIn(2);
    takes_ids_ = !has_faults;
    Thread::Sleep(2 * kNumberDeadline);
    RunInWorld(cluster_, [this] {
      for (Host* member : cluster_.schedulers()) {
        member->Crash(sim::CrashKind::kPower);
        member->disk().Erase();
      }
      cluster_.ForgetSchedulerLog();
    });
    Rest(cluster_, seconds(8));
    RunInWorld(cluster_, [this] {
      for (Host* member : cluster_.schedulers()) cluster_.Boot(*member);
    });
    if (has_faults) BeginFaults(kFaultTime);
    Insist(cluster_, "recover the scheduler", [this] {
      // The command refuses if an earlier one has taken effect, but has lost its answer.
      absl::Status status = RunCtl(cluster_, "recover scheduler --yes");
      return status.ok() ? status : CheckHealth(cluster_);
    });
    takes_ids_ = true;
  }

  // The stores are given up, and return afterwards.
  void LoseTwoStores() {
    std::vector<Host*> lost;
    while (lost.size() < 2) {
      Host& store = *lost.emplace_back(&AnyStore());
      cluster_.Log(store.name() + " is lost");
      RunInWorld(cluster_, [&] { cluster_.LoseStore(store); });
      Rest(cluster_, seconds(2));
    }
    Thread::Sleep(
        seconds(4));  // The scheduler refuses to give up a store that has just checked in.
    BeginFaults(kFaultTime);
    const std::set ids = {check_ins_.at(lost[0]).store_id(), check_ins_.at(lost[1]).store_id()};
    if (RecoverStores(ids) == 0 && cluster_.stores().size() == 1)
      Found("only one store is left, but the recovery lists no range");
    for (Host* store : lost) {
      cluster_.AddStore();
      RunInWorld(cluster_, [&] { StartStale(*store); });
    }
    for (Host* store : lost) AwaitEnd(*store);
  }

  void AddUnreachableStore() {
    const std::vector<Host*> others = cluster_.stores();
    const Host& store = cluster_.AddStore();
    for (const Host* other : others) {
      cluster_.network().blocked.emplace(other->node(), store.node());
    }
    BeginFaults(kFaultTime);
    const auto has_vote = [&](const metapb::Peer& peer) {
      return !peer.is_learner() && peer.store_id() == check_ins_[&store].store_id();
    };
    for (const Duration end = cluster_.Now() + seconds(20); cluster_.Now() < end;) {
      for (const RunningStore* running : cluster_.running_stores().All()) {
        if (running->is_scheduler() || !running->is_at_rest()) continue;
        for (const auto& [id, peer] : running->store->peers()) {
          if (std::ranges::none_of(peer->region().peers(), has_vote)) continue;
          Found(store.name(), " has a vote in region ", id, ", although no store can reach it");
        }
      }
      Thread::Sleep(std::chrono::milliseconds(20));
    }
    cluster_.network().blocked.clear();
  }

  // The clocks of the schedulers are a day ahead for a while.
  void SetWrongClock() {
    if (cluster_.schedulers().size() == 1) ExpectDateOfStores();
    was_clock_ahead_ = true;
    for (const hours error : {hours(24), hours(0)}) {
      RestartSchedulers(error);
      if (error.count() != 0) BeginFaults(kFaultTime);
      Thread::Sleep(seconds(10));
      AwaitEndOfFaults();
    }
  }

  // Without faults, the stores outvote the clock of the only scheduler, even if all but one
  // of them reach it late, and clients come first.
  void ExpectDateOfStores() {
    const auto read_date = [this] {
      uint64_t timestamp = 0;
      Insist(cluster_, "take a timestamp", [&]() -> absl::Status {
        TKV_ASSIGN_OR_RETURN(const auto snapshot, blocking::Read(*OpenDatabase(cluster_)));
        timestamp = snapshot.timestamp();
        return absl::OkStatus();
      });
      return std::chrono::milliseconds(MillisecondsOf(timestamp));
    };
    const auto before = read_date();
    RestartSchedulers(hours(24));
    const Host* const first = &AnyStore();
    for (const Host* store : cluster_.stores()) {
      if (store == first) continue;
      cluster_.network().blocked.emplace(store->node(), cluster_.schedulers().front()->node());
    }
    Thread::Sleep(seconds(4));
    cluster_.network().blocked.clear();
    if (read_date() - before > hours(1)) Found("the timestamps follow the scheduler's wrong clock");
  }

  void RestartSchedulers(hours date_error) {
    RunInWorld(cluster_, [&] {
      for (Host* member : cluster_.schedulers()) {
        member->Crash(sim::CrashKind::kProcess);
        member->date_error = date_error;
        cluster_.Boot(*member);
      }
    });
  }

  // Starts a store whose data is out of date. It often runs for a while before it reaches a
  // scheduler. REQUIRES: called by an event of the world.
  void StartStale(Host& store) {
    store.is_stale = true;
    cluster_.Boot(store);
    if (random_.OneIn(2)) return;
    for (const Host* member : cluster_.schedulers()) {
      const std::pair link(store.node(), member->node());
      cluster_.network().blocked.insert(link);
      cluster_.world().After(seconds(10), [this, link] { cluster_.network().blocked.erase(link); });
    }
  }

  // Waits until a stale store has ended, and removes its machine. One without regions may only
  // wait.
  void AwaitEnd(Host& store) {
    AwaitEndOfFaults();
    Insist(cluster_, Concat("see ", store.name(), " end"), [&] {
      if (store.has_returned() || !check_ins_.at(&store).has_regions()) return absl::OkStatus();
      return Unavailable("it still runs");
    });
    RunInWorld(cluster_, [&] { cluster_.LoseStore(store); });
  }

  // Runs `recover stores` until nothing is left to do. Returns how often it has listed a range.
  size_t RecoverStores(const std::set<StoreId>& lost) {
    const std::string command = "recover stores --yes " + absl::StrJoin(lost, " ");
    size_t listed = 0;
    Insist(cluster_, "give up the lost stores", [&]() -> absl::Status {
      const size_t listed_before = listed;
      const bool has_faults = !faults_->are_over();
      const CtlResult result = RunCtlForOutput(cluster_, command, {}, /*json=*/true);
      for (const auto line : absl::StrSplit(result.output, '\n')) {
        const auto range = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
        if (!range.contains("has_copy")) continue;
        shift_->ExcuseLoss(KeyIn(range["start"]), KeyIn(range["end"]));
        ++listed;
      }
      if (!result.is_ok) return Unavailable(result.output);
      if (has_faults || listed > listed_before) return Unavailable("there may be more to do");
      return absl::OkStatus();
    });
    return listed;
  }

  static std::string KeyIn(const std::string& escaped) {
    std::string key;
    TKV_CHECK(Unescape(escaped, &key));
    return key;
  }

  // The client takes ids and timestamps, as a new store does. AnswerWatch checks them.
  Shift::Step NewNumberTaker() {
    ClientOptions options = cluster_.OptionsOfClient();
    options.deadline = kNumberDeadline;
    return [this, caller = std::make_shared<ranges::ClusterCaller>(options),
            database = std::shared_ptr(Database::Open(options, {.seed = options.seed}).value())] {
      Rest(cluster_, std::chrono::milliseconds(400));
      blocking::Read(*database).IgnoreError();
      if (!takes_ids_) return;
      schedulerpb::AllocIDRequest request;
      schedulerpb::AllocIDResponse response;
      WaitFor(InlineExecutor(),
              caller->AskScheduler("/schedulerpb.Scheduler/AllocID", request, response))
          .IgnoreError();
    };
  }

  absl::Status WriteSharedKeys() {
    const auto write = [this](blocking::Transaction& txn) {
      for (const std::string& key : cluster_.plan().shared_keys) txn.Put("a/shared/" + key, "last");
      return absl::OkStatus();
    };
    return blocking::Run(*OpenDatabase(cluster_), write).status();
  }

  // New faults begin during `time`, and none lasts longer than that.
  void BeginFaults(Duration time) { faults_->Resume(cluster_.Now() + time, time); }

  void AwaitEndOfFaults() {
    Thread::Await([this] { return !faults_ || faults_->are_over(); });
  }

  void AwaitHealth() {
    AwaitEndOfFaults();
    Insist(cluster_, "get healthy", [this]() -> absl::Status {
      TKV_RETURN_IF_ERROR(CheckReady(cluster_.servers()));
      for (const Host* store : cluster_.stores()) {
        if (check_ins_[store].record().memento().level().active() < control::kFormatLevelMax)
          return Unavailable(store->name(), " lacks the newest format level");
      }
      TKV_RETURN_IF_ERROR(CheckCopies(cluster_));
      return CheckHealth(cluster_);
    });
  }

  Host& AnyStore() { return *cluster_.stores()[random_.Uniform(cluster_.stores().size())]; }

  static constexpr seconds kFaultTime{8};
  static constexpr seconds kNumberDeadline{1};

  Cluster& cluster_;
  Random random_ = cluster_.random().Fork();
  std::optional<Faults> faults_;
  std::optional<Shift> shift_;
  std::map<const Host*, carepb::CheckInRequest> check_ins_;  // the last ones; never iterated
  std::map<StoreId, Broken> broken_;  // The operator has not repaired or given up these stores.
  int lasting_keys_ = 0;
  bool was_clock_ahead_ = false;
  bool takes_ids_ = true;
};

}  // namespace

void PlayMistakes(Cluster& cluster) {
  // The events of the world refer to this object until its end.
  std::make_unique<Mistakes>(cluster).release()->Play();
}

}  // namespace tinykv::simulation
