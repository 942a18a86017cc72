// MemoryFiles is a file system in memory that never fails. It has no folders of its own: a folder
// is the beginning of a path. sim::SimFileSystem also simulates crashes and records a trace, which
// a fuzzer does not need.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/env/file_system.h"

namespace tinykv::fuzz {

class MemoryFiles final : public FileSystem {
 public:
  // Creates or replaces a file.
  void Put(const std::string& path, std::string content) {
    files_[path] = std::make_shared<std::string>(std::move(content));
  }

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Link(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status Truncate(const std::string& path, uint64_t size) override;
  absl::Status CreateDirectories(const std::string&) override { return absl::OkStatus(); }
  absl::Status RemoveDirectory(const std::string&) override { return absl::OkStatus(); }
  absl::Status SyncDirectory(const std::string&) override { return absl::OkStatus(); }
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<uint64_t> FileSize(const std::string& path) override;
  bool Exists(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string&) override {
    return std::make_unique<FileLock>();
  }

 private:
  absl::StatusOr<std::shared_ptr<std::string>> Find(const std::string& path) const;

  std::map<std::string, std::shared_ptr<std::string>> files_;
};

}  // namespace tinykv::fuzz
