// PlannedVersions draws keys, transactions, and what these transactions have done to the keys. A
// task then draws its steps from the same plan, so that they meet these records.
//
// Most plans are small. Some have thousands of keys, thousands of versions of a key, or huge
// values. All timestamps of the transactions differ, as those of the scheduler do.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "graders/stage4/txn_model.h"
#include "graders/task/values.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::grading {

struct PlanSizes {
  uint64_t keys_max = 1;
  uint64_t txns_max = 0;  // If this is 0, the plan has only keys.
  uint64_t rare = 25;     // One plan in this many may have many keys, and one many transactions.
};

struct DrawnTxn {
  uint64_t start = 0;
  uint64_t commit = 0;
  uint64_t late_commit = 0;  // another commit timestamp, after all records of the plan
  uint64_t ttl_ms = 0;
  size_t primary = 0;  // its place among the keys
};

// PlannedRecord is the lock of a transaction at a key, or else its end.
struct PlannedRecord {
  std::string key = {};
  std::optional<TxnModel::Lock> lock = std::nullopt;
  TxnModel::End end = {};

  uint64_t start() const { return lock ? lock->start : end.start; }
  void AddTo(TxnModel& model) const;
};

class PlannedVersions {
 public:
  // A plain plan has letters as keys, and small timestamps. All else is as in the other plan of
  // `seed`, including the order of the keys and of the timestamps.
  PlannedVersions(uint64_t seed, bool is_plain, const PlanSizes& sizes);

  Random& random() { return random_; }
  const std::vector<std::string>& keys() const { return keys_; }  // in ascending order
  const std::vector<PlannedRecord>& records() const { return records_; }

  // Draws a number of steps, which is low if the plan is large.
  size_t AnyStepCount();
  const std::string& AnyKey() { return keys_[random_.Uniform(keys_.size())]; }
  DrawnTxn AnyTxn();
  // Adds a transaction that begins after all timestamps so far.
  DrawnTxn NewTxn();
  // Draws a timestamp for a read. Most are at a start or a commit, or next to it.
  uint64_t AnyTimestamp();
  txn::KeyRange AnyRange();
  // Draws the largest number of results, from 0 to `high`.
  uint64_t AnyLimit(uint64_t high);
  std::string AnyValue();
  // Draws a ttl or an age. Any timestamp of the plan can grow by it without an overflow.
  uint64_t AnyMilliseconds();

 private:
  uint64_t NextTimestamp() { return now_ += is_plain_ ? At(5) : Draw(details_, gaps_); }
  DrawnTxn BeginTxn();
  void DrawTxns(size_t count);
  // Draws the records of a key. Equal patterns give records of the same kinds and transactions.
  void DrawRecords(const std::string& key, Random pattern, uint32_t locked_percent);
  std::string AnyBound();

  Random random_;
  Random details_ = random_.Fork();  // draws all that differs in a plain plan
  const bool is_plain_;
  bool is_large_ = false;
  Values value_sizes_;
  size_t values_ = 0;
  Values gaps_;  // between two timestamps
  uint64_t now_ = 0;
  std::vector<std::string> keys_;
  std::vector<DrawnTxn> txns_;  // in the order of their starts
  std::vector<PlannedRecord> records_;
};

}  // namespace tinykv::grading
