// Lets the functions that students write return a constant at once, for one run of a program.
//
// `./tinykv handout --check` proves with this that code which does nothing passes no task.
// TINYKV_CONSTANT_HOLES has the names of the holes, separated by commas. TINYKV_CONSTANT is one of:
//   empty         false, 0, nothing, or an empty object; all calls succeed
//   one           true, 1, or an empty object that is present; all calls succeed
//   unavailable   like empty, but each call that can fail says that it should be repeated
//   damaged       like one, but each call that can fail says that the data is damaged
#pragma once

#include <absl/status/statusor.h>

#include <cstdlib>
#include <optional>
#include <string_view>
#include <type_traits>

#include "teaching/handout/files/switched_holes.h"

namespace tinykv {

inline bool HasConstantBody(std::string_view hole) {
  static const char* const holes = std::getenv("TINYKV_CONSTANT_HOLES");
  return ListHas(holes, hole);
}

inline bool ConstantIs(std::string_view name) {
  static const char* const constant = std::getenv("TINYKV_CONSTANT");
  return ListHas(constant, name);
}

inline bool ConstantIsOne() { return ConstantIs("one") || ConstantIs("damaged"); }

// Constant<T>::Get() is the result of a constant body.
template <typename T>
struct Constant {
  static T Get() {
    if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) {
      return static_cast<T>(ConstantIsOne());
    } else if constexpr (std::is_default_constructible_v<T>) {
      return T();
    } else if constexpr (!std::is_void_v<T>) {
      std::abort();  // No student can return such an object without any work.
    }
  }
};

template <typename T>
struct Constant<T&> {
  static T& Get() {
    thread_local std::remove_const_t<T> value = Constant<std::remove_const_t<T>>::Get();
    return value;
  }
};

template <typename T>
struct Constant<std::optional<T>> {
  static std::optional<T> Get() {
    if (ConstantIsOne()) return Constant<T>::Get();
    return std::nullopt;
  }
};

template <>
struct Constant<absl::Status> {
  static absl::Status Get() {
    if (ConstantIs("unavailable")) return absl::UnavailableError("a constant");
    return ConstantIs("damaged") ? absl::DataLossError("a constant") : absl::OkStatus();
  }
};

template <typename T>
struct Constant<absl::StatusOr<T>> {
  static absl::StatusOr<T> Get() {
    if (absl::Status status = Constant<absl::Status>::Get(); !status.ok()) return status;
    return Constant<T>::Get();
  }
};

}  // namespace tinykv
