// These functions find out whether a flush or a compaction fits on a disk that is nearly full.
//
// Usually the size of the input answers this. Otherwise they read the input, and add up the entries
// that would remain. So deleted data can be dropped even if there is no space for a copy of it.
#pragma once

#include <cstdint>
#include <vector>

#include "database/compaction/merges.h"
#include "lsm/format/internal_key.h"
#include "lsm/memtable/memtable.h"

namespace tinykv::lsm {

// Returns whether the output certainly fits, without reading the input.
bool InputFits(const Tree& tree, const Compaction& compaction);

// Does the same, but reads the input if necessary. `snapshots` must be in ascending order.
bool OutputFits(const Tree& tree, const Compaction& compaction,
                const std::vector<SequenceNumber>& snapshots);
bool FlushFits(const MemTable& memtable, const std::vector<SequenceNumber>& snapshots,
               uint64_t free_bytes);

}  // namespace tinykv::lsm
