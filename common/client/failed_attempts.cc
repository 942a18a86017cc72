#include "common/client/failed_attempts.h"

#include <algorithm>
#include <cstdio>

#include "common/base/status.h"
#include "common/client/tls_failure.h"
#include "common/storage/region_error.h"

namespace tinykv {

void FailedAttempts::Add(const std::string& address, const absl::Status& status,
                         uint64_t store_id) {
  auto tried = std::find_if(tried_.begin(), tried_.end(),
                            [&](const Tried& one) { return one.address == address; });
  if (tried == tried_.end()) tried = tried_.insert(tried_.end(), {.address = address});
  tried->store_id = store_id;
  ++tried->attempts;
  tried->last_error = status;
  last_error_ = status;
}

absl::Status FailedAttempts::Summary(Duration spent) const {
  if (tried_.empty())
    return DeadlineExceeded("the call was not complete after ", SecondsText(spent));
  int attempts = 0;
  std::string places;
  absl::Status cause = last_error_;
  TlsFailure tls = TlsFailure::kNone;
  for (const Tried& one : tried_) {
    attempts += one.attempts;
    tls = std::max(tls, TlsFailureOf(one.last_error));
    if (IsDiskFull(one.last_error) && RegionErrorOf(last_error_)) cause = one.last_error;
    if (!places.empty()) places += "; ";
    if (one.store_id != 0) places += Concat("store ", one.store_id, " at ");
    places += MessageOf(one.last_error);
    if (tried_.size() > 1) places += Concat(" (", Counted(one.attempts, "attempt"), ")");
  }
  if (attempts == 1) return last_error_;
  return WithMessage(WithTlsFailure(cause, tls), Concat("gave up after ", attempts, " attempts in ",
                                                        SecondsText(spent), ": ", places));
}

std::string SecondsText(Duration duration) {
  char text[32];
  std::snprintf(text, sizeof(text), "%.3g s", std::chrono::duration<double>(duration).count());
  return text;
}

}  // namespace tinykv
