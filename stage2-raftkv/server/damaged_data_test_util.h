// This file damages the files of real stores.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

#include "common/env/file_system.h"

namespace tinykv {

// Overwrites the last occurrence of `text` in a file of `directory` whose name ends in `extension`.
// Returns the path of this file, or "" if no file has the text.
inline std::string Overwrite(const std::string& directory, std::string_view extension,
                             std::string_view text) {
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().extension() != extension) continue;
    const size_t offset = ReadFile(PosixFileSystem(), entry.path()).value_or("").rfind(text);
    if (offset == std::string::npos) continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file << std::string(text.size(), '#');
    return entry.path();
  }
  return "";
}

}  // namespace tinykv
