// Operator uses tinykv-ctl as the manual says, and checks what it gets. All calls block.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tests/simulation/backups.h"

namespace tinykv::simulation {

class Operator {
 public:
  // `cluster` must outlive the operator.
  explicit Operator(Cluster& cluster);

  // Runs random commands until the time `end`. They may fail, because there are faults.
  void WorkUntil(Duration end);

  // Deletes all data, and restores the last backup, or a moment of `continuous`, which may be null.
  // Calls `reopen`, which must not block, when clients may use other keys than those of the backup.
  // This may be before the restore has ended.
  void Restore(ContinuousBackup* continuous, const std::function<void()>& reopen);

  // Deletes the transactional keys of a range.
  void Delete(const std::string& start, const std::string& end);

 private:
  // Waits for the deletions and raw writes that have timed out, but may still be running.
  void AwaitLateWrites();
  void Diagnose();
  absl::Status TryToDelete(const std::string& start, const std::string& end);
  absl::Status DeleteRawKeys();

  Cluster& cluster_;
  const std::shared_ptr<Database> database_;
  Backups backups_{cluster_};
};

}  // namespace tinykv::simulation
