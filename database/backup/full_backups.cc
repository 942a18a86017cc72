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

bool IsInSpans(const std::vector<Span>& spans, uint64_t moment) {
  return std::ranges::any_of(
      spans, [moment](const Span& span) { return span.first <= moment && moment <= span.last; });
}

// Writes the gaps that tell a verification that the files between the spans are not missing.
absl::Status MarkDeletions(FileSystem& disk, const Catalog& catalog, const std::vector<Span>& kept,
                           uint64_t oldest) {
  for (size_t index = 0; index < kept.size(); ++index) {
    const uint64_t until = kept[index].first;
    const uint64_t after = index == 0 ? until : kept[index - 1].last;
    const bool is_marked = std::ranges::any_of(catalog.segments, [&](const Segment& one) {
      return one.is_gap && one.after <= after && one.until == until;
    });
    if (is_marked || (index == 0 ? until > oldest : after >= until)) continue;
    TKV_RETURN_IF_ERROR(WriteGap(disk, catalog, {after, until}, "older moments were deleted"));
  }
  return absl::OkStatus();
}

// Removes the segments up to `until`, except for those of the spans, and the gaps next to these.
absl::Status RemoveSegments(FileSystem& disk, const Catalog& catalog, const std::vector<Span>& kept,
                            uint64_t until) {
  const auto day_of = [&](uint64_t moment) {
    return DirectoryOf(catalog.PathOf({.until = moment}));
  };
  std::set<std::string> days;
  std::set<std::string> kept_days = {day_of(until)};
  std::set<const Segment*> ends;
  for (const Span& span : kept) {
    kept_days.insert(day_of(span.first));
    ends.insert(catalog.GapAfter(span.last));
  }
  for (const Segment& segment : catalog.segments) {
    if (segment.until > until) continue;
    const bool is_inside =
        IsInSpans(kept, segment.until) && (segment.is_gap || IsInSpans(kept, segment.until - 1));
    const bool stays = is_inside || ends.contains(&segment);
    (stays ? kept_days : days).insert(day_of(segment.until));
    if (!stays) TKV_RETURN_IF_ERROR(disk.Remove(catalog.PathOf(segment)));
  }
  for (const std::string& day : days) {
    if (!kept_days.contains(day)) TKV_RETURN_IF_ERROR(RemoveTree(disk, day));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status FullBackups::DeleteOld(uint64_t now) {
  TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder_));
  const uint64_t oldest = now - std::min(now, TimestampsIn(retention_.keep));
  TKV_ASSIGN_OR_RETURN(const uint64_t needed, OldestNeeded(catalog, oldest));
  if (needed == 0) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const std::vector<Span> kept, KeptSpans(catalog, needed, oldest));
  for (const uint64_t full : catalog.fulls) {
    if (full > oldest || IsInSpans(kept, full)) continue;
    // The successor must be durable first. Readers must not see half of a full backup.
    const std::string unfinished = catalog.PathOfFull(full) + kUnfinishedSuffix;
    TKV_RETURN_IF_ERROR(disk_.SyncDirectory(folder_));
    TKV_RETURN_IF_ERROR(RemoveTree(disk_, unfinished));
    TKV_RETURN_IF_ERROR(disk_.Rename(catalog.PathOfFull(full), unfinished));
    TKV_RETURN_IF_ERROR(disk_.SyncDirectory(folder_));
    TKV_RETURN_IF_ERROR(RemoveTree(disk_, unfinished));
    on_note_("has deleted the full backup of " + DateText(full));
  }
  // The deletion must not depend on the marks, because the disk may be full.
  absl::Status marked = MarkDeletions(disk_, catalog, kept, oldest);
  TKV_RETURN_IF_ERROR(RemoveSegments(disk_, catalog, kept, std::min(needed, oldest)));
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
  // The name of a corrupted full backup is taken, so its successor waits for the next segment.
  if (!is_due || timestamp <= distrusted_) return absl::OkStatus();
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
  const uint64_t newest =
      std::max({given_up_, distrusted_, catalog.fulls.empty() ? 0 : catalog.fulls.back()});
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
    if (*full <= distrusted_ || catalog.ReachFrom(*full) < catalog.end()) break;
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

absl::StatusOr<std::vector<Span>> FullBackups::KeptSpans(const Catalog& catalog, uint64_t needed,
                                                         uint64_t oldest) {
  std::vector<Span> kept;
  for (auto first = catalog.fulls.begin(); first != catalog.fulls.end() && *first < needed;) {
    const Segment* gap = catalog.GapAfter(*first);
    if (gap == nullptr) break;
    const auto end = std::ranges::upper_bound(catalog.fulls, gap->after);
    // If all full backups of the period are corrupted, they all stay. Each may have other chunks.
    auto last = *first > oldest ? first : end - 1;
    for (; last != first; --last) {
      TKV_ASSIGN_OR_RETURN(const bool is_intact, IsIntact(catalog, *last, /*is_thorough=*/true));
      if (is_intact) break;
    }
    if (*last < needed) kept.push_back({*last, gap->after});
    first = end;
  }
  kept.push_back({needed, UINT64_MAX});
  return kept;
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
