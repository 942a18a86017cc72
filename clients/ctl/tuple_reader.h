// ReadTuple() does the inverse of TupleText().
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace tinykv::ctl {

inline constexpr std::string_view kTupleStart = "\\(";

// Removes a tuple such as \("acme", 7) from the beginning of `text`, and returns its key.
// REQUIRES: `text` begins with kTupleStart. Errors: kInvalidArgument, which names the mistake.
absl::StatusOr<std::string> ReadTuple(std::string_view& text);

}  // namespace tinykv::ctl
