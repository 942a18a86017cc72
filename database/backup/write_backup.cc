#include <utility>

#include "clients/ctl/progress_bar.h"
#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "database/backup/backup_folder.h"
#include "database/backup/job_hold.h"
#include "database/backup/task_window.h"
#include "database/backup/transfer.h"

namespace tinykv::ctl::backup {
namespace {

// Stores tell a time to live in whole seconds, so each backup finds a slightly different expiry.
constexpr int64_t kExpiryToleranceMillis = 2000;

absl::Status CheckBase(const Transfer& transfer, const Chain& chain) {
  if (chain.empty()) return absl::OkStatus();
  const std::string& folder = chain.front().folder;
  const Manifest& base = chain.front().manifest;
  // The replacement of a lost cluster may have its id. A break in the history does no harm here.
  const absl::Status history = transfer.cluster.CheckHistory(base.encoding.timestamp);
  if (base.cluster_id != transfer.cluster.id() || absl::IsOutOfRange(history) ||
      base.encoding.has_transactions != transfer.cluster.has_transactions()) {
    return FailedPrecondition(
        "the base ", folder, " is a backup of another cluster; leave out --base for a full backup");
  }
  if (!absl::IsFailedPrecondition(history)) TKV_RETURN_IF_ERROR(history);
  if (chain.size() == kChainLengthMax) {
    return FailedPrecondition("the base ", folder, " ends a chain of ", kChainLengthMax,
                              " backups, which is the limit; choose an older base, or none");
  }
  return VerifyChecksums(transfer.disk, chain);
}

// Returns the manifest of a backup that begins now.
absl::StatusOr<Manifest> NewManifest(ClusterAccess& cluster, const BackupRequest& request) {
  TKV_ASSIGN_OR_RETURN(uint64_t timestamp, cluster.Now());
  if (!request.moment.empty()) {
    if (!cluster.has_transactions()) {
      return InvalidArgument("--at: raw keys have no past; only transactions keep old versions");
    }
    TKV_ASSIGN_OR_RETURN(timestamp, cluster.MomentOf(request.moment, timestamp));
  }
  return Manifest{.encoding = {cluster.has_transactions(), timestamp},
                  .cluster_id = cluster.id(),
                  .moment = request.moment,
                  .base_id = request.base.empty() ? "" : request.base.front().manifest.id,
                  .base_path = request.base_path};
}

// Returns what an unfinished backup has in contrast to the wanted one, or "".
std::string ContrastOf(const Manifest& begun, const Manifest& wanted) {
  if (begun.cluster_id != wanted.cluster_id ||
      begun.encoding.has_transactions != wanted.encoding.has_transactions) {
    return "of another cluster";
  }
  if (begun.base_id != wanted.base_id) {
    return begun.base_id.empty() ? "without --base" : Concat("with the base ", begun.base_path);
  }
  if (begun.moment == wanted.moment) return "";
  return begun.moment.empty() ? "without --at" : Concat("with --at ", begun.moment);
}

// Returns the manifest to go on with: `begun` if its data is still there, and otherwise `wanted`.
absl::StatusOr<Manifest> Resume(const Transfer& transfer, const std::string& folder, Manifest begun,
                                const Manifest& wanted) {
  if (const std::string contrast = ContrastOf(begun, wanted); !contrast.empty()) {
    return FailedPrecondition(folder, " has an unfinished backup ", contrast,
                              "; repeat that command, or choose a new folder");
  }
  const std::string date = DateText(begun.encoding.timestamp);
  TKV_ASSIGN_OR_RETURN(const bool is_kept, transfer.cluster.Keep(begun.encoding.timestamp));
  if (!is_kept) {
    transfer.on_note(Concat("the unfinished backup of ", date,
                            " is too old to be continued, so it begins again"));
    return wanted;
  }
  const absl::Status history = transfer.cluster.CheckHistory(begun.encoding.timestamp);
  if (absl::IsFailedPrecondition(history)) {
    transfer.on_note(
        Concat("the unfinished backup of ", date, " begins again, because ", MessageOf(history)));
    return wanted;
  }
  TKV_RETURN_IF_ERROR(history);
  transfer.on_note(Concat("continuing the backup of ", date, " after ",
                          WithThousands(begun.totals().records), " records"));
  begun.base_path = wanted.base_path;
  return begun;
}

// Returns a new manifest whose data the cluster keeps.
absl::StatusOr<Manifest> NewKeptManifest(ClusterAccess& cluster, const BackupRequest& request) {
  for (int attempt = 1;; ++attempt) {
    TKV_ASSIGN_OR_RETURN(Manifest manifest, NewManifest(cluster, request));
    const uint64_t timestamp = manifest.encoding.timestamp;
    TKV_ASSIGN_OR_RETURN(const bool is_kept, cluster.Keep(timestamp));
    if (is_kept) return manifest;
    if (request.moment.empty() && attempt < JobHold::kTimestampsMax) continue;
    return FailedPrecondition("the cluster no longer has the data of ", DateText(timestamp),
                              "; choose a later time (see txn.keep_versions)");
  }
}

// Returns whether the cluster says that it no longer has all data of `timestamp`.
bool HasLostData(ClusterAccess& cluster, uint64_t timestamp) {
  const absl::Status history = cluster.CheckHistory(timestamp);
  if (!history.ok()) return absl::IsFailedPrecondition(history);
  return !cluster.Keep(timestamp).value_or(true);
}

absl::StatusOr<Manifest> WriteChunks(const Transfer& transfer, const BackupRequest& request,
                                     const Manifest& manifest, BackupFolder& folder) {
  TKV_RETURN_IF_ERROR(folder.Begin(manifest));
  const Position start = manifest.chunks.empty() ? Position() : manifest.chunks.back().last.Next();
  Totals read;
  RecordSource counted =
      [&, source = transfer.cluster.Read(start, manifest.encoding.timestamp)]() mutable {
        constexpr uint64_t kRecordsPerReport = 256;
        auto record = source();
        const bool is_raw = record.ok() && *record && (*record)->position.family == kRawRecords;
        if (is_raw && !request.has_raw_records) record->reset();
        if (!record.ok() || !*record) return record;
        read.bytes += (*record)->bytes();
        if (++read.records % kRecordsPerReport == 0) transfer.on_progress(read);
        return record;
      };
  BatchSource batches =
      InBatches(Difference(std::move(counted), ReadChain(transfer.disk, request.base, start),
                           kExpiryToleranceMillis),
                transfer.chunk_bytes);
  // One batch is compressed and written while the next one is read.
  TaskWindow window(transfer.workers, 1);
  while (true) {
    TKV_ASSIGN_OR_RETURN(Records batch, batches());
    if (batch.empty()) break;
    TKV_RETURN_IF_ERROR(
        window.Start([&folder, batch = std::move(batch)] { return folder.Add(batch); }));
  }
  TKV_RETURN_IF_ERROR(window.Finish());
  return folder.Finish();
}

}  // namespace

absl::StatusOr<Manifest> WriteBackup(const Transfer& transfer, const BackupRequest& request) {
  BackupFolder folder(transfer.disk, request.folder);
  TKV_RETURN_IF_ERROR(folder.CheckUsable());
  TKV_RETURN_IF_ERROR(CheckBase(transfer, request.base));
  TKV_ASSIGN_OR_RETURN(Manifest manifest, NewKeptManifest(transfer.cluster, request));
  if (!request.moment.empty()) {
    TKV_RETURN_IF_ERROR(transfer.cluster.CheckHistory(manifest.encoding.timestamp));
  }
  TKV_ASSIGN_OR_RETURN(std::optional<Manifest> begun, folder.Open());
  if (begun) {
    TKV_ASSIGN_OR_RETURN(manifest, Resume(transfer, request.folder, *std::move(begun), manifest));
  }
  absl::StatusOr<Manifest> complete = WriteChunks(transfer, request, manifest, folder);
  if (complete.ok()) return complete;
  const bool is_outage =
      absl::IsUnavailable(complete.status()) || absl::IsDeadlineExceeded(complete.status());
  const bool is_broken = !is_outage && HasLostData(transfer.cluster, manifest.encoding.timestamp);
  return WithMessage(complete.status(), Concat(MessageOf(complete.status()),
                                               "; the backup is unfinished, and the same command ",
                                               is_broken ? "begins it again" : "continues it"));
}

}  // namespace tinykv::ctl::backup
