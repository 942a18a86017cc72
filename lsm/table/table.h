// Table reads one sorted table. It keeps the index, the filter, the properties and the range
// tombstones in memory, and reads data blocks through the block cache. It does not apply range
// tombstones to entries: Get() and iterators also return hidden entries.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "lsm/format/fragmented_tombstones.h"
#include "lsm/format/internal_key.h"
#include "lsm/iterator.h"
#include "lsm/key_range.h"
#include "lsm/table/block_cache.h"

namespace tinykv::lsm {

struct TableProperties {
  uint64_t entries = 0;
  uint64_t deletions = 0;
  uint64_t data_blocks = 0;
  uint64_t raw_bytes = 0;  // size of keys and values before compression
  SequenceNumber smallest_sequence = 0;
  SequenceNumber largest_sequence = 0;
};

// DamagedBlock is a place in a table that cannot be read.
struct DamagedBlock {
  uint64_t offset = 0;
  absl::Status error = {};
  // This is false for the index and the other parts that the table keeps in memory.
  bool has_entries = false;
  // The user keys of its entries are between these two, both included. `first` is empty for the
  // first block.
  std::string first = {};
  std::string last = {};
};

class Table {
 public:
  // Opens the table in `file`. `path` is used in error messages. `cache` may be null, which
  // disables caching, and must outlive the table. `file_number` identifies the table in the cache,
  // so it must never be reused for another table. If `global_sequence` is not 0, it replaces the
  // sequence number of every entry. This is the case for ingested tables.
  // Errors: kDataLoss, with the path and the offset; kFailedPrecondition if the format version is
  // unknown.
  static absl::StatusOr<std::shared_ptr<Table>> Open(std::unique_ptr<RandomAccessFile> file,
                                                     const std::string& path,
                                                     FileNumber file_number, BlockCache* cache,
                                                     SequenceNumber global_sequence = 0);
  ~Table();

  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Calls `found` with the first entry at or after `internal_key`, if it has the same user key. The
  // views are valid only during the call. Call MayContain() first, because it avoids most reads
  // that would find nothing.
  // Errors: same as Iterator::status().
  absl::Status Get(
      std::string_view internal_key, bool fill_cache,
      absl::FunctionRef<void(const ParsedInternalKey& key, std::string_view value)> found) const;

  // Returns false if the filter proves that the table contains no version of `user_key`. Does not
  // consider range tombstones.
  bool MayContain(std::string_view user_key) const;
  // The same for keys that consist of `prefix` and a version.
  bool MayContainVersionOf(std::string_view prefix) const;

  // Returns the range tombstones, or null if there are none. The table must outlive them.
  const std::shared_ptr<const FragmentedTombstones>& tombstones() const;

  // Returns an iterator over internal keys. The table must outlive it. It leaves out the data
  // blocks whose offsets are in `skipped`.
  std::unique_ptr<Iterator> NewIterator(bool fill_cache, std::set<uint64_t> skipped = {}) const;

  // Reads about `bytes` from the file, without the cache, and verifies their checksums. Continues
  // after the block with the index key `position`, and advances it. It is empty at the beginning
  // and after the end. Adds the size of what was read to `bytes_read`. Errors: the first damage,
  // after all blocks of this call were verified.
  absl::Status Verify(uint64_t bytes, std::string* position, uint64_t* bytes_read) const;
  // Return whether reads or Verify() have found damage, and where, in the order of the file.
  bool has_damage() const;
  std::vector<DamagedBlock> DamagedBlocks() const;

  // Returns the approximate offset in the file at which `internal_key` would be stored, between 0
  // and the file size.
  uint64_t ApproximateOffsetOf(std::string_view internal_key) const;

  // Calls `found` for each data block that may contain keys in `range`, in order. `last_user_key`
  // is at or after every key in the block, and at or before every key in the next block. `bytes` is
  // the size of the block in the file.
  void ForEachBlock(
      const KeyRange& range,
      absl::FunctionRef<void(std::string_view last_user_key, uint64_t bytes)> found) const;

  const TableProperties& properties() const;

 private:
  struct State;
  explicit Table(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace tinykv::lsm
