#include "graders/cluster/scheduled_store.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage3-multiraft/raftstore/begin_store.h"

namespace tinykv::grading {
namespace {

constexpr Duration kRegisterPause = std::chrono::milliseconds(200);
constexpr uint64_t kDiskBytesMax = 1 << 30;

}  // namespace

ScheduledStore::ScheduledStore(sim::Machine& machine, const StoreSetup& setup,
                               SchedulerGroup& schedulers, StoreProcess*& opened)
    : machine_(machine),
      opened_(opened),
      background_(machine.NewExecutor()),
      actor_(machine.NewExecutor()),
      setup_(setup),
      client_(schedulers.Connect(machine.id(), actor_)) {
  opened_ = nullptr;
  record_.set_id(machine.id());
  record_.set_address(Concat("store-", machine.id(), ":20160"));
  setup_.extensions.observe = [this](const raftstore::Peer& peer) { regions_.Update(peer); };
  Open();
}

ScheduledStore::~ScheduledStore() {
  reporter_.reset();
  // Drop the coroutine of Register(), which uses the engines.
  machine_.DropTasks(actor_);
  client_.reset();
}

void ScheduledStore::Open() {
  store_.emplace(machine_, setup_);
  if (!absl::IsNotFound(store_->error())) {
    opened_ = &*store_;
    if (store_->error().ok()) StartReporter();
    return;
  }
  store_.reset();
  StartCoroutine(AsioExecutor(actor_), Register(), [](const std::exception_ptr& error) {
    if (error != nullptr) std::rethrow_exception(error);
  });
}

asio::awaitable<void> ScheduledStore::Register() {
  const auto open = [this](std::vector<std::string> families, const char* folder) {
    return lsm::DB::Open(
        StoreEngineOptions(machine_.disk(), background_, setup_.small_tables, std::move(families)),
        folder);
  };
  auto raft = open(raftstore::RaftColumnFamilies(), kRaftFolder);
  auto kv = open(raftstore::KvColumnFamilies(), kKvFolder);
  if (!raft.ok() || !kv.ok()) co_return;  // The disk fails, and the machine will restart.
  raft_ = *std::move(raft);
  kv_ = *std::move(kv);
  const raftstore::Engines engines{*raft_, *kv_};
  const auto ident = raftstore::ReadStoreIdent(engines);
  if (!ident.ok()) co_return;
  if (!ident->has_value()) {
    raft_serverpb::StoreIdent own;
    own.set_cluster_id(SchedulerGroup::kClusterId);
    own.set_store_id(machine_.id());
    if (!raftstore::ReserveStoreIdent(engines, own).ok()) co_return;
  }
  while (!(co_await raftstore::BeginStore(engines, *client_, record_)).ok()) {
    co_await SleepFor(actor_, kRegisterPause);
  }
  raft_.reset();
  kv_.reset();
  Open();
}

void ScheduledStore::StartReporter() {
  raftstore::Reporter::Parts parts = {
      .store = store_->store(),
      .kv = store_->kv_engine(),
      .regions = regions_,
      .requests = requests_,
      .scheduler = *client_,
      .executor = actor_,
      .clock = machine_.clock(),
      .cluster_id = SchedulerGroup::kClusterId,
      .record = record_,
      .measure_disk =
          [this] {
            schedulerpb::StoreStats stats;
            stats.set_available(std::min(machine_.disk().free_bytes(), kDiskBytesMax));
            return stats;
          },
      .learn = [](const metapb::Store&) {}};
  reporter_ = std::make_unique<raftstore::Reporter>(std::move(parts));
}

}  // namespace tinykv::grading
