// BlockCache caches uncompressed data blocks of sorted tables. It evicts the least recently used
// block first.
//
// The cache is divided into shards by hash, so that readers on several cores rarely wait for the
// same lock. A block that is evicted while a reader uses it is freed when the last reader releases
// it.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "lsm/format/internal_key.h"
#include "lsm/table/buffer.h"

namespace tinykv::lsm {

class BlockCache {
 public:
  using Block = std::shared_ptr<const Buffer>;

  // If `includes_indexes` is true, blocks get only the part of the capacity that indexes leave.
  explicit BlockCache(uint64_t capacity_bytes, bool includes_indexes = false);
  ~BlockCache();

  BlockCache(const BlockCache&) = delete;
  BlockCache& operator=(const BlockCache&) = delete;

  // Returns the block, or null if it is not in the cache.
  Block Lookup(FileNumber file, uint64_t offset);
  // Inserts a block, and replaces an existing block at the same place. Does not keep a block that
  // is larger than a shard.
  void Insert(FileNumber file, uint64_t offset, Block block);

  // Count the memory in which an open table keeps its index and its filter.
  void AddIndex(uint64_t bytes);
  void RemoveIndex(uint64_t bytes) { index_bytes_ -= bytes; }
  // Returns whether a table may keep a filter of this size in memory.
  bool AdmitsFilter(uint64_t bytes) const;

  uint64_t index_bytes() const { return index_bytes_; }
  uint64_t size_bytes() const;
  uint64_t hits() const;
  uint64_t misses() const;

 private:
  class Shard;
  Shard& ShardOf(FileNumber file, uint64_t offset) const;
  uint64_t ShardCapacity() const;

  const uint64_t capacity_bytes_;
  const bool includes_indexes_;
  std::atomic<uint64_t> index_bytes_ = 0;
  std::vector<std::unique_ptr<Shard>> shards_;
};

}  // namespace tinykv::lsm
