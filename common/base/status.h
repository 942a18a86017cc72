// The project reports errors as absl::Status and absl::StatusOr. This header has helpers that
// create them and pass them on.
//
// Each code has one meaning everywhere:
//
//   - kInvalidArgument: the input of the caller is wrong. The message names it and says what would
//     be right.
//   - kFailedPrecondition: the input is valid, but the state does not allow the call (wrong stage,
//     closed engine).
//   - kDataLoss: stored bytes are damaged. The message names the file and the offset.
//   - kInternal: an operation of the operating system failed (for example with EIO).
//   - kResourceExhausted: the disk is full, or a limit is exceeded.
//   - kUnavailable: the callee is busy or not reachable. The same call may succeed later.
//   - kDeadlineExceeded: the timeout has passed. The outcome is unknown.
//
// "Key not found" is a result (std::nullopt), not an error.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/strings.h"

namespace tinykv {

absl::Status MakeStatus(absl::StatusCode code, std::string_view message);

// These functions create a Status and concatenate the parts of its message as Concat() does.
// Example: InvalidArgument("column family ", Quote(name), " is unknown").
template <typename... Parts>
absl::Status InvalidArgument(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kInvalidArgument, Concat(parts...));
}
template <typename... Parts>
absl::Status FailedPrecondition(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kFailedPrecondition, Concat(parts...));
}
template <typename... Parts>
absl::Status DataLoss(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kDataLoss, Concat(parts...));
}
template <typename... Parts>
absl::Status NotFound(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kNotFound, Concat(parts...));
}
template <typename... Parts>
absl::Status Internal(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kInternal, Concat(parts...));
}
template <typename... Parts>
absl::Status ResourceExhausted(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kResourceExhausted, Concat(parts...));
}
template <typename... Parts>
absl::Status Unavailable(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kUnavailable, Concat(parts...));
}
template <typename... Parts>
absl::Status Unimplemented(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kUnimplemented, Concat(parts...));
}
template <typename... Parts>
absl::Status DeadlineExceeded(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kDeadlineExceeded, Concat(parts...));
}

// Returns the message of `status`. The view is valid as long as `status`.
std::string_view MessageOf(const absl::Status& status);

// Returns the Status of a failed system call, with the message "PATH: OPERATION: TEXT OF ERRNO".
// ENOSPC, EDQUOT, EMFILE and ENFILE become kResourceExhausted, ENOENT kNotFound, EEXIST
// kAlreadyExists, EACCES, EPERM and EROFS kPermissionDenied, and all others kInternal.
absl::Status ErrnoStatus(std::string_view operation, std::string_view path, int error_number);

// Returns `status` with another message, but the same code and payloads. OK stays OK.
absl::Status WithMessage(const absl::Status& status, std::string_view message);

// Returns `status` with "CONTEXT: " before its message, and the same code and payloads. OK stays
// OK.
absl::Status Annotate(const absl::Status& status, std::string_view context);

}  // namespace tinykv

namespace tinykv::internal {

template <typename Result>
inline constexpr bool kHasOk = requires(const Result& result) { result.ok(); };

}  // namespace tinykv::internal

// Checks that an argument of the macros below is an absl::Status or an absl::StatusOr. Without this
// check, the compiler would print many unclear errors.
#define TKV_IS_RESULT(result)                       \
  static_assert(                                    \
      ::tinykv::internal::kHasOk<decltype(result)>, \
      "this is neither a Status nor a StatusOr; is it a call of a coroutine without co_await?")

#define TKV_CONCAT_INNER(a, b) a##b
#define TKV_CONCAT(a, b) TKV_CONCAT_INNER(a, b)

// Returns from the enclosing function if `expression` is not OK.
#define TKV_RETURN_IF_ERROR(expression)      \
  do {                                       \
    auto tkv_status = (expression);          \
    TKV_IS_RESULT(tkv_status);               \
    if (!tkv_status.ok()) return tkv_status; \
  } while (false)

// Unwraps a StatusOr, or returns its error from the enclosing function. Example:
// TKV_ASSIGN_OR_RETURN(auto file, fs.Open(path)).
#define TKV_ASSIGN_OR_RETURN(declaration, expression) \
  TKV_ASSIGN_OR_RETURN_INNER(TKV_CONCAT(tkv_result_, __LINE__), declaration, expression)
#define TKV_ASSIGN_OR_RETURN_INNER(result, declaration, expression) \
  auto result = (expression);                                       \
  TKV_IS_RESULT(result);                                            \
  if (!result.ok()) return std::move(result).status();              \
  declaration = *std::move(result)

// The next two macros replace the two above in coroutines, which must return with co_return.
#define TKV_CO_RETURN_IF_ERROR(expression)      \
  do {                                          \
    auto tkv_status = (expression);             \
    TKV_IS_RESULT(tkv_status);                  \
    if (!tkv_status.ok()) co_return tkv_status; \
  } while (false)

#define TKV_CO_ASSIGN_OR_RETURN(declaration, expression) \
  TKV_CO_ASSIGN_OR_RETURN_INNER(TKV_CONCAT(tkv_result_, __LINE__), declaration, expression)
#define TKV_CO_ASSIGN_OR_RETURN_INNER(result, declaration, expression) \
  auto result = (expression);                                          \
  TKV_IS_RESULT(result);                                               \
  if (!result.ok()) co_return std::move(result).status();              \
  declaration = *std::move(result)
