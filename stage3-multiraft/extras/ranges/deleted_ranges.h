// The scheduler remembers which ranges were deleted, and when. A deletion leaves no versions that a
// change stream could report, so the streams over such a range must fail.
#pragma once

#include <cstdint>

#include "proto/rangepb.pb.h"

namespace tinykv::ranges {

// Beyond this size, the oldest ranges are joined. So a stream that is far behind may fail without
// need, but none misses a deletion.
inline constexpr size_t kDeletedRangesBytesMax = 32 << 10;

// Adds `range`, or replaces the entry with the same keys. Forgets the deletions before
// `safe_point`, where no stream can begin.
void AddDeletion(rangepb::DeletedRanges& all, const rangepb::DeletedRange& range,
                 uint64_t safe_point);

// Returns the timestamp of the last deletion that shares keys with `range`, or 0.
uint64_t LastDeletion(const rangepb::DeletedRanges& all, const rangepb::DeletedRange& range);

}  // namespace tinykv::ranges
