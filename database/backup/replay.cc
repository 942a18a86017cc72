#include "database/backup/replay.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <ranges>
#include <utility>

#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "database/backup/change_sorter.h"
#include "database/backup/segment_file.h"

namespace tinykv::ctl::backup {
namespace {

// Opens a full backup, and verifies the checksums of the chunks that a reader of `range` needs.
absl::StatusOr<Chain> OpenIntactFull(FileSystem& disk, const Catalog& catalog, uint64_t timestamp,
                                     const Selection& range) {
  TKV_ASSIGN_OR_RETURN(Chain chain, OpenFull(disk, catalog, timestamp));
  const Manifest& manifest = chain.front().manifest;
  for (size_t index = FirstChunkFrom(manifest, {.key = range.start});
       index < manifest.chunks.size(); ++index) {
    TKV_RETURN_IF_ERROR(ReadChunk(disk, chain.front(), index).status());
    if (!range.end.empty() && manifest.chunks[index].last >= Position{.key = range.end}) break;
  }
  return chain;
}

// DeletionTimes knows when each key was last deleted with its history.
class DeletionTimes {
 public:
  // The deletion is at `range.until`. Deletions may come in any order.
  void Add(const Selection& range) {
    const auto split = [&](const std::string& key) { return times_.emplace(key, Of(key)).first; };
    const auto end = range.end.empty() ? times_.end() : split(range.end);
    for (auto part = split(range.start); part != end; ++part) {
      part->second = std::max(part->second, range.until);
    }
  }

  // Returns 0 if the key was not deleted.
  uint64_t Of(const std::string& key) const { return std::prev(times_.upper_bound(key))->second; }

  // Returns the first deleted key from `key` on.
  std::optional<std::string> NextFrom(const std::string& key) const {
    if (Of(key) != 0) return key;
    const auto next = times_.upper_bound(key);  // Each bound belongs to a deleted range.
    return next == times_.end() ? std::nullopt : std::optional(next->first);
  }

 private:
  std::map<std::string, uint64_t> times_ = {{"", 0}};  // Each time holds up to the next key.
};

std::vector<Segment> BreaksWithin(const Catalog& catalog, const Selection& changes) {
  std::vector<Segment> breaks;
  std::ranges::copy_if(catalog.segments, std::back_inserter(breaks), [&](const Segment& one) {
    return one.has_break && one.until > changes.after && one.after < changes.until;
  });
  return breaks;
}

// Errors: kFailedPrecondition if a deletion has taken the selected keys of `changes.until` with it.
absl::StatusOr<DeletionTimes> FindDeletions(FileSystem& disk, const Catalog& catalog,
                                            const Selection& changes) {
  DeletionTimes times;
  for (const Segment& segment : BreaksWithin(catalog, changes)) {
    TKV_ASSIGN_OR_RETURN(const auto deleted, ReadDeletedRanges(disk, catalog, segment, changes));
    if (deleted.empty()) continue;
    if (segment.until > changes.until) {
      return FailedPrecondition(
          "at ", DateText(changes.until), ", the backup lacks ", KeysText(deleted.front()),
          ", which were deleted with their history; choose other keys, or --at ", segment.after,
          " (", DateText(segment.after), ") before the deletion, or --at ", segment.until, " (",
          DateText(segment.until), ") after it");
    }
    for (const Selection& range : deleted) times.Add(range);
  }
  return times;
}

// Adds a deletion for each selected key of the full backup that a deleted range has had.
absl::Status DeleteFromFull(FileSystem& disk, const Chain& full, const Selection& changes,
                            const DeletionTimes& times, ChangeSorter& sorter) {
  const std::optional<std::string> first = times.NextFrom(changes.start);
  if (!first || !changes.HasKey(*first)) return absl::OkStatus();
  for (RecordSource records = ReadChain(disk, full, {.key = *first});;) {
    TKV_ASSIGN_OR_RETURN(const std::optional<Record> record, records());
    if (!record || record->position.family == kRawRecords) return absl::OkStatus();
    const std::string& key = record->position.key;
    if (!changes.HasKey(key) || !times.NextFrom(key)) return absl::OkStatus();
    if (times.Of(key) == 0) continue;
    kvextpb::Change deletion;
    deletion.set_key(key);
    deletion.set_commit_version(changes.after);
    TKV_RETURN_IF_ERROR(sorter.Add(deletion));
  }
}

// Returns the newest change of each key from `start` on.
RecordSource NewestChanges(const std::shared_ptr<const ChangeSorter>& sorter, Position start) {
  return [sorter, changes = sorter->Read(),
          next = std::move(start)]() mutable -> absl::StatusOr<std::optional<Record>> {
    while (true) {
      TKV_ASSIGN_OR_RETURN(std::optional<kvextpb::Change> change, changes());
      if (!change) return std::nullopt;
      Record record = {.position = {.key = change->key()}, .is_deletion = !change->has_value()};
      if (record.position < next) continue;
      record.value = std::move(*change->mutable_value());
      next = record.position.Next();
      return record;
    }
  };
}

// Puts the selected changes in front of a full backup, as if they were an incremental one.
absl::StatusOr<Chain> WithChanges(FileSystem& disk, const Catalog& catalog,
                                  const Selection& changes, Chain chain) {
  if (changes.after == changes.until) return chain;
  const auto sorter = std::make_shared<ChangeSorter>(disk);
  TKV_ASSIGN_OR_RETURN(const DeletionTimes times, FindDeletions(disk, catalog, changes));
  const auto add = [&](kvextpb::Change& change) {
    const bool is_erased = change.commit_version() < times.Of(change.key());
    return is_erased ? absl::OkStatus() : sorter->Add(change);
  };
  TKV_RETURN_IF_ERROR(DeleteFromFull(disk, chain, changes, times, *sorter));
  for (const Segment& segment : BreaksWithin(catalog, changes)) {
    if (segment.until > changes.until) continue;
    TKV_RETURN_IF_ERROR(ReadDataAfterBreak(disk, catalog, segment, changes, add));
  }
  TKV_RETURN_IF_ERROR(ReadSegments(disk, catalog, changes, add));
  chain.insert(chain.begin(),
               Backup{catalog.folder,
                      {.encoding = {true, changes.until}, .cluster_id = catalog.cluster_id},
                      [sorter](const Position& start) { return NewestChanges(sorter, start); }});
  return chain;
}

// Returns an error for each piece that the names of the other files show to be missing.
std::vector<absl::Status> FindMissingPieces(const Catalog& catalog) {
  std::vector<absl::Status> errors;
  for (const Segment& hole : catalog.Holes()) {
    errors.push_back(DataLoss("the changes from ", DateText(hole.after), " to ",
                              DateText(hole.until), " are missing, such as a file ", hole.after,
                              "-*.sst"));
  }
  if (!errors.empty()) return errors;
  if (catalog.fulls.empty()) return {DataLoss(catalog.folder, " has no finished full backup")};
  // Even a new backup has a segment, which is the gap before its beginning.
  if (catalog.segments.empty())
    return {DataLoss(catalog.folder, " has lost all folders changes-*")};
  for (const Span& span : catalog.Spans()) {
    const bool has_older_changes = std::ranges::any_of(
        catalog.segments,
        [&](const Segment& segment) { return segment.until == span.first && !segment.is_gap; });
    if (!has_older_changes || catalog.GapBefore(span.first) != nullptr) continue;
    errors.push_back(
        DataLoss("the full backup for the changes before ", DateText(span.first), " is missing"));
  }
  return errors;
}

}  // namespace

absl::StatusOr<Chain> OpenFull(FileSystem& disk, const Identity& identity, uint64_t timestamp) {
  const std::string folder = identity.PathOfFull(timestamp);
  const std::string path = JoinPath(folder, kManifestName);
  if (!disk.Exists(path)) return DataLoss(path, " is missing");
  TKV_ASSIGN_OR_RETURN(Chain chain, OpenChain(disk, folder, {}));
  const Manifest& manifest = chain.front().manifest;
  if (manifest.encoding.timestamp != timestamp || manifest.cluster_id != identity.cluster_id) {
    return DataLoss(folder, " does not have the backup that its name says");
  }
  return chain;
}

absl::StatusOr<Chain> OpenMoment(FileSystem& disk, const Catalog& catalog, const Selection& wanted,
                                 const NoteSink& on_note) {
  absl::Status error =
      FailedPrecondition(DateText(wanted.until), " is not in the backup: ", CoverageText(catalog));
  for (auto full = catalog.fulls.rbegin(); full != catalog.fulls.rend(); ++full) {
    if (*full > wanted.until) continue;
    if (catalog.ReachFrom(*full) < wanted.until) break;
    if (absl::IsDataLoss(error)) {
      on_note(Concat(MessageOf(error), "; trying an older full backup"));
    }
    absl::StatusOr<Chain> chain = OpenIntactFull(disk, catalog, *full, wanted);
    if (chain.ok()) {
      chain = WithChanges(disk, catalog, wanted.Between(*full, wanted.until), *std::move(chain));
      if (chain.ok()) return chain;
      error = chain.status();
      break;
    }
    error = chain.status();
    if (!absl::IsDataLoss(error)) break;
  }
  if (!absl::IsDataLoss(error)) return error;
  return DataLoss(MessageOf(error), "; verify-backup shows the moments that are intact");
}

std::string CoverageText(const Catalog& catalog) {
  constexpr size_t kLinesMax = 10;
  const std::vector<Span> spans = catalog.Spans();
  if (spans.empty()) return Concat(catalog.folder, " covers no moment");
  const size_t omitted = spans.size() - std::min(spans.size(), kLinesMax);
  std::string text = Concat(catalog.folder, " covers these moments:");
  if (omitted > 0) text += Concat("\n  ", omitted, " older periods, which verify-backup lists");
  for (const Span& span : spans | std::views::drop(omitted)) {
    text += Concat("\n  from ", DateText(span.first), " to ", DateText(span.last), " (--at ",
                   span.last, ')');
  }
  return text;
}

std::string KeysText(const Selection& keys) {
  return Concat("the keys from ", Quote(keys.start),
                keys.end.empty() ? " on" : Concat(" up to ", Quote(keys.end)));
}

bool LacksRawChanges(const Catalog& catalog, uint64_t moment, const Chain& chain) {
  const auto has_seen_some = [moment](const Segment& segment) {
    return segment.has_raw_keys && segment.after <= moment && moment <= segment.until;
  };
  return chain.back().manifest.has_raw_records() ||
         std::ranges::any_of(catalog.segments, has_seen_some);
}

std::vector<absl::Status> VerifyCatalog(FileSystem& disk, Catalog& catalog) {
  std::vector<absl::Status> errors = FindMissingPieces(catalog);
  if (catalog.name.empty()) {
    errors.push_back(DataLoss(JoinPath(catalog.folder, kIdentityName), " is missing or damaged"));
  }
  // A running backup may remove old files meanwhile. That is no damage.
  const auto is_lost = [&](const std::string& path, const std::vector<absl::Status>& found) {
    if (!found.empty() && disk.Exists(path))
      errors.insert(errors.end(), found.begin(), found.end());
    return !found.empty();
  };
  std::erase_if(catalog.fulls, [&](uint64_t full) {
    const absl::StatusOr<Chain> chain = OpenFull(disk, catalog, full);
    return is_lost(catalog.PathOfFull(full), chain.ok() ? FindDamage(disk, *chain, Depth::kRecords)
                                                        : std::vector{chain.status()});
  });
  std::erase_if(catalog.segments, [&](const Segment& segment) {
    if (segment.is_gap) return false;
    const absl::Status status =
        ReadSegment(disk, catalog, segment, {}, [](kvextpb::Change&) { return absl::OkStatus(); });
    return !status.ok() && is_lost(catalog.PathOf(segment), {status});
  });
  return errors;
}

}  // namespace tinykv::ctl::backup
