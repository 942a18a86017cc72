// RecordFile is a store's file CHECK-IN (docs/formats/store.md). The store writes it once per
// second, so it also shows how fast the disk is, even without other writes. A scheduler writes
// an empty record under another name, only for this purpose.
//
// Thread-safety: safe.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/file_system.h"
#include "proto/carepb.pb.h"

namespace tinykv::control {

class RecordFile {
 public:
  // `disk` and `clock` must outlive this object.
  RecordFile(FileSystem& disk, const std::string& directory, const Clock& clock,
             const char* name = "CHECK-IN")
      : disk_(disk), path_(JoinPath(directory, name)), clock_(clock) {}

  // Reads the file, if it exists. Errors: those of the disk.
  absl::Status Load();
  // Returns false if the file was empty or damaged, until a count from the scheduler is saved.
  bool knows_count() const;
  // Returns the last record that is known to be durable.
  carepb::StoreRecord record() const;

  // Notes that the scheduler has accepted record(). The next Save() writes its successor.
  void Advance(const carepb::CheckInResponse& answer);
  // Writes the file, even if nothing has changed. REQUIRES: no other Save() is running.
  absl::Status Save();

  // Return the shortest and the longest time of a sync in the last three calls of Save().
  Duration sync_time() const;
  Duration longest_sync_time() const;
  // Returns for how long the current Save() has been running, or 0.
  Duration waiting_time() const;

 private:
  FileSystem& disk_;
  const std::string path_;
  const Clock& clock_;

  mutable Mutex mutex_;
  carepb::StoreRecord durable_ ABSL_GUARDED_BY(mutex_);
  bool knows_count_ ABSL_GUARDED_BY(mutex_) = true;
  carepb::StoreRecord next_ ABSL_GUARDED_BY(mutex_);
  std::optional<Duration> saving_since_ ABSL_GUARDED_BY(mutex_);
  std::array<Duration, 3> sync_times_ ABSL_GUARDED_BY(mutex_) = {};
  uint64_t saves_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace tinykv::control
