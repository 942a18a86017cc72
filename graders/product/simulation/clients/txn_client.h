// TxnClient runs one transaction at a time, in either protocol. All calls block.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/client/raw_client.h"
#include "graders/product/simulation/cluster.h"

namespace tinykv::simulation {

class TxnClient {
 public:
  using Value = std::optional<std::string>;
  using Writes = std::map<std::string, Value>;  // nullopt deletes the key

  virtual ~TxnClient() = default;

  // Returns the start timestamp.
  virtual absl::StatusOr<uint64_t> Begin() = 0;
  virtual absl::StatusOr<Value> Get(const std::string& key) = 0;
  virtual absl::StatusOr<std::vector<KeyValue>> Scan(const std::string& start,
                                                     const std::string& end) = 0;
  // Errors: one for which IsDeadlock() is true; those of Get().
  virtual absl::StatusOr<Value> GetForUpdate(const std::string& key) = 0;
  // Returns the commit timestamp. MayHaveCommitted() says whether an error is final.
  virtual absl::StatusOr<uint64_t> Commit(const Writes& writes) = 0;
  // Releases the locks of a transaction that is not committed.
  virtual void End() = 0;
};

// Returns a client that behaves as one of TiKV's clients does with its longest timeouts.
std::unique_ptr<TxnClient> OpenTikvClient(Cluster& cluster);

// Commits `writes` as client-go does with async commit, and leaves locks that live for an hour.
absl::Status AbandonAsyncCommit(Cluster& cluster, const TxnClient::Writes& writes);

}  // namespace tinykv::simulation
