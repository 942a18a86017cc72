// These functions draw calls of MvccReader and of the scanners. Each call compares its whole result
// with a TxnModel.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "graders/stage4/planned_versions.h"
#include "graders/stage4/txn_model.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::grading {

struct ReaderCall {
  // Subject is what a call reads. `reader` uses `storage`, which has the records of `model`.
  struct Subject {
    StorageReader& storage;
    const txn::MvccReader& reader;
    const TxnModel& model;
  };

  std::string text = {};  // such as: GetLock() of key "a"
  // Makes the call, and returns its error. Otherwise returns "" if its result is right, or a text
  // such as: returned nothing instead of "v1".
  std::function<absl::StatusOr<std::string>(const Subject& subject)> compare = {};
  bool needs_data_loss = false;  // The error for damage must have the code kDataLoss.
};

// Draws a call of any function in mvcc_reader.h that an exercise has, except GetHistory().
ReaderCall DrawValueCall(PlannedVersions& plan);
ReaderCall DrawHistoryCall(PlannedVersions& plan);
ReaderCall DrawScanCall(PlannedVersions& plan);

// Returns a call that reads a range to its end, with an MvccScanner or a ReverseScanner.
ReaderCall ScanCall(const txn::KeyRange& range, uint64_t timestamp, bool is_reverse);

using LockFilter = std::function<bool(const txn::LockedKey&)>;
// Returns a call of GetLocks(). If `filter` is null, it wants all locks.
ReaderCall LocksCall(const txn::KeyRange& range, const txn::MvccReader::LockOptions& options,
                     const LockFilter& filter = nullptr);

}  // namespace tinykv::grading
