// RawClient reads and writes the keys of a store or a cluster, without transactions.
//
//   TKV_ASSIGN_OR_RETURN(auto client, RawClient::Open({.address = "127.0.0.1:20160"}));
//   TKV_RETURN_IF_ERROR(client->Put("city", "Hangzhou"));
//   TKV_ASSIGN_OR_RETURN(std::optional<std::string> city, client->Get("city"));
//
// Keys and values may contain any bytes. A call blocks until it is answered or its deadline passes,
// and retries as ClientOptions says. In a cluster, the client finds the region of the key and its
// leader, remembers them, and follows their changes. In a cluster with transactions, raw keys are
// separate from the keys of transactions.
//
// If an answer is lost, the retry can apply a put or delete a second time, but only during the
// call. Once a call has returned, none of its attempts overwrites a later write of this client.
// This also holds for the writes of other clients that begin after its success or its deadline. The
// server of stage 1 does not keep late attempts out.
//
// All calls return these errors. All except kUnknown name the addresses that were tried:
//   kUnavailable         until the deadline, all stores were unreachable, busy or without a leader;
//                        RegionErrorOf() returns the last region error
//   kDeadlineExceeded    no store answered in time
//   kFailedPrecondition  there are several regions, but the store does not say which
//   kResourceExhausted   the request or the response exceeds message_bytes_max
//   kUnimplemented       the stage of this store does not support the call
//   kUnknown             the store rejected the request; the message says why
// A write that has failed may have been applied, or may be until its deadline. This is so if
// MayHaveBeenWritten() in refusal.h returns true, and the message then says it.
//
// See raw_scanner.h for ranges of any length, and raw_loader.h for many writes.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "common/storage/column_family.h"

namespace tinykv {

class Connection;

struct KeyValue {
  std::string key;
  std::string value;

  bool operator==(const KeyValue&) const = default;
};

// Swap describes a write that depends on the current value. nullopt means that the key does not
// exist.
struct Swap {
  std::optional<std::string> expected = std::nullopt;
  std::optional<std::string> next = std::nullopt;
  std::chrono::seconds ttl{0};  // of the next value; 0 means forever
};

struct SwapResult {
  bool is_swapped = false;
  std::optional<std::string> previous = std::nullopt;
};

class RawClient {
 public:
  // Creates a client without waiting for a store. The first call finds out whether the store is
  // reachable.
  // Errors: kInvalidArgument, naming the option.
  static absl::StatusOr<std::unique_ptr<RawClient>> Open(const ClientOptions& options);
  ~RawClient();

  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  // Returns the value, or nullopt if the key does not exist.
  absl::StatusOr<std::optional<std::string>> Get(
      std::string_view key, ColumnFamily column_family = ColumnFamily::kDefault);

  absl::Status Put(std::string_view key, std::string_view value,
                   ColumnFamily column_family = ColumnFamily::kDefault);

  // Deletes a key. Returns OK even if the key does not exist.
  absl::Status Delete(std::string_view key, ColumnFamily column_family = ColumnFamily::kDefault);

  // Returns at most `limit` pairs at or after `start`, sorted by key. There may be fewer pairs
  // although more follow, because the result ends with a region, and a store limits its size. Only
  // an empty result means that there are no more pairs.
  absl::StatusOr<std::vector<KeyValue>> Scan(std::string_view start, uint32_t limit,
                                             ColumnFamily column_family = ColumnFamily::kDefault);

  // The next three calls need a cluster of stage 3 or 4.

  // Puts a value that expires after `ttl`, by the clock of the region's leader. 0 means never.
  absl::Status PutWithTtl(std::string_view key, std::string_view value, std::chrono::seconds ttl,
                          ColumnFamily column_family = ColumnFamily::kDefault);

  // Returns the remaining time of a value, 0 if it never expires, or nullopt if there is none.
  absl::StatusOr<std::optional<std::chrono::seconds>> GetTtl(
      std::string_view key, ColumnFamily column_family = ColumnFamily::kDefault);

  // Writes the key only if it has the expected value, atomically. If an answer is lost, and the
  // retry finds another value, the first attempt may have written it. The call then fails with an
  // unknown result.
  absl::StatusOr<SwapResult> CompareAndSwap(std::string_view key, const Swap& swap,
                                            ColumnFamily column_family = ColumnFamily::kDefault);

  // Returns a client with the same connection that reads the stored records of a cluster with
  // transactions (docs/formats/mvcc.md), and cannot write there. In other clusters, it is like this
  // client. It lives as long as this one.
  RawClient& Records() { return records_ != nullptr ? *records_ : *this; }

 private:
  friend class RawLoader;
  friend class RawScanner;

  explicit RawClient(std::shared_ptr<Connection> connection);

  // Does what Scan() does, but may stop at `end` unless that is empty.
  absl::StatusOr<std::vector<KeyValue>> ScanUntil(std::string start, const std::string& end,
                                                  uint32_t limit, ColumnFamily column_family);
  // Sends the request that `make` returns, in the mode that the cluster needs.
  template <typename Method, typename Make>
  auto Call(Method method, const Make& make);

  std::shared_ptr<Connection> connection_;
  std::unique_ptr<RawClient> records_;  // null in the result of Records()
  std::atomic<int> mode_ = 0;           // a kvrpcpb::RawMode
};

}  // namespace tinykv
