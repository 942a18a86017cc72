// ChangeStream returns what transactions commit in a range of keys, in the order of their commits.
//
//   ChangeStream stream = database->Watch("order/", "order0", last_timestamp);
//   while (true) {
//     TKV_CO_ASSIGN_OR_RETURN(const std::vector<Change> changes, co_await stream.Next());
//     Process(changes);
//     Save(stream.timestamp());
//   }
//
// The stream has no gaps and no duplicates, even if stores fail or regions split, because it reads
// the versions that the stores keep anyway. Its whole state is one timestamp. So another program
// can continue it, as long as these versions exist (txn.keep_versions, Database::Keep()). To follow
// all data of a range, scan a snapshot first, and then watch from its timestamp.
//
// Thread-safety: none. A ChangeStream must not outlive its Database.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "proto/kvextpb.pb.h"

namespace tinykv {

class ChangeBacklog;
struct Services;

struct Change {
  uint64_t timestamp = 0;  // of the commit
  std::string key = {};
  std::optional<std::string> value = std::nullopt;  // nullopt if the key was deleted

  bool operator==(const Change&) const = default;
};

struct WatchOptions {
  // If nothing has changed, the stream asks the stores again after this time.
  Duration interval = std::chrono::milliseconds(50);
  // Next() returns about this much at most, unless one transaction is larger.
  size_t batch_bytes_max = 64 << 20;
  // More changes than that wait in a file in TMPDIR, which takes at most this much, and half of the
  // free space. If they do not fit, the stream reads its range several times.
  uint64_t disk_bytes_max = uint64_t{64} << 30;
};

class ChangeStream {
 public:
  // See Database::Watch().
  ChangeStream(Services& services, std::string start, std::string end, uint64_t after,
               const WatchOptions& options)
      : services_(&services),
        start_(std::move(start)),
        end_(std::move(end)),
        options_(options),
        timestamp_(after) {}

  // Returns the next changes, sorted by timestamp and key. A result has all changes of a
  // transaction or none. If there are no changes, returns an empty list after
  // WatchOptions::interval. Errors: those of snapshots. After an error, the stream is where it was,
  // and can be used again.
  asio::awaitable<absl::StatusOr<std::vector<Change>>> Next();

  // Next() has returned all changes up to this timestamp, and no later ones.
  uint64_t timestamp() const { return timestamp_; }

 private:
  // Reads the changes after timestamp() in one pass over the range.
  asio::awaitable<absl::StatusOr<std::shared_ptr<ChangeBacklog>>> ReadBacklog();

  Services* services_;  // never null
  std::string start_;
  std::string end_;
  WatchOptions options_;
  uint64_t timestamp_;
  std::shared_ptr<ChangeBacklog> backlog_;  // null unless Next() has read more than it has returned
};

}  // namespace tinykv
