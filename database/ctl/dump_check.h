// A dump has one kind of keys, and no times to live. These functions look for other data before a
// dump begins, so that it loses nothing unless the user has allowed it.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "clients/ctl/arguments.h"
#include "database/backup/records.h"

namespace tinykv::ctl {

// A RawKeyReader returns the raw keys from `start` on. It may stop at `end`, or go on.
using RawKeyReader = absl::FunctionRef<absl::StatusOr<backup::RecordSource>(
    const backup::Position& start, const backup::Position& end)>;

// Errors: kFailedPrecondition if `range` has data that the dump would lack, and that neither --cf
// nor --without excludes; those of `read`.
absl::Status CheckDumpIsComplete(const Arguments& arguments, const KeySpan& range,
                                 bool has_transactions, RawKeyReader read);

// Does the same for the cluster of `session`.
absl::Status CheckDumpOfCluster(Session& session, const Arguments& arguments, const KeySpan& range);

}  // namespace tinykv::ctl
