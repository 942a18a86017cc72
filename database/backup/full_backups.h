// FullBackups looks after the full backups of a continuous one. It makes a new one when a restore
// would otherwise replay too much, and deletes what no kept moment needs.
//
// It learns everything from the names in the folder, so a kill at any point does no harm.
//
// Thread-safety: none. Another thread may add segments to the folder.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "database/backup/catalog.h"
#include "database/backup/replay.h"

namespace tinykv::ctl::backup {

struct Retention {
  std::chrono::seconds keep = std::chrono::days(7);  // Moments of this age stay covered.
  std::chrono::seconds full_interval = std::chrono::days(1);
};

class FullBackups {
 public:
  // A Maker writes a backup of a timestamp to a folder, or continues it, as WriteBackup() does.
  using Maker = std::function<absl::Status(const std::string& folder, uint64_t timestamp)>;

  // `disk` must outlive this object.
  FullBackups(FileSystem& disk, std::string folder, Retention retention, NoteSink on_note)
      : disk_(disk),
        folder_(std::move(folder)),
        retention_(retention),
        on_note_(std::move(on_note)) {}

  // Deletes what is too old at the timestamp `now`. The newest full backup always stays. So does
  // the last one before each gap, with its changes, because the cluster may have lost their data.
  // Errors: those of the file system.
  absl::Status DeleteOld(uint64_t now);

  // Relies on no full backup up to `moment` for the later moments, so a new one may become due.
  void Distrust(uint64_t moment) { distrusted_ = std::max(distrusted_, moment); }

  // Returns the newest full backup from which the segments lead to the end of the backup, or 0.
  absl::StatusOr<uint64_t> FindBase();

  // Makes a full backup if one is due. Errors: those of `make` and of the file system.
  absl::Status MakeIfDue(const Maker& make);

 private:
  // Prefers a full backup that was interrupted, then the end of the last gap, then the present.
  uint64_t ChooseTimestamp(const Catalog& catalog, uint64_t base) const;
  absl::StatusOr<uint64_t> BaseOf(const Catalog& catalog);
  absl::StatusOr<bool> IsDue(const Catalog& catalog, uint64_t base);
  // Returns the oldest full backup that the moments from `oldest` on need, or 0.
  absl::StatusOr<uint64_t> OldestNeeded(const Catalog& catalog, uint64_t oldest);
  // Returns the spans that stay: those before the full backup `needed` that end at a gap, and then
  // one from `needed` on.
  absl::StatusOr<std::vector<Span>> KeptSpans(const Catalog& catalog, uint64_t needed,
                                              uint64_t oldest);
  // Returns false, and remembers it, if a full backup is damaged. `is_thorough` reads all tables.
  absl::StatusOr<bool> IsIntact(const Catalog& catalog, uint64_t full, bool is_thorough);

  FileSystem& disk_;
  const std::string folder_;
  const Retention retention_;
  const NoteSink on_note_;
  std::set<uint64_t> damaged_;
  uint64_t distrusted_ = 0;
  uint64_t given_up_ = 0;  // the last full backup that has failed for good
};

}  // namespace tinykv::ctl::backup
