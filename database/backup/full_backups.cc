#include "database/backup/full_backups.h"

#include <algorithm>

#include "clients/ctl/time_text.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl::backup {
namespace {

// Fewer changes are replayed in seconds, however small the full backup is.
constexpr Limit<uint64_t> kReplayedBytesMin = {"bytes of changes before a full backup", 64 << 20,
                                               256 << 10};

uint64_t TimestampsIn(std::chrono::milliseconds time) {
  return static_cast<uint64_t>(time.count()) << kLogicalBits;
}

// Removes the segments up to `until`, except for the gap that ends there.
absl::Status RemoveSegments(FileSystem& disk, const Catalog& catalog, uint64_t until) {
  const std::string last_day = DirectoryOf(catalog.PathOf({.until = until}));
  std::set<std::string> days;
  for (const Segment& segment : catalog.segments) {
    if (segment.until > until || (segment.is_gap && segment.until == until)) continue;
    const std::string path = catalog.PathOf(segment);
    TKV_RETURN_IF_ERROR(disk.Remove(path));
    days.insert(DirectoryOf(path));
  }
  for (const std::string& day : days) {
    if (day != last_day) TKV_RETURN_IF_ERROR(RemoveTree(disk, day));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status FullBackups::DeleteOld(uint64_t now) {
  TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder_));
  const uint64_t oldest = now - std::min(now, TimestampsIn(retention_.keep));
  TKV_ASSIGN_OR_RETURN(const uint64_t needed, OldestNeeded(catalog, oldest));
  for (const uint64_t full : catalog.fulls) {
    if (full >= needed || full > oldest) break;
    // The successor must be durable first. Readers must not see half of a full backup.
    const std::string unfinished = catalog.PathOfFull(full) + kUnfinishedSuffix;
    TKV_RETURN_IF_ERROR(disk_.SyncDirectory(folder_));
    TKV_RETURN_IF_ERROR(RemoveTree(disk_, unfinished));
    TKV_RETURN_IF_ERROR(disk_.Rename(catalog.PathOfFull(full), unfinished));
    TKV_RETURN_IF_ERROR(disk_.SyncDirectory(folder_));
    TKV_RETURN_IF_ERROR(RemoveTree(disk_, unfinished));
    on_note_("has deleted the full backup of " + DateText(full));
  }
  // The gap tells a verification that the older files are not missing. The deletion must not
  // depend on it, because the disk may be full.
  absl::Status marked;
  if (needed != 0 && needed <= oldest && catalog.GapBefore(needed) == nullptr) {
    marked = WriteGap(disk_, catalog, {needed, needed}, "older moments were deleted");
  }
  TKV_RETURN_IF_ERROR(RemoveSegments(disk_, catalog, std::min(needed, oldest)));
  return marked;
}

absl::StatusOr<uint64_t> FullBackups::FindBase() {
  TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder_));
  return BaseOf(catalog);
}

absl::Status FullBackups::MakeIfDue(const Maker& make) {
  TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder_));
  TKV_ASSIGN_OR_RETURN(const uint64_t base, BaseOf(catalog));
  TKV_ASSIGN_OR_RETURN(const bool is_due, IsDue(catalog, base));
  const uint64_t timestamp = ChooseTimestamp(catalog, base);
  for (const uint64_t begun : catalog.unfinished) {
    if (is_due && begun == timestamp) continue;
    TKV_RETURN_IF_ERROR(RemoveTree(disk_, catalog.PathOfFull(begun) + kUnfinishedSuffix));
  }
  if (!is_due) return absl::OkStatus();
  const std::string unfinished = catalog.PathOfFull(timestamp) + kUnfinishedSuffix;
  if (absl::Status made = make(unfinished, timestamp); !made.ok()) {
    // Only an outage is worth continuing after. On a full disk, the segments need the space.
    if (absl::IsUnavailable(made) || absl::IsDeadlineExceeded(made)) return made;
    given_up_ = timestamp;
    RemoveTree(disk_, unfinished).IgnoreError();  // The next call tries again, and reports it.
    return made;
  }
  if (base == 0 && catalog.GapBefore(timestamp) == nullptr) {
    TKV_RETURN_IF_ERROR(
        WriteGap(disk_, catalog, {timestamp, timestamp}, "the changes lacked a full backup"));
  }
  TKV_RETURN_IF_ERROR(disk_.Rename(unfinished, catalog.PathOfFull(timestamp)));
  TKV_RETURN_IF_ERROR(disk_.SyncDirectory(folder_));
  on_note_("has finished the full backup of " + DateText(timestamp));
  return absl::OkStatus();
}

uint64_t FullBackups::ChooseTimestamp(const Catalog& catalog, uint64_t base) const {
  const uint64_t end = catalog.end();
  const uint64_t newest = std::max(given_up_, catalog.fulls.empty() ? 0 : catalog.fulls.back());
  const auto fits = [&](uint64_t one) { return one > newest && catalog.ReachFrom(one) == end; };
  for (const uint64_t begun : catalog.unfinished) {
    if (fits(begun)) return begun;
  }
  for (const Segment& segment : catalog.segments) {
    if (base == 0 && segment.is_gap && fits(segment.until)) return segment.until;
  }
  return end;
}

absl::StatusOr<uint64_t> FullBackups::BaseOf(const Catalog& catalog) {
  for (auto full = catalog.fulls.rbegin(); full != catalog.fulls.rend(); ++full) {
    if (catalog.ReachFrom(*full) < catalog.end()) break;
    TKV_ASSIGN_OR_RETURN(const bool is_intact, IsIntact(catalog, *full, /*is_thorough=*/false));
    if (is_intact) return *full;
  }
  return 0;
}

absl::StatusOr<bool> FullBackups::IsDue(const Catalog& catalog, uint64_t base) {
  const uint64_t interval = TimestampsIn(std::min(retention_.full_interval, retention_.keep));
  if (base == 0 || catalog.end() - base >= interval) return true;
  TKV_ASSIGN_OR_RETURN(const Chain chain, OpenFull(disk_, catalog, base));
  uint64_t bytes = 0;
  for (const Segment& segment : catalog.segments) {
    if (segment.until <= base) continue;
    TKV_ASSIGN_OR_RETURN(const uint64_t size, disk_.FileSize(catalog.PathOf(segment)));
    bytes += size;
  }
  return bytes >= std::max<uint64_t>(chain.front().manifest.file_bytes(), kReplayedBytesMin);
}

absl::StatusOr<uint64_t> FullBackups::OldestNeeded(const Catalog& catalog, uint64_t oldest) {
  while (true) {
    std::vector<uint64_t> fulls = catalog.fulls;
    std::erase_if(fulls, [this](uint64_t full) { return damaged_.contains(full); });
    if (fulls.empty()) return 0;
    auto needed = fulls.begin();
    while (needed + 1 != fulls.end() &&
           (needed[1] <= oldest || catalog.ReachFrom(*needed) < oldest)) {
      ++needed;
    }
    if (*needed == catalog.fulls.front() || catalog.fulls.front() > oldest) return *needed;
    // Older files are about to go, so this one must be able to replace them.
    TKV_ASSIGN_OR_RETURN(const bool is_intact, IsIntact(catalog, *needed, /*is_thorough=*/true));
    if (is_intact) return *needed;
  }
}

absl::StatusOr<bool> FullBackups::IsIntact(const Catalog& catalog, uint64_t full,
                                           bool is_thorough) {
  if (damaged_.contains(full)) return false;
  const absl::StatusOr<Chain> chain = OpenFull(disk_, catalog, full);
  absl::Status status = chain.status();
  if (status.ok() && is_thorough) status = VerifyChecksums(disk_, *chain);
  if (status.ok()) return true;
  if (!absl::IsDataLoss(status)) return status;
  damaged_.insert(full);
  on_note_(Concat("no longer relies on a full backup: ", MessageOf(status)));
  return false;
}

}  // namespace tinykv::ctl::backup
