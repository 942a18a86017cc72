// RawLoad writes new keys to a RealCluster, and checks that no acknowledged one is ever missing.
//
// Thread-safety: each client may use it from its own thread.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "common/client/raw_client.h"
#include "graders/process/real_cluster.h"

namespace tinykv::grading {

class RawLoad {
 public:
  // `cluster` must outlive the load.
  explicit RawLoad(RealCluster& cluster) : cluster_(cluster) {}

  // Starts the clients. The keys begin with the letters a to z.
  Result Start(uint64_t seed);
  // Stops the clients, and reads all keys that they have written.
  Result Finish();

 private:
  struct Client {
    std::unique_ptr<RawClient> connection;
    std::vector<std::string> acknowledged;
    uint64_t attempts = 0;
  };

  // Sets `has_answered` unless the cluster was unavailable.
  static Result Read(Client& client, const std::string& key, bool& has_answered);

  RealCluster& cluster_;
  std::array<Client, RealCluster::kClients> clients_;
};

}  // namespace tinykv::grading
