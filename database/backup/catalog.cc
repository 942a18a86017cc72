#include "database/backup/catalog.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "absl/time/time.h"
#include "common/base/status.h"
#include "common/env/small_file.h"
#include "common/storage/timestamp.h"
#include "database/backup/manifest.h"

namespace tinykv::ctl::backup {
namespace {

constexpr uint64_t kIdentityFormat = 2;
constexpr std::string_view kFullPrefix = "full-";
constexpr std::string_view kDayPrefix = "changes-";
// A copy needs at most this long to list the segments of a day.
constexpr uint64_t kListingMillisMax = 300'000;

std::string IdentityText(const Identity& identity) {
  const bool has_keep = identity.keep.count() != 0;
  const std::string text =
      Concat("format ", has_keep ? kIdentityFormat : 1, " cluster ", identity.cluster_id, " name ",
             identity.name, has_keep ? Concat(" keep ", identity.keep.count()) : "", " xxh3 ");
  return Concat(text, ChecksumText(text), '\n');
}

absl::StatusOr<Identity> ReadIdentity(FileSystem& disk, const std::string& folder) {
  if (!disk.Exists(folder)) return InvalidArgument(folder, " does not exist");
  if (!IsContinuous(disk, folder)) {
    TKV_RETURN_IF_ERROR(disk.List(folder).status());  // Only its owner may read the folder.
    return InvalidArgument(folder, " has no continuous backup, as backup --follow makes one");
  }
  const std::string path = JoinPath(folder, kIdentityName);
  Identity identity = {.folder = folder};
  if (!disk.Exists(path)) return identity;
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(disk, path));
  std::string word;
  uint64_t format = 0;
  int64_t keep = 0;
  std::istringstream(text) >> word >> format >> word >> identity.cluster_id >> word >>
      identity.name >> word >> keep;
  if (format > 1) identity.keep = std::chrono::seconds(keep);
  if (format > kIdentityFormat) {
    return FailedPrecondition(path, " has format ", format, "; use a newer tinykv-ctl");
  }
  return text == IdentityText(identity) ? identity : Identity{.folder = folder};
}

// Returns the number at the beginning of `text`, or 0.
uint64_t LeadingNumber(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Adds the segments in the folder of one day. Ignores other files, such as those of a running copy.
absl::Status ListDay(FileSystem& disk, const std::string& day, Catalog& catalog) {
  const auto names = disk.List(day);
  if (!names.ok() && !disk.Exists(day)) return absl::OkStatus();  // It has just become too old.
  TKV_RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names) {
    const Segment segment = {LeadingNumber(name), LeadingNumber(name.substr(name.find('-') + 1)),
                             name.ends_with(".gap"), name.contains(".break."),
                             name.contains(".raw.")};
    if (segment.after <= segment.until && catalog.PathOf(segment) == JoinPath(day, name)) {
      catalog.segments.push_back(segment);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Catalog> ListFolder(FileSystem& disk, const Identity& identity) {
  Catalog catalog = {identity};
  TKV_ASSIGN_OR_RETURN(const auto names, disk.List(identity.folder));
  catalog.is_original = std::ranges::contains(names, kOriginalName);
  for (const std::string& name : names) {
    const std::string path = JoinPath(identity.folder, name);
    if (name.starts_with(kDayPrefix)) TKV_RETURN_IF_ERROR(ListDay(disk, path, catalog));
    if (!name.starts_with(kFullPrefix)) continue;
    const uint64_t timestamp = LeadingNumber(name.substr(kFullPrefix.size()));
    if (path == catalog.PathOfFull(timestamp)) catalog.fulls.push_back(timestamp);
    if (path == catalog.PathOfFull(timestamp) + kUnfinishedSuffix) {
      catalog.unfinished.push_back(timestamp);
    }
  }
  std::ranges::sort(catalog.fulls);
  std::ranges::sort(catalog.segments);
  return catalog;
}

// Returns the number of segments that it has removed from `catalog`.
size_t EndAt(Catalog& catalog, uint64_t end) {
  std::erase_if(catalog.fulls, [end](uint64_t full) { return full > end; });
  return std::erase_if(catalog.segments, [end](const Segment& one) { return one.until > end; });
}

// A listing may have a file that was added while it ran, and lack an earlier one.
absl::StatusOr<Catalog> ListWithoutFalseHoles(FileSystem& disk, const Identity& identity) {
  TKV_ASSIGN_OR_RETURN(Catalog catalog, ListFolder(disk, identity));
  if (catalog.Holes().empty()) return catalog;
  const uint64_t end = catalog.end();
  TKV_ASSIGN_OR_RETURN(catalog, ListFolder(disk, identity));
  EndAt(catalog, end);
  // Format 1 does not tell a copy from its original.
  if (catalog.is_original || catalog.keep.count() == 0) return catalog;
  for (const Segment& hole : catalog.Holes()) {
    const bool is_recent = MillisecondsOf(end) - MillisecondsOf(hole.after) <= kListingMillisMax;
    // A copy lists the full backups first, so all segments before them were already there.
    if (!is_recent || hole.after < catalog.fulls.back()) continue;
    catalog.segments_after_end = EndAt(catalog, hole.after);
    break;
  }
  return catalog;
}

}  // namespace

std::string Identity::PathOfFull(uint64_t timestamp) const {
  return JoinPath(folder, Concat(kFullPrefix, timestamp));
}

std::string Identity::PathOf(const Segment& segment) const {
  const auto unix_ms = static_cast<int64_t>(MillisecondsOf(segment.until));
  const std::string day =
      absl::FormatTime("%Y-%m-%d", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
  return JoinPath(folder,
                  Concat(kDayPrefix, day, '/', segment.after, '-', segment.until,
                         segment.has_break ? ".break" : "", segment.has_raw_keys ? ".raw" : "",
                         segment.is_gap ? ".gap" : ".sst"));
}

uint64_t Catalog::end() const {
  uint64_t last = fulls.empty() ? 0 : fulls.back();
  for (const Segment& segment : segments) last = std::max(last, segment.until);
  return last;
}

uint64_t Catalog::ReachFrom(uint64_t after) const {
  for (const Segment& segment : segments) {
    if (segment.after > after) break;
    if (!segment.is_gap) after = std::max(after, segment.until);
  }
  return after;
}

std::vector<Span> Catalog::Spans() const {
  std::vector<Span> spans;
  for (const uint64_t full : fulls) {
    if (spans.empty() || full > spans.back().last) spans.push_back({full, ReachFrom(full)});
  }
  return spans;
}

const Segment* Catalog::GapBefore(uint64_t timestamp) const {
  const auto found = std::ranges::find_if(
      segments, [&](const Segment& one) { return one.is_gap && one.until == timestamp; });
  return found == segments.end() ? nullptr : &*found;
}

const Segment* Catalog::GapAfter(uint64_t timestamp) const {
  const auto found = std::ranges::find_if(segments, [&](const Segment& one) {
    return one.is_gap && one.after >= timestamp && one.after < one.until;
  });
  return found == segments.end() ? nullptr : &*found;
}

std::vector<Segment> Catalog::Holes() const {
  std::vector<Segment> holes;
  if (fulls.empty()) return holes;
  uint64_t reached = fulls.front();
  for (const Segment& segment : segments) {
    if (segment.after > reached) holes.push_back({reached, segment.after});
    reached = std::max(reached, segment.until);
  }
  if (fulls.back() > reached) holes.push_back({reached, fulls.back()});
  return holes;
}

bool IsContinuous(FileSystem& disk, const std::string& folder) {
  if (disk.Exists(JoinPath(folder, kManifestName))) return false;
  const auto names = disk.List(folder);
  return names.ok() && std::ranges::any_of(*names, [](const std::string& name) {
           return name == kIdentityName || name.starts_with(Concat(kDayPrefix, "20"));
         });
}

absl::StatusOr<Catalog> ReadCatalog(FileSystem& disk, const std::string& folder) {
  TKV_ASSIGN_OR_RETURN(const Identity identity, ReadIdentity(disk, folder));
  TKV_ASSIGN_OR_RETURN(Catalog catalog, ListWithoutFalseHoles(disk, identity));
  // The loss of one small file must not prevent a restore.
  for (size_t i = 0; catalog.name.empty() && i < catalog.fulls.size(); ++i) {
    const auto full =
        ReadManifest(disk, JoinPath(catalog.PathOfFull(catalog.fulls[i]), kManifestName));
    if (full.ok()) catalog.cluster_id = full->cluster_id;
  }
  return catalog;
}

absl::Status WriteIdentity(FileSystem& disk, const Identity& identity) {
  return WriteFileAtomically(disk, JoinPath(identity.folder, kIdentityName),
                             IdentityText(identity));
}

absl::Status WriteGap(FileSystem& disk, const Identity& identity, Span gap,
                      std::string_view cause) {
  const std::string path = identity.PathOf({gap.first, gap.last, /*is_gap=*/true});
  TKV_RETURN_IF_ERROR(disk.CreateDirectories(DirectoryOf(path)));
  return WriteFileAtomically(disk, path, cause);
}

}  // namespace tinykv::ctl::backup
