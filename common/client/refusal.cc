#include "common/client/refusal.h"

#include <string>

#include "absl/strings/cord.h"
#include "common/base/status.h"
#include "common/storage/unknown_result.h"

namespace tinykv {
namespace {

constexpr char kRefusalKind[] = "type.tinykv/refusal";
constexpr char kWriteUnknown[] = "type.tinykv/write-unknown";

}  // namespace

absl::Status RefusalStatus(kvrpcpb::Refusal refusal, std::string_view text) {
  absl::Status status = MakeStatus(absl::StatusCode::kUnknown, text);
  if (refusal != kvrpcpb::NoRefusal) {
    status.SetPayload(kRefusalKind, absl::Cord(kvrpcpb::Refusal_Name(refusal)));
  }
  return status;
}

kvrpcpb::Refusal RefusalKind(const absl::Status& status) {
  kvrpcpb::Refusal refusal = kvrpcpb::NoRefusal;
  if (const auto name = status.GetPayload(kRefusalKind)) {
    kvrpcpb::Refusal_Parse(std::string(*name), &refusal);
  }
  return refusal;
}

bool MayBeTooLarge(const absl::Status& status) {
  return absl::IsResourceExhausted(status) || RefusalKind(status) == kvrpcpb::OutOfResources;
}

absl::Status WriteUnknown(const absl::Status& error) {
  std::string text(MessageOf(error));
  if (!text.ends_with(kUnknownWriteText)) text += kUnknownWriteText;  // A store may have said it.
  // A store refuses a retry in this way if it cannot tell whether the write is done. The cause is a
  // failure of a store, so callers must get the same code as after other failures.
  const bool is_after_failure = RefusalKind(error) == kvrpcpb::WrongState;
  absl::Status marked = is_after_failure ? Unavailable(text) : WithMessage(error, text);
  marked.SetPayload(kWriteUnknown, absl::Cord("1"));
  return marked;
}

bool MayHaveBeenWritten(const absl::Status& status) {
  return status.GetPayload(kWriteUnknown).has_value();
}

}  // namespace tinykv
