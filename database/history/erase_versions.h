// EraseVersions() finds the writes that delete the committed data of a range, with its history.
//
// A version becomes a record of the kind kLock, which readers skip. It still says that its
// transaction was committed, so the locks that name it as their primary are resolved correctly, and
// repeated requests get the right answer. The garbage collection removes it later.
//
// Rollback records, locks and raw keys stay. Commands never change a committed version, so this
// needs no latches.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"

namespace tinykv::txn {

struct Erasure {
  IterateOptions bounds = {};
  uint64_t until = 0;               // Later commits stay.
  std::set<uint64_t> running = {};  // So do those of the transactions with these start timestamps.
  uint64_t collected = 0;  // The cluster has no locks up to here, so such versions leave no record.
};

struct ErasureStep {
  WriteSet writes = {};
  std::optional<std::string> next = std::nullopt;  // the next upper bound, if there is more to do
};

// Returns the next step, whose size is limited. The steps go backwards, from the oldest version of
// a key to the newest. So no reader ever sees a value that was overwritten.
// Errors: kDataLoss; those of the reader.
absl::StatusOr<ErasureStep> EraseVersions(StorageReader& reader, const Erasure& erasure);

}  // namespace tinykv::txn
