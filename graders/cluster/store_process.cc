#include "graders/cluster/store_process.h"

#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/your_code_here.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace {

raft_serverpb::StoreIdent IdentOf(const StoreSetup& setup, uint64_t store) {
  raft_serverpb::StoreIdent ident;
  ident.set_cluster_id(setup.options.cluster_id);
  ident.set_store_id(store);
  return ident;
}

// Closes the store, which runs the remaining tasks of its actors. Unsolved holes in these tasks are
// ignored here, because the simulation reaches the same holes and reports them.
void Close(raftstore::Store& store) {
  while (true) {
    try {
      return store.Close();
    } catch (const NotStarted&) {
    }
  }
}

}  // namespace

lsm::Options StoreEngineOptions(FileSystem& disk, Executor& background, bool small_tables,
                                std::vector<std::string> column_families) {
  lsm::Options engine{.file_system = &disk,
                      .background = &background,
                      .column_families = std::move(column_families)};
  engine.memtable_bytes = 1 << 20;
  if (small_tables) {
    engine.memtable_bytes = 4 << 10;
    engine.block_bytes = 256;
    engine.table_bytes = 2 << 10;
    engine.l0_compact_tables = 2;
    engine.level_bytes_base = 8 << 10;
  }
  return engine;
}

absl::StatusOr<std::vector<std::string>> ContentOf(lsm::DB& kv, const metapb::Region& region) {
  std::vector<std::string> content;
  lsm::ReadOptions range;
  range.lower_bound = region.start_key();
  range.upper_bound = raftstore::EndOf(region);
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    const auto pair = kv.NewIterator(range, family);
    for (pair->SeekToFirst(); pair->Valid(); pair->Next()) {
      content.push_back(Concat(kColumnFamilyNames[family], ' ', pair->key(), " = ", pair->value()));
    }
    TKV_RETURN_IF_ERROR(pair->status());
  }
  return content;
}

absl::Status PrepareStore(FileSystem& disk, Executor& background, const StoreSetup& setup,
                          uint64_t store) {
  const auto options = [&](std::vector<std::string> families) {
    return StoreEngineOptions(disk, background, setup.small_tables, std::move(families));
  };
  TKV_ASSIGN_OR_RETURN(auto raft,
                       lsm::DB::Open(options(raftstore::RaftColumnFamilies()), kRaftFolder));
  TKV_ASSIGN_OR_RETURN(auto kv, lsm::DB::Open(options(raftstore::KvColumnFamilies()), kKvFolder));
  const metapb::Region first = raftstore::FirstRegion(setup.stores);
  const bool is_member = raftstore::FindPeerOnStore(first, store) != nullptr;
  TKV_RETURN_IF_ERROR(raftstore::InitializeStore({*raft, *kv}, IdentOf(setup, store),
                                                 is_member ? first : metapb::Region()));
  TKV_RETURN_IF_ERROR(raft->Close());
  return kv->Close();
}

StoreProcess::StoreProcess(sim::Machine& machine, const StoreSetup& setup)
    : machine_(machine),
      background_(machine.NewExecutor()),
      requests_(machine.NewExecutor()),
      actors_{&machine.NewExecutor(), &machine.NewExecutor(), &machine.NewExecutor()},
      handler_clock_(machine, setup.handler_wait) {
  open_error_ = Open(setup);
}

StoreProcess::~StoreProcess() {
  if (store_ != nullptr) Close(*store_);
  // The tasks of requests hold snapshots of the engine, so drop them before the engine is
  // destroyed.
  machine_.DropTasks(requests_);
}

absl::Status StoreProcess::error() const {
  return store_ == nullptr ? open_error_ : store_->status();
}

std::optional<raft::Term> StoreProcess::TermLed() const {
  if (!error().ok()) return std::nullopt;
  const raftstore::Peer* peer = store_->peer(1);
  if (peer == nullptr || peer->core().role() != raft::Role::kLeader) return std::nullopt;
  return peer->core().term();
}

absl::Status StoreProcess::CheckOrRejoin(raftstore::Engines engines, const StoreSetup& setup) {
  absl::Status found = raftstore::CheckStoreIdent(engines, IdentOf(setup, id()));
  if (!setup.rejoin || !absl::IsNotFound(found)) return found;
  return raftstore::InitializeStore(engines, IdentOf(setup, id()),
                                    raftstore::FirstRegion(setup.stores),
                                    raftstore::StoreStart::kRejoin);
}

absl::Status StoreProcess::Open(const StoreSetup& setup) {
  const auto options = [&](std::vector<std::string> families) {
    return StoreEngineOptions(machine_.disk(), background_, setup.small_tables,
                              std::move(families));
  };
  const lsm::Options kv_options = options(raftstore::KvColumnFamilies());
  TKV_ASSIGN_OR_RETURN(raft_, lsm::DB::Open(options(raftstore::RaftColumnFamilies()), kRaftFolder));
  TKV_ASSIGN_OR_RETURN(kv_, lsm::DB::Open(kv_options, kKvFolder));
  const raftstore::Engines engines{*raft_, *kv_};
  TKV_RETURN_IF_ERROR(CheckOrRejoin(engines, setup));
  rate_ = std::make_unique<raftstore::RateLimit>(setup.snapshot_bytes_per_second, machine_.clock());
  snapshots_ = std::make_unique<raftstore::Snapshots>(*kv_, kv_options, kSnapshotFolder, *rate_,
                                                      setup.snapshot_chunk_bytes);
  TKV_RETURN_IF_ERROR(snapshots_->Open());

  raftstore::StoreOptions store_options = setup.options;
  store_options.store_id = id();
  // Rejoin sends a number that is derived from this seed and must be new at each start (rejoin.h).
  if (setup.rejoin) store_options.random_seed = machine_.random().Next();
  const raftstore::StoreEnvironment environment{
      .engines = engines,
      .clock = machine_.clock(),
      .transport = machine_.transport(),
      .snapshots = *snapshots_,
      .raft = ExecutorOf(StoreActor::kRaft),
      .apply = ExecutorOf(StoreActor::kApply),
      .snapshot = ExecutorOf(StoreActor::kSnapshot),
      .disk_space = {.directory = "data",
                     .reserve_bytes = setup.disk_reserve_bytes,
                     .free_bytes = [&disk = machine_.disk()] { return disk.free_bytes(); }}};
  TKV_ASSIGN_OR_RETURN(store_,
                       raftstore::Store::Open(store_options, environment, setup.extensions));
  storage_ = std::make_unique<RaftStorage>(*store_, *kv_, handler_clock_);
  if (setup.new_service) service_ = setup.new_service(*this);
  return absl::OkStatus();
}

}  // namespace tinykv::grading
