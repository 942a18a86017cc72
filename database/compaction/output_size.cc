#include "database/compaction/output_size.h"

#include <memory>
#include <string_view>
#include <utility>

#include "lsm/db/garbage_filter.h"
#include "lsm/table/merging_iterator.h"

namespace tinykv::lsm {
namespace {

// This much is needed besides the entries, for the ends of tables and for the manifest.
constexpr uint64_t kOutputOverheadBytes = 64 << 10;

// A full disk would stop all writes, so a quarter of the free space is left for them.
uint64_t UsableBytes(uint64_t free_bytes) { return free_bytes / 4 * 3; }

// Adds the uncompressed size of the entries that `filter` keeps to `bytes`. Returns false as soon
// as the sum exceeds `bytes_max`, and if the input cannot be read.
bool AddKeptBytes(Iterator& input, GarbageFilter filter, uint64_t bytes_max, uint64_t& bytes) {
  for (input.SeekToFirst(); input.Valid() && bytes <= bytes_max; input.Next()) {
    ParsedInternalKey key;
    if (!ParseInternalKey(input.key(), &key)) return false;
    if (!filter.IsGarbage(key)) bytes += input.key().size() + input.value().size();
  }
  return bytes <= bytes_max && input.status().ok();
}

}  // namespace

bool InputFits(const Tree& tree, const Compaction& compaction) {
  return compaction.trivial_move ||
         TotalBytes(InputsOf(compaction)) <= UsableBytes(tree.free_bytes);
}

bool OutputFits(const Tree& tree, const Compaction& compaction,
                const std::vector<SequenceNumber>& snapshots) {
  if (InputFits(tree, compaction)) return true;
  std::vector<std::unique_ptr<Iterator>> inputs;
  TombstoneLists lists;
  for (const auto& table : InputsOf(compaction)) {
    inputs.push_back(table->table().NewIterator(/*fill_cache=*/false));
    if (table->tombstones() != nullptr) lists.push_back(table->tombstones());
  }
  const FragmentedTombstones tombstones = Merge(lists);
  const auto nothing_below = [&](std::string_view key) {
    return !MayContain(tree.levels, compaction.output_level + 1, key);
  };
  uint64_t bytes = kOutputOverheadBytes;
  return AddKeptBytes(*NewMergingIterator(std::move(inputs)),
                      GarbageFilter(snapshots, nothing_below, &tombstones),
                      UsableBytes(tree.free_bytes), bytes);
}

bool FlushFits(const MemTable& memtable, const std::vector<SequenceNumber>& snapshots,
               uint64_t free_bytes) {
  uint64_t bytes = kOutputOverheadBytes;
  if (bytes + memtable.memory_bytes() <= UsableBytes(free_bytes)) return true;
  for (ColumnFamilyId id = 0; id < memtable.column_families(); ++id) {
    const FragmentedTombstones tombstones = Merge(memtable.Tombstones(id));
    if (!AddKeptBytes(*memtable.NewIterator(id), GarbageFilter(snapshots, {}, &tombstones),
                      UsableBytes(free_bytes), bytes)) {
      return false;
    }
  }
  return true;
}

}  // namespace tinykv::lsm
