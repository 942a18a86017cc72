// MemTable stores the writes of one write-ahead log file in memory, sorted by key.
//
// A memtable contains writes to all column families. It has one arena, and a skip list and a list
// of range tombstones for each family. All families switch to a new memtable together, so a log
// file is needed only until its memtable has been flushed.
//
// Thread-safety: one thread at a time may call Add(). All other methods are safe, also during
// Add().
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "common/base/sync_point.h"
#include "lsm/iterator.h"
#include "lsm/memtable/arena.h"
#include "lsm/memtable/lookup.h"
#include "lsm/memtable/skip_list.h"
#include "lsm/memtable/tombstone_list.h"
#include "lsm/write_batch.h"

namespace tinykv::lsm {

class MemTable {
 public:
  // `log_number` is the number of the log file that contains the same writes.
  MemTable(size_t column_families, FileNumber log_number);

  // Inserts every record of `batch` with its sequence number, and updates largest_sequence().
  // REQUIRES: the sequence numbers of the batch are larger than all earlier ones.
  void Add(const WriteBatch& batch);

  // Sets `result` to the newest visible version of the key. A range tombstone that covers the key
  // counts as a deletion. If the memtable contains neither, the result is kAbsent.
  void Get(ColumnFamilyId column_family, const LookupKey& key, LookupResult* result) const;

  // Returns an iterator over internal keys. The memtable must outlive it.
  std::unique_ptr<Iterator> NewIterator(ColumnFamilyId column_family) const;

  // Returns the range tombstones so far. The memtable must outlive them.
  TombstoneLists Tombstones(ColumnFamilyId column_family) const {
    return tombstones_[column_family]->Get();
  }

  bool empty() const { return largest_sequence() == 0; }
  // Returns true if NewIterator() would return an iterator without entries. There may still be
  // range tombstones.
  bool empty(ColumnFamilyId column_family) const { return lists_[column_family]->empty(); }
  // Returns 0 while the memtable is empty.
  SequenceNumber largest_sequence() const {
    return largest_sequence_.load(std::memory_order_relaxed);
  }
  uint64_t memory_bytes() const { return arena_.bytes_used() - idle_bytes_; }
  FileNumber log_number() const { return log_number_; }
  size_t column_families() const { return lists_.size(); }

 private:
  const FileNumber log_number_;
  Arena arena_;
  std::vector<std::unique_ptr<SkipList>> lists_;            // by column family
  std::vector<std::unique_ptr<TombstoneList>> tombstones_;  // by column family
  Atomic<SequenceNumber> largest_sequence_ = 0;
  uint64_t idle_bytes_ = 0;  // memory used by the empty lists
};

}  // namespace tinykv::lsm
