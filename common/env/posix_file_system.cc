#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <utility>

#include "common/base/replaceable.h"
#include "common/base/status.h"
#include "common/env/file_system.h"

namespace tinykv {
namespace {

// Repeats `operation` while signals interrupt it.
template <typename Operation>
auto RetryInterrupted(Operation operation) {
  while (true) {
    const auto result = operation();
    if (result >= 0 || errno != EINTR) return result;
  }
}

// Descriptor owns a file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~Descriptor() { Close(); }

  // Closes the descriptor. Returns zero or the errno of the failure.
  int Close() {
    const int fd = std::exchange(fd_, -1);
    if (fd < 0 || ::close(fd) == 0) return 0;
    // Linux frees the descriptor even if a signal interrupts close(). A second close() could hit a
    // file that another thread has just opened.
    return errno == EINTR ? 0 : errno;
  }

  int fd() const { return fd_; }

 private:
  int fd_;
};

absl::StatusOr<Descriptor> OpenDescriptor(const std::string& path, int flags) {
  const int fd = RetryInterrupted([&] { return ::open(path.c_str(), flags | O_CLOEXEC, 0644); });
  if (fd < 0) return ErrnoStatus((flags & O_CREAT) != 0 ? "create" : "open", path, errno);
  return Descriptor(fd);
}

// A file begins to write its new data to the disk when there is this much.
constexpr uint64_t kWriteBackBytes = 1 << 20;

class PosixWritableFile final : public WritableFile {
 public:
  PosixWritableFile(std::string path, Descriptor descriptor)
      : path_(std::move(path)), descriptor_(std::move(descriptor)) {}
  ~PosixWritableFile() override { Close().IgnoreError(); }

  absl::Status Append(std::string_view data) override {
    while (!data.empty()) {
      const ssize_t written =
          RetryInterrupted([&] { return ::write(descriptor_.fd(), data.data(), data.size()); });
      if (written < 0) return ErrnoStatus("write", path_, errno);
      data.remove_prefix(static_cast<size_t>(written));
      size_ += static_cast<uint64_t>(written);
    }
    StartWriteBack();
    return absl::OkStatus();
  }

  void KeepZerosAhead(uint64_t bytes) override { zeros_ahead_ = bytes; }

  void DelayWriteBack() override { delays_write_back_ = true; }

  void MakeTemporary() override {
    is_temporary_ = true;
    DelayWriteBack();
  }

  absl::Status Sync() override {
    if (is_temporary_) return absl::OkStatus();
    if (zeros_ahead_ > 0 && size_ >= zeros_end_) AddZeros();
    write_back_end_ = size_;
    if (RetryInterrupted([&] { return ::fdatasync(descriptor_.fd()); }) == 0) {
      return absl::OkStatus();
    }
    return ErrnoStatus("fdatasync", path_, errno);
  }

  absl::Status Close() override {
    const absl::Status cut = CutZerosOff();
    const int error = descriptor_.Close();
    return error == 0 ? cut : ErrnoStatus("close", path_, error);
  }

 private:
  // Tells the kernel to begin writing to the disk once there is enough new data. Otherwise, Sync()
  // of a large file would write everything at once, and the syncs of all other files would wait.
  // While the disk is busy, the kernel blocks the caller here.
  void StartWriteBack() {
    if (delays_write_back_ || size_ - write_back_end_ < kWriteBackBytes) return;
    ::sync_file_range(descriptor_.fd(), static_cast<off_t>(write_back_end_),
                      static_cast<off_t>(size_ - write_back_end_), SYNC_FILE_RANGE_WRITE);
    write_back_end_ = size_;
  }

  // Writes zeros page by page. The kernel may keep a single large write as one large page, and a
  // sync would then write all of it for one new byte.
  void AddZeros() {
    static constexpr std::array<char, 4096> kPage = {};
    zeros_end_ = size_;
    const uint64_t goal = size_ + zeros_ahead_;
    while (zeros_end_ < goal) {
      const size_t bytes = kPage.size() - zeros_end_ % kPage.size();
      const ssize_t written = RetryInterrupted([&] {
        return ::pwrite(descriptor_.fd(), kPage.data(), bytes, static_cast<off_t>(zeros_end_));
      });
      if (written <= 0) {
        zeros_ahead_ = 0;  // The disk is probably full. The next append reports it.
        return;
      }
      zeros_end_ += static_cast<uint64_t>(written);
    }
  }

  absl::Status CutZerosOff() {
    if (std::exchange(zeros_end_, 0) <= size_) return absl::OkStatus();
    const auto size = static_cast<off_t>(size_);
    const int result = RetryInterrupted([&] { return ::ftruncate(descriptor_.fd(), size); });
    return result == 0 ? absl::OkStatus() : ErrnoStatus("truncate", path_, errno);
  }

  const std::string path_;
  Descriptor descriptor_;
  uint64_t size_ = 0;            // the number of appended bytes
  uint64_t write_back_end_ = 0;  // The kernel writes the bytes before this one already.
  uint64_t zeros_ahead_ = 0;
  uint64_t zeros_end_ = 0;
  bool delays_write_back_ = false;
  bool is_temporary_ = false;
};

class PosixRandomAccessFile final : public RandomAccessFile {
 public:
  PosixRandomAccessFile(std::string path, Descriptor descriptor)
      : path_(std::move(path)), descriptor_(std::move(descriptor)) {}

  absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size, char* buffer) const override {
    size_t done = 0;
    while (done < size) {
      const ssize_t read = RetryInterrupted([&] {
        return ::pread(descriptor_.fd(), buffer + done, size - done,
                       static_cast<off_t>(offset + done));
      });
      if (read < 0) return ErrnoStatus("read", path_, errno);
      if (read == 0) break;  // the end of the file
      done += static_cast<size_t>(read);
    }
    return std::string_view(buffer, done);
  }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat info;
    if (::fstat(descriptor_.fd(), &info) != 0) return ErrnoStatus("stat", path_, errno);
    return static_cast<uint64_t>(info.st_size);
  }

 private:
  const std::string path_;
  const Descriptor descriptor_;
};

// PosixFileLock uses flock(). Such a lock belongs to the open file, not to the process. So a second
// lock in the same process fails as well, and the kernel releases the lock when the process ends.
class PosixFileLock final : public FileLock {
 public:
  explicit PosixFileLock(Descriptor descriptor) : descriptor_(std::move(descriptor)) {}

 private:
  const Descriptor descriptor_;
};

bool IsDirectory(const std::string& path) {
  struct stat info;
  return ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

// Returns whether `file` is the only way to its data: the file has no name any more, and no other
// descriptor in any process.
bool IsLastReference(const Descriptor& file) {
  struct stat info;
  if (::fstat(file.fd(), &info) != 0 || info.st_nlink > 0) return false;
  // The kernel grants this lease only if the file is not open elsewhere. It reports a later open()
  // with a signal, so choose one that is ignored by default.
  return ::fcntl(file.fd(), F_SETSIG, SIGURG) == 0 && ::fcntl(file.fd(), F_SETLEASE, F_WRLCK) == 0;
}

// Removes a name like unlink(), but frees the space of a large file in small steps. Some file
// systems tell the disk about freed space at once ("discard"), and all syncs must wait meanwhile.
// For a whole log or table, this would block every write for tens of milliseconds.
absl::Status RemoveInSteps(const std::string& path) {
  constexpr off_t kStepBytes = 1 << 20;
  struct stat info;
  const bool is_large =
      ::lstat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode) && info.st_size > kStepBytes;
  const Descriptor file(is_large ? ::open(path.c_str(), O_WRONLY | O_CLOEXEC) : -1);
  if (::unlink(path.c_str()) != 0) return ErrnoStatus("remove", path, errno);
  if (file.fd() < 0 || !IsLastReference(file)) return absl::OkStatus();
  for (off_t size = info.st_size - kStepBytes; size > 0; size -= kStepBytes) {
    if (::ftruncate(file.fd(), size) != 0) break;  // Closing the file frees the rest.
  }
  return absl::OkStatus();
}

class RealFileSystem final : public FileSystem {
 public:
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    TKV_ASSIGN_OR_RETURN(auto file, OpenDescriptor(path, O_WRONLY | O_CREAT | O_TRUNC));
    return std::make_unique<PosixWritableFile>(path, std::move(file));
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) override {
    TKV_ASSIGN_OR_RETURN(auto file, OpenDescriptor(path, O_RDONLY));
    return std::make_unique<PosixRandomAccessFile>(path, std::move(file));
  }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    return Check("rename", from, std::rename(from.c_str(), to.c_str()));
  }

  absl::Status Link(const std::string& from, const std::string& to) override {
    return Check("link", to, ::link(from.c_str(), to.c_str()));
  }

  absl::Status Remove(const std::string& path) override { return RemoveInSteps(path); }

  absl::Status Truncate(const std::string& path, uint64_t size) override {
    TKV_ASSIGN_OR_RETURN(const Descriptor file, OpenDescriptor(path, O_WRONLY));
    TKV_RETURN_IF_ERROR(Check("truncate", path, RetryInterrupted([&] {
                                return ::ftruncate(file.fd(), static_cast<off_t>(size));
                              })));
    return Check("fsync", path, RetryInterrupted([&] { return ::fsync(file.fd()); }));
  }

  absl::Status CreateDirectories(const std::string& path) override {
    const std::string parent = DirectoryOf(path);
    if (IsDirectory(path)) {
      // An earlier run may have ended between mkdir and sync, so make the name of this folder
      // durable. The names of its parents are durable, because each folder is synced before the
      // next one is created.
      const absl::Status status = SyncDirectory(parent);
      // If we have no permission to open the parent, then we did not create the folder.
      return absl::IsPermissionDenied(status) ? absl::OkStatus() : status;
    }
    if (parent != path) TKV_RETURN_IF_ERROR(CreateDirectories(parent));
    if (::mkdir(path.c_str(), 0755) != 0 && !(errno == EEXIST && IsDirectory(path))) {
      return ErrnoStatus("create directory", path, errno);
    }
    return SyncDirectory(parent);
  }

  absl::Status RemoveDirectory(const std::string& path) override {
    return Check("remove directory", path, ::rmdir(path.c_str()));
  }

  absl::Status SyncDirectory(const std::string& path) override {
    TKV_ASSIGN_OR_RETURN(const Descriptor file, OpenDescriptor(path, O_RDONLY | O_DIRECTORY));
    return Check("fsync", path, RetryInterrupted([&] { return ::fsync(file.fd()); }));
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override {
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), ::closedir);
    if (directory == nullptr) return ErrnoStatus("list", path, errno);
    std::vector<std::string> names;
    errno = 0;  // readdir() also returns null at the end, but leaves errno at 0.
    while (const dirent* entry = ::readdir(directory.get())) {
      const std::string_view name = entry->d_name;
      if (name != "." && name != "..") names.emplace_back(name);
    }
    if (errno != 0) return ErrnoStatus("list", path, errno);
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::StatusOr<uint64_t> FileSize(const std::string& path) override {
    struct stat info;
    if (::stat(path.c_str(), &info) != 0) return ErrnoStatus("stat", path, errno);
    return static_cast<uint64_t>(info.st_size);
  }

  // A broken symbolic link exists, too: its target may be on a disk that is not mounted.
  bool Exists(const std::string& path) override {
    struct stat info;
    if (::lstat(path.c_str(), &info) == 0) return true;
    return errno != ENOENT && errno != ENOTDIR && errno != ENAMETOOLONG;
  }

  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    TKV_ASSIGN_OR_RETURN(Descriptor file, OpenDescriptor(path, O_RDWR | O_CREAT));
    if (RetryInterrupted([&] { return ::flock(file.fd(), LOCK_EX | LOCK_NB); }) != 0) {
      if (errno == EWOULDBLOCK) return Unavailable(path, ": lock: already locked");
      return ErrnoStatus("lock", path, errno);
    }
    return std::make_unique<PosixFileLock>(std::move(file));
  }

 private:
  // Returns the Status of a system call from its result and errno.
  static absl::Status Check(std::string_view operation, const std::string& path, int result) {
    return result == 0 ? absl::OkStatus() : ErrnoStatus(operation, path, errno);
  }
};

}  // namespace

TKV_REPLACEABLE FileSystem& PosixFileSystem() {
  static RealFileSystem file_system;
  return file_system;
}

TKV_REPLACEABLE absl::StatusOr<uint64_t> FreeBytes(const std::string& directory) {
  struct statvfs found = {};
  if (::statvfs(directory.c_str(), &found) != 0) return ErrnoStatus("statvfs", directory, errno);
  return uint64_t{found.f_bavail} * found.f_frsize;
}

}  // namespace tinykv
