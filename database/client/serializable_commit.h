// A serializable transaction commits only if all that it has read is unchanged at its commit
// timestamp. It then acts as if it had run at that moment, all at once.
#pragma once

#include <memory>

#include "common/client/txn/timed_operation.h"
#include "database/client/range_set.h"

namespace tinykv {

std::shared_ptr<RecordedReads> NewRecordedReads();

// Returns what a serializable transaction has read, and nothing for other transactions.
RangeSet KeysReadIn(const Transaction& txn);

// Returns an operation that adds the check to the two phases of a Committer. Returns null if there
// is nothing to check. `services` must outlive the result.
std::shared_ptr<TimedCommit> NewSerializableCommit(Services& services, const Transaction& txn,
                                                   Duration end);

}  // namespace tinykv
