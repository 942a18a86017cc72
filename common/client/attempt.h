// An Attempt is one rpc to one store.
#pragma once

#include <string>

#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "absl/status/status.h"
#include "common/env/clock.h"
#include "proto/errorpb.pb.h"

namespace tinykv {

struct Attempt {
  std::string address = {};
  Duration timeout = {};
  bool is_last = false;  // No time is left for another attempt.
};

// Sets the deadline of `context` to `timeout` from now.
void SetDeadline(grpc::ClientContext& context, Duration timeout);

// Returns the result of an attempt. `region_error` is null if the response has none.
absl::Status StatusOfAttempt(const Attempt& attempt, const grpc::Status& status,
                             const errorpb::Error* region_error);

// Returns whether a store may apply a write whose attempt has ended with `error`.
bool MayHaveArrived(const absl::Status& error);

// Returns whether the server may run and only be slow, after an attempt that has ended with
// `error`. That is false after any answer, and if its machine has accepted no connection.
bool MayBeBusy(const absl::Status& error);

// Marks the error of a call none of whose attempts may have arrived.
absl::Status WithRefusedMark(absl::Status error);
// Removes this mark, and returns whether `error` had it.
bool TakeRefusedMark(absl::Status& error);

// Returns the error of a write that certainly has no effect. If a full disk is the cause, the
// message then says that nothing was written.
absl::Status NothingWritten(const absl::Status& error);

}  // namespace tinykv
