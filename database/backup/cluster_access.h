// ClusterAccess is all that a backup and a restore need of a cluster.
//
// Thread-safety: Write() is safe; otherwise none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "clients/ctl/time_text.h"
#include "database/backup/chunk.h"
#include "database/backup/records.h"

namespace tinykv::ctl::backup {

class ClusterAccess {
 public:
  virtual ~ClusterAccess() = default;

  virtual uint64_t id() const = 0;
  virtual bool has_transactions() const = 0;

  // Returns a new timestamp. Without transactions, it only tells the time.
  virtual absl::StatusOr<uint64_t> Now() = 0;
  // Returns the timestamp of a moment that the user has named. `now` is a result of Now().
  virtual absl::StatusOr<uint64_t> MomentOf(const std::string& text, uint64_t now) {
    return ParseMoment(text, {.now = now});
  }

  // Returns whether the data of `timestamp` can still be read, and then keeps it while this object
  // exists.
  virtual absl::StatusOr<bool> Keep(uint64_t timestamp) = 0;

  // Errors: kFailedPrecondition if a range has lost the data of `timestamp` in a break.
  // Read() would fail when it gets there. kOutOfRange if the cluster began after `timestamp`.
  virtual absl::Status CheckHistory(uint64_t /*timestamp*/) { return absl::OkStatus(); }

  // Ends all change streams. Errors: kUnimplemented if the cluster cannot do so.
  virtual absl::Status AnnounceRestore() { return absl::OkStatus(); }

  // Lets the cluster remember whether it has only a part of a backup, if it can do so.
  virtual absl::Status MarkUnfinishedRestore(bool /*is_unfinished*/) { return absl::OkStatus(); }

  // Returns the records from `start` on. Only transactions are read at `timestamp`. This object
  // must outlive the source.
  virtual RecordSource Read(Position start, uint64_t timestamp) = 0;

  // Returns whether a key from `start` on has a version or a deletion that is newer than
  // `timestamp`. REQUIRES: has_transactions().
  virtual absl::StatusOr<bool> HasVersionsAfter(const std::string& start, uint64_t timestamp) = 0;

  // Returns OK if a cluster with transactions serves raw keys, too.
  virtual absl::Status CheckRawKeys() { return absl::OkStatus(); }

  // Tries to begin a region at each of the sorted bounds. A failure only costs time later.
  virtual void Split(const std::vector<std::string>& bounds) = 0;

  // Writes the records of a chunk without deletions. After an error, some may have been written.
  // Repeating the call does no harm.
  virtual absl::Status Write(const Chunk& chunk) = 0;
};

inline const char* KindText(bool has_transactions) {
  return has_transactions ? "transactions" : "raw keys";
}

}  // namespace tinykv::ctl::backup
