// EngineRun runs a database with several threads on a simulated disk, and checks what they see.
//
// Writers, readers, flushes and compactions take turns in an order that the seed determines
// (seeded_schedule.h). The seed also draws the operations, the sizes of tables and memtables, and
// sometimes a moment at which the power fails. The checks are:
//   - A reader sees complete batches, and never an older state than another reader before it.
//   - If a reader sees a write, it also sees all writes that came before.
//   - The database contains every acknowledged write when it is opened again, and every synced
//     write after power loss.
//
// Thread-safety: none.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/base/random.h"
#include "graders/lsm/threads/engine_history.h"
#include "graders/lsm/threads/seeded_schedule.h"
#include "graders/sim/sim_file_system.h"
#include "lsm/db.h"

namespace tinykv::lsm::grading {

class EngineRun {
 public:
  explicit EngineRun(uint64_t seed);

  // Runs everything. Returns the first error, or an empty string. REQUIRES: this is the first call.
  std::string Run();

  // Returns a hash of the run. Different runs have different hashes, except by chance.
  uint64_t trace_hash() const { return disk_.trace_hash() ^ schedule_.points(); }

 private:
  Options DrawOptions();
  void Open();
  void StartThreads();

  // Each of these methods is the body of a thread.
  void Write(size_t writer, Random random);
  void Read(Random random);
  void Maintain(Random random);

  // Writes the next batch. Returns false if the writer cannot continue.
  bool WriteBatchOf(size_t writer, Random& random);
  void GetOne(Random& random);
  void ReadSnapshot();
  void ReadCursor(Random& random);
  void ReadCheckpoint(const std::string& directory);

  // Returns the number of the batch that has written the key; 0 if there is none. Returns nullopt
  // after an error.
  std::optional<uint64_t> NumberOf(DB& db, const Snapshot* snapshot, ColumnFamilyId column_family,
                                   const std::string& key);
  // Reads all keys. Returns nullopt after an error.
  std::optional<Numbers> ReadAll(const char* reader, DB& db, const Snapshot* snapshot);
  // Returns whether `status` is OK. Any other status is an error, unless the power has failed.
  bool Succeeded(const char* what, const absl::Status& status);

  void CheckStatistics();

  Random random_;
  sim::SimFileSystem disk_;
  tinykv::grading::SeededSchedule schedule_;
  EngineHistory history_;
  Options options_;
  std::unique_ptr<DB> db_;
  std::atomic<uint64_t> readers_ = 0;  // threads that still read
  std::atomic<uint64_t> writes_ = 0;
  std::atomic<uint64_t> write_bytes_ = 0;
};

}  // namespace tinykv::lsm::grading
