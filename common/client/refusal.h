// A store's refusal has the status code kUnknown. These functions tell its kind.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Returns the error for a refusal with this text.
absl::Status RefusalStatus(kvrpcpb::Refusal refusal, std::string_view text);

// Returns NoRefusal for other errors, and for the refusals of the original TinyKV.
kvrpcpb::Refusal RefusalKind(const absl::Status& status);

// Returns whether a read may have failed because its response was too large for a message or for
// the store. A read of fewer keys may then succeed.
bool MayBeTooLarge(const absl::Status& status);

// Returns `error` with a mark and a remark that the result of the raw write is unknown.
absl::Status WriteUnknown(const absl::Status& error);

// Returns whether a raw write that has failed with `status` may have been applied, or may still be.
bool MayHaveBeenWritten(const absl::Status& status);

}  // namespace tinykv
