// FileSystem provides access to the disk. All durable data passes through it, so a simulated disk
// can lose data, tear writes, fail or become full like a real one.
//
// POSIX promises the following durability, and graders/sim/sim_file_system.h enforces it:
//   - The bytes of a file are durable after WritableFile::Sync() has returned OK.
//   - The name of a file (its creation, rename, link or removal) is durable after SyncDirectory()
//     has returned OK for its folder. A synced file may be missing after power loss if its name was
//     not synced.
// A crash of the process alone loses no appended data.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace tinykv {

// WritableFile is a file that grows at its end.
// After an error of Append() or Sync(), the content beyond the last successful Sync() is unknown. A
// later Sync() proves nothing, because the kernel may have dropped the changed pages. Do not use
// the file any more.
//
// Thread-safety: none.
class WritableFile {
 public:
  virtual ~WritableFile() = default;

  virtual absl::Status Append(std::string_view data) = 0;

  // Makes Sync() cheaper. If a file has grown, a sync must also write its new size and block map.
  // So after this call, Sync() writes `bytes` zeros after the appended data, and later appends
  // overwrite them without changing the size. When no zeros are left, the next Sync() writes new
  // ones.
  // Close() removes the zeros. Before that, and permanently after a crash, readers find zeros after
  // the appended data. If the disk is full, no zeros are written.
  virtual void KeepZerosAhead([[maybe_unused]] uint64_t bytes) {}

  // Normally, appended data begins to go to the disk soon, so that Sync() has little left to do.
  // After this call, the kernel writes the file only when the disk has nothing better to do. This
  // is faster for a file that is usually removed without a sync.
  virtual void DelayWriteBack() {}

  // Says that the file need not survive a crash. From now on, Sync() does nothing, and write-back
  // is delayed. So other files are synced faster.
  virtual void MakeTemporary() = 0;

  // Makes all appended bytes durable, with the file size that is needed to read them (fdatasync).
  virtual absl::Status Sync() = 0;

  // Closes the file without syncing it. The destructor does the same if necessary, but ignores
  // errors.
  virtual absl::Status Close() = 0;
};

// RandomAccessFile is a file that can be read at any offset. Thread-safety: safe.
class RandomAccessFile {
 public:
  virtual ~RandomAccessFile() = default;

  // Reads up to `size` bytes at `offset` into `buffer`, which has space for at least `size` bytes.
  // Returns a view of `buffer`, which is shorter than `size` only at the end of the file.
  virtual absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size,
                                                char* buffer) const = 0;

  virtual absl::StatusOr<uint64_t> Size() const = 0;
};

// FileLock is an exclusive lock on a file. It is released by its destructor or at the end of the
// process.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

// FileSystem opens files and manages folders. Paths are absolute or relative to the working
// directory, with '/' as the separator. Error messages name the path and the operation. The codes
// are those of ErrnoStatus() in common/base/status.h.
//
// Thread-safety: safe.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  // Creates an empty file. If the file exists, its content is removed.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) = 0;
  virtual absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(const std::string& path) = 0;

  // Renames `from` to `to`. If `to` exists, it is replaced atomically.
  virtual absl::Status Rename(const std::string& from, const std::string& to) = 0;
  // Gives a file a second name. Errors: kAlreadyExists if `to` exists.
  virtual absl::Status Link(const std::string& from, const std::string& to) = 0;
  virtual absl::Status Remove(const std::string& path) = 0;
  // Shortens the file, or extends it with zeros. The change is durable when this returns OK.
  virtual absl::Status Truncate(const std::string& path, uint64_t size) = 0;

  // Creates the folder and its missing parents, and makes their names durable. Returns OK if the
  // folder exists.
  virtual absl::Status CreateDirectories(const std::string& path) = 0;
  // Removes an empty folder. Errors: kInternal if it is not empty.
  virtual absl::Status RemoveDirectory(const std::string& path) = 0;
  virtual absl::Status SyncDirectory(const std::string& path) = 0;
  // Returns the names in a folder, sorted, without "." and "..".
  virtual absl::StatusOr<std::vector<std::string>> List(const std::string& path) = 0;

  virtual absl::StatusOr<uint64_t> FileSize(const std::string& path) = 0;
  // Returns false only if it is certain that nothing has this name. If the disk cannot tell, it
  // returns true, and the next operation on `path` reports the error. If no such operation follows,
  // call PathExists() instead.
  virtual bool Exists(const std::string& path) = 0;

  // Locks `path` and creates the file if necessary. Errors: kUnavailable if it is already locked.
  virtual absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) = 0;
};

// Returns the file system of the machine. It lives as long as the process.
FileSystem& PosixFileSystem();

// Returns the free space on the disk of `directory`, without the part that is reserved for the
// administrator. Errors: same as FileSystem.
absl::StatusOr<uint64_t> FreeBytes(const std::string& directory);

// Returns whether there is a file or a folder at `path`, or an error if the disk cannot tell.
absl::StatusOr<bool> PathExists(FileSystem& file_system, const std::string& path);

// Returns the whole content of a file.
absl::StatusOr<std::string> ReadFile(FileSystem& file_system, const std::string& path);

// Writes `content` to PATH.tmp, syncs it, renames it to PATH and syncs the folder. After a crash
// the file has either the old or the new content, never a mixture.
absl::Status WriteFileAtomically(FileSystem& file_system, const std::string& path,
                                 std::string_view content);

// Removes a file, or a folder with its content. Removes symbolic links, but not what they refer to.
// Returns OK if `path` does not exist. The removal is not durable: files may reappear after power
// loss.
absl::Status RemoveTree(FileSystem& file_system, const std::string& path);

// Joins two paths: "a/b" and "c" become "a/b/c".
std::string JoinPath(std::string_view directory, std::string_view name);
// Returns the parent folder: "a/b" for "a/b/c", and "." for "c".
std::string DirectoryOf(std::string_view path);

}  // namespace tinykv
