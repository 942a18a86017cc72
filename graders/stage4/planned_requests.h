// These functions draw requests for the keys and the transactions of a plan.
#pragma once

#include <utility>
#include <vector>

#include "graders/stage4/faulty_storage.h"
#include "graders/stage4/planned_versions.h"
#include "graders/stage4/txn_request.h"

namespace tinykv::grading {

TxnRequest DrawGet(PlannedVersions& plan);
TxnRequest DrawScan(PlannedVersions& plan);

// Draws the requests of a few transactions, each with what goes wrong in the storage meanwhile.
// Without `has_all_requests`, there are only those of part 4b.
std::vector<std::pair<TxnRequest, StorageFault>> DrawRequests(PlannedVersions& plan,
                                                              bool has_all_requests);

}  // namespace tinykv::grading
