// These functions write and read the segments of a continuous backup (catalog.h).
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/env/file_system.h"
#include "database/backup/catalog.h"
#include "database/backup/changes.h"

namespace tinykv::ctl::backup {

// Several threads may call a PageSink at the same time.
using PageSink = absl::FunctionRef<absl::Status(const kvextpb::ChangesResponse&)>;

// Writes the pages that `fill` passes to its sink. The file gets its name only if `fill` succeeds,
// and is then durable. Only one call may run for a folder.
// Errors: those of `fill` and of the file system.
absl::Status WriteSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                          absl::FunctionRef<absl::Status(PageSink)> fill);

// Reads a whole segment, and visits its selected changes. An error may come after some of them.
// Errors: kDataLoss, naming the file; those of `visit` and of the file system.
absl::Status ReadSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                         const Selection& changes, ChangeVisitor visit);

// Does the same for all segments, and visits each change once. It passes over gaps and holes.
absl::Status ReadSegments(FileSystem& disk, const Catalog& catalog, Selection changes,
                          ChangeVisitor visit);

}  // namespace tinykv::ctl::backup
