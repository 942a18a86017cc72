// Probes are clients that each increment a counter in another part of the keys. Unless an outage
// is expected, each increment must succeed within 15 s, whatever the deadline of its client is. Its
// timestamp must be within a minute of the true time.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

class Probes {
 public:
  static constexpr std::array kKeys = {"a/probe", "h/probe", "p/probe", "z/probe"};

  // Starts the clients. This object must live as long as the world of `cluster` runs.
  explicit Probes(Cluster& cluster);

  // Ends the simulation if a client has waited for too long. Otherwise returns the longest wait.
  // Call this often. The time in which an outage is expected does not count.
  Duration Check(bool expects_outage, Duration grace);
  // Returns when the oldest unfinished increment began, or the present time if there is none.
  Duration OldestBegin() const;

  const std::vector<Host*>& hosts() const { return hosts_; }

  bool writes_large_values = false;  // Half of the clients then write several kB.

 private:
  void Work(const std::string& key, size_t large_bytes);
  // `timestamp` belongs to the unfinished increment of `key`.
  void CheckDate(const std::string& key, uint64_t timestamp) const;

  Cluster& cluster_;
  std::vector<Host*> hosts_;
  std::map<std::string, Duration> waiting_since_;  // by key
  Duration outage_end_ = {};
};

}  // namespace tinykv::simulation
