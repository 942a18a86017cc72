// A Catalog lists the folder of a continuous backup: full backups, and segments with the changes
// between two timestamps. docs/formats/backup.md describes the files.
//
// The names of the files say everything, so no index has to change when one is added or removed.
// A moment is covered if a full backup is not newer, and segments lead from there to the moment.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"

namespace tinykv::ctl::backup {

inline constexpr char kIdentityName[] = "CONTINUOUS";
// The names of unfinished files and folders end with this.
inline constexpr char kUnfinishedSuffix[] = ".tmp";
// Copies leave out the names with this suffix, so only the backup's own folder has this empty file.
inline constexpr char kOriginalName[] = "ORIGINAL.tmp";

struct Segment {
  uint64_t after = 0;
  uint64_t until = 0;
  // A gap has no changes, but a text that says why the backup begins again at `until`.
  bool is_gap = false;
  // Ranges were deleted with their history. The segment has their data at `until`, and not their
  // changes. So it covers the moments before `until` only for the other keys.
  bool has_break = false;
  bool has_raw_keys = false;  // The cluster had some at `until`. No segment has their changes.

  auto operator<=>(const Segment&) const = default;
};

// Span has the moments from `first` to `last`, both included.
struct Span {
  uint64_t first = 0;
  uint64_t last = 0;

  bool operator==(const Span&) const = default;
};

// Identity is the content of the file kIdentityName. Its methods return the paths of files.
struct Identity {
  std::string folder = {};
  uint64_t cluster_id = 0;
  std::string name = {};           // of the backup's hold in the cluster; empty if the file is lost
  std::chrono::seconds keep = {};  // the age of the oldest wanted moment; 0 in format 1

  std::string PathOfFull(uint64_t timestamp) const;
  std::string PathOf(const Segment& segment) const;
};

struct Catalog : Identity {
  std::vector<uint64_t> fulls = {};  // the timestamps of the finished ones, sorted
  // The segments are sorted. They may overlap, because a copy of the folder can have a segment
  // that the original has lost in a power failure.
  std::vector<Segment> segments = {};
  std::vector<uint64_t> unfinished = {};  // the timestamps of other full backups
  bool is_original = false;
  // A copy may lack some of the segments that were added while its source was listed. It then ends
  // at the first of them. This counts the later ones, which `segments` does not have.
  size_t segments_after_end = 0;

  // Returns the timestamp at which the backup continues, or 0 if it has not begun.
  uint64_t end() const;
  // Returns the timestamp up to which the segments have all changes after `after`.
  uint64_t ReachFrom(uint64_t after) const;
  // Returns the covered moments, the oldest first.
  std::vector<Span> Spans() const;
  // Returns the gap that ends at `timestamp`, or null.
  const Segment* GapBefore(uint64_t timestamp) const;
  // Returns the first gap that begins at or after `timestamp` and leaves out moments, or null.
  const Segment* GapAfter(uint64_t timestamp) const;
  // Returns the segments that should be there, but are not.
  std::vector<Segment> Holes() const;
};

// Returns false if the folder cannot be read. So the caller must not take it for an empty one.
bool IsContinuous(FileSystem& disk, const std::string& folder);

// Errors: kInvalidArgument if the folder has no continuous backup; kFailedPrecondition
// for an unknown format; those of the file system.
absl::StatusOr<Catalog> ReadCatalog(FileSystem& disk, const std::string& folder);

// These functions write a file, and make it durable. The folder of `identity` must exist.
absl::Status WriteIdentity(FileSystem& disk, const Identity& identity);
absl::Status WriteGap(FileSystem& disk, const Identity& identity, Span gap, std::string_view cause);

}  // namespace tinykv::ctl::backup
