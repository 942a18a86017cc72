// ToJepsen() converts a recorded history into lines of Jepsen's format
// (docs/reference/histories.md).
#pragma once

#include <string>
#include <vector>

#include "graders/check/linearizability.h"
#include "graders/check/snapshot_isolation.h"

namespace tinykv::check {

// Converts operations on single keys. A delete is a write of null.
std::string ToJepsen(const History& history);

// Converts transactions into reads and writes of registers. The result has no timestamps, so a
// checker must find the order by itself. It identifies each write by its value, and therefore
// cannot use everything. The result leaves out locks, the keys that a scan has not returned, and
// reads that have found nothing at a key that any transaction deletes.
// REQUIRES: no two puts write the same value to the same key.
std::string ToJepsen(const std::vector<RecordedTxn>& transactions);

}  // namespace tinykv::check
