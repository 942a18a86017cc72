// RangeHistory has the past of a range of keys. It takes what it can from the running cluster, and
// the rest from a continuous backup. While it exists, the cluster keeps its part.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "database/backup/cluster_history.h"
#include "database/backup/job_hold.h"
#include "database/backup/replay.h"

namespace tinykv::ctl::undo {

using Values = std::map<std::string, std::string>;
// A ValueReader returns those of the keys that exist. They must ascend, also between its calls.
using ValueReader = absl::AnyInvocable<absl::StatusOr<Values>(const std::vector<std::string>&)>;

class RangeHistory {
 public:
  struct Sources {
    backup::ClusterHistory& cluster;
    FileSystem& disk;
    std::string backup_folder = {};  // empty if there is no backup
    backup::NoteSink on_note = nullptr;
  };

  // The timestamps of `range` do not count. The cluster and the disk must outlive the result.
  // Errors: kFailedPrecondition if the backup is of another cluster; those of the sources.
  static absl::StatusOr<std::unique_ptr<RangeHistory>> Open(Sources sources,
                                                            const backup::Selection& range);

  const Sources& sources() const { return sources_; }
  // The history ends at this timestamp.
  uint64_t now() const { return in_cluster_.until; }
  const Timeline& timeline() const { return timeline_; }
  // The cluster has the changes after this timestamp.
  uint64_t horizon() const { return in_cluster_.after; }
  // Returns the first timestamp whose data is known.
  uint64_t oldest() const;

  // Returns the moment after `after` at which the changes are first unknown, if there is one.
  std::optional<uint64_t> FindGap(uint64_t after) const;
  // Errors: kFailedPrecondition, with advice, unless the data of `after` and all changes up to
  // `until` are known.
  absl::Status CheckKnown(uint64_t after, uint64_t until) const;

  // Visits all known changes after `after`.
  absl::Status ReadChanges(uint64_t after, backup::ChangeVisitor visit);
  // Visits the changes of all other keys after `after` and up to `until`.
  // Errors: kFailedPrecondition if some of them are not known; those of the sources.
  absl::Status ReadOtherChanges(uint64_t after, uint64_t until, backup::ChangeVisitor visit);
  // REQUIRES: the data of `timestamp` is known. This object must outlive the result.
  absl::StatusOr<ValueReader> ValuesAt(uint64_t timestamp);

 private:
  explicit RangeHistory(Sources sources) : sources_(std::move(sources)) {}

  absl::Status HoldOldest(const backup::Selection& range);
  absl::Status Read(const backup::Selection& changes, backup::ChangeVisitor visit);

  const Sources sources_;
  backup::Selection in_cluster_;
  Timeline timeline_;
  std::string horizon_cause_;
  std::unique_ptr<JobHold> hold_;
  backup::Catalog catalog_;   // empty without a backup
  backup::Catalog unbroken_;  // lacks the segments in which a part of the range lost its history
  std::map<uint64_t, backup::Chain> moments_;
};

}  // namespace tinykv::ctl::undo
