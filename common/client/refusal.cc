#include "common/client/refusal.h"

#include <string>

#include "absl/strings/cord.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr char kRefusalKind[] = "type.tinykv/refusal";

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

}  // namespace tinykv
