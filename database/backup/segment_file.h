// These functions write and read the segments of a continuous backup (catalog.h).
#pragma once

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/env/file_system.h"
#include "database/backup/catalog.h"
#include "database/backup/changes.h"

namespace tinykv::ctl::backup {

// Several threads may call a PageSink at the same time.
using PageSink = absl::FunctionRef<absl::Status(const kvextpb::ChangesResponse&)>;

// Writes the pages that `fill` passes to its sink. The file gets its name only if `fill` succeeds,
// and is then durable. Only one call may run for a folder. A segment with a break needs `deleted`,
// the ranges of which the pages have the data, as changes without a commit timestamp.
// Errors: those of `fill` and of the file system.
absl::Status WriteSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                          absl::FunctionRef<absl::Status(PageSink)> fill,
                          const std::vector<Selection>& deleted = {});

// Reads a whole segment, and visits its selected changes. An error may come after some of them.
// Errors: kDataLoss, naming the file; those of `visit` and of the file system.
absl::Status ReadSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                         const Selection& changes, ChangeVisitor visit);

// Does the same for all segments, and visits each change once. It passes over gaps and holes, and
// over the changes that a break has lost.
absl::Status ReadSegments(FileSystem& disk, const Catalog& catalog, Selection changes,
                          ChangeVisitor visit);

// Returns the deleted ranges of a segment with a break that share keys with `keys`. They have the
// timestamps of the segment. Errors: those of ReadSegment().
absl::StatusOr<std::vector<Selection>> ReadDeletedRanges(FileSystem& disk, const Identity& identity,
                                                         const Segment& segment,
                                                         const Selection& keys);

// Visits those of `keys` that these ranges had at the end of the segment, as changes of that
// moment.
absl::Status ReadDataAfterBreak(FileSystem& disk, const Identity& identity, const Segment& segment,
                                const Selection& keys, ChangeVisitor visit);

// Returns `catalog` without the segments that lack changes of `keys`. Its ReachFrom() says how far
// all these changes are known.
absl::StatusOr<Catalog> WithoutBreaks(FileSystem& disk, Catalog catalog, const Selection& keys);

}  // namespace tinykv::ctl::backup
