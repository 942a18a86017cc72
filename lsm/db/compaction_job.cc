#include "lsm/db/compaction_job.h"

#include <memory>

#include "common/base/status.h"
#include "lsm/db/garbage_filter.h"
#include "lsm/db/table_output.h"
#include "lsm/table/merging_iterator.h"
#include "lsm/version/level_iterator.h"

namespace tinykv::lsm {
namespace {

constexpr uint64_t kEntriesBetweenQuestions = 4096;  // between two calls to cancelled()

std::unique_ptr<Iterator> NewInputIterator(const Compaction& compaction,
                                           const SkippedBlocks& skipped) {
  constexpr bool kFillCache = false;  // because new blocks would evict those that readers use
  std::vector<std::unique_ptr<Iterator>> iterators;
  for (const Compaction::Input& input : compaction.inputs) {
    if (input.level > 0 && skipped.empty()) {
      iterators.push_back(NewLevelIterator(input.tables, kFillCache));
      continue;
    }
    for (const auto& table : input.tables) {
      const auto blocks = skipped.find(table->meta().number);
      iterators.push_back(table->table().NewIterator(
          kFillCache, blocks == skipped.end() ? std::set<uint64_t>() : blocks->second));
    }
  }
  return NewMergingIterator(std::move(iterators));
}

FragmentedTombstones TombstonesOf(const Compaction& compaction) {
  TombstoneLists lists;
  for (const Compaction::Input& input : compaction.inputs) {
    for (const auto& table : input.tables) {
      if (table->tombstones() != nullptr) lists.push_back(table->tombstones());
    }
  }
  return Merge(lists);
}

absl::Status Merge(const Context& context, const CompactionRequest& request, TableOutput* output) {
  const FragmentedTombstones tombstones = TombstonesOf(request.compaction);
  // The levels below the output do not change during the compaction, because only compactions
  // change them, and only one runs at a time.
  const auto nothing_below = [&request](const auto& what) {
    return !MayContain(request.levels, request.compaction.output_level + 1, what);
  };
  GarbageFilter filter(request.snapshots, nothing_below, &tombstones);
  output->SetTombstones(filter.NeededTombstones(nothing_below));
  const auto& new_filter = context.options.compaction_filter;
  const CompactionFilter is_unneeded = new_filter ? new_filter(request.column_family) : nullptr;
  size_t reported_tables = 0;
  uint64_t entries = 0;
  auto cut = request.cuts.begin();
  const auto it = NewInputIterator(request.compaction, request.skipped);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    if (entries++ % kEntriesBetweenQuestions == 0 && request.cancelled()) {
      return absl::AbortedError("the compaction was cancelled");
    }
    if (output->tables() > reported_tables) {
      reported_tables = output->tables();
      request.table_written();
    }
    ParsedInternalKey key;
    if (!ParseInternalKey(it->key(), &key)) {
      return DataLoss("a compaction found the malformed internal key ", Quote(it->key()));
    }
    if (filter.IsGarbage(key)) continue;
    std::string_view value = it->value();
    if (is_unneeded && key.type == ValueType::kPut && !filter.IsInSnapshot() &&
        is_unneeded(key.user_key, value)) {
      if (filter.HidesNothing(key)) continue;
      key.type = ValueType::kDelete;  // because deeper levels may contain older versions
      value = {};
    }
    if (filter.NeedsNoSequence(key)) key.sequence = 0;
    for (; cut != request.cuts.end() && *cut <= key.user_key; ++cut) {
      TKV_RETURN_IF_ERROR(output->CutBefore(*cut));
    }
    TKV_RETURN_IF_ERROR(output->Add(key, value));
  }
  for (; cut != request.cuts.end(); ++cut) TKV_RETURN_IF_ERROR(output->CutBefore(*cut));
  return it->status();
}

}  // namespace

absl::StatusOr<TableList> RunCompaction(Context& context, const CompactionRequest& request) {
  TableOutput output(context, request.column_family, context.options.table_bytes);
  TKV_RETURN_IF_ERROR(Merge(context, request, &output));
  TKV_ASSIGN_OR_RETURN(TableList tables, output.Finish());
  // The names of the new tables must be durable before the manifest lists these tables.
  const absl::Status synced = context.file_system().SyncDirectory(context.directory);
  if (!synced.ok()) {
    for (const auto& table : tables) table->MarkObsolete();
    return synced;
  }
  for (const Compaction::Input& input : request.compaction.inputs) {
    AddTo(context.counters.compaction_bytes_read, TotalBytes(input.tables));
  }
  AddTo(context.counters.compaction_bytes_written, output.bytes());
  return tables;
}

VersionEdit EditOf(ColumnFamilyId column_family, const Compaction& compaction,
                   const TableList& outputs) {
  VersionEdit edit;
  for (const Compaction::Input& input : compaction.inputs) {
    for (const auto& table : input.tables) {
      edit.removed.push_back({column_family, input.level, table->meta().number});
    }
  }
  for (const auto& table : outputs) {
    edit.added.push_back({column_family, compaction.output_level, table->meta()});
  }
  return edit;
}

}  // namespace tinykv::lsm
