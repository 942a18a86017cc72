#include "lsm/db/flush_job.h"

#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "lsm/db/garbage_filter.h"
#include "lsm/db/table_output.h"

namespace tinykv::lsm {
namespace {

// Returns one table, or none if nothing of the column family is needed.
absl::StatusOr<TableList> FlushOneFamily(Context& context, const FlushRequest& request,
                                         ColumnFamilyId family) {
  const auto nothing_older = [&](const auto& what) {
    return request.older != nullptr && !MayContain(request.older->levels(family), 0, what);
  };
  const FragmentedTombstones tombstones = Merge(request.memtable.Tombstones(family));
  GarbageFilter filter(request.snapshots, nothing_older, &tombstones);
  TableOutput output(context, family, std::numeric_limits<uint64_t>::max());
  output.SetTombstones(filter.NeededTombstones(nothing_older));
  const auto it = request.memtable.NewIterator(family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    ParsedInternalKey key;
    TKV_CHECK(ParseInternalKey(it->key(), &key));
    if (!filter.IsGarbage(key)) TKV_RETURN_IF_ERROR(output.Add(key, it->value()));
  }
  return output.Finish();
}

}  // namespace

absl::Status WriteTables(Context& context, const FlushRequest& request, FlushResult* result) {
  for (ColumnFamilyId family = 0; family < request.memtable.column_families(); ++family) {
    TKV_ASSIGN_OR_RETURN(TableList tables, FlushOneFamily(context, request, family));
    for (auto& table : tables) {
      result->edit.added.push_back({.column_family = family, .level = 0, .table = table->meta()});
      result->tables.push_back(std::move(table));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<FlushResult> FlushMemTable(Context& context, const FlushRequest& request) {
  FlushResult result;
  absl::Status status = WriteTables(context, request, &result);
  if (status.ok()) status = context.file_system().SyncDirectory(context.directory);
  if (!status.ok()) {
    for (const auto& table : result.tables) table->MarkObsolete();
    return status;
  }
  result.edit.oldest_log_number = request.memtable.log_number() + 1;
  if (!request.memtable.empty()) result.edit.last_sequence = request.memtable.largest_sequence();
  AddTo(context.counters.flushes);
  AddTo(context.counters.flush_bytes, TotalBytes(result.tables));
  return result;
}

}  // namespace tinykv::lsm
