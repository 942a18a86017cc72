// Faults injects the faults of a plan into a cluster, at random times. Each fault ends by itself.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "graders/product/simulation/cluster.h"

namespace tinykv::simulation {

class Faults {
 public:
  // Injects faults from now on, until the time `end`. `cluster` must outlive this object.
  Faults(Cluster& cluster, Duration end);

  // Lets the faults hit a client, too, until its program returns.
  void Expose(Host& client) { clients_.push_back(&client); }

  bool are_over() const { return cluster_.Now() >= end_ && running_ == 0; }

 private:
  void InjectNext();
  void Inject(Feature fault, Host& victim);
  void StopInOrder(Host& server);
  void Partition();
  void LoseStore(Host& store);
  void FillDisk(Host& server);
  void WatchDisks();

  // Begins a fault, and calls `repair` after a random time. `victim` has no other fault meanwhile.
  void Last(Feature fault, Host* victim, std::function<void()> repair);
  // Returns a running program without a fault, or null.
  Host* AnyVictim(bool may_be_client);

  Cluster& cluster_;
  const Duration end_;
  Random random_ = cluster_.random().Fork();
  std::vector<Feature> kinds_;
  std::vector<Host*> clients_;
  std::set<sim::NodeId> victims_;
  int running_ = 0;
  bool is_partitioned_ = false;
};

}  // namespace tinykv::simulation
