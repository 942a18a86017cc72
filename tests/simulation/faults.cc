#include "tests/simulation/faults.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "tests/simulation/pauses.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

using std::chrono::milliseconds;

bool MayHitClients(Feature fault) {
  return fault == Feature::kCrash || fault == Feature::kPowerLoss || fault == Feature::kPause;
}

// Returns whether a scheduler saves a record before it answers this call.
bool ChangesRecords(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name == "SetGCBarrier" || name == "AdvanceTxnSafePoint" || name == "UpdateGCSafePoint" ||
         name == "UpdateServiceGCSafePoint" || name == "NoteDeletion" || name == "NoteRestore";
}

}  // namespace

Faults::Faults(Cluster& cluster, Duration end) : cluster_(cluster), end_(end) {
  using enum Feature;
  for (const Feature fault : {kCrash, kPowerLoss, kOrderlyStop, kPause, kPartition, kSlowDisk,
                              kSlowThread, kFullDisk, kLostStore, kLostSchedulerDisk}) {
    if (cluster.plan().Has(fault)) kinds_.push_back(fault);
  }
  InjectNext();
  if (cluster.plan().Has(kFullDisk)) WatchDisks();
  if (cluster.plan().Has(kLateCall)) {
    cluster.network().delay_of = [this](Call& call) { return Disturb(call); };
  }
  if (cluster.plan().Has(kPartition) && cluster.plan().schedulers > 1) {
    cluster.traffic().Watch([this](const Exchange& exchange) { MaybeFailSave(exchange); });
  }
  if (!cluster.plan().aims_faults) return;
  for (Aim* aim : {&messages_, &events_})
    aim->next = cluster.Now() + milliseconds(random_.Uniform(5000));
  cluster.on_event = [this](const std::string& kind, Process& process) {
    MaybeHit(events_, kind, process);
  };
  cluster.traffic().Watch([this](const Exchange& exchange) {
    if (exchange.stage == Stage::kDelivered || exchange.server == nullptr) return;
    if (cluster_.Now() >= end_) return;
    const char* const stage = exchange.stage == Stage::kRequested ? "request " : "response ";
    MaybeHit(messages_, Concat(stage, exchange.path),
             random_.OneIn(3) ? exchange.client : *exchange.server);
  });
}

void Faults::Resume(Duration end, Duration longest) {
  end_ = end;
  longest_ = longest;
  InjectNext();
}

void Faults::InjectNext() {
  uint64_t pause_max = cluster_.plan().aims_faults ? 15'000 : 5000;
  if (!cluster_.plan().mistakes.empty()) pause_max = 2000;  // The time for faults is short.
  cluster_.world().After(milliseconds(random_.Between(100, pause_max)), [this] {
    if (cluster_.Now() >= end_ || kinds_.empty()) return;
    const Feature fault = kinds_[random_.Uniform(kinds_.size())];
    if (Host* victim = AnyVictim(MayHitClients(fault))) Inject(fault, *victim);
    InjectNext();
  });
}

void Faults::MaybeHit(Aim& aim, const std::string& kind, Process& process) {
  if (cluster_.Now() >= end_ || kinds_.empty()) return;
  // Clients must get some work done, so few faults overlap.
  const uint64_t count = ++aim.counts[kind];
  const uint64_t rarity = aim.rarity * count * (running_ == 0 ? 1 : 8);
  if (cluster_.Now() < aim.next || running_ > 1 || !random_.OneIn(rarity)) return;
  const Feature fault = kinds_[random_.Uniform(kinds_.size())];
  Host& victim = cluster_.HostOf(process);
  const bool is_exposed = std::ranges::count(cluster_.servers(), &victim) > 0 ||
                          (MayHitClients(fault) && std::ranges::count(clients_, &victim) > 0);
  if (!is_exposed) return;
  aim.next = cluster_.Now() + milliseconds(random_.Between(1000, 8000));
  // The fault comes at once, or while a request is on its way through a store.
  const Duration way = 2 * cluster_.plan().network_delay + cluster_.plan().sync_time;
  const Duration delay(random_.OneIn(2) ? 0 : random_.Uniform(way.count()));
  cluster_.world().After(delay, [this, fault, kind, &victim] {
    if (cluster_.Now() >= end_ || !MayHit(victim) || std::ranges::count(kinds_, fault) == 0) return;
    cluster_.Log(Concat("a fault follows: ", kind));
    Inject(fault, victim);
  });
}

Duration Faults::Disturb(Call& call) {
  constexpr uint64_t kUsualCalls = 40;
  if (cluster_.Now() >= end_) return {};
  auto faults = late_calls_.find(call.path());
  if (faults == late_calls_.end()) {
    faults = late_calls_.try_emplace(call.path(), random_.Next(), kUsualCalls).first;
  }
  if (!faults->second.HitsNext()) return {};
  cluster_.Note(Feature::kLateCall);
  if (random_.OneIn(8))
    cluster_.world().After({}, [broken = call.connection()] { broken->Break(); });
  return milliseconds(grading::Draw(random_, {.high = 4000, .usual = 100, .limits = {1000, 3000}}));
}

void Faults::Inject(Feature fault, Host& victim) {
  if (fault == Feature::kPartition) return Partition(victim);
  if (fault == Feature::kLostStore) return LoseStore(victim);
  if (fault == Feature::kLostSchedulerDisk) return LoseSchedulerDisk(victim);
  if (fault == Feature::kFullDisk) return FillDisk(victim);
  if (fault == Feature::kSlowThread) return SlowDownThreads(victim);
  cluster_.Log(Concat(NameOf(fault), " of ", victim.name()));
  if (fault == Feature::kOrderlyStop) return StopInOrder(victim);
  if (fault == Feature::kPause) {
    const bool is_server = std::ranges::count(clients_, &victim) == 0;
    const bool misses = is_server && !TrustsClock(cluster_, victim) && random_.OneIn(2);
    return Last(fault, &victim, PauseMachine(cluster_, victim, misses));
  }
  if (fault == Feature::kSlowDisk) {
    victim.disk().sync_time = milliseconds(random_.Between(100, 2000));
    return Last(fault, &victim, [&] {
      victim.disk().sync_time = cluster_.plan().sync_time;
      if (!cluster_.plan().Has(Feature::kPowerLoss) || !victim.is_up() || random_.OneIn(2)) return;
      cluster_.Log(victim.name() + " loses its power during its last slow sync");
      victim.Crash(sim::CrashKind::kPower);
      cluster_.Boot(victim);
    });
  }
  victim.Crash(fault == Feature::kCrash ? sim::CrashKind::kProcess : sim::CrashKind::kPower);
  Last(fault, &victim, [&] { cluster_.Boot(victim); });
}

void Faults::StopInOrder(Host& server) {
  // A server that is still starting may wait for others before it stops.
  if (!server.process().is_serving) return;
  server.process().SendStopSignal();
  victims_.insert(server.node());
  ++running_;
  Thread::Start(server.process(), "watchdog", [&server] {
    Thread::Sleep(Plan::kStopTimeMax);
    Found(server.name(), " has not stopped within ", Plan::kStopTimeMax.count(), " s");
  });
  server.on_exit = [this, &server, began = cluster_.Now()] {
    --running_;
    cluster_.Note(Feature::kOrderlyStop, began);
    Last(Feature::kOrderlyStop, &server, [&] { cluster_.Boot(server); });
  };
}

// Most races need an applier that lags behind, or a command that is slow.
void Faults::SlowDownThreads(Host& victim) {
  Process& process = victim.process();
  std::vector<std::string> names;
  for (const auto& [name, tasks] : process.tasks_run) names.push_back(name);
  names.resize(2 * names.size(), "apply");
  process.slow_threads = random_.OneIn(6) ? "commands" : names[random_.Uniform(names.size())];
  process.stall_max = milliseconds(grading::Draw(random_, {.low = 10, .high = 3000, .usual = 500}));
  cluster_.Log(Concat("slow thread ", process.slow_threads, " of ", victim.name()));
  Last(Feature::kSlowThread, &victim, [&process] { process.slow_threads.clear(); });
}

void Faults::Partition(const Host& victim) {
  if (is_partitioned_) return;
  // Some machines reach both sides.
  std::vector<std::vector<sim::NodeId>> sides(2);
  std::string names;
  std::vector<Host*> hosts = cluster_.servers();
  hosts.insert(hosts.end(), clients_.begin(), clients_.end());
  const auto is_server = [this](const Host* host) {
    return std::ranges::count(clients_, host) == 0;
  };
  for (const Host* host : hosts) {
    if (host != &victim && random_.OneIn(is_server(host) ? 8 : 2)) continue;
    const bool is_cut_off = host == &victim || random_.OneIn(5);
    sides[is_cut_off ? 1 : 0].push_back(host->node());
    names += Concat(is_cut_off ? " -" : " +", host->name());
  }
  if (!sides[0].empty() && !sides[1].empty()) Separate(sides, names);
}

void Faults::MaybeFailSave(const Exchange& exchange) {
  if (exchange.stage != Stage::kRequested || exchange.server == nullptr) return;
  if (cluster_.Now() >= end_ || cluster_.Now() < saves_.next || running_ > 1 || is_partitioned_)
    return;
  const Host& victim = cluster_.HostOf(*exchange.server);
  if (!ChangesRecords(exchange.path) || std::ranges::count(cluster_.schedulers(), &victim) == 0)
    return;
  if (!random_.OneIn(++saves_.counts[std::string(exchange.path)])) return;
  saves_.next = cluster_.Now() + milliseconds(random_.Between(4000, 10'000));
  std::vector<std::vector<sim::NodeId>> sides(2);
  for (const Host* host : cluster_.schedulers())
    sides[host == &victim ? 1 : 0].push_back(host->node());
  Separate(sides, Concat(" +the other schedulers -", victim.name(), ", before ", exchange.path));
}

void Faults::Separate(const std::vector<std::vector<sim::NodeId>>& sides,
                      const std::string& names) {
  is_partitioned_ = true;
  cluster_.Log("partition between + and -:" + names);
  cluster_.world().network().Partition(sides);
  Last(Feature::kPartition, nullptr, [this] {
    cluster_.world().network().RepairAll();
    is_partitioned_ = false;
  });
}

// Only one store is lost, because a region survives no more. The operator adds an empty one.
void Faults::LoseStore(Host& store) {
  if (std::ranges::count(cluster_.stores(), &store) == 0) return;
  // A region gives up a lagging copy on a full store. With a second loss, it would need a recovery.
  const auto is_full = [&store](Host* other) {
    return other != &store && other->disk().space().available < Plan::kReserveBytes;
  };
  if (std::ranges::any_of(cluster_.stores(), is_full)) return;
  std::erase(kinds_, Feature::kLostStore);
  cluster_.Log(Concat(store.name(), " is lost"));
  cluster_.LoseStore(store);
  Last(Feature::kLostStore, nullptr, [this] { cluster_.AddStore(); });
  // Its regions lack a copy until the scheduler gives up on it.
  cluster_.world().After(Plan::kStoreDownTime, [this, began = cluster_.Now()] {
    cluster_.Note(Feature::kLostStore, began);
  });
}

void Faults::LoseSchedulerDisk(Host& victim) {
  const std::vector<Host*>& all = cluster_.schedulers();
  Host* const member =
      std::ranges::count(all, &victim) > 0 ? &victim : all[random_.Uniform(all.size())];
  // Only one member can rejoin at a time (rejoin.h). Trust /readyz for that, as a supervisor does.
  const bool other_rejoins =
      erased_ != nullptr && erased_ != member && !erased_->process().is_ready;
  if (other_rejoins || !MayHit(*member)) return;
  erased_ = member;
  cluster_.Log(Concat(member->name(), " loses its disk"));
  member->Crash(sim::CrashKind::kPower);
  member->disk().Erase();
  Last(Feature::kLostSchedulerDisk, member, [this, member] { cluster_.Boot(*member); });
}

// Clients fill the disks only up to the reserve. Here, another program takes some or all of that.
void Faults::FillDisk(Host& server) {
  const std::filesystem::space_info space = server.disk().space();
  const uint64_t left = random_.OneIn(3) ? 0 : random_.Uniform(Plan::kReserveBytes);
  cluster_.Log(Concat("another program leaves ", left, " bytes on the disk of ", server.name()));
  server.disk().SetCapacity(space.capacity - space.available + left);
  Last(Feature::kFullDisk, &server,
       [&server, space] { server.disk().SetCapacity(space.capacity); });
}

void Faults::WatchDisks() {
  if (cluster_.HasFullDisk()) cluster_.Note(Feature::kFullDisk);
  cluster_.world().After(milliseconds(500), [this] { WatchDisks(); });
}

void Faults::Last(Feature fault, Host* victim, std::function<void()> repair) {
  ++running_;
  if (victim != nullptr) victims_.insert(victim->node());
  const milliseconds time(random_.Between(10, random_.OneIn(6) ? 10'000 : 3000));
  cluster_.world().After(std::min<Duration>(time, longest_), [=, this, began = cluster_.Now()] {
    cluster_.Log(
        Concat("end of ", NameOf(fault), victim == nullptr ? "" : " of " + victim->name()));
    cluster_.Note(fault, began);
    repair();
    --running_;
    if (victim != nullptr) victims_.erase(victim->node());
  });
}

bool Faults::MayHit(const Host& host) const {
  return host.is_up() && !host.has_returned() && !victims_.contains(host.node());
}

Host* Faults::AnyVictim(bool may_be_client) {
  std::vector<Host*> hosts = may_be_client && random_.OneIn(3) ? clients_ : cluster_.servers();
  std::erase_if(hosts, [this](const Host* host) { return !MayHit(*host); });
  return hosts.empty() ? nullptr : hosts[random_.Uniform(hosts.size())];
}

}  // namespace tinykv::simulation
