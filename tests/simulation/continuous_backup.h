// ContinuousBackup runs `tinykv-ctl backup --follow` on a machine that has all faults of clients,
// and that also restarts and fills its disk by itself. An auditor notes snapshots of random
// moments, and copies the folder file by file while it changes. Each copy must have these
// snapshots. It must also keep the last moments before each gap, and a range deletion is no cause
// for a gap.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "database/backup/catalog.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {

class Faults;

class ContinuousBackup {
 public:
  // Each machine has its copy in this folder.
  static constexpr char kCopy[] = "/dev/null/copy";

  ContinuousBackup(Cluster& cluster, Faults& faults);

  // Brings the copy on the calling thread's machine up to date, as rsync does. Blocks.
  absl::StatusOr<ctl::backup::Catalog> Copy();

  // Suspends or resumes the restarts and the full disks. Each makes a backlog begin again.
  void Spare(bool is_spared) { is_spared_ = is_spared; }
  // Waits until the backup has reached the present and is intact, and then ends it for good.
  void End();

 private:
  void Follow();
  // Restarts the machine or fills its disk, again and again.
  void Disturb();
  void Audit();
  // Compares the snapshots that a new copy covers, and forgets them.
  absl::Status CompareCopy();
  // Checks that the backup keeps its name and what precedes a gap, and that gaps have causes.
  void CheckGaps(const ctl::backup::Catalog& catalog);
  void Compare(const ctl::backup::Catalog& catalog, uint64_t moment, const Pairs& snapshot);
  absl::Status NoteSnapshot(Database& database);

  Cluster& cluster_;
  const bool has_short_hold_;  // A collection can then pass the backup.
  bool is_spared_ = false;
  bool is_ending_ = false;
  bool is_over_ = false;
  std::map<uint64_t, Pairs> snapshots_;
  std::string name_;
  std::map<uint64_t, int> ends_;  // For each moment before a gap, the number of copies with it.
  Host& follower_;
  Host& auditor_;
};

// Ends the holds whose names begin with `prefix`.
void ReleaseHolds(Cluster& cluster, const std::string& prefix);

}  // namespace tinykv::simulation
