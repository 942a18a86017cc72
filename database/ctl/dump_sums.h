// A dump cannot have a count or a checksum itself, because its format is fixed. So they are in a
// second file beside it (docs/formats/backup.md).
#pragma once

#include <cstdint>
#include <ostream>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace tinykv::ctl {

// Calls `rename`, which must rename the complete dump `written` to `path`, and writes the sum. The
// sum of an earlier dump is never beside the new one.
absl::Status PublishDump(const std::string& written, const std::string& path, uint64_t records,
                         absl::FunctionRef<absl::Status()> rename);

// Compares a file with its sum, and returns whether this proves that it is a dump. Follows links.
// Errors: kDataLoss if the sum differs and the file has not grown, or if a file without a sum is
// the beginning of a dump in the same folder.
absl::StatusOr<bool> VerifyDump(const std::string& name, std::ostream& notes);

}  // namespace tinykv::ctl
