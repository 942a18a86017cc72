#include "graders/product/simulation/faults.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tinykv::simulation {
namespace {

using std::chrono::milliseconds;

// A server has this time for an orderly stop. It is twice the default of shutdown_patience.
constexpr Duration kStopTimeMax = std::chrono::seconds(20);

}  // namespace

Faults::Faults(Cluster& cluster, Duration end) : cluster_(cluster), end_(end) {
  using enum Feature;
  for (const Feature fault :
       {kCrash, kPowerLoss, kOrderlyStop, kPause, kPartition, kSlowDisk, kFullDisk, kLostStore}) {
    if (cluster.plan().Has(fault)) kinds_.push_back(fault);
  }
  InjectNext();
  if (cluster.plan().Has(kFullDisk)) WatchDisks();
}

void Faults::InjectNext() {
  cluster_.world().After(milliseconds(random_.Between(100, 5000)), [this] {
    if (cluster_.Now() >= end_ || kinds_.empty()) return;
    const Feature fault = kinds_[random_.Uniform(kinds_.size())];
    const bool hits_clients =
        fault == Feature::kCrash || fault == Feature::kPowerLoss || fault == Feature::kPause;
    if (Host* victim = AnyVictim(hits_clients)) Inject(fault, *victim);
    InjectNext();
  });
}

void Faults::Inject(Feature fault, Host& victim) {
  sim::World& world = cluster_.world();
  if (fault == Feature::kPartition) return Partition();
  if (fault == Feature::kLostStore) return LoseStore(victim);
  if (fault == Feature::kFullDisk) return FillDisk(victim);
  cluster_.Log(Concat(NameOf(fault), " of ", victim.name()));
  if (fault == Feature::kOrderlyStop) return StopInOrder(victim);
  if (fault == Feature::kPause) {
    world.Pause(victim.node());
    return Last(fault, &victim, [&] { world.Resume(victim.node()); });
  }
  if (fault == Feature::kSlowDisk) {
    victim.disk().sync_time = milliseconds(random_.Between(100, 2000));
    return Last(fault, &victim, [&] { victim.disk().sync_time = cluster_.plan().sync_time; });
  }
  victim.Crash(fault == Feature::kCrash ? sim::CrashKind::kProcess : sim::CrashKind::kPower);
  Last(fault, &victim, [&] { victim.Start(); });
}

void Faults::StopInOrder(Host& server) {
  // A server that is still starting may wait for others before it stops.
  if (!server.process().is_serving) return;
  server.process().SendStopSignal();
  victims_.insert(server.node());
  ++running_;
  Thread::Start(server.process(), "watchdog", [&server] {
    Thread::Sleep(kStopTimeMax);
    Found(server.name(), " has not stopped within ", kStopTimeMax / std::chrono::seconds(1), " s");
  });
  server.on_exit = [this, &server, began = cluster_.Now()] {
    --running_;
    cluster_.Note(Feature::kOrderlyStop, began);
    Last(Feature::kOrderlyStop, &server, [&] { server.Start(); });
  };
}

void Faults::Partition() {
  if (is_partitioned_) return;
  // Some machines reach both sides.
  std::vector<std::vector<sim::NodeId>> sides(2);
  std::string names;
  std::vector<Host*> hosts = cluster_.servers();
  hosts.insert(hosts.end(), clients_.begin(), clients_.end());
  for (const Host* host : hosts) {
    if (random_.OneIn(5)) continue;
    const bool is_cut_off = random_.OneIn(3);
    sides[is_cut_off ? 1 : 0].push_back(host->node());
    names += Concat(is_cut_off ? " -" : " +", host->name());
  }
  if (sides[0].empty() || sides[1].empty()) return;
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
  std::erase(kinds_, Feature::kLostStore);
  cluster_.Log(Concat(store.name(), " is lost"));
  cluster_.LoseStore(store);
  Last(Feature::kLostStore, nullptr, [this] { cluster_.AddStore(); });
  // Its regions lack a copy until the scheduler gives up on it.
  cluster_.world().After(Plan::kStoreDownTime, [this, began = cluster_.Now()] {
    cluster_.Note(Feature::kLostStore, began);
  });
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
  const milliseconds time(random_.Between(10, random_.OneIn(3) ? 10'000 : 2000));
  cluster_.world().After(time, [=, this, began = cluster_.Now()] {
    cluster_.Log(
        Concat("end of ", NameOf(fault), victim == nullptr ? "" : " of " + victim->name()));
    cluster_.Note(fault, began);
    repair();
    --running_;
    if (victim != nullptr) victims_.erase(victim->node());
  });
}

Host* Faults::AnyVictim(bool may_be_client) {
  std::vector<Host*> hosts = may_be_client && random_.OneIn(3) ? clients_ : cluster_.servers();
  std::erase_if(hosts, [this](const Host* host) {
    return !host->is_up() || host->has_returned() || victims_.contains(host->node());
  });
  return hosts.empty() ? nullptr : hosts[random_.Uniform(hosts.size())];
}

}  // namespace tinykv::simulation
