// This file lets a test find data in the source tree. The tree's path is not compiled in, so that
// all checkouts can share the test's object in a compiler cache.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>

namespace tinykv {

// Returns the full path of `name`, which is relative to the root of the source tree.
inline std::string SourcePath(const std::string& name) {
  const std::filesystem::path programs =
      std::filesystem::read_symlink("/proc/self/exe").parent_path();
  std::ifstream file(programs.parent_path() / "source-root.txt");
  std::string root;
  std::getline(file, root);
  return std::filesystem::path(root) / name;
}

}  // namespace tinykv
