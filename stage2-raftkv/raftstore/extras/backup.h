// Backups are copies of a store's data. Operators make them, and a new cluster can start from one.
//
// A backup is a folder on the store's machine:
//
//   backups/NAME/BACKUP   a BackupManifest (raft_serverpb.proto) as JSON
//   backups/NAME/kv/      a checkpoint of the kv engine, which shares its tables with the store
//   backups/NAME.tmp/     an unfinished backup, which is removed at the next start
//
// The folder may be copied elsewhere, and deleted (rm -r) when it is no longer needed.
//
// All stores of a new cluster must start from copies of ONE backup. It would be unsafe to roll each
// store of an existing cluster back to a backup of its own: the backups are from different times,
// so the stores would have forgotten votes and acknowledged entries. A term could then get two
// leaders, and logs could differ at the same index.
//
// So a restored store keeps only the clients' data. Its log begins after an entry that never
// existed. The index of this entry is the applied index of the backup, and its term is the first
// term of every new cluster. Hence all stores with the same backup agree on it. If an operator
// mixes backups by mistake, a store with a larger index refuses the entries of other stores up to
// this index (raft/check_message.h). It later gets the data of the other stores in a snapshot.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "lsm/db.h"
#include "proto/raft_serverpb.pb.h"

namespace tinykv::raftstore {

// Returns OK if `name` may name a backup. Errors: kInvalidArgument unless it consists of letters,
// digits, '-', '_' and '.', begins with a letter or digit, does not end in ".tmp", and has at most
// 100 characters.
absl::Status CheckBackupName(std::string_view name);

struct Backup {
  std::string directory = {};
  raft_serverpb::BackupManifest manifest = {};
  uint64_t bytes = 0;  // the size of all files
};

// Backups makes the backups of one store.
//
// Thread-safety: none.
class Backups {
 public:
  // `engine` contains the options with which `kv` was opened. Its file system stores `directory`.
  // All arguments must outlive this object.
  Backups(lsm::DB& kv, const lsm::Options& engine, std::string directory);

  // Removes unfinished backups.
  absl::Status Open();

  // Makes a backup of everything that the engine contains at the time of the call. After OK, the
  // backup is complete and durable. After an error or a crash, it is either complete or missing.
  // Errors: those of CheckBackupName() and DB::Checkpoint(); kAlreadyExists; kFailedPrecondition
  // unless the store has exactly one region, with all keys.
  absl::StatusOr<Backup> Make(const std::string& name);

 private:
  absl::StatusOr<Backup> Build(const std::string& directory);

  lsm::DB& kv_;
  const lsm::Options engine_;
  FileSystem& file_system_;
  const std::string directory_;
};

// Creates the folder `kv`: a database with the clients' data of the backup in folder `backup`.
// InitializeStore() then starts a store with it. The backup is copied completely and its checksums
// are checked, so it is not needed after this returns OK. After a crash, the folder `kv` is either
// complete or missing; if it is missing, call this again. `engine` has the options of a kv engine.
// REQUIRES: `kv` does not exist.
// Errors: kNotFound if there is no backup; kDataLoss if it is damaged, naming the file;
// kFailedPrecondition if its format is unknown, or if its cluster has the id of the new one,
// `cluster_id`. Otherwise, the two clusters could accept each other's messages.
absl::Status RestoreBackup(const lsm::Options& engine, const std::string& backup,
                           const std::string& kv, uint64_t cluster_id);

}  // namespace tinykv::raftstore
