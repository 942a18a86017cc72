// Snapshot reads the data as it was at one moment. It does not see later changes.
//
// Reads return these errors. They name the key or the stores.
//   kUnavailable, kDeadlineExceeded  a region did not answer within TransactionOptions::deadline,
//                                    or a lock was not removed
//   kUnknown                         a store has refused the request, for example because the data
//                                    of this moment was already deleted
//
// Thread-safety: compatible. A Snapshot must not outlive its Database.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/client/raw_client.h"
#include "common/client/txn/write_buffer.h"

namespace tinykv {

namespace blocking {
class Snapshot;
}  // namespace blocking

class RecordedReads;
struct Services;

class Snapshot {
 public:
  // The snapshot contains what was committed at `timestamp` or before.
  Snapshot(Services& services, uint64_t timestamp, Duration time_limit = Duration::max())
      : services_(&services), timestamp_(timestamp), time_limit_(time_limit) {}

  static constexpr size_t kNoLimit = std::numeric_limits<size_t>::max();
  // A Get() at this timestamp finds the newest version. One at the largest timestamp would pass a
  // primary lock, and could then miss what an older snapshot sees.
  static constexpr uint64_t kNewestTimestamp = std::numeric_limits<uint64_t>::max() - 1;

  // The arguments of a Visitor are valid only during the call.
  using Visitor = std::function<void(std::string_view key, std::string_view value)>;

  uint64_t timestamp() const { return timestamp_; }
  // Returns the time at which all calls of this object give up. Most have Duration::max().
  Duration time_limit() const { return time_limit_; }

  // Returns the value, or nullopt if the key does not exist.
  asio::awaitable<absl::StatusOr<std::optional<std::string>>> Get(std::string key) const;

  // Returns those of the keys that exist, with their values. This takes about as long as one Get().
  asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> GetMany(
      std::vector<std::string> keys) const;

  // Returns the pairs from `start` on and before `end`, sorted by key. An empty `end` means that
  // the range has no end. If there are more than `limit` pairs, returns the first ones, or the last
  // ones in descending order. For long ranges, set a limit, and continue at the last key.
  asio::awaitable<absl::StatusOr<std::vector<KeyValue>>> Scan(std::string start, std::string end,
                                                              size_t limit = kNoLimit) const {
    return ReadRange({.start = std::move(start), .end = std::move(end), .limit = limit});
  }
  asio::awaitable<absl::StatusOr<std::vector<KeyValue>>> ScanReverse(
      std::string start, std::string end, size_t limit = kNoLimit) const {
    return ReadRange({std::move(start), std::move(end), limit, /*is_reverse=*/true});
  }
  // Does what Scan() does, but passes each pair to `visitor` without a copy, and keeps only one
  // page in memory. An error may come after some pairs. REQUIRES: `visitor` does not use the
  // transaction.
  asio::awaitable<absl::Status> ScanEach(std::string start, std::string end, Visitor visitor,
                                         size_t limit = kNoLimit) const {
    return ReadEach({std::move(start), std::move(end), limit}, std::move(visitor));
  }
  // Does what Scan() does, for the keys that begin with `prefix`.
  asio::awaitable<absl::StatusOr<std::vector<KeyValue>>> ScanPrefix(const std::string& prefix,
                                                                    size_t limit = kNoLimit) const;
  // These return the keys that Scan() finds, or their number, and download no values.
  asio::awaitable<absl::StatusOr<std::vector<std::string>>> ScanKeys(std::string start,
                                                                     std::string end,
                                                                     size_t limit = kNoLimit) const;
  asio::awaitable<absl::StatusOr<uint64_t>> Count(std::string start, std::string end) const;

 protected:
  Snapshot(Services& services, uint64_t timestamp, std::shared_ptr<const WriteBuffer> writes)
      : services_(&services), timestamp_(timestamp), writes_(std::move(writes)) {}

  Services& services() const { return *services_; }
  // Returns null unless the snapshot belongs to a serializable transaction.
  RecordedReads* reads() const { return reads_.get(); }
  void set_reads(std::shared_ptr<RecordedReads> reads) { reads_ = std::move(reads); }
  // Returns the timestamp that names the transaction in the stores.
  uint64_t start_timestamp() const { return timestamp_; }
  // Removes the keys that the transaction has written, and returns those of them that exist.
  // Records the other keys as read.
  std::map<std::string, std::string> TakeWritten(std::vector<std::string>& keys) const;

 private:
  friend class Database;
  friend class blocking::Snapshot;

  using Page = std::vector<KeyValue>;
  using Views = std::vector<std::pair<std::string_view, std::string_view>>;

  struct Range {
    std::string start = {};
    std::string end = {};
    size_t limit = kNoLimit;
    bool is_reverse = false;
    bool key_only = false;  // The values may be missing.
  };
  struct Cursor {
    Range rest;              // The scan ends when the limit is 0.
    uint32_t pairs_max = 0;  // of a page; 0 before the first one
    kvrpcpb::ScanResponse response = {};
    Views page = {};  // It points into `response` and into the transaction's writes.
  };

  asio::awaitable<absl::StatusOr<Page>> ReadRange(Range range) const;
  asio::awaitable<absl::Status> ReadEach(Range range, Visitor visitor) const;
  // Moves `cursor` to the next page, which may be empty.
  asio::awaitable<absl::Status> Advance(Cursor& cursor) const;
  // Reads keys from the database. REQUIRES: they are sorted.
  asio::awaitable<absl::StatusOr<Page>> ReadKeys(std::vector<std::string> keys) const;
  // Returns the next pairs of a scan. Only a page without pairs and without a resume_key means that
  // there are no more. Lowers `pairs_max` if that many pairs are too large for one page.
  asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> ReadPage(const Range& range,
                                                                  uint32_t& pairs_max) const;
  // Records the part of `range` on which the result of its scan depends.
  void RecordScan(Range range, const Views& found) const;
  // Changes `page`, which has the stored pairs of `range`, as the transaction's writes say. Stops
  // at the limit of the range.
  void AddWrites(const Range& range, Views& page) const;

  Services* services_;  // never null
  uint64_t timestamp_;
  Duration time_limit_ = Duration::max();
  // Reads see these writes. Null if the snapshot does not belong to a transaction.
  std::shared_ptr<const WriteBuffer> writes_ = nullptr;
  std::shared_ptr<RecordedReads> reads_ = nullptr;
};

}  // namespace tinykv
