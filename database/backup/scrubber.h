// Scrubber reads all files of a continuous backup again and again, a part at a time, to find the
// corrupted ones before a restore needs them. Each pass begins with the newest files.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "database/backup/catalog.h"
#include "database/backup/replay.h"

namespace tinykv::ctl::backup {

class Scrubber {
 public:
  // `disk` must outlive this object. A step reads about `step_bytes`.
  Scrubber(FileSystem& disk, NoteSink on_note, uint64_t step_bytes = 256 << 20)
      : disk_(disk), on_note_(std::move(on_note)), step_bytes_(step_bytes) {}

  // Reads the next files, but not beyond the end of a pass. `catalog` must be new, and no other
  // thread may delete files.
  void Step(const Catalog& catalog);

  // Returns the newest moment whose file was corrupted, unreadable or missing in this pass or in
  // the last one, or 0. Only a newer full backup makes the later moments safe.
  uint64_t corrupted() const { return std::max(in_last_pass_, in_this_pass_); }

 private:
  // A Piece is a segment, or the full backup of `segment.until`.
  struct Piece {
    Segment segment = {};
    bool is_full = false;
    size_t next_chunk = 0;
  };

  void BeginPass(const Catalog& catalog);
  // These methods add the size of what they read to `bytes_`, and return whether they are done.
  absl::StatusOr<bool> ReadFull(const Catalog& catalog, Piece& piece);
  absl::StatusOr<bool> ReadChanges(const Catalog& catalog, const Segment& segment);
  void Report(uint64_t moment, const absl::Status& problem);

  FileSystem& disk_;
  const NoteSink on_note_;
  const uint64_t step_bytes_;
  std::vector<Piece> pieces_;  // that this pass has not finished; the oldest comes first
  uint64_t bytes_ = 0;         // of this step
  uint64_t in_last_pass_ = 0;
  uint64_t in_this_pass_ = 0;
};

}  // namespace tinykv::ctl::backup
