#include "tests/simulation/lasting/sickness.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "graders/task/weighted.h"
#include "tests/simulation/clients/shift.h"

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

// Returns the little that is known about a fault whose effects depend on the product.
Sickness WithUnknownEffects(const Cluster& cluster, Host& victim) {
  const bool is_needed = IsOnlyScheduler(cluster, victim);
  return {.sick = {&victim},
          .shows_life = !is_needed,
          .stops_service = is_needed,
          .may_cost_copies = !IsScheduler(cluster, victim),
          .is_judged_by_effects = true};
}

Sickness StallActor(Cluster& cluster, Host& victim) {
  Process& process = victim.process();
  // The square root keeps the busiest executor from taking nearly all draws.
  const bool prefers_busy = cluster.random().OneIn(2);
  std::vector<const std::string*> lots;
  for (const auto& [name, tasks] : process.tasks_run)
    lots.insert(lots.end(), prefers_busy ? static_cast<size_t>(std::sqrt(tasks)) : 1, &name);
  process.stalled_executor = *lots[cluster.random().Uniform(lots.size())];
  Sickness result = WithUnknownEffects(cluster, victim);
  result.text = ": " + process.stalled_executor;
  if (process.stalled_executor == "engine" || process.stalled_executor == "snapshot")
    result.grace = kGraceOfLongWork;
  result.heal = [&process] { process.stalled_executor.clear(); };
  return result;
}

// Draws the links of the victim that lose messages, and adds them to `loss`.
Sickness DrawLossyLinks(Cluster& cluster, Host& victim, const std::vector<Host*>& clients,
                        Network::Loss& loss) {
  Random& random = cluster.random();
  Sickness result = WithUnknownEffects(cluster, victim);
  const bool has_one_link = random.OneIn(2);
  std::vector<Host*> others = cluster.servers();
  // Most messages go to servers of the same kind.
  if (has_one_link && !IsOnlyScheduler(cluster, victim) && random.OneIn(2))
    others = IsScheduler(cluster, victim) ? cluster.schedulers() : cluster.stores();
  std::erase(others, &victim);
  std::string names = "all servers";
  if (has_one_link) {
    others = {others[random.Uniform(others.size())]};
    names = others.front()->name();
    result.sick.push_back(others.front());
    result.may_cost_copies = result.may_cost_copies || !IsScheduler(cluster, *others.front());
  } else if (random.OneIn(5)) {
    others.insert(others.end(), clients.begin(), clients.end());
    names += " and clients";
    result.hits_clients = result.stops_service = true;
  }
  const bool hits_outgoing = !random.OneIn(3);
  const bool hits_incoming = !hits_outgoing || random.OneIn(2);
  for (const Host* other : others) {
    if (hits_outgoing) loss.hits[{victim.node(), other->node()}] = 0;
    if (hits_incoming) loss.hits[{other->node(), victim.node()}] = 0;
  }
  result.text = Concat(!hits_incoming ? " to " : !hits_outgoing ? " from " : " with ", names);
  result.heal = [&cluster] { RunInWorld(cluster, [&] { cluster.network().EndLoss(); }); };
  return result;
}

Sickness LoseBySize(Cluster& cluster, Host& victim, const std::vector<Host*>& clients) {
  Network::Loss& loss = cluster.network().loss;
  Sickness result = DrawLossyLinks(cluster, victim, clients, loss);
  loss.bytes_max = cluster.random().OneIn(2) ? 1400 : cluster.random().Between(1400, 4000);
  result.text += Concat(": above ", loss.bytes_max, " bytes");
  return result;
}

Sickness LoseByKind(Cluster& cluster, Host& victim, const std::vector<Host*>& clients) {
  constexpr int kDrawsMax = 100;  // Some links are idle.
  Network& network = cluster.network();
  // The many methods would otherwise take most draws. But some servers send no Raft messages.
  const bool wants_raft = cluster.random().OneIn(2);
  for (int draws = 0; draws < kDrawsMax; ++draws) {
    Network::Loss loss;
    Sickness result = DrawLossyLinks(cluster, victim, clients, loss);
    std::set<std::string> kinds;
    for (const auto& [link, seen] : network.kinds_seen.value()) {
      const auto is_end = [ends = link](const Host* host) {
        return host->node() == ends.first || host->node() == ends.second;
      };
      // No progress is expected if clients are hit, so then the kind should be one of theirs.
      if (result.hits_clients && std::ranges::none_of(clients, is_end)) continue;
      if (loss.hits.contains(link)) kinds.insert(seen.begin(), seen.end());
    }
    if (wants_raft && draws < kDrawsMax / 2)
      std::erase_if(kinds, [](const auto& kind) { return kind.starts_with('/'); });
    if (kinds.empty()) continue;
    loss.kind = std::vector(kinds.begin(), kinds.end())[cluster.random().Uniform(kinds.size())];
    network.loss = loss;
    result.text += ": " + loss.kind;
    return result;
  }
  Found(victim.name(), " exchanges no messages");
}

Sickness SetWrongDate(Cluster& cluster, Host& victim) {
  const auto restart = [&cluster, &victim](std::chrono::hours error) {
    StopAndWait(victim);
    victim.date_error = error;
    RunInWorld(cluster, [&] { victim.Start(); });
  };
  const std::chrono::hours error(cluster.random().Between(1, 12));
  const bool is_ahead = !cluster.random().OneIn(3);
  restart(is_ahead ? error : -error);
  return {.text = Concat(": ", error.count(), is_ahead ? " h ahead" : " h behind"),
          .sick = {&victim},
          .may_cost_copies = !IsScheduler(cluster, victim),
          .heal = [restart] { restart({}); }};
}

// The cluster must heal this fault by itself.
Sickness LoseDisk(Cluster& cluster, Host& victim) {
  RunInWorld(cluster, [&] {
    victim.Crash(sim::CrashKind::kPower);
    victim.disk().Erase();
    victim.Start();
  });
  return {.sick = {&victim}, .may_cost_copies = true};
}

}  // namespace

Sickness MakeSick(Cluster& cluster, LastingFault kind, Host& victim,
                  const std::vector<Host*>& clients) {
  if (kind == LastingFault::kStalledActor) return StallActor(cluster, victim);
  if (kind == LastingFault::kLostSize) return LoseBySize(cluster, victim, clients);
  if (kind == LastingFault::kLostKind) return LoseByKind(cluster, victim, clients);
  if (kind == LastingFault::kWrongDate) return SetWrongDate(cluster, victim);
  if (kind == LastingFault::kLostDisk) return LoseDisk(cluster, victim);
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
