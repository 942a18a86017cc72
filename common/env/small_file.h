// ReadSmallFile() reads settings, keys and similar files, whose path a user may have mistyped.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/status.h"
#include "common/env/file_system.h"

namespace tinykv {

// Returns the content of a file. Errors: kInvalidArgument above 16 MiB; those of ReadFile().
inline absl::StatusOr<std::string> ReadSmallFile(FileSystem& file_system, const std::string& path) {
  constexpr uint64_t kBytesMax = 16 << 20;
  const uint64_t bytes = file_system.FileSize(path).value_or(0);  // ReadFile() reports the error.
  if (bytes <= kBytesMax) return ReadFile(file_system, path);
  return InvalidArgument(path, " has ", bytes, " bytes; the limit for such a file is 16 MiB");
}

}  // namespace tinykv
