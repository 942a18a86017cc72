// These functions make a backup and restore it. docs/operate/backup.md describes what they promise.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"
#include "database/backup/chain.h"
#include "database/backup/cluster_access.h"

namespace tinykv::ctl::backup {

// A restore has this many chunks in flight.
inline constexpr int kChunksInFlight = 4;

struct Transfer {
  ClusterAccess& cluster;
  FileSystem& disk;
  Executor& workers;  // should have kChunksInFlight threads

  // These functions are called on the caller's thread. The first one gets a sentence for the user.
  std::function<void(const std::string&)> on_note = [](const std::string&) {};
  std::function<void(const Totals&)> on_progress = [](const Totals&) {};

  // The size of a chunk before compression must fit into a request.
  uint64_t chunk_bytes = 6 << 20;
  // A restore begins a new region after this size of tables. Stores split regions at 96 MiB.
  uint64_t region_bytes = 64 << 20;
};

struct BackupRequest {
  std::string folder = {};
  std::string moment = {};      // for ParseMoment(); empty means now
  Chain base = {};              // empty for a full backup
  std::string base_path = {};   // leads from `folder` to the first backup of `base`
  bool has_raw_records = true;  // whether it gets the raw keys of a cluster with transactions
};

// Makes a backup, or continues the unfinished one in the folder. Returns its manifest.
// Errors: kFailedPrecondition if the folder has other content, the base does not fit the cluster,
// or the moment can no longer be read; kDataLoss if the base is damaged; those of the cluster and
// the disk.
absl::StatusOr<Manifest> WriteBackup(const Transfer& transfer, const BackupRequest& request);

// Verifies the chain, and then writes its data into the empty cluster. If `resumes`, the cluster
// may already have a part of this data. Returns what this call has written.
// Errors: kFailedPrecondition if the cluster has other data, or is of the other kind; kDataLoss if
// a backup is damaged; those of the cluster and the disk. The message says whether the cluster was
// changed.
absl::StatusOr<Totals> Restore(const Transfer& transfer, const Chain& chain, bool resumes);

}  // namespace tinykv::ctl::backup
