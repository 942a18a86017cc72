// A restore keeps no record of its progress. To resume, it compares the cluster with the backup.
#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "database/backup/task_window.h"
#include "database/backup/transfer.h"

namespace tinykv::ctl::backup {
namespace {

struct RestorePlan {
  std::optional<Position> start = Position();  // the first missing record, if any
  Encoding encoding = {};
};

std::string KeyText(const Position& position) {
  if (position.family == kRawRecords) {
    return Concat("the raw key ", Quote(DecodeRawRecordKey(position.key).value_or(RawKey()).key));
  }
  if (position.family == ColumnFamily::kDefault) return Concat("the key ", Quote(position.key));
  return Concat("the key ", Quote(position.key), " in the column family ", NameOf(position.family));
}

// Returns the first record that the cluster lacks. Fails if it has one that the backup lacks.
absl::StatusOr<std::optional<Position>> FindFirstMissing(RecordSource cluster,
                                                         RecordSource backup) {
  // The clock of the stores may differ from ours, so any two times of expiry count as equal.
  RecordSource differences = Difference(std::move(cluster), std::move(backup), INT64_MAX);
  std::optional<Position> first;
  while (true) {
    TKV_ASSIGN_OR_RETURN(std::optional<Record> record, differences());
    if (!record) return first;
    if (!record->is_deletion) {
      return FailedPrecondition("the cluster has data that is not from this backup, such as ",
                                KeyText(record->position), "; restore into an empty cluster");
    }
    if (!first) first = std::move(record->position);
  }
}

absl::StatusOr<RestorePlan> PlanRestore(const Transfer& transfer, const Chain& chain,
                                        bool resumes) {
  ClusterAccess& cluster = transfer.cluster;
  RestorePlan plan = {.encoding = chain.front().manifest.encoding};
  if (plan.encoding.has_transactions != cluster.has_transactions()) {
    return FailedPrecondition("the backup has ", KindText(plan.encoding.has_transactions),
                              ", but the cluster stores ", KindText(cluster.has_transactions()));
  }
  TKV_RETURN_IF_ERROR(VerifyChecksums(transfer.disk, chain));
  if (std::ranges::any_of(chain, &Manifest::has_raw_records, &Backup::manifest)) {
    TKV_RETURN_IF_ERROR(cluster.CheckRawKeys());
  }
  TKV_ASSIGN_OR_RETURN(const uint64_t now, cluster.Now());
  TKV_ASSIGN_OR_RETURN(const std::optional<Record> found, cluster.Read({}, now)());
  if (found && !resumes) {
    return FailedPrecondition("the cluster is not empty: it has ", KeyText(found->position),
                              "; restore into an empty cluster, or continue an interrupted restore "
                              "with --resume");
  }
  if (found) {
    TKV_ASSIGN_OR_RETURN(
        plan.start, FindFirstMissing(cluster.Read({}, now), ReadChain(transfer.disk, chain, {})));
    transfer.on_note(plan.start ? Concat("continuing the restore at ", KeyText(*plan.start))
                                : "the cluster already has all records of the backup");
  }
  if (!plan.start || !cluster.has_transactions() || plan.start->family == kRawRecords) return plan;
  // Versions must not be in the future, and deletions from an earlier use must not hide them.
  // Nor may they replace a record with the same timestamp, which a collector may be about to
  // delete.
  TKV_ASSIGN_OR_RETURN(const bool has_newer,
                       cluster.HasVersionsAfter(plan.start->key, plan.encoding.timestamp - 1));
  if (has_newer || plan.encoding.timestamp > now) plan.encoding.timestamp = now;
  return plan;
}

// Returns bounds between which the chunks have about `region_bytes`.
std::vector<std::string> RegionBounds(const Chain& chain, uint64_t region_bytes) {
  std::vector<const ChunkEntry*> chunks;
  for (const Backup& backup : chain) {
    for (const ChunkEntry& chunk : backup.manifest.chunks) chunks.push_back(&chunk);
  }
  const auto bound_of = [&](const ChunkEntry* chunk) {
    return chain.front().manifest.encoding.BoundAt(chunk->first);
  };
  std::ranges::sort(chunks, {}, bound_of);
  std::vector<std::string> bounds;
  uint64_t bytes = 0;
  for (const ChunkEntry* chunk : chunks) {
    if (bytes >= region_bytes) {
      bounds.push_back(bound_of(chunk));
      bytes = 0;
    }
    bytes += chunk->file_bytes();
  }
  return bounds;
}

// Sends the tables of a full backup as they are.
absl::StatusOr<Totals> SendTables(const Transfer& transfer, const Backup& backup,
                                  const Position& start) {
  TaskWindow window(transfer.workers, kChunksInFlight);
  Totals sent;
  const std::vector<ChunkEntry>& chunks = backup.manifest.chunks;
  for (size_t index = FirstChunkFrom(backup.manifest, start); index < chunks.size(); ++index) {
    TKV_ASSIGN_OR_RETURN(Chunk chunk, ReadChunk(transfer.disk, backup, index));
    TKV_RETURN_IF_ERROR(window.Start(
        [&transfer, chunk = std::move(chunk)] { return transfer.cluster.Write(chunk); }));
    transfer.on_progress(sent += chunks[index].totals);
  }
  TKV_RETURN_IF_ERROR(window.Finish());
  return sent;
}

// Sends the data of a chain in new tables.
absl::StatusOr<Totals> SendMerged(const Transfer& transfer, const Chain& chain,
                                  const RestorePlan& plan) {
  TaskWindow window(transfer.workers, kChunksInFlight);
  Totals sent;
  BatchSource batches =
      InBatches(ReadChain(transfer.disk, chain, *plan.start), transfer.chunk_bytes);
  while (true) {
    TKV_ASSIGN_OR_RETURN(Records batch, batches());
    if (batch.empty()) break;
    sent += Totals::Of(batch);
    TKV_RETURN_IF_ERROR(window.Start([&, batch = std::move(batch)]() mutable -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const Chunk chunk, EncodeChunk(std::exchange(batch, {}), plan.encoding));
      return transfer.cluster.Write(chunk);
    }));
    transfer.on_progress(sent);
  }
  TKV_RETURN_IF_ERROR(window.Finish());
  return sent;
}

// The consumer of a stream may know keys that are in no table of the backup.
absl::Status EndChangeStreams(const Transfer& transfer) {
  absl::Status status = transfer.cluster.AnnounceRestore();
  // A server without a scheduler takes a restore from any user who may write.
  if (absl::IsPermissionDenied(status)) {
    transfer.on_note("only an admin can tell change streams of a restore");
  } else if (!absl::IsUnimplemented(status)) {
    return status;
  }
  return absl::OkStatus();
}

absl::Status WithRemark(const absl::Status& error, std::string_view remark) {
  return WithMessage(error, Concat(MessageOf(error), "; ", remark));
}

}  // namespace

absl::StatusOr<Totals> Restore(const Transfer& transfer, const Chain& chain, bool resumes) {
  const absl::StatusOr<RestorePlan> plan = PlanRestore(transfer, chain, resumes);
  if (!plan.ok()) return WithRemark(plan.status(), "nothing was written");
  if (!plan->start) {
    TKV_RETURN_IF_ERROR(transfer.cluster.MarkUnfinishedRestore(false));
    return Totals();
  }
  if (const absl::Status ended = EndChangeStreams(transfer); !ended.ok()) {
    return WithRemark(ended, "nothing was written");
  }
  if (const absl::Status marked = transfer.cluster.MarkUnfinishedRestore(true); !marked.ok()) {
    return WithRemark(marked, "nothing was written");
  }
  transfer.cluster.Split(RegionBounds(chain, transfer.region_bytes));
  const bool keeps_tables =
      chain.size() == 1 && plan->encoding.timestamp == chain.front().manifest.encoding.timestamp;
  absl::StatusOr<Totals> sent = keeps_tables ? SendTables(transfer, chain.front(), *plan->start)
                                             : SendMerged(transfer, chain, *plan);
  const absl::Status status =
      sent.ok() ? transfer.cluster.MarkUnfinishedRestore(false) : sent.status();
  if (status.ok()) return sent;
  return WithRemark(
      status, "the cluster may have a part of the backup, and --resume continues the restore");
}

}  // namespace tinykv::ctl::backup
