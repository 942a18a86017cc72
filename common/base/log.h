// The log writes one line for each event to standard error. For example,
//
//   log::Info("server started", {{"address", address}, {"stage", 1}});
//
// writes
//
//   2026-11-21T03:14:50.123Z info server started address=127.0.0.1:20160 stage=1
//
// People can read such a line, and `grep` and `awk` can split it. It contains the time, the level,
// the event (a constant text) and the fields. A value is quoted if it is empty or contains blanks,
// quotes, '=', backslashes or bytes that are not printable ASCII. Quoted values are escaped with
// Escape(), so data from a client cannot forge a log line.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <variant>

#include "absl/status/status.h"

namespace tinykv::log {

enum class Level { kDebug, kInfo, kWarning, kError, kOff };

// Field is one key=value pair. It refers to the caller's strings and does not copy them, so create
// it only in the argument list of a log call.
class Field {
 public:
  using Value = std::variant<std::string_view, int64_t, uint64_t, double, bool>;

  Field(std::string_view key, std::string_view value) : key_(key), value_(value) {}
  Field(std::string_view key, const char* value) : key_(key), value_(std::string_view(value)) {}
  Field(std::string_view key, bool value) : key_(key), value_(value) {}
  Field(std::string_view key, std::signed_integral auto value)
      : key_(key), value_(static_cast<int64_t>(value)) {}
  Field(std::string_view key, std::unsigned_integral auto value)
      : key_(key), value_(static_cast<uint64_t>(value)) {}
  Field(std::string_view key, std::floating_point auto value)
      : key_(key), value_(static_cast<double>(value)) {}
  // Uses the message of the status, or "OK".
  Field(std::string_view key, const absl::Status& value);

  std::string_view key() const { return key_; }
  const Value& value() const { return value_; }

 private:
  std::string_view key_;
  Value value_;
};

using Fields = std::initializer_list<Field>;

// Writes one line if `level` is enabled. Otherwise a call takes a few nanoseconds and allocates
// nothing. If a value is expensive to compute, check Enabled() first. Thread-safety: safe.
void Write(Level level, std::string_view event, Fields fields);

inline void Debug(std::string_view event, Fields fields = {}) {
  Write(Level::kDebug, event, fields);
}
inline void Info(std::string_view event, Fields fields = {}) { Write(Level::kInfo, event, fields); }
inline void Warning(std::string_view event, Fields fields = {}) {
  Write(Level::kWarning, event, fields);
}
inline void Error(std::string_view event, Fields fields = {}) {
  Write(Level::kError, event, fields);
}

bool Enabled(Level level);

// Stops writing events below `level`. The initial level is kInfo.
void SetLevel(Level level);

// Sets the level by name: debug, info, warning, error or off.
// Errors: kInvalidArgument; the message lists the valid names.
absl::Status SetLevel(std::string_view name);

}  // namespace tinykv::log
