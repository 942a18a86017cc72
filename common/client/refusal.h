// A store's refusal has the status code kUnknown. These functions tell its kind.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Returns the error for a refusal with this text.
absl::Status RefusalStatus(kvrpcpb::Refusal refusal, std::string_view text);

// Returns NoRefusal for other errors, and for the refusals of older stores.
kvrpcpb::Refusal RefusalKind(const absl::Status& status);

}  // namespace tinykv
