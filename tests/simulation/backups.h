// Backups makes backups with tinykv-ctl, and compares each with the snapshot at its timestamp. They
// are full or incremental, are continued after an error, and meet the locks of a transaction that
// has committed. All calls block.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "database/backup/chain.h"
#include "tests/simulation/continuous_backup.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {

class Backups {
 public:
  // `cluster` must outlive this object.
  explicit Backups(Cluster& cluster);

  absl::Status MakeOne();
  // Runs a garbage collection while a backup waits for its disk. This must not fail the backup.
  void CollectDuringOne();

  // Returns the folder of the last backup, or "".
  const std::string& last() const { return last_; }
  // Copies the continuous backup, and lets a random moment of it take the place of the last backup.
  absl::Status ChooseMoment(ContinuousBackup& continuous);
  // Returns the arguments with which restore finds that backup or moment.
  const std::string& chosen() const { return chosen_; }
  // Compares the keys of the first shift with the last backup. Errors: those of reads.
  absl::Status CheckRestored();
  // Notes that the operator has deleted all keys.
  void ForgetRawKeys() { raw_keys_.clear(); }

 private:
  struct RawValue {
    std::string value;
    bool expires = false;

    bool operator==(const RawValue&) const = default;
  };
  using RawPairs = std::map<std::pair<ColumnFamily, std::string>, RawValue>;
  struct Content {
    uint64_t timestamp = 0;
    Pairs pairs = {};
    RawPairs raw = {};
  };

  // Writes keys that the next backup must have. Returns the command for that backup.
  absl::StatusOr<std::string> Prepare();
  absl::StatusOr<Content> ReadFolder() const;
  static absl::StatusOr<Content> ContentOf(const ctl::backup::Chain& chain);
  absl::Status CompareWithSnapshot(const Content& content);

  Cluster& cluster_;
  const std::shared_ptr<Database> database_;
  const std::unique_ptr<RawClient> raw_;
  uint64_t attempts_ = 0;
  std::string folder_;      // of the last attempt
  std::string unfinished_;  // its command if it has failed once, or else ""
  RawPairs raw_keys_;       // Nothing changes these keys.
  std::string last_;
  std::string chosen_;
  Content content_;  // of the last backup
};

}  // namespace tinykv::simulation
