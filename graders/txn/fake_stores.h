// FakeStores answers the requests of transactions as kvrpcpb.proto says, so that a client can be
// tested without the student's store. It keeps no values.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "common/client/txn/cluster.h"

namespace tinykv::grading {

class FakeStores {
 public:
  struct Key {
    uint64_t locked_by = 0;  // a start timestamp, or 0
    uint64_t ttl_ms = 0;
    // Maps the start timestamp of each transaction that has ended here to its commit timestamp, or
    // to 0 after a rollback.
    std::map<uint64_t, uint64_t> ends = {};
  };

  // Region describes the region that gets a request.
  struct Region {
    std::function<bool(const std::string& key)> has_key;
    // Returns the timestamp of a one-phase commit. It is null if the region only locks keys.
    std::function<uint64_t()> new_timestamp = nullptr;
  };

  // Handles a request. Reads find nothing.
  TxnResponse Handle(const TxnRequest& request, const Region& region);

  // Ends a transaction at a key, unless it has ended there. `commit` is 0 for a rollback.
  void End(const std::string& key, uint64_t start, uint64_t commit);
  // Returns the commit timestamp of a transaction, 0 after a rollback, or nothing if it has not
  // ended at its primary.
  std::optional<uint64_t> EndOf(uint64_t start) const;
  // Returns the primary of a transaction, or null if none of its prewrites has arrived.
  const std::string* PrimaryOf(uint64_t start) const;
  // Returns the lock of a key, as a request would meet it. REQUIRES: the key is locked.
  kvrpcpb::LockInfo LockOf(const std::string& key) const;

  const Key& at(const std::string& key) { return keys_[key]; }
  const std::map<std::string, Key>& keys() const { return keys_; }

 private:
  kvrpcpb::PrewriteResponse Prewrite(const kvrpcpb::PrewriteRequest& request, const Region& region);
  kvrpcpb::CommitResponse Commit(const kvrpcpb::CommitRequest& request);
  kvrpcpb::CheckTxnStatusResponse Status(const kvrpcpb::CheckTxnStatusRequest& request);
  // Ends a transaction at all keys. Returns false and changes nothing if one of them forbids this.
  bool EndAll(const google::protobuf::RepeatedPtrField<std::string>& keys, uint64_t start,
              uint64_t commit);

  std::map<std::string, Key> keys_;
  std::map<uint64_t, std::string> primaries_;  // by start timestamp
  // If a prewrite has a min_commit_ts, a reader passes its locks at the first commit timestamp that
  // the client tries. This maps the start timestamp to that one, or to 0 before the attempt.
  std::map<uint64_t, uint64_t> passed_at_;
};

}  // namespace tinykv::grading
