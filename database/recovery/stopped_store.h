// StoppedStore reads the data directory of a store that does not run, without changing it.
//
// Opening an engine writes files. So it works in a temporary folder, with links to the tables and
// copies of the other files.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <string>

#include "clients/ctl/key_access.h"
#include "database/backup/records.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::ctl {

class StoppedStore {
 public:
  explicit StoppedStore(std::string directory) : directory_(std::move(directory)) {}
  ~StoppedStore();

  StoppedStore(const StoppedStore&) = delete;
  StoppedStore& operator=(const StoppedStore&) = delete;

  // Opens the data. Errors: kFailedPrecondition if the store runs; kDataLoss.
  absl::Status Open();

  int stage() const { return stage_; }
  const raft_serverpb::StoreIdent& ident() const { return ident_; }
  const std::vector<metapb::Region>& regions() const { return regions_; }
  lsm::DB& kv() { return *kv_; }
  // Errors: why the Raft logs cannot be opened. The data can be read without them.
  absl::StatusOr<raftstore::Engines> engines();

  // Returns the newest values in a range: those of the raw keys in `family`, or without it those of
  // transactions. This object must outlive the result.
  absl::StatusOr<KeyAccess::PageSource> Scan(const KeySpan& range,
                                             std::optional<ColumnFamily> family, int64_t now_ms);
  // Returns the raw keys from `start` on and before `end`, in the column family of `start`, with
  // their times of expiry. This object must outlive the result.
  backup::RecordSource ReadRawKeys(const backup::Position& start, const backup::Position& end,
                                   int64_t now_ms);
  // Returns how many locks Scan() has ignored, because only another store can decide them.
  uint64_t undecided() const { return undecided_; }

  // Returns a message with the paths that the user knows.
  std::string TextOf(const absl::Status& error) const;

 private:
  absl::StatusOr<std::unique_ptr<lsm::DB>> OpenEngine(const std::string& name);
  // Commits the locks in `range` whose transaction is committed.
  absl::Status FinishTransactions(const lsm::ReadOptions& range);

  const std::string directory_;
  std::string scratch_;
  int stage_ = 0;
  raft_serverpb::StoreIdent ident_;
  std::vector<metapb::Region> regions_;
  uint64_t undecided_ = 0;
  std::unique_ptr<FileLock> lock_;
  const std::unique_ptr<Executor> background_ = MakeThreadExecutor({.name = "engine"});
  std::unique_ptr<lsm::DB> kv_;
  absl::StatusOr<std::unique_ptr<lsm::DB>> raft_;
};

}  // namespace tinykv::ctl
