// The scheduler remembers the breaks in the history of the keys. A break says that a range was
// changed at some timestamp without new versions: it was deleted, restored or recovered. So earlier
// timestamps can no longer be read there, and no change stream may pass the break.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/rangepb.pb.h"

namespace tinykv::ranges {

// Beyond this size, old breaks are joined. So a reader that is far behind may fail without need,
// but none misses a break.
inline constexpr size_t kDeletedRangesBytesMax = 32 << 10;

// An empty `end` means that the range has no end.
rangepb::DeletedRange RangeOf(std::string_view start, std::string_view end);
bool Overlap(const rangepb::DeletedRange& a, const rangepb::DeletedRange& b);

// Adds the break `range`, unless a later one includes it. Forgets the breaks before `safe_point`,
// where nothing can be read anyway.
void AddDeletion(rangepb::DeletedRanges& all, const rangepb::DeletedRange& range,
                 uint64_t safe_point);

// Returns the last break that shares keys with `range`, or null.
const rangepb::DeletedRange* LastBreak(const rangepb::DeletedRanges& all,
                                       const rangepb::DeletedRange& range);

// Errors: kFailedPrecondition if a break may have changed what `range` had at `timestamp`.
absl::Status CheckUnbroken(const rangepb::DeletedRanges& all, const rangepb::DeletedRange& range,
                           uint64_t timestamp);

// Returns the words that follow "a range of the keys" in a message.
std::string BreakText(rangepb::DeletedRange::Cause cause, uint64_t timestamp);

// Parses the scheduler's record. Errors: kDataLoss.
absl::StatusOr<rangepb::DeletedRanges> ParseDeletions(const std::string& record);

}  // namespace tinykv::ranges
