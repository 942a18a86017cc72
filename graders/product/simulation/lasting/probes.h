// Probes are clients that each increment a counter in another part of the keys. Unless an outage
// is expected, each increment must succeed within 15 s, whatever the deadline of its client is.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <map>
#include <string>

#include "graders/product/simulation/cluster.h"

namespace tinykv::simulation {

class Probes {
 public:
  static constexpr std::array kKeys = {"a/probe", "h/probe", "p/probe", "z/probe"};

  // Starts the clients. This object must live as long as the world of `cluster` runs.
  explicit Probes(Cluster& cluster);

  // Ends the simulation if a client has waited for too long. Otherwise returns the longest wait.
  // Call this often. The time in which an outage is expected does not count.
  Duration Check(bool expects_outage, const std::string& situation);

 private:
  void Work(const std::string& key);

  Cluster& cluster_;
  std::map<std::string, Duration> waiting_since_;  // by key
};

}  // namespace tinykv::simulation
