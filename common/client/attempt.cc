#include "common/client/attempt.h"

#include <grpc/support/time.h>

#include "absl/strings/cord.h"
#include "common/base/status.h"
#include "common/client/failed_attempts.h"
#include "common/client/store_routes.h"
#include "common/client/tls_failure.h"
#include "common/storage/region_error.h"
#include "common/storage/unknown_result.h"

namespace tinykv {
namespace {

constexpr char kRefusedMark[] = "type.tinykv/refused";

absl::Status StatusOfRegionError(const std::string& address, const errorpb::Error& error) {
  const std::string& leader = error.not_leader().leader_address();
  absl::Status status = Annotate(RegionErrorStatus(error), address);
  if (leader.empty() || CheckStoreAddress(leader).ok()) return status;
  return WithMessage(status,
                     Concat(MessageOf(status), ", at ", Quote(leader), ", which is not HOST:PORT"));
}

// gRPC has the same code for all failed connections, so only its text tells them apart.
TlsFailure TlsFailureIn(std::string_view error) {
  const auto has = [&](const char* text) { return error.find(text) != std::string_view::npos; };
  if (!has("failed to connect")) return TlsFailure::kNone;
  if (has("Hostname Verification")) return TlsFailure::kWrongName;
  if (has("wrong version number")) return TlsFailure::kServerHasNoTls;
  const bool was_closed = has("Socket closed") || has("Connection reset") || has("Broken pipe") ||
                          has("certificate required");
  return was_closed ? TlsFailure::kSuspected : TlsFailure::kNone;
}

}  // namespace

void SetDeadline(grpc::ClientContext& context, Duration timeout) {
  // The monotonic clock does not jump when the date is changed.
  context.set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                    gpr_time_from_nanos(timeout.count(), GPR_TIMESPAN)));
}

absl::Status StatusOfAttempt(const Attempt& attempt, const grpc::Status& status,
                             const errorpb::Error* region_error) {
  if (status.ok()) {
    if (region_error == nullptr) return absl::OkStatus();
    return StatusOfRegionError(attempt.address, *region_error);
  }
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
    const std::string text =
        Concat(attempt.address, ": no answer within ", SecondsText(attempt.timeout));
    return attempt.is_last ? DeadlineExceeded(text) : Unavailable(text);
  }
  for (const char* text : {"keepalive watchdog timeout", "keepalive timeout", "ping timeout"}) {
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE &&
        status.error_message().find(text) != std::string::npos) {
      return Unavailable(attempt.address, ": no answer within the time for a ping");
    }
  }
  // The store is stopping, or has lost the leadership (Shortcuts::WatchLeader()).
  if (status.error_code() == grpc::StatusCode::CANCELLED) {
    return Unavailable(attempt.address, ": the store cancelled the call");
  }
  // The status codes of gRPC and Abseil have the same numbers.
  return WithTlsFailure(MakeStatus(static_cast<absl::StatusCode>(status.error_code()),
                                   Concat(attempt.address, ": ", status.error_message())),
                        TlsFailureIn(status.error_message()));
}

bool MayHaveArrived(const absl::Status& error) {
  if (absl::IsPermissionDenied(error) || absl::IsUnauthenticated(error)) return false;
  // Only the text tells that gRPC has not sent a request, or has not passed it to the handler.
  for (const char* text : {": failed to connect to all addresses", ": DNS resolution failed",
                           " message larger than max ("}) {
    if (MessageOf(error).find(text) != std::string_view::npos) return false;
  }
  return MayTakeEffect(error);
}

bool MayBeBusy(const absl::Status& error) {
  if (!absl::IsUnavailable(error) && !absl::IsDeadlineExceeded(error)) return false;
  // The kernel accepts connections for a busy server. Only gRPC's text tells that it has done so.
  const std::string_view text = MessageOf(error);
  return MayHaveArrived(error) || text.contains("before receiving SETTINGS frame") ||
         text.contains("Handshake timed out") || text.contains("Handshake read failed");
}

absl::Status WithRefusedMark(absl::Status error) {
  error.SetPayload(kRefusedMark, absl::Cord());
  return error;
}

bool TakeRefusedMark(absl::Status& error) { return error.ErasePayload(kRefusedMark); }

absl::Status NothingWritten(const absl::Status& error) {
  if (!IsDiskFull(error)) return error;
  return WithMessage(error, Concat(MessageOf(error), "; nothing was written"));
}

}  // namespace tinykv
