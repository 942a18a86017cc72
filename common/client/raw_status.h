// These functions convert the errors in responses to raw requests into a Status. The clients in
// this folder use them.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "common/client/refusal.h"
#include "common/storage/unknown_result.h"

namespace tinykv {

// Returns the error of a call, or else the error text in its response. Such a text means that the
// store understood the request and rejected it. The result is kUnknown, and RefusalKind() says
// more.
template <typename Response>
absl::Status RawStatusOf(const absl::StatusOr<Response>& response) {
  if (!response.ok()) return response.status();
  if (response->error().empty()) return absl::OkStatus();
  kvrpcpb::Refusal refusal = kvrpcpb::NoRefusal;
  if constexpr (requires { response->refusal(); }) refusal = response->refusal();
  return RefusalStatus(refusal, response->error());
}

// Does the same as RawStatusOf(), but for a write. After a timeout, the result is unknown.
template <typename Response>
absl::Status RawWriteStatusOf(const absl::StatusOr<Response>& response) {
  absl::Status status = RawStatusOf(response);
  const kvrpcpb::Refusal refusal = RefusalKind(status);
  const bool is_open = refusal != kvrpcpb::NoRefusal && !HadNoEffect(refusal);
  return is_open || absl::IsDeadlineExceeded(status) ? WriteUnknown(status) : status;
}

// Returns the result of a call, one of whose earlier attempts may have been applied. If the call is
// a raw write, and the last attempt has not written, the result is unknown.
template <typename Response>
absl::StatusOr<Response> AfterOpenAttempt(absl::StatusOr<Response> last) {
  if constexpr (kAnswersRawWrite<Response>) {
    if (const absl::Status status = RawStatusOf(last); !status.ok()) return WriteUnknown(status);
  }
  if constexpr (requires { last->succeed(); }) {
    if (!last->succeed()) {
      return WriteUnknown(
          Unavailable("an answer was lost, and the key no longer has the expected value"));
    }
  }
  return last;
}

}  // namespace tinykv
