#include "database/backup/replay.h"

#include <algorithm>
#include <memory>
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
  TKV_RETURN_IF_ERROR(ReadSegments(disk, catalog, changes,
                                   [&](kvextpb::Change& change) { return sorter->Add(change); }));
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
  std::string text;
  for (const Span& span : catalog.Spans()) {
    text += Concat(text.empty() ? "" : ", and", " from ", DateText(span.first), " to ",
                   DateText(span.last));
  }
  return Concat(catalog.folder, text.empty() ? " covers no moment" : " covers the moments", text);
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
