// BackupHandler answers the rpc Backup, with which tinykv-ctl makes a backup.
//
// Thread-safety: safe.
#pragma once

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/executor.h"
#include "common/server/server.h"
#include "common/storage/storage.h"
#include "stage2-raftkv/raftstore/extras/backup.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {

class BackupHandler {
 public:
  // `storage` must read from `store`. `executor` must run one task at a time, and its tasks may
  // block on the disk. All arguments must outlive the handler.
  BackupHandler(Storage& storage, const raftstore::Store& store, raftstore::Backups& backups,
                Executor& executor)
      : storage_(storage), store_(store), backups_(backups), executor_(executor) {}

  BackupHandler(const BackupHandler&) = delete;
  BackupHandler& operator=(const BackupHandler&) = delete;

  // Makes a backup with every write that was acknowledged before the call. Only the leader of the
  // region does this.
  // Errors: those of Storage::Reader() and Backups::Make(); kResourceExhausted while the disk is
  // nearly full.
  asio::awaitable<absl::StatusOr<kvrpcpb::BackupResponse>> Backup(
      const kvrpcpb::BackupRequest& request);

 private:
  absl::Status CheckRoom() const;

  Storage& storage_;
  const raftstore::Store& store_;
  raftstore::Backups& backups_;
  Executor& executor_;
};

// Makes `server` answer the rpc Backup with `handler`, which must outlive the server.
void InstallBackup(Server& server, BackupHandler& handler);

}  // namespace tinykv
