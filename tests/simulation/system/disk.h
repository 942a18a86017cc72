// Disk is the disk of a simulated machine as its threads see it: a sync blocks the calling thread.
// It takes effect at the end of that time, so that a crash can prevent it, or at the beginning, so
// that it misses the writes of other threads.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "common/env/file_system.h"
#include "graders/sim/machine.h"

namespace tinykv::simulation {

class Disk final : public FileSystem {
 public:
  using Files = std::map<std::string, std::string>;  // the contents by path

  static constexpr uint64_t kUsualBytes = uint64_t{1} << 40;

  // `machine` must outlive the disk.
  explicit Disk(sim::Machine& machine) : files_(machine.disk()), random_(machine.random()) {}

  void SetCapacity(uint64_t bytes);
  std::filesystem::space_info space() const;

  // Removes all files. REQUIRES: the machine is down.
  void Erase() {
    files_.Erase();
    ++erasures_;
  }
  // Erases the disk, and writes `files`. REQUIRES: the machine is down.
  void Replace(const Files& files);
  int erasures() const { return erasures_; }

  Duration sync_time = {};    // A sync takes up to this time.
  bool hangs = false;         // No sync ends meanwhile.
  bool is_read_only = false;  // No file can be created, written or synced.
  // This function gets the path of each new file. It may be null.
  std::function<void(const std::string& path)> on_create;

  // These methods implement FileSystem.
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return files_.Rename(from, to);
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return files_.Link(from, to);
  }
  absl::Status Remove(const std::string& path) override { return files_.Remove(path); }
  absl::Status Truncate(const std::string& path, uint64_t size) override {
    return files_.Truncate(path, size);
  }
  absl::Status CreateDirectories(const std::string& path) override {
    return files_.CreateDirectories(path);
  }
  absl::Status RemoveDirectory(const std::string& path) override {
    return files_.RemoveDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<uint64_t> FileSize(const std::string& path) override;
  bool Exists(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return files_.Lock(path);
  }

 private:
  class File;

  absl::Status CheckWritable() const;
  absl::Status Slowly(absl::FunctionRef<absl::Status()> sync);

  sim::SimFileSystem& files_;
  Random& random_;
  uint64_t capacity_bytes_ = kUsualBytes;
  int erasures_ = 0;
};

}  // namespace tinykv::simulation
