#include "database/backup/scrubber.h"

#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "database/backup/segment_file.h"

namespace tinykv::ctl::backup {

void Scrubber::Step(const Catalog& catalog) {
  if (pieces_.empty()) BeginPass(catalog);
  for (bytes_ = 0; bytes_ < step_bytes_ && !pieces_.empty();) {
    Piece& piece = pieces_.back();
    const absl::StatusOr<bool> is_done =
        piece.is_full ? ReadFull(catalog, piece) : ReadChanges(catalog, piece.segment);
    if (!is_done.ok()) Report(piece.segment.until, is_done.status());
    if (is_done.value_or(true)) pieces_.pop_back();
  }
  if (pieces_.empty()) in_last_pass_ = std::exchange(in_this_pass_, 0);
}

void Scrubber::BeginPass(const Catalog& catalog) {
  for (const Segment& segment : catalog.segments) {
    if (!segment.is_gap) pieces_.push_back({segment});
  }
  for (const uint64_t full : catalog.fulls) pieces_.push_back({{full, full}, /*is_full=*/true});
  std::ranges::sort(pieces_, {}, &Piece::segment);
  for (const Segment& hole : catalog.Holes()) {
    Report(hole.until, DataLoss("the changes from ", DateText(hole.after), " to ",
                                DateText(hole.until), " are missing"));
  }
}

absl::StatusOr<bool> Scrubber::ReadFull(const Catalog& catalog, Piece& piece) {
  if (!std::ranges::binary_search(catalog.fulls, piece.segment.until)) return true;  // too old
  TKV_ASSIGN_OR_RETURN(const Chain chain, OpenFull(disk_, catalog, piece.segment.until));
  const std::vector<ChunkEntry>& chunks = chain.front().manifest.chunks;
  for (; piece.next_chunk < chunks.size() && bytes_ < step_bytes_; ++piece.next_chunk) {
    TKV_RETURN_IF_ERROR(ReadChunk(disk_, chain.front(), piece.next_chunk).status());
    bytes_ += chunks[piece.next_chunk].file_bytes();
  }
  return piece.next_chunk >= chunks.size();
}

absl::StatusOr<bool> Scrubber::ReadChanges(const Catalog& catalog, const Segment& segment) {
  // Opening a file costs about as much as reading this.
  constexpr uint64_t kFileCostBytes = 64 << 10;
  if (!std::ranges::binary_search(catalog.segments, segment)) return true;  // too old
  bytes_ += kFileCostBytes;
  TKV_ASSIGN_OR_RETURN(const uint64_t size, disk_.FileSize(catalog.PathOf(segment)));
  bytes_ += size;
  TKV_RETURN_IF_ERROR(
      ReadSegment(disk_, catalog, segment, {}, [](kvextpb::Change&) { return absl::OkStatus(); }));
  return true;
}

void Scrubber::Report(uint64_t moment, const absl::Status& problem) {
  if (moment > corrupted()) on_note_(Concat("has found a corrupted piece: ", MessageOf(problem)));
  in_this_pass_ = std::max(in_this_pass_, moment);
}

}  // namespace tinykv::ctl::backup
