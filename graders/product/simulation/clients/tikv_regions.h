// TikvRegions sends the requests of TiKV's protocol to the leaders of regions, which it looks up
// with PD's calls.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <string>

#include "common/base/status.h"
#include "graders/product/simulation/cluster.h"
#include "stage3-multiraft/product/ranges/cluster_caller.h"

namespace tinykv::simulation {

class TikvRegions {
 public:
  struct Route {
    std::string end;  // the first key after the region, or ""
    kvrpcpb::Context context;
    std::string address;
  };

  explicit TikvRegions(Cluster& cluster) : caller_(cluster.OptionsOfClient()) {}

  absl::StatusOr<Route> Find(const std::string& key);

  // Makes one call. After an error, which may be a region error, the next route is a new one.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Send(const Route& route, const char* name, Request request) {
    *request.mutable_context() = route.context;
    Response response;
    absl::Status status = SendMessage(route, name, request, response);
    if (status.ok() && response.has_region_error())
      status = RegionErrorStatus(response.region_error());
    if (status.ok()) return response;
    Forget();
    return status;
  }

  // Sends a request to the region of `key` until that has answered, or the attempts are used up.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Ask(const std::string& key, const char* name, const Request& request) {
    for (int attempt = 1;; ++attempt) {
      const absl::StatusOr<Route> route = Find(key);
      auto response = route.ok() ? Send<Response>(*route, name, request) : route.status();
      if (response.ok() || attempt == kAttemptsMax) return response;
    }
  }

  static constexpr int kAttemptsMax = 8;

 private:
  absl::Status SendMessage(const Route& route, const char* name,
                           const google::protobuf::Message& request,
                           google::protobuf::Message& response);
  // Drops all routes, and pauses.
  void Forget();

  ranges::ClusterCaller caller_;
  std::map<std::string, Route> routes_;  // by their first keys
};

}  // namespace tinykv::simulation
