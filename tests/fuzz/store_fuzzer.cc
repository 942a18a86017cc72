// This fuzzer runs a whole store of stage 3 with both engines. The store receives messages and
// snapshots of other stores, which may lie, and requests of clients. It must never crash. It may
// stop with an error only if it has received log entries: it cannot skip a committed entry that
// makes no sense.
#include <zlib.h>

#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/env/memory_file_system.h"
#include "graders/sim/sim_executor.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/server/backup_handler.h"
#include "stage2-raftkv/server/check_handler.h"
#include "stage2-raftkv/server/region_report.h"
#include "stage3-multiraft/raftstore/region_extensions.h"
#include "stage3-multiraft/server/region_changes.h"
#include "tests/fuzz/client_handlers.h"
#include "tests/fuzz/engine_files.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

using Stores = std::vector<uint64_t>;

constexpr Duration kStoreTick = std::chrono::milliseconds(100);
// Each start opens two engines, so inputs with many restarts would take most of the time.
constexpr size_t kStoreRunsMax = 3;

// Inlet delivers the input to a store, and drops what the store sends.
struct Inlet final : Transport {
  absl::Status Send(StoreId, std::string) override { return absl::OkStatus(); }
  void Transfer(StoreId, std::unique_ptr<ChunkSource>, TransferDone done) override {
    done(absl::OkStatus());
  }
  void SetReceiver(Receiver receiver) override { receive = std::move(receiver); }
  void SetAcceptor(Acceptor acceptor) override { accept = std::move(acceptor); }

  Receiver receive;
  Acceptor accept;
};

std::string BytesOf(const PeerMessage& sent) {
  raft_serverpb::RaftMessage message = sent.message();
  for (int i = 0; i < sent.commands_size() && i < message.message().entries_size(); ++i) {
    eraftpb::Entry& entry = *message.mutable_message()->mutable_entries(i);
    eraftpb::ConfChange change;
    change.set_context(sent.commands(i).SerializeAsString());
    const bool is_change = entry.entry_type() == eraftpb::EntryConfChange;
    entry.set_data(is_change ? change.SerializeAsString() : change.context());
  }
  return message.SerializeAsString();
}

std::vector<std::string> ChunksOf(const PeerSnapshot& sent) {
  raft_serverpb::RaftSnapshotData data = sent.data();
  std::string tables;
  for (int i = 0; i < sent.tables_size() && i < data.meta().cf_files_size(); ++i) {
    const std::string table = WithValidChecksums(sent.tables(i));
    raft_serverpb::SnapshotCFFile& file = *data.mutable_meta()->mutable_cf_files(i);
    file.set_size(table.size());
    file.set_checksum(crc32_z(0, reinterpret_cast<const Bytef*>(table.data()), table.size()));
    tables += table;
  }
  raft_serverpb::SnapshotChunk chunk;
  *chunk.mutable_message() = sent.message();
  chunk.mutable_message()->mutable_message()->mutable_snapshot()->set_data(
      data.SerializeAsString());
  std::vector<std::string> chunks = {chunk.SerializeAsString()};
  chunk.clear_message();
  constexpr size_t kChunkBytes = 200;
  for (size_t offset = 0; offset < tables.size(); offset += kChunkBytes) {
    chunk.set_data(tables.substr(offset, kChunkBytes));
    chunks.push_back(chunk.SerializeAsString());
  }
  chunks.insert(chunks.end(), sent.more_chunks().begin(), sent.more_chunks().end());
  return chunks;
}

std::map<StoreId, std::string> StoreAddressesOfCluster() { return {{2, "b:1"}, {4, "d:1"}}; }

// Returns options with short timeouts and a short log, so that few steps reach their ends.
raftstore::StoreOptions ShortTimeouts() {
  raftstore::StoreOptions options = {.cluster_id = 1,
                                     .store_id = 1,
                                     .tick_interval = kStoreTick,
                                     .idle_ticks = 10,
                                     .idle_regions_sleep = true,
                                     .request_timeout_ticks = 10};
  options.raft.election_ticks = 4;
  options.log.entries_max = 4;
  return options;
}

// RunningStore is store 1, from one start to the next stop.
class RunningStore {
 public:
  explicit RunningStore(FileSystem& files)
      : files_(files),
        raft_(lsm::DB::Open(EngineOptions(raftstore::RaftColumnFamilies()), "raft").value()),
        kv_(lsm::DB::Open(EngineOptions(raftstore::KvColumnFamilies()), "kv").value()),
        snapshots_(*kv_, EngineOptions(raftstore::KvColumnFamilies()), "snapshots", rate_) {
    TKV_CHECK(snapshots_.Open().ok());
  }

  // Creates the first region, with peers on the stores `members`.
  void Initialize(const Stores& members) {
    raft_serverpb::StoreIdent ident;
    ident.set_cluster_id(1);
    ident.set_store_id(1);
    const raftstore::Engines engines = {*raft_, *kv_};
    TKV_CHECK(InitializeStore(engines, ident, raftstore::FirstRegion(members)).ok());
  }

  // Starts the store, runs `steps` and closes the store. Adds the errors of snapshots and requests
  // to `refusal`. Returns the error that has stopped the store, or has kept it from starting.
  absl::Status Run(std::span<const StoreInput::Step* const> steps, absl::Status& refusal) {
    const raftstore::Engines engines = {*raft_, *kv_};
    TKV_ASSIGN_OR_RETURN(
        const auto store,
        raftstore::Store::Open(ShortTimeouts(),
                               {engines, clock_, inlet_, snapshots_, actor_, actor_, actor_},
                               raftstore::RegionExtensions()));
    RaftStorage storage(*store, *kv_, clock_);
    RegionChanges changes(*store, engines, StoreAddressesOfCluster);
    ClientHandlers handlers(storage, clock_, actor_, /*safe_point=*/0);
    raftstore::Backups backups(*kv_, EngineOptions(raftstore::KvColumnFamilies()), "backups");
    BackupHandler backup(storage, *store, backups, actor_);
    RegionReportHandler reports(*store, 1, StoreAddressesOfCluster, /*has_transactions=*/true);
    TableCheckHandler checks({}, engines, *store, actor_, actor_);
    Calls calls(actor_);
    for (const StoreInput::Step* step : steps) {
      if (step->has_message()) Receive(step->message());
      if (step->has_garbage()) inlet_.receive(2, {step->garbage()});
      if (step->has_snapshot()) refusal.Update(Receive(step->snapshot()));
      if (step->has_request()) handlers.Start(step->request(), calls);
      if (step->has_change()) calls.Start(changes.ChangeRegion(step->change()));
      if (step->has_backup()) calls.Start(backup.Backup(step->backup()));
      if (step->has_store_status()) calls.Start(reports.StoreStatus(step->store_status()));
      if (step->has_check()) calls.Start(checks.Check(step->check()));
      if (!step->overlaps_next()) actor_.RunFor(step->ticks() % 16 * kStoreTick);
    }
    actor_.RunUntilIdle();
    // Requests that wait for other stores end with a timeout.
    for (int i = 0; i < 1000 && !calls.is_idle(); ++i) actor_.RunFor(kStoreTick);
    refusal.Update(calls.Finish());
    absl::Status status = store->status();
    store->Close();
    actor_.Clear();
    return status;
  }

 private:
  lsm::Options EngineOptions(std::vector<std::string> column_families) {
    return {.file_system = &files_,
            .background = &background_,
            .column_families = std::move(column_families),
            .zstd_level = 0,
            .block_cache_bytes = 1 << 20};  // A larger cache has more shards to create.
  }

  void Receive(const PeerMessage& sent) {
    inlet_.receive(sent.message().from_peer().store_id(), {BytesOf(sent)});
  }

  absl::Status Receive(const PeerSnapshot& sent) {
    TKV_ASSIGN_OR_RETURN(const auto sink, inlet_.accept(sent.message().from_peer().store_id()));
    for (std::string& chunk : ChunksOf(sent)) TKV_RETURN_IF_ERROR(sink->Take(std::move(chunk)));
    return sink->Finish();
  }

  FileSystem& files_;
  sim::SimClock clock_;
  sim::SimExecutor background_{clock_};
  sim::SimExecutor actor_{clock_};
  Inlet inlet_;
  raftstore::RateLimit rate_{0, clock_};
  const std::unique_ptr<lsm::DB> raft_;
  const std::unique_ptr<lsm::DB> kv_;
  raftstore::Snapshots snapshots_;
};

absl::Status RunStore(const StoreInput& input) {
  std::vector<std::vector<const StoreInput::Step*>> runs(1);
  bool has_entries = false;
  for (const StoreInput::Step& step : input.steps()) {
    if (step.restart() && runs.size() < kStoreRunsMax) runs.emplace_back();
    runs.back().push_back(&step);
    has_entries = has_entries || !step.message().message().message().entries().empty();
  }
  MemoryFileSystem files(kDiskBytes);
  absl::Status refusal;
  for (const auto& steps : runs) {
    RunningStore store(files);
    if (&steps == &runs.front()) store.Initialize(input.is_alone() ? Stores{1} : Stores{1, 2, 3});
    absl::Status stop = store.Run(steps, refusal);
    if (stop.ok()) continue;
    log::Error("the store does not run", {{"error", stop}});
    TKV_CHECK(has_entries && "only committed entries can stop a store");
    return stop;
  }
  return refusal;
}

}  // namespace

Fuzzer StoreFuzzer() { return MakeFuzzer(RunStore); }

}  // namespace tinykv::fuzz
