// Mirror keeps a copy of a range of keys, as the manual tells the consumers of a change stream: it
// scans a snapshot, watches from there, and begins again if the history has a break. From time to
// time it compares the copy with the cluster.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/simulation/clients/shift.h"

namespace tinykv::simulation {

class Mirror {
 public:
  // Starts the client. The arguments must outlive the mirror.
  Mirror(Cluster& cluster, Faults& faults);

  // Waits until the copy is up to date and was compared, and stops the client.
  void End();

 private:
  void Work();
  absl::Status Step(Database& database);

  Cluster& cluster_;
  const std::string start_;
  const std::string end_;
  Host& host_;
  bool is_over_ = false;
  absl::Status last_error_;
  uint64_t timestamp_ = 0;  // of the copy; 0 without one
  std::map<std::string, std::string> copy_;
};

}  // namespace tinykv::simulation
