// Snapshots builds, sends and receives the files with which a region is copied to another peer. A
// peer needs them if it lacks entries that are already compacted.
//
// A snapshot has one sorted table for each column family with data, all from the same moment of the
// kv engine. Each table has a checksum, and is sent in chunks (raft_serverpb.proto: SnapshotChunk,
// RaftSnapshotData). Each store keeps the files of its snapshots in one folder. The folder is
// emptied at start, because a restarted store does not continue earlier transfers.
//
// Thread-safety: safe. Snapshots can be built, sent and received concurrently, on any executor.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/file_system.h"
#include "common/env/transport.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raftstore/admin_handlers.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/raftstore/extras/disk_space.h"
#include "stage2-raftkv/raftstore/snapshots/rate_limit.h"

namespace tinykv::raftstore {

// SnapshotFiles owns the files of one snapshot and removes them when it is destroyed.
//
// Thread-safety: safe; immutable once it is shared.
class SnapshotFiles {
 public:
  explicit SnapshotFiles(FileSystem& file_system) : file_system_(file_system) {}
  ~SnapshotFiles();

  SnapshotFiles(const SnapshotFiles&) = delete;
  SnapshotFiles& operator=(const SnapshotFiles&) = delete;

  void Add(lsm::Ingestion::File file) { files_.push_back(std::move(file)); }
  const std::vector<lsm::Ingestion::File>& files() const { return files_; }
  FileSystem& file_system() const { return file_system_; }

 private:
  FileSystem& file_system_;
  std::vector<lsm::Ingestion::File> files_;
};

struct BuiltSnapshot {
  raft::Snapshot snapshot = {};  // its data is a serialized RaftSnapshotData
  std::shared_ptr<const SnapshotFiles> files = {};
};

struct ReceivedSnapshot {
  raft_serverpb::RaftMessage message = {};
  std::shared_ptr<const SnapshotFiles> files = {};
};

// Files are sent in chunks of this size by default.
inline constexpr size_t kSnapshotChunkBytes = 1 << 20;

class Snapshots {
 public:
  // `engine` contains the options with which `kv` was opened. Its file system stores `directory`.
  // `rate` limits the sending. All arguments must outlive this object and what it returns.
  Snapshots(lsm::DB& kv, const lsm::Options& engine, std::string directory, RateLimit& rate,
            size_t chunk_bytes = kSnapshotChunkBytes);

  // Creates the folder if it is missing, and empties it.
  absl::Status Open();

  // Writes the data of `region` as of `moment` to files. REQUIRES: `region` describes that moment.
  // If `only` is set, all other column families are left empty.
  absl::StatusOr<BuiltSnapshot> Build(const AppliedRegion& region, const lsm::Snapshot& moment,
                                      std::optional<lsm::ColumnFamilyId> only = std::nullopt);

  // Does the same as Build(), but keeps the files in memory if they would use the reserve of the
  // disk. Errors: also kResourceExhausted if the files fit nowhere at the moment.
  absl::StatusOr<BuiltSnapshot> BuildWithin(const DiskSpace& disk_space,
                                            const AppliedRegion& region,
                                            const lsm::Snapshot& moment,
                                            std::optional<lsm::ColumnFamilyId> only = std::nullopt);

  // Returns a source of chunks: first `message`, which contains the snapshot `built`, then its
  // files.
  std::unique_ptr<ChunkSource> Send(raft_serverpb::RaftMessage message, BuiltSnapshot built) const;

  // Returns a sink for the chunks of another store. It calls `received` when a snapshot has arrived
  // complete and undamaged. It calls `admit`, if that is set, before it accepts any data. An error
  // of `admit` ends the transfer.
  using Received = std::function<void(ReceivedSnapshot)>;
  using Admit = std::function<absl::Status(const SnapshotSize&)>;
  std::unique_ptr<ChunkSink> Receive(Received received, Admit admit = {});

 private:
  class Source;
  class Sink;
  struct InMemory;

  absl::StatusOr<raft_serverpb::SnapshotCFFile> WriteFile(lsm::ColumnFamilyId family,
                                                          const metapb::Region& region,
                                                          const lsm::Snapshot& moment,
                                                          const std::string& path);
  // Writes the data of `region` in one column family, as of `moment`, to a sorted table at `path`.
  // Returns false, and creates no file, if there is no data.
  absl::StatusOr<bool> WriteTable(lsm::ColumnFamilyId family, const metapb::Region& region,
                                  const lsm::Snapshot& moment, const std::string& path);
  std::string NewPath(std::string_view kind);

  lsm::DB& kv_;
  const lsm::Options table_options_;  // for the tables that are sent
  FileSystem& file_system_;
  const std::string directory_;
  RateLimit& rate_;
  const size_t chunk_bytes_;
  std::atomic<uint64_t> number_{0};  // the number in the name of the last file
  // Counts the bytes that all sinks have admitted and not written yet.
  const std::shared_ptr<std::atomic<uint64_t>> awaited_bytes_ =
      std::make_shared<std::atomic<uint64_t>>(0);
  Mutex mutex_;
  std::shared_ptr<InMemory> in_memory_ ABSL_GUARDED_BY(mutex_);  // null until it is needed
};

// Returns the region in a snapshot. REQUIRES: Snapshots::Receive() has checked the snapshot.
metapb::Region RegionOf(const raft::Snapshot& snapshot);

// Returns the checksum of the file's bytes, as stored in SnapshotCFFile.
absl::StatusOr<uint32_t> ChecksumOf(FileSystem& file_system, const std::string& path);

}  // namespace tinykv::raftstore
