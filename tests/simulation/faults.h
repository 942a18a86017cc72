// Faults injects the faults of a plan into a cluster. Each fault ends by itself. Some begin at
// random times. Others are aimed: they hit a program right after a message or an event of any kind,
// and rare kinds as often as frequent ones.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "graders/task/values.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

class Faults {
 public:
  // Injects faults from now on, until the time `end`. `cluster` must outlive this object.
  Faults(Cluster& cluster, Duration end);

  // Lets the faults hit a client, too, until its program returns.
  void Expose(Host& client) { clients_.push_back(&client); }

  // Injects faults again, until the time `end`. None of them lasts longer than `longest`.
  void Resume(Duration end, Duration longest);

  bool are_over() const { return cluster_.Now() >= end_ && running_ == 0; }

 private:
  // Aim has the state of the faults that follow messages, events, or requests for a save.
  struct Aim {
    uint64_t rarity = 1;                          // It divides the probability of a fault.
    Duration next = {};                           // No fault begins earlier.
    std::map<std::string, uint64_t> counts = {};  // by kind
  };

  void InjectNext();
  // May hit `process`, because it has just sent, got or done something of this kind.
  void MaybeHit(Aim& aim, const std::string& kind, Process& process);
  // Returns how long a call waits in its server. May also break its connection.
  Duration Disturb(Call& call);
  void Inject(Feature fault, Host& victim);
  void StopInOrder(Host& server);
  void SlowDownThreads(Host& victim);
  // Cuts `victim` off from most others, and often some other machines with it.
  void Partition(const Host& victim);
  // May cut a scheduler off from the other ones just before it saves a change. Its clients still
  // reach it, so they get the answer to a save that fails.
  void MaybeFailSave(const Exchange& exchange);
  // `names` describes the two sides for the log.
  void Separate(const std::vector<std::vector<sim::NodeId>>& sides, const std::string& names);
  void LoseStore(Host& store);
  // Erases the disk of `victim` if it is a scheduler, or else that of any scheduler.
  void LoseSchedulerDisk(Host& victim);
  void FillDisk(Host& server);
  void WatchDisks();

  // Begins a fault, and calls `repair` after a random time. `victim` has no other fault meanwhile.
  void Last(Feature fault, Host* victim, std::function<void()> repair);
  bool MayHit(const Host& host) const;
  // Returns a running program without a fault, or null.
  Host* AnyVictim(bool may_be_client);

  Cluster& cluster_;
  Duration end_;
  Duration longest_ = Duration::max();
  Random random_ = cluster_.random().Fork();
  std::vector<Feature> kinds_;
  std::vector<Host*> clients_;
  std::set<sim::NodeId> victims_;
  Aim messages_ = {.rarity = 12};
  Aim events_ = {.rarity = 3};
  Aim saves_ = {};
  std::map<std::string, grading::CallFaults> late_calls_;  // by path
  Host* erased_ = nullptr;  // This scheduler has lost its disk last. It is null at first.
  int running_ = 0;
  bool is_partitioned_ = false;
};

}  // namespace tinykv::simulation
