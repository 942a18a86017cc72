#include "common/env/memory_file_system.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <filesystem>
#include <utility>

#include "common/base/status.h"

namespace tinykv {
namespace {

// Returns the only spelling of a path that the map of entries uses.
std::string EntryKey(const std::string& path) {
  std::string key = (std::filesystem::path("/") / path).lexically_normal();
  while (key.ends_with('/')) key.pop_back();
  return key;
}

std::string ParentKey(const std::string& key) { return key.substr(0, key.rfind('/')); }

}  // namespace

// File is the content of a file. Its names and handles share it. Thread-safety: safe.
class MemoryFileSystem::File {
 public:
  explicit File(MemoryFileSystem& owner) : owner_(owner) {}
  ~File() { owner_.used_bytes_ -= bytes_.size(); }

  absl::Status Append(const std::string& path, std::string_view data) {
    if (!owner_.Reserve(data.size())) return ErrnoStatus("write", path, ENOSPC);
    MutexLock lock(mutex_);
    bytes_.insert(bytes_.end(), data.begin(), data.end());
    return absl::OkStatus();
  }

  absl::Status Resize(const std::string& path, uint64_t size) {
    MutexLock lock(mutex_);
    if (size <= bytes_.size()) {
      owner_.used_bytes_ -= bytes_.size() - size;
    } else if (!owner_.Reserve(size - bytes_.size())) {
      return ErrnoStatus("truncate", path, ENOSPC);
    }
    bytes_.resize(size);
    return absl::OkStatus();
  }

  std::string_view Read(uint64_t offset, size_t size, char* buffer) const {
    MutexLock lock(mutex_);
    if (offset >= bytes_.size()) return {};
    size = std::min(size, bytes_.size() - offset);
    std::copy_n(bytes_.begin() + static_cast<ptrdiff_t>(offset), size, buffer);
    return {buffer, size};
  }

  uint64_t size() const {
    MutexLock lock(mutex_);
    return bytes_.size();
  }

  // Returns whether the file was locked before.
  bool SetLocked(bool is_locked) { return is_locked_.exchange(is_locked); }

 private:
  MemoryFileSystem& owner_;
  std::atomic<bool> is_locked_{false};
  mutable Mutex mutex_;
  // A string would reserve up to twice its size, and would copy everything when it grows.
  std::deque<char> bytes_ ABSL_GUARDED_BY(mutex_);
};

class MemoryFileSystem::Handle final : public WritableFile, public RandomAccessFile {
 public:
  Handle(std::string path, std::shared_ptr<File> file)
      : path_(std::move(path)), file_(std::move(file)) {}

  absl::Status Append(std::string_view data) override {
    return is_closed_ ? ErrnoStatus("write", path_, EBADF) : file_->Append(path_, data);
  }
  void MakeTemporary() override {}
  absl::Status Sync() override {
    return is_closed_ ? ErrnoStatus("sync", path_, EBADF) : absl::OkStatus();
  }
  absl::Status Close() override {
    is_closed_ = true;
    return absl::OkStatus();
  }

  absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size, char* buffer) const override {
    return file_->Read(offset, size, buffer);
  }
  absl::StatusOr<uint64_t> Size() const override { return file_->size(); }

 private:
  const std::string path_;
  const std::shared_ptr<File> file_;
  bool is_closed_ = false;
};

class MemoryFileSystem::HeldLock final : public FileLock {
 public:
  explicit HeldLock(std::shared_ptr<File> file) : file_(std::move(file)) {}
  ~HeldLock() override { file_->SetLocked(false); }

 private:
  const std::shared_ptr<File> file_;
};

absl::StatusOr<std::unique_ptr<WritableFile>> MemoryFileSystem::Create(const std::string& path) {
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(auto file, FindOrAddFile("create", path));
  TKV_RETURN_IF_ERROR(file->Resize(path, 0));
  return std::make_unique<Handle>(path, std::move(file));
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> MemoryFileSystem::Open(const std::string& path) {
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(auto file, FindFile("open", path));
  return std::make_unique<Handle>(path, std::move(file));
}

absl::Status MemoryFileSystem::Rename(const std::string& from, const std::string& to) {
  const std::string old_key = EntryKey(from);
  const std::string new_key = EntryKey(to);
  MutexLock lock(mutex_);
  const auto source = entries_.find(old_key);
  if (source == entries_.end()) return ErrnoStatus("rename", from, ENOENT);
  if (old_key == new_key) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(CheckFolder("rename", to, ParentKey(new_key)));
  if (new_key.starts_with(old_key + '/')) return ErrnoStatus("rename", to, EINVAL);
  if (const auto target = entries_.find(new_key); target != entries_.end()) {
    if (source->second && !target->second) return ErrnoStatus("rename", to, EISDIR);
    if (!source->second && target->second) return ErrnoStatus("rename", to, ENOTDIR);
    if (!KeysBelow(new_key).empty()) return ErrnoStatus("rename", to, ENOTEMPTY);
  }
  std::vector<std::string> moved = KeysBelow(old_key);
  moved.push_back(old_key);
  for (const std::string& key : moved) {
    entries_[new_key + key.substr(old_key.size())] = std::move(entries_.extract(key).mapped());
  }
  return absl::OkStatus();
}

absl::Status MemoryFileSystem::Link(const std::string& from, const std::string& to) {
  const std::string key = EntryKey(to);
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(auto file, FindFile("link", from));
  TKV_RETURN_IF_ERROR(CheckFolder("link", to, ParentKey(key)));
  const bool is_new = entries_.try_emplace(key, std::move(file)).second;
  return is_new ? absl::OkStatus() : ErrnoStatus("link", to, EEXIST);
}

absl::Status MemoryFileSystem::Remove(const std::string& path) {
  MutexLock lock(mutex_);
  TKV_RETURN_IF_ERROR(FindFile("remove", path).status());
  entries_.erase(EntryKey(path));
  return absl::OkStatus();
}

absl::Status MemoryFileSystem::Truncate(const std::string& path, uint64_t size) {
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(const auto file, FindFile("truncate", path));
  return file->Resize(path, size);
}

absl::Status MemoryFileSystem::CreateDirectories(const std::string& path) {
  const std::string key = EntryKey(path) + '/';
  MutexLock lock(mutex_);
  for (size_t end = 0; end != std::string::npos; end = key.find('/', end + 1)) {
    const bool is_file = entries_[key.substr(0, end)] != nullptr;
    if (is_file) return ErrnoStatus("mkdir", path, ENOTDIR);
  }
  return absl::OkStatus();
}

absl::Status MemoryFileSystem::RemoveDirectory(const std::string& path) {
  const std::string key = EntryKey(path);
  MutexLock lock(mutex_);
  TKV_RETURN_IF_ERROR(CheckFolder("rmdir", path, key));
  if (key.empty()) return ErrnoStatus("rmdir", path, EBUSY);
  if (!KeysBelow(key).empty()) return ErrnoStatus("rmdir", path, ENOTEMPTY);
  entries_.erase(key);
  return absl::OkStatus();
}

absl::Status MemoryFileSystem::SyncDirectory(const std::string& path) {
  MutexLock lock(mutex_);
  return CheckFolder("sync", path, EntryKey(path));
}

absl::StatusOr<std::vector<std::string>> MemoryFileSystem::List(const std::string& path) {
  const std::string folder = EntryKey(path);
  MutexLock lock(mutex_);
  TKV_RETURN_IF_ERROR(CheckFolder("list", path, folder));
  std::vector<std::string> names;
  for (const std::string& key : KeysBelow(folder)) {
    if (ParentKey(key) == folder) names.push_back(key.substr(folder.size() + 1));
  }
  return names;
}

absl::StatusOr<uint64_t> MemoryFileSystem::FileSize(const std::string& path) {
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(const auto file, FindFile("stat", path));
  return file->size();
}

bool MemoryFileSystem::Exists(const std::string& path) {
  MutexLock lock(mutex_);
  return entries_.contains(EntryKey(path));
}

absl::StatusOr<std::unique_ptr<FileLock>> MemoryFileSystem::Lock(const std::string& path) {
  MutexLock lock(mutex_);
  TKV_ASSIGN_OR_RETURN(auto file, FindOrAddFile("lock", path));
  if (file->SetLocked(true)) return Unavailable(path, ": lock: already locked");
  return std::make_unique<HeldLock>(std::move(file));
}

bool MemoryFileSystem::Reserve(uint64_t bytes) {
  uint64_t used = used_bytes_.load();
  while (bytes <= capacity_bytes_ - used) {
    if (used_bytes_.compare_exchange_weak(used, used + bytes)) return true;
  }
  was_full_.store(true);
  return false;
}

absl::StatusOr<std::shared_ptr<MemoryFileSystem::File>> MemoryFileSystem::FindFile(
    std::string_view operation, const std::string& path) const {
  const auto found = entries_.find(EntryKey(path));
  if (found == entries_.end()) return ErrnoStatus(operation, path, ENOENT);
  if (found->second == nullptr) return ErrnoStatus(operation, path, EISDIR);
  return found->second;
}

absl::StatusOr<std::shared_ptr<MemoryFileSystem::File>> MemoryFileSystem::FindOrAddFile(
    std::string_view operation, const std::string& path) {
  const std::string key = EntryKey(path);
  TKV_RETURN_IF_ERROR(CheckFolder(operation, path, ParentKey(key)));
  if (!entries_.contains(key)) entries_[key] = std::make_shared<File>(*this);
  return FindFile(operation, path);
}

absl::Status MemoryFileSystem::CheckFolder(std::string_view operation, const std::string& path,
                                           const std::string& key) const {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return ErrnoStatus(operation, path, ENOENT);
  return found->second == nullptr ? absl::OkStatus() : ErrnoStatus(operation, path, ENOTDIR);
}

std::vector<std::string> MemoryFileSystem::KeysBelow(const std::string& key) const {
  const std::string prefix = key + '/';
  std::vector<std::string> keys;
  for (auto entry = entries_.lower_bound(prefix);
       entry != entries_.end() && entry->first.starts_with(prefix); ++entry) {
    keys.push_back(entry->first);
  }
  return keys;
}

}  // namespace tinykv
