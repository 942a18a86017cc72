#include "database/backup/segment_file.h"

#include <string>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "database/backup/table_cursor.h"
#include "database/history/deleted_ranges.h"
#include "lsm/table/table_builder.h"
#include "proto/rangepb.pb.h"

namespace tinykv::ctl::backup {
namespace {

// The first entry has this value. So a file that has got another name is noticed.
std::string LabelOf(const Identity& identity, const Segment& segment) {
  return Concat("cluster ", identity.cluster_id, " after ", segment.after, " until ", segment.until,
                segment.has_break ? " break" : "", segment.has_raw_keys ? " raw" : "");
}

absl::Status WritePages(WritableFile& file, const std::vector<std::string>& head,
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
  for (const std::string& value : head) TKV_RETURN_IF_ERROR(add(value));
  TKV_RETURN_IF_ERROR(fill([&](const kvextpb::ChangesResponse& page) {
    return page.changes().empty() ? absl::OkStatus() : add(page.SerializeAsString());
  }));
  TKV_RETURN_IF_ERROR(table.Finish());
  return file.Close();
}

struct OpenedSegment {
  TableCursor cursor;  // at the last entry before the pages
  rangepb::DeletedRanges deleted = {};
};

absl::StatusOr<OpenedSegment> OpenSegment(FileSystem& disk, const Identity& identity,
                                          const Segment& segment) {
  const std::string path = identity.PathOf(segment);
  auto file = disk.Open(path);
  if (absl::IsNotFound(file.status())) return DataLoss(path, " is missing");
  TKV_RETURN_IF_ERROR(file.status());
  OpenedSegment opened;
  TKV_ASSIGN_OR_RETURN(opened.cursor, TableCursor::Open(*std::move(file), path));
  lsm::Iterator& entries = *opened.cursor.entries;
  TKV_RETURN_IF_ERROR(entries.status());
  if (!entries.Valid() || entries.value() != LabelOf(identity, segment)) {
    return DataLoss(path, " does not have the changes that its name says");
  }
  if (!segment.has_break) return opened;
  entries.Next();
  TKV_RETURN_IF_ERROR(entries.status());
  if (!entries.Valid() || !opened.deleted.ParseFromString(std::string(entries.value()))) {
    return DataLoss(path, " has a malformed list of ranges");
  }
  return opened;
}

absl::Status VisitAllChanges(FileSystem& disk, const Identity& identity, const Segment& segment,
                             ChangeVisitor visit) {
  TKV_ASSIGN_OR_RETURN(const OpenedSegment opened, OpenSegment(disk, identity, segment));
  lsm::Iterator& entries = *opened.cursor.entries;
  kvextpb::ChangesResponse page;
  for (entries.Next(); entries.Valid(); entries.Next()) {
    const std::string_view bytes = entries.value();
    if (!page.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return DataLoss(identity.PathOf(segment), " has a malformed page");
    }
    for (kvextpb::Change& change : *page.mutable_changes()) TKV_RETURN_IF_ERROR(visit(change));
  }
  return entries.status();
}

}  // namespace

absl::Status WriteSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                          absl::FunctionRef<absl::Status(PageSink)> fill,
                          const std::vector<Selection>& deleted) {
  std::vector<std::string> head = {LabelOf(identity, segment)};
  rangepb::DeletedRanges list;
  for (const Selection& range : deleted)
    *list.add_ranges() = ranges::RangeOf(range.start, range.end);
  if (segment.has_break) head.push_back(list.SerializeAsString());
  const std::string path = identity.PathOf(segment);
  const std::string day = DirectoryOf(path);
  const std::string unfinished = JoinPath(day, Concat("next", kUnfinishedSuffix));
  TKV_RETURN_IF_ERROR(disk.CreateDirectories(day));
  TKV_ASSIGN_OR_RETURN(const auto file, disk.Create(unfinished));
  if (absl::Status written = WritePages(*file, head, fill); !written.ok()) {
    disk.Remove(unfinished).IgnoreError();  // The next call would replace the file.
    return written;
  }
  TKV_RETURN_IF_ERROR(disk.Rename(unfinished, path));
  return disk.SyncDirectory(day);
}

absl::Status ReadSegment(FileSystem& disk, const Identity& identity, const Segment& segment,
                         const Selection& changes, ChangeVisitor visit) {
  return VisitAllChanges(disk, identity, segment, [&](kvextpb::Change& change) {
    const uint64_t commit = change.commit_version();
    const bool is_selected =
        commit > changes.after && commit <= changes.until && changes.HasKey(change.key());
    return is_selected ? visit(change) : absl::OkStatus();
  });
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

absl::StatusOr<std::vector<Selection>> ReadDeletedRanges(FileSystem& disk, const Identity& identity,
                                                         const Segment& segment,
                                                         const Selection& keys) {
  TKV_ASSIGN_OR_RETURN(const OpenedSegment opened, OpenSegment(disk, identity, segment));
  std::vector<Selection> deleted;
  for (const rangepb::DeletedRange& one : opened.deleted.ranges()) {
    Selection range = {one.start_key(), one.end_key(), segment.after, segment.until};
    if (range.SharesKeysWith(keys)) deleted.push_back(std::move(range));
  }
  return deleted;
}

absl::Status ReadDataAfterBreak(FileSystem& disk, const Identity& identity, const Segment& segment,
                                const Selection& keys, ChangeVisitor visit) {
  return VisitAllChanges(disk, identity, segment, [&](kvextpb::Change& change) {
    if (change.commit_version() != 0 || !keys.HasKey(change.key())) return absl::OkStatus();
    change.set_commit_version(segment.until);
    return visit(change);
  });
}

absl::StatusOr<Catalog> WithoutBreaks(FileSystem& disk, Catalog catalog, const Selection& keys) {
  for (const Segment& segment : std::exchange(catalog.segments, {})) {
    if (segment.has_break) {
      const auto deleted = ReadDeletedRanges(disk, catalog, segment, keys);
      // A corrupted file may have had any range.
      if (!absl::IsDataLoss(deleted.status())) TKV_RETURN_IF_ERROR(deleted.status());
      if (!deleted.ok() || !deleted->empty()) continue;
    }
    catalog.segments.push_back(segment);
  }
  return catalog;
}

}  // namespace tinykv::ctl::backup
