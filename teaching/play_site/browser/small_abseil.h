// This header replaces Abseil in the WebAssembly build, because no package has Abseil for that
// target. It has only what the Raft core and the scripts use. A status has no payloads.
//
// tests/tools/play/test_site.py checks that all scripts end in the same state as with Abseil.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The names and the implicit conversions are those of Abseil.
// NOLINTBEGIN(google-explicit-constructor, readability-identifier-naming)
namespace absl {

using string_view = std::string_view;
using Cord = std::string;
template <typename Signature>
using FunctionRef = std::function<Signature>;
template <typename Key, typename Value>
using btree_map = std::map<Key, Value>;
template <typename T, size_t>
using InlinedVector = std::vector<T>;
using std::erase_if;  // NOLINT(misc-unused-using-decls)

enum class StatusCode : uint8_t {
  kOk,
  kAlreadyExists,
  kDataLoss,
  kDeadlineExceeded,
  kFailedPrecondition,
  kInternal,
  kInvalidArgument,
  kNotFound,
  kPermissionDenied,
  kResourceExhausted,
  kUnavailable,
  kUnimplemented,
};

class [[nodiscard]] Status {
 public:
  Status() = default;
  Status(StatusCode code, string_view message) : code_(code), message_(message) {}

  bool ok() const { return code_ == StatusCode::kOk; }
  StatusCode code() const { return code_; }
  string_view message() const { return message_; }
  std::string ToString() const { return ok() ? "OK" : message_; }
  void IgnoreError() const {}
  void SetPayload(string_view /*url*/, const Cord& /*payload*/) {}
  template <typename Visitor>
  void ForEachPayload(const Visitor& /*visitor*/) const {}

 private:
  StatusCode code_ = StatusCode::kOk;
  std::string message_;
};

inline Status OkStatus() { return {}; }
inline bool IsUnavailable(const Status& status) {
  return status.code() == StatusCode::kUnavailable;
}
inline bool IsFailedPrecondition(const Status& status) {
  return status.code() == StatusCode::kFailedPrecondition;
}

// The graders catch this, but the StatusOr below has no value() that would throw it.
class BadStatusOrAccess {
 public:
  const Status& status() const { return status_; }

 private:
  Status status_;
};

template <typename T>
class [[nodiscard]] StatusOr {
 public:
  StatusOr(Status status) : status_(std::move(status)) {}
  StatusOr(const T& value) : value_(value) {}
  StatusOr(T&& value) : value_(std::move(value)) {}

  bool ok() const { return value_.has_value(); }
  const Status& status() const { return status_; }
  const T& operator*() const& { return value_.value(); }
  T&& operator*() && { return std::move(value_).value(); }
  const T* operator->() const { return &value_.value(); }
  T value_or(T other) const { return value_.value_or(std::move(other)); }

 private:
  Status status_;
  std::optional<T> value_;
};

}  // namespace absl
// NOLINTEND(google-explicit-constructor, readability-identifier-naming)
