#include "tests/simulation/system/disk.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "tests/simulation/system/thread.h"

namespace tinykv::simulation {
namespace {

// An incremental backup finds its base through "..", which the simulated files do not know.
std::string WithoutParents(const std::string& path) {
  if (path.find("/..") == std::string::npos) return path;
  return std::filesystem::path(path).lexically_normal();
}

}  // namespace

class Disk::File final : public WritableFile {
 public:
  File(Disk& disk, std::unique_ptr<WritableFile> file) : disk_(disk), file_(std::move(file)) {}

  absl::Status Append(std::string_view data) override {
    TKV_RETURN_IF_ERROR(disk_.CheckWritable());
    return file_->Append(data);
  }
  void KeepZerosAhead(uint64_t bytes) override { file_->KeepZerosAhead(bytes); }
  void MakeTemporary() override { file_->MakeTemporary(); }
  absl::Status Close() override { return file_->Close(); }
  absl::Status Sync() override {
    return disk_.Slowly([this] { return file_->Sync(); });
  }

 private:
  Disk& disk_;
  const std::unique_ptr<WritableFile> file_;
};

void Disk::SetCapacity(uint64_t bytes) {
  capacity_bytes_ = bytes;
  files_.SetFaults({.capacity_bytes = bytes});
}

void Disk::Replace(const Files& files) {
  Erase();
  for (const auto& [path, content] : files) {
    TKV_CHECK(files_.CreateDirectories(DirectoryOf(path)).ok());
    TKV_CHECK(WriteFileAtomically(files_, path, content).ok());
  }
}

std::filesystem::space_info Disk::space() const {
  const uint64_t free_bytes = capacity_bytes_ - std::min(capacity_bytes_, files_.used_bytes());
  return {.capacity = capacity_bytes_, .free = free_bytes, .available = free_bytes};
}

absl::StatusOr<std::unique_ptr<WritableFile>> Disk::Create(const std::string& path) {
  TKV_RETURN_IF_ERROR(CheckWritable());
  TKV_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file, files_.Create(path));
  if (on_create) on_create(path);
  return std::make_unique<File>(*this, std::move(file));
}

absl::Status Disk::SyncDirectory(const std::string& path) {
  return Slowly([&] { return files_.SyncDirectory(path); });
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> Disk::Open(const std::string& path) {
  return files_.Open(WithoutParents(path));
}

absl::StatusOr<std::vector<std::string>> Disk::List(const std::string& path) {
  return files_.List(WithoutParents(path));
}

absl::StatusOr<uint64_t> Disk::FileSize(const std::string& path) {
  return files_.FileSize(WithoutParents(path));
}

bool Disk::Exists(const std::string& path) { return files_.Exists(WithoutParents(path)); }

absl::Status Disk::CheckWritable() const {
  return is_read_only ? ErrnoStatus("write", "a file", EROFS) : absl::OkStatus();
}

absl::Status Disk::Slowly(absl::FunctionRef<absl::Status()> sync) {
  TKV_RETURN_IF_ERROR(CheckWritable());
  if (hangs) Thread::Await([this] { return !hangs; });
  const Duration time(random_.Between(sync_time.count() / 2, sync_time.count()));
  const bool is_late = random_.OneIn(2);
  if (is_late) Thread::Sleep(time);
  absl::Status status = sync();
  if (!is_late) Thread::Sleep(time);
  return status;
}

}  // namespace tinykv::simulation
