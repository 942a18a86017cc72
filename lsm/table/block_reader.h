// BlockReader reads, verifies and decompresses the blocks of one table. It remembers which blocks
// are damaged.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/file_system.h"
#include "lsm/table/block_cache.h"
#include "lsm/table/table_format.h"

namespace tinykv::lsm {

class BlockReader {
 public:
  struct File {
    std::unique_ptr<RandomAccessFile> file;
    uint64_t size_bytes = 0;
    std::string path;             // for error messages
    FileNumber number = 0;        // identifies the file in the cache
    BlockCache* cache = nullptr;  // null disables caching
  };
  explicit BlockReader(File file);

  // Returns the uncompressed bytes of a block, using a single read of the file.
  // Errors: kDataLoss, with the path and the offset; the errors of the file.
  absl::StatusOr<Buffer> Read(const BlockHandle& handle) const;

  // Does the same as Read(), but looks in the cache first. Adds the block to the cache only if
  // `fill_cache` is true. Remembers a block that is damaged, or that the disk cannot read twice.
  absl::StatusOr<BlockCache::Block> ReadCached(const BlockHandle& handle, bool fill_cache) const;

  // Returns `size` bytes of the file, without interpreting them.
  // Errors: kDataLoss if the file is too short; the errors of the file.
  absl::StatusOr<Buffer> ReadBytes(uint64_t offset, size_t size) const;

  // Returns the error for invalid bytes at `offset`.
  absl::Status Damage(uint64_t offset, std::string_view what) const;

  // Remembers the result of reading the bytes at `offset`. OK means that they are not damaged.
  void Note(uint64_t offset, const absl::Status& result) const;
  bool has_damage() const { return has_damage_.load(std::memory_order_relaxed); }
  // Returns the errors of the damaged places, by their offsets.
  std::map<uint64_t, absl::Status> damage() const;

  BlockCache* cache() const { return file_.cache; }
  uint64_t file_bytes() const { return file_.size_bytes; }
  const std::string& path() const { return file_.path; }

 private:
  absl::StatusOr<Buffer> Decompress(const BlockHandle& handle, std::string_view stored,
                                    uint32_t raw_bytes) const;

  const File file_;
  mutable Mutex mutex_;
  mutable std::map<uint64_t, absl::Status> damage_ ABSL_GUARDED_BY(mutex_);
  mutable std::atomic<bool> has_damage_ = false;
};

}  // namespace tinykv::lsm
