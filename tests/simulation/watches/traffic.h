// Traffic sees all calls of all programs. It takes batches apart, pairs each response with its
// request, and counts the successful calls of each method.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "tests/simulation/coverage.h"
#include "tests/simulation/system/network.h"

namespace tinykv::simulation {

// An Exchange is a request at one of its stages. A gRPC error is no response.
struct Exchange {
  Stage stage;
  std::string_view path;  // A call in a batch has the path of the same call without a batch.
  Process& client;
  Process* server;  // It may be null at the stage kRequested.
  Duration began;   // the time of the request
  Duration now;
  std::string_view request;
  std::string_view response;  // empty at the stage kRequested

  // Returns whether the server has just answered, and without a region error.
  bool has_succeeded() const;
};

template <typename Message>
Message Parsed(std::string_view bytes) {
  Message message;
  message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  return message;
}

class Traffic {
 public:
  using Watcher = std::function<void(const Exchange&)>;

  // The arguments must outlive this object.
  Traffic(Network& network, Coverage& coverage);

  // Shows all later exchanges to `watcher`, which must neither block nor call this method. The
  // streams of Raft messages and of the reports of regions have no exchanges.
  void Watch(Watcher watcher) { watchers_.push_back(std::move(watcher)); }

 private:
  struct Request {
    std::string path;
    Duration began;
    std::string bytes;
  };

  void OnMessage(Call& call, Stage stage, uint64_t number, const std::string& message);
  void OnOurBatch(Call& call, Stage stage, const std::string& message);
  void OnTikvBatch(Call& call, Stage stage, const std::string& message);
  // `id` tells the requests of a call apart. `path` matters only at the stage kRequested.
  void Show(Call& call, Stage stage, uint64_t id, std::string_view path, std::string_view message);
  void Count(std::string_view path);

  Network& network_;
  Coverage& coverage_;
  std::vector<Watcher> watchers_;
  absl::flat_hash_map<std::string, uint64_t*> counts_;                    // by path
  absl::node_hash_map<std::pair<uint64_t, uint64_t>, Request> requests_;  // by call and id
};

}  // namespace tinykv::simulation
