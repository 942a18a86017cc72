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
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

using Pairs = std::map<std::string, std::string>;

class TxnClient {
 public:
  using Value = std::optional<std::string>;
  using Writes = std::map<std::string, Value>;  // nullopt deletes the key
  struct Range {
    std::string start;
    std::string end;  // not empty
    uint64_t limit = UINT64_MAX;
    bool is_reverse = false;
  };

  virtual ~TxnClient() = default;

  // Returns the start timestamp.
  virtual absl::StatusOr<uint64_t> Begin() = 0;
  // Returns whether Begin() has drawn this level.
  virtual bool is_serializable() const { return false; }
  // Begins a transaction that only reads, and needs no End().
  virtual void BeginAt(uint64_t timestamp) = 0;
  virtual absl::StatusOr<Value> Get(const std::string& key) = 0;
  // Returns the keys that exist.
  virtual absl::StatusOr<Pairs> GetMany(std::vector<std::string> keys) = 0;
  virtual absl::StatusOr<std::vector<KeyValue>> Scan(Range range) = 0;
  // Errors: one for which IsDeadlock() is true; those of Get().
  virtual absl::StatusOr<Value> GetForUpdate(const std::string& key) = 0;
  // Returns the keys that exist. `read` may be empty. Only the library has this call.
  virtual absl::StatusOr<Pairs> ReadAndLock(const std::vector<std::string>& /*read*/,
                                            const std::vector<std::string>& /*locked*/) {
    Found("this client cannot lock several keys at once");
  }
  // Returns the commit timestamp. MayHaveCommitted() says whether an error is final.
  virtual absl::StatusOr<uint64_t> Commit(const Writes& writes) = 0;
  // Releases the locks of a transaction that is not committed.
  virtual void End() = 0;
};

// Returns a client that behaves as one of TiKV's clients does with its longest timeouts.
std::unique_ptr<TxnClient> OpenTikvClient(Cluster& cluster);

enum class Abandon {
  kNothing,
  kSecondaries,  // The client commits only the primary.
  kAsyncLocks,   // The client uses async commit, and leaves locks that live for an hour.
};

// Commits `writes` as client-go does, but leaves locks behind.
absl::Status AbandonCommit(Cluster& cluster, const TxnClient::Writes& writes, Abandon abandon);

}  // namespace tinykv::simulation
