// StoreProcess runs a whole store as a process of a simulated world. Its engines are on the
// machine's disk, raftstore uses the machine's executors and transport, and RaftStorage is on top.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "graders/cluster/handler_clock.h"
#include "graders/sim/machine.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::grading {

// StoreActor names the actors of a store, each of which has an executor of its own.
enum class StoreActor : uint8_t { kRaft, kApply, kSnapshot };

class StoreProcess;

// StoreService handles requests of clients in addition to the storage.
class StoreService {
 public:
  virtual ~StoreService() = default;
};

struct StoreSetup {
  raftstore::StoreOptions options = {};
  // Lists the stores that have a peer of the first region at the start of the cluster.
  std::vector<uint64_t> stores = {};
  // If true, memtables and tables are so small that a few writes cause flushes and compactions.
  bool small_tables = false;
  raftstore::Extensions extensions = {};
  // If true, a store that finds its disk empty has lost its data, and rejoins the cluster.
  bool rejoin = false;
  uint64_t disk_reserve_bytes = 0;
  uint64_t snapshot_bytes_per_second = 0;
  size_t snapshot_chunk_bytes = raftstore::kSnapshotChunkBytes;
  // Creates the service of a store that has started. If this is null, there is none.
  std::function<std::unique_ptr<StoreService>(StoreProcess&)> new_service = nullptr;
  // The handlers of requests sometimes stand still for up to this long (handler_clock.h).
  Duration handler_wait = {};
};

// These folders of the disk contain the store's data.
inline constexpr char kRaftFolder[] = "data/raft";
inline constexpr char kKvFolder[] = "data/kv";
inline constexpr char kSnapshotFolder[] = "data/snapshots";

// Returns the options with which the store's engines are opened.
lsm::Options StoreEngineOptions(FileSystem& disk, Executor& background, bool small_tables,
                                std::vector<std::string> column_families);

// Returns the pairs of `region` in a kv engine, as text. A region without bounds has all pairs.
absl::StatusOr<std::vector<std::string>> ContentOf(lsm::DB& kv, const metapb::Region& region);

// Creates a store on an empty disk, as at the first start of a new cluster.
absl::Status PrepareStore(FileSystem& disk, Executor& background, const StoreSetup& setup,
                          uint64_t store);

class StoreProcess final : public sim::Process {
 public:
  // Starts the store. If this fails, error() returns the reason.
  // REQUIRES: PrepareStore() was called before, or `setup.rejoin` is true.
  StoreProcess(sim::Machine& machine, const StoreSetup& setup);
  ~StoreProcess() override;

  uint64_t id() const { return machine_.id(); }
  // Returns the reason why the store has not started or has stopped, or OK while it works.
  absl::Status error() const;

  // All methods below require that the store has started.
  RaftStorage& storage() { return *storage_; }
  StoreService* service() { return service_.get(); }  // null if there is none
  raftstore::Store& store() { return *store_; }
  lsm::DB& raft_engine() { return *raft_; }
  lsm::DB& kv_engine() { return *kv_; }
  // Returns the term in which this store leads the region, or nothing if it does not lead or has
  // stopped.
  std::optional<raft::Term> TermLed() const;
  // Returns the executor on which requests arrive.
  Executor& requests() { return requests_; }

  // Runs no task of this actor for `time`.
  void Hold(StoreActor actor, Duration time) { machine_.Hold(ExecutorOf(actor), time); }

  // Counts the requests that have arrived and are not answered. The senders of the requests update
  // it.
  uint64_t unanswered = 0;

 private:
  absl::Status Open(const StoreSetup& setup);
  Executor& ExecutorOf(StoreActor actor) { return *actors_.at(static_cast<size_t>(actor)); }
  absl::Status CheckOrRejoin(raftstore::Engines engines, const StoreSetup& setup);

  sim::Machine& machine_;
  Executor& background_;
  Executor& requests_;
  const std::array<Executor*, 3> actors_;  // indexed by StoreActor
  HandlerClock handler_clock_;
  absl::Status open_error_;
  std::unique_ptr<StoreService> service_;  // The store's last requests use it.
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::RateLimit> rate_;
  std::unique_ptr<raftstore::Snapshots> snapshots_;
  std::unique_ptr<raftstore::Store> store_;
  std::unique_ptr<RaftStorage> storage_;
};

}  // namespace tinykv::grading
