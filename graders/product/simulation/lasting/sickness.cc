#include "graders/product/simulation/lasting/sickness.h"

#include <algorithm>

#include "graders/product/simulation/clients/shift.h"
#include "graders/task/weighted.h"

namespace tinykv::simulation {
namespace {

bool IsOnlyScheduler(const Cluster& cluster, const Host& host) {
  return cluster.schedulers().size() == 1 && IsScheduler(cluster, host);
}

// Cuts the links from the victim to `others`, those in the other direction, or both.
Sickness CutLinks(Cluster& cluster, Host& victim, std::vector<Host*> others) {
  std::erase(others, &victim);
  enum Direction { kOutgoing, kIncoming, kBoth };
  const Direction direction = grading::DrawWeighted<Direction>(
      cluster.random(), {{kOutgoing, 1}, {kIncoming, 1}, {kBoth, 2}});
  Sickness result = {.sick = {&victim}, .cause = "cut_off"};
  auto& blocked = cluster.network().blocked;
  size_t of_other_kind = 0;
  for (Host* other : others) {
    const bool is_same_kind = IsScheduler(cluster, *other) == IsScheduler(cluster, victim);
    // A scheduler seldom connects to a store, so that direction alone would change nothing.
    const Direction cut = is_same_kind ? direction : kBoth;
    if (cut != kIncoming) blocked.emplace(victim.node(), other->node());
    if (cut != kOutgoing) blocked.emplace(other->node(), victim.node());
    const char* word = cut == kOutgoing ? " to " : cut == kIncoming ? " from " : " with ";
    result.text += Concat(word, other->name());
    of_other_kind += !is_same_kind;
  }
  if (others.size() == 1) result.sick.push_back(others.front());
  const size_t needed = IsScheduler(cluster, victim) ? 1 : cluster.schedulers().size();
  result.stops_service = IsOnlyScheduler(cluster, victim) && others.size() > 1;
  result.hits_all_alike = result.stops_service;
  const bool reaches_its_kind = of_other_kind == others.size();
  result.must_resign =
      reaches_its_kind && of_other_kind >= needed && !IsOnlyScheduler(cluster, victim);
  result.may_cost_copies = !IsScheduler(cluster, victim) && of_other_kind > 0 && !reaches_its_kind;
  // A store needs a scheduler, and one of several schedulers must hear another one.
  result.ends_readiness =
      !IsOnlyScheduler(cluster, victim) &&
      std::ranges::all_of(cluster.schedulers(), [&](const Host* member) {
        return member == &victim || blocked.contains({member->node(), victim.node()});
      });
  result.heal = [&blocked] { blocked.clear(); };
  return result;
}

Sickness CutOff(Cluster& cluster, Host& victim) {
  if (IsOnlyScheduler(cluster, victim)) return CutLinks(cluster, victim, cluster.stores());
  enum Cut { kFromStores, kFromSchedulers, kFromAll };
  const Cut cut = grading::DrawWeighted<Cut>(
      cluster.random(), {{kFromStores, 1}, {kFromSchedulers, 1}, {kFromAll, 1}});
  if (cut == kFromAll) return CutLinks(cluster, victim, cluster.servers());
  return CutLinks(cluster, victim, cut == kFromStores ? cluster.stores() : cluster.schedulers());
}

Sickness SlowDownAllDisks(Cluster& cluster) {
  const std::vector<Host*> all = cluster.servers();
  const uint64_t sync_ms = cluster.random().Between(100, 300);
  for (Host* server : all) server->disk().sync_time = std::chrono::milliseconds(sync_ms);
  return {.text = Concat(" and all others: ", sync_ms, " ms"),
          .hits_all_alike = true,
          .heal = [&cluster, all] {
            for (Host* server : all) server->disk().sync_time = cluster.plan().sync_time;
          }};
}

// The servers wake up one after the other, as virtual machines do.
Sickness PauseMany(Cluster& cluster) {
  Random& random = cluster.random();
  const std::vector<Host*> all_of_kind = random.OneIn(4) ? cluster.stores() : cluster.schedulers();
  const bool hits_all = !random.OneIn(3);
  Sickness result = {.shows_life = false, .stops_service = true};
  for (Host* server : cluster.servers()) {
    if (!hits_all && std::ranges::count(all_of_kind, server) == 0 && random.OneIn(2)) continue;
    result.sick.push_back(server);
    result.text += " +" + server->name();
    RunInWorld(cluster, [&] { cluster.world().Pause(server->node()); });
  }
  if (random.OneIn(2)) random.Shuffle(result.sick);
  result.heal = [&cluster, paused = result.sick] {
    for (const Host* server : paused) {
      RunInWorld(cluster, [&] { cluster.world().Resume(server->node()); });
      Rest(cluster, std::chrono::seconds(2));
    }
  };
  return result;
}

Sickness Relocate(Cluster& cluster, Host& victim) {
  StopAndWait(victim);
  // The stores would have no way to find their only scheduler at another address.
  if (!IsOnlyScheduler(cluster, victim)) victim.ChangeAddress();
  RunInWorld(cluster, [&] { victim.Start(); });
  return {.text = ": " + victim.address()};
}

// The server keeps running with these faults.
Sickness Weaken(Cluster& cluster, LastingFault kind, Host& victim) {
  Random& random = cluster.random();
  Disk& disk = victim.disk();
  const std::filesystem::space_info space = disk.space();
  Sickness result = {.cause = "slow_disk", .must_resign = true};
  if (kind == LastingFault::kSlowDisk) {
    const uint64_t sync_ms = random.Between(300, random.OneIn(2) ? 600 : 2000);
    disk.sync_time = std::chrono::milliseconds(sync_ms);
    result.text = Concat(": ", sync_ms, " ms");
    if (IsOnlyScheduler(cluster, victim) && sync_ms <= 1000)
      result.cause = "";  // No other disk compares.
  } else if (kind == LastingFault::kHungDisk) {
    disk.hangs = true;
    result.ends_readiness = true;
    result.must_resign = false;
  } else if (kind == LastingFault::kFullDisk) {
    const uint64_t left =
        random.OneIn(4) ? 0 : random.Uniform(Plan::kReserveBytes >> random.Between(1, 5));
    disk.SetCapacity(space.capacity - space.available + left);
    result.text = Concat(": ", left, " bytes are left");
    result.cause = "full_disk";
  } else {
    victim.process().lacks_descriptors = true;
    result.cause = "no_descriptors";
    result.ends_readiness = true;
  }
  result.heal = [&cluster, &victim, space] {
    victim.disk().sync_time = cluster.plan().sync_time;
    victim.disk().hangs = false;
    victim.disk().SetCapacity(space.capacity);
    victim.process().lacks_descriptors = false;
  };
  return result;
}

// The server falls silent with these faults. One with a read-only disk ends at its next write.
Sickness Silence(Cluster& cluster, LastingFault kind, Host& victim) {
  RunInWorld(cluster, [&] {
    if (kind == LastingFault::kPause) cluster.world().Pause(victim.node());
    if (kind == LastingFault::kAbsence) victim.Crash(sim::CrashKind::kPower);
    victim.disk().is_read_only = kind == LastingFault::kReadOnlyDisk;
  });
  const auto repair = [&cluster, kind, &victim] {
    if (kind == LastingFault::kPause) return cluster.world().Resume(victim.node());
    if (victim.is_up()) victim.Crash(sim::CrashKind::kProcess);
    victim.disk().is_read_only = false;
    victim.Start();
  };
  return {.cause = "silent", .shows_life = false, .heal = [&cluster, repair] {
            RunInWorld(cluster, repair);
          }};
}

}  // namespace

Sickness MakeSick(Cluster& cluster, LastingFault kind, Host& victim) {
  if (kind == LastingFault::kCutLink) {
    std::vector<Host*> others = cluster.servers();
    std::erase(others, &victim);
    return CutLinks(cluster, victim, {others[cluster.random().Uniform(others.size())]});
  }
  if (kind == LastingFault::kCutOff) return CutOff(cluster, victim);
  if (kind == LastingFault::kAllDisksSlow) return SlowDownAllDisks(cluster);
  if (kind == LastingFault::kPauseOfMany) return PauseMany(cluster);
  if (kind == LastingFault::kNewAddress) return Relocate(cluster, victim);
  const bool silences = kind == LastingFault::kPause || kind == LastingFault::kAbsence ||
                        kind == LastingFault::kReadOnlyDisk;
  Sickness result = silences ? Silence(cluster, kind, victim) : Weaken(cluster, kind, victim);
  result.sick = {&victim};
  result.may_cost_copies = !IsScheduler(cluster, victim);
  if (IsOnlyScheduler(cluster, victim)) {
    result.stops_service = true;
    result.must_resign = false;
    result.hits_all_alike = silences;
  }
  return result;
}

bool IsScheduler(const Cluster& cluster, const Host& host) {
  return std::ranges::count(cluster.schedulers(), &host) > 0;
}

void RunInWorld(Cluster& cluster, const std::function<void()>& event) {
  cluster.world().After({}, event);
  Thread::Sleep(std::chrono::milliseconds(1));
}

void StopAndWait(Host& server) {
  server.process().SendStopSignal();
  if (!Thread::Await([&] { return !server.is_up(); }, Plan::kStopTimeMax)) {
    Found(server.name(), " has not stopped within ", Plan::kStopTimeMax.count(), " s");
  }
}

}  // namespace tinykv::simulation
