// TikvRegions sends the requests of TiKV's protocol to the leaders of regions, which it looks up
// with PD's calls. Some of them go through BatchCommands.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "database/client/cluster_caller.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

class TikvRegions {
 public:
  using Message = google::protobuf::Message;

  struct Route {
    std::string start;
    std::string end;  // the first key after the region, or ""
    kvrpcpb::Context context;
    std::string address;

    // Returns the end of the part of a range that lies in the region. REQUIRES: !range_end.empty().
    std::string Clip(const std::string& range_end) const {
      return end.empty() || range_end < end ? range_end : end;
    }
  };

  explicit TikvRegions(Cluster& cluster) : cluster_(cluster), caller_(cluster.OptionsOfClient()) {}

  absl::StatusOr<Route> Find(const std::string& key);

  // Makes one call. `name` is that of a call of TiKV, or a whole path. After an error, which may be
  // a region error, the next route is a new one.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Send(const Route& route, const std::string& name, Request request) {
    request.mutable_context()->MergeFrom(route.context);
    Response response;
    TKV_RETURN_IF_ERROR(SendMessage(route, name, request, response));
    return response;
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

  // Sends an earlier write of a transaction again, as if a first attempt had been on its way for a
  // long time. This must do no harm.
  void RepeatOldWrite();

  static constexpr int kAttemptsMax = 8;

 private:
  struct OldWrite {
    std::string key;
    std::string name;
    std::unique_ptr<Message> request;
    std::unique_ptr<Message> response;
  };

  absl::Status SendMessage(const Route& route, const std::string& name, const Message& request,
                           Message& response);
  absl::Status Call(const Route& route, const std::string& name, const Message& request,
                    Message& response);
  // Drops all routes, and pauses.
  void Forget();

  Cluster& cluster_;
  ranges::ClusterCaller caller_;
  std::map<std::string, Route> routes_;  // by their first keys
  std::vector<OldWrite> old_writes_;
};

}  // namespace tinykv::simulation
