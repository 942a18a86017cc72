#pragma once

#include "common/client/txn/services.h"
#include "database/client/range_set.h"

namespace tinykv {

// Sends `pattern` to all regions that have keys of `keys`, each with its ranges. Gives up if no
// store has accepted a part for the time `timeout`. The references must outlive the coroutine.
// Errors: kAborted if a key has changed, or is about to; kUnimplemented with a student's store;
// those of reads.
asio::awaitable<absl::Status> CallForRanges(Services& services, const RangeSet& keys,
                                            kvextpb::RangesRequest pattern, Duration timeout);

}  // namespace tinykv
