// ClusterBinding is the id of the one cluster that a client talks to: the first that answers it.
//
// All clusters number their stores and regions alike, and a server may get the former address of
// another cluster's server. So each request names the cluster, and UnaryCall::Parse() refuses it in
// any other. The answers that name stores and schedulers are checked here.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/base/status.h"
#include "common/client/client_options.h"
#include "common/storage/region_error.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

class ClusterBinding {
 public:
  // Returns the id, or 0 if no server has told it yet.
  uint64_t id() const { return id_.load(std::memory_order_relaxed); }

  // Checks the id in the answer from `address`, which is 0 if the server knows none. The first
  // other one becomes that of the client. Errors: that of ForeignCluster().
  absl::Status Admit(const std::string& address, uint64_t told) {
    const uint64_t number = told & kClusterNumberBits;
    uint64_t own = 0;
    if (number == 0 || id_.compare_exchange_strong(own, number) || own == number) {
      return absl::OkStatus();
    }
    return Annotate(ForeignCluster({.meant = own, .actual = number}), address);
  }

  // Names the cluster in a request, or else asks the store for it.
  void Name(kvrpcpb::Context& context) const {
    context.set_cluster_id(id());
    context.set_asks_for_cluster(context.cluster_id() == 0);
  }

 private:
  std::atomic<uint64_t> id_ = 0;
};

// Returns options whose copies all belong to one cluster.
inline ClientOptions WithBinding(ClientOptions options) {
  if (options.cluster == nullptr) options.cluster = std::make_shared<ClusterBinding>();
  return options;
}

}  // namespace tinykv
