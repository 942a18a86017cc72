// ChangeSorter sorts any number of changes by their keys, and those of one key from the newest to
// the oldest. What does not fit into its memory goes to temporary files in TMPDIR. These have no
// names, so they vanish even if the process is killed.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/base/limit.h"
#include "common/env/file_system.h"
#include "database/backup/records.h"
#include "lsm/table/table.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl::backup {

class ChangeSorter {
 public:
  // A Source returns changes, and then nullopt.
  using Source = absl::AnyInvocable<absl::StatusOr<std::optional<kvextpb::Change>>()>;

  // `disk` must outlive the sorter.
  explicit ChangeSorter(FileSystem& disk,
                        uint64_t memory_bytes_max = LimitOf("bytes of sorted changes", 32 << 20,
                                                            8 << 10))
      : disk_(disk), memory_bytes_max_(memory_bytes_max) {}

  // Errors: those of the file system.
  absl::Status Add(const kvextpb::Change& change);

  // Returns all changes so far. REQUIRES: the sorter outlives the source, and is not changed.
  Source Read() const;

 private:
  // A Run is a sorted file. Its level counts how often its changes have been merged.
  struct Run {
    int level = 0;
    std::shared_ptr<lsm::Table> table = nullptr;
  };

  // Merges the memory and the runs from the index `first_run` on.
  RecordSource Merged(size_t first_run) const;
  // Replaces them with one run.
  absl::Status Spill(size_t first_run, int level);

  FileSystem& disk_;
  const uint64_t memory_bytes_max_;
  std::map<std::string, std::string> memory_;  // by txn::VersionKey
  uint64_t memory_bytes_ = 0;
  std::vector<Run> runs_;  // the highest level first
};

}  // namespace tinykv::ctl::backup
