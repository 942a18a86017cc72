// SetError() stores the error of a handler in the response of its rpc. Response messages have
// different fields for errors. The code selects the field by the type of the message, so a new rpc
// in proto/ needs no change here.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/unknown_result.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

namespace internal {

// Responses to raw requests have an error text for people.
template <typename Response>
concept HasErrorText = requires(Response response) { response.set_error(std::string()); };

// Most transactional responses have one KeyError.
template <typename Response>
concept HasKeyError = requires(Response response) { response.mutable_error()->set_abort(""); };

// Prewrite has a KeyError for each key that it could not lock.
template <typename Response>
concept HasKeyErrors = requires(Response response) { response.add_errors()->set_abort(""); };

// The response to a Scan can have an error in place of a pair.
template <typename Response>
concept HasPairErrors =
    requires(Response response) { response.add_pairs()->mutable_error()->set_abort(""); };

inline constexpr char kEncodedBounds[] = "type.tinykv/encoded-bounds";

inline kvrpcpb::Refusal RefusalFor(const absl::Status& error) {
  if (absl::IsInvalidArgument(error)) return kvrpcpb::BadRequest;
  if (absl::IsResourceExhausted(error)) return kvrpcpb::OutOfResources;
  if (MayTakeEffect(error)) return kvrpcpb::StoreFailure;
  return error.GetPayload(kEncodedBounds) ? kvrpcpb::EncodedBounds : kvrpcpb::WrongState;
}

// Sets the refusal, unless `message` is one of TiKV's, and returns `message`.
template <typename Message>
Message& WithRefusal(Message& message, [[maybe_unused]] kvrpcpb::Refusal refusal) {
  if constexpr (requires { message.refusal(); }) message.set_refusal(refusal);
  return message;
}

// Stores `text` in the field for errors. The response of the coprocessor calls it other_error.
template <typename Response>
void SetErrorText(Response& response, const std::string& text,
                  [[maybe_unused]] kvrpcpb::Refusal refusal) {
  if constexpr (HasErrorText<Response>) {
    WithRefusal(response, refusal).set_error(text);
  } else if constexpr (HasKeyError<Response>) {
    WithRefusal(*response.mutable_error(), refusal).set_abort(text);
  } else if constexpr (HasKeyErrors<Response>) {
    WithRefusal(*response.add_errors(), refusal).set_abort(text);
  } else if constexpr (HasPairErrors<Response>) {
    WithRefusal(*response.add_pairs()->mutable_error(), refusal).set_abort(text);
  } else {
    response.set_other_error(text);
  }
}

}  // namespace internal

// Returns the error that refuses a request in the mode RawPlainBounds (kvrpcpb.proto).
inline absl::Status EncodedBoundsError() {
  absl::Status error = FailedPrecondition("the regions have encoded bounds");
  error.SetPayload(internal::kEncodedBounds, absl::Cord("1"));
  return error;
}

// Clears `response` and stores `error` in it. A region error becomes region_error. Any other error
// goes into the field that this type of response has for errors. REQUIRES: !error.ok().
template <typename Response>
void SetError(Response& response, const absl::Status& error) {
  response.Clear();
  if (auto region_error = RegionErrorOf(error)) {
    *response.mutable_region_error() = *std::move(region_error);
  } else {
    // The text must not be empty, because clients would take that for success.
    std::string text(MessageOf(error));
    if (text.empty()) text = absl::StatusCodeToString(error.code());
    if (kAnswersRawWrite<Response> && MayTakeEffect(error)) text += kUnknownWriteText;
    internal::SetErrorText(response, text, internal::RefusalFor(error));
    // Other clients do not know our field for this error. Without a ttl, they would take the
    // transaction for rolled back, and remove its locks even if it is committed.
    if constexpr (std::is_same_v<Response, kvrpcpb::CheckTxnStatusResponse>) {
      response.set_lock_ttl(std::numeric_limits<uint32_t>::max());
    }
  }
}

// Returns whether a request of a transaction has met a conflict, a lock or another error at a key.
template <typename Response>
bool ReportsKeyError([[maybe_unused]] const Response& response) {
  if constexpr (internal::HasKeyError<Response>) {
    return response.has_error();
  } else if constexpr (internal::HasKeyErrors<Response>) {
    return !response.errors().empty();
  } else if constexpr (internal::HasPairErrors<Response>) {
    for (const auto& pair : response.pairs()) {
      if (pair.has_error()) return true;
    }
  }
  return false;
}

// Returns whether `request` may commit its transaction although it has ended with `status`. It must
// then get no response. TinySQL and TiKV's clients take every error in a response for "not
// committed", and only a failed call for an unknown result.
template <typename Request>
bool LeavesCommitOpen(const Request& request, const absl::Status& status) {
  if constexpr (requires { request.try_one_pc(); }) {
    const bool may_commit = request.try_one_pc() || request.use_async_commit();
    return may_commit && !status.ok() && MayTakeEffect(status);
  } else if constexpr (std::is_same_v<Request, kvrpcpb::PrewriteRequest>) {
    return request.use_async_commit() && !status.ok() && MayTakeEffect(status);
  } else {
    return std::is_same_v<Request, kvrpcpb::CommitRequest> && !status.ok() && MayTakeEffect(status);
  }
}

}  // namespace tinykv
