#include "stage2-raftkv/server/watched_disk.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tinykv {
namespace {

constexpr Monitor::Job kRemovalJob = {
    .name = "delete_files",
    .trouble = "cannot delete old files",
    .remedy = "check the disk and its permissions; then restart the server",
    .tolerance = Duration(0),
    .expiry = std::chrono::hours(24)};

class WatchedDisk final : public FileSystem {
 public:
  WatchedDisk(FileSystem& disk, Monitor& monitor) : disk_(disk), monitor_(monitor) {}

  absl::Status Remove(const std::string& path) override {
    absl::Status status = disk_.Remove(path);
    // RemoveTree() tries this call on folders, too.
    if (absl::IsNotFound(status) || (!status.ok() && disk_.List(path).ok())) return status;
    const std::string_view folder = std::string_view(path).substr(0, path.rfind('/'));
    monitor_.Report(kRemovalJob, status, std::hash<std::string_view>()(folder));
    return status;
  }

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    return disk_.Create(path);
  }
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) override {
    return disk_.Open(path);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return disk_.Rename(from, to);
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return disk_.Link(from, to);
  }
  absl::Status Truncate(const std::string& path, uint64_t size) override {
    return disk_.Truncate(path, size);
  }
  absl::Status CreateDirectories(const std::string& path) override {
    return disk_.CreateDirectories(path);
  }
  absl::Status RemoveDirectory(const std::string& path) override {
    return disk_.RemoveDirectory(path);
  }
  absl::Status SyncDirectory(const std::string& path) override { return disk_.SyncDirectory(path); }
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override {
    return disk_.List(path);
  }
  absl::StatusOr<uint64_t> FileSize(const std::string& path) override {
    return disk_.FileSize(path);
  }
  bool Exists(const std::string& path) override { return disk_.Exists(path); }
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return disk_.Lock(path);
  }

 private:
  FileSystem& disk_;
  Monitor& monitor_;
};

}  // namespace

std::unique_ptr<FileSystem> WatchRemovals(FileSystem& disk, Monitor& monitor) {
  return std::make_unique<WatchedDisk>(disk, monitor);
}

}  // namespace tinykv
