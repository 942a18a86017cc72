#include "database/backup/segment_file.h"

#include <string>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "database/backup/table_cursor.h"
#include "lsm/table/table_builder.h"

namespace tinykv::ctl::backup {
namespace {

// The first entry has this value. So a file that has got another name is noticed.
std::string LabelOf(const Identity& identity, const Segment& segment) {
  return Concat("cluster ", identity.cluster_id, " after ", segment.after, " until ",
                segment.until);
}

absl::Status WritePages(WritableFile& file, const std::string& label,
                        absl::FunctionRef<absl::Status(PageSink)> fill) {
  lsm::Options options;
  options.bloom_bits_per_key = 0;
  options.block_bytes = 256 << 10;
  lsm::TableBuilder table(options, file);
  Mutex mutex;
  const auto add = [&](const std::string& value) {
    constexpr uint64_t kFirstKey = 1'000'000'000'000;  // All keys have the same length.
    MutexLock lock(mutex);
    const std::string key = Concat(kFirstKey + table.entries());
    return table.Add(lsm::EncodeInternalKey({key, 0, lsm::ValueType::kPut}), value);
  };
  TKV_RETURN_IF_ERROR(add(label));
  TKV_RETURN_IF_ERROR(fill([&](const kvextpb::ChangesResponse& page) {
    return page.changes().empty() ? absl::OkStatus() : add(page.SerializeAsString());
  }));
  TKV_RETURN_IF_ERROR(table.Finish());
  return file.Close();
}

}  // namespace

absl::Status WriteSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                          absl::FunctionRef<absl::Status(PageSink)> fill) {
  const std::string path = identity.PathOf(segment);
  const std::string day = DirectoryOf(path);
  const std::string unfinished = JoinPath(day, Concat("next", kUnfinishedSuffix));
  TKV_RETURN_IF_ERROR(disk.CreateDirectories(day));
  TKV_ASSIGN_OR_RETURN(const auto file, disk.Create(unfinished));
  if (absl::Status written = WritePages(*file, LabelOf(identity, segment), fill); !written.ok()) {
    disk.Remove(unfinished).IgnoreError();  // The next call would replace the file.
    return written;
  }
  TKV_RETURN_IF_ERROR(disk.Rename(unfinished, path));
  return disk.SyncDirectory(day);
}

absl::Status ReadSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                         const Selection& changes, ChangeVisitor visit) {
  const std::string path = identity.PathOf(segment);
  auto file = disk.Open(path);
  if (absl::IsNotFound(file.status())) return DataLoss(path, " is missing");
  TKV_RETURN_IF_ERROR(file.status());
  TKV_ASSIGN_OR_RETURN(const TableCursor cursor, TableCursor::Open(*std::move(file), path));
  lsm::Iterator& entries = *cursor.entries;
  TKV_RETURN_IF_ERROR(entries.status());
  if (!entries.Valid() || entries.value() != LabelOf(identity, segment)) {
    return DataLoss(path, " does not have the changes that its name says");
  }
  kvextpb::ChangesResponse page;
  for (entries.Next(); entries.Valid(); entries.Next()) {
    const std::string_view bytes = entries.value();
    if (!page.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return DataLoss(path, " has a malformed page");
    }
    for (kvextpb::Change& change : *page.mutable_changes()) {
      const uint64_t commit = change.commit_version();
      if (commit > changes.after && commit <= changes.until && changes.HasKey(change.key())) {
        TKV_RETURN_IF_ERROR(visit(change));
      }
    }
  }
  return entries.status();
}

absl::Status ReadSegments(FileSystem& disk, const Catalog& catalog, Selection changes,
                          ChangeVisitor visit) {
  for (const Segment& segment : catalog.segments) {
    if (segment.after >= changes.until || changes.after >= changes.until) break;
    if (segment.is_gap || segment.until <= changes.after) continue;
    TKV_RETURN_IF_ERROR(ReadSegment(disk, catalog, segment, changes, visit));
    changes.after = segment.until;
  }
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::backup
