// MemoryFileSystem keeps files in the memory of the process, so they end with it.
//
// The contents of all files together have at most `capacity_bytes`. A write beyond that fails like
// one to a full disk. A removed file counts until its last handle is destroyed.
//
// There is no working directory and there are no symbolic links: "a/b" and "/a/b" are the same.
//
// Thread-safety: safe. Handles and locks must not outlive the file system.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/file_system.h"

namespace tinykv {

class MemoryFileSystem final : public FileSystem {
 public:
  explicit MemoryFileSystem(uint64_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  uint64_t capacity_bytes() const { return capacity_bytes_; }
  uint64_t free_bytes() const { return capacity_bytes_ - used_bytes_.load(); }
  // Returns whether a write has ever failed for lack of space.
  bool was_full() const { return was_full_.load(); }

  // These methods implement FileSystem.
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Link(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status Truncate(const std::string& path, uint64_t size) override;
  absl::Status CreateDirectories(const std::string& path) override;
  absl::Status RemoveDirectory(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<uint64_t> FileSize(const std::string& path) override;
  bool Exists(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override;

 private:
  class File;
  class Handle;
  class HeldLock;

  // Maps paths such as "/a/b" to files. A folder has null, and the root has the path "".
  using Entries = std::map<std::string, std::shared_ptr<File>>;

  // Counts `bytes` as used if they fit, and returns whether they do.
  bool Reserve(uint64_t bytes);

  // In these methods, `operation` appears in errors only.
  absl::StatusOr<std::shared_ptr<File>> FindFile(std::string_view operation,
                                                 const std::string& path) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<std::shared_ptr<File>> FindOrAddFile(std::string_view operation,
                                                      const std::string& path)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns an error that names `path` unless `key` is a folder.
  absl::Status CheckFolder(std::string_view operation, const std::string& path,
                           const std::string& key) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Returns the keys of everything in the folder `key` and in its subfolders.
  std::vector<std::string> KeysBelow(const std::string& key) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const uint64_t capacity_bytes_;
  std::atomic<uint64_t> used_bytes_{0};
  std::atomic<bool> was_full_{false};
  mutable Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_) = {{"", nullptr}};
};

}  // namespace tinykv
