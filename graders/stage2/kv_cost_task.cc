// Task cost-store measures three stores. One follower is near the leader, and the other far away.
#include <memory>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "graders/cluster/store_process.h"
#include "graders/raft/promises.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/stage2/write_meter.h"

namespace tinykv::grading {
namespace kv_cost {

constexpr Duration kNear = std::chrono::milliseconds(1);
constexpr Duration kFar = std::chrono::milliseconds(10);

asio::awaitable<absl::Status> Put(StoreProcess& store, std::string key, std::string value) {
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, std::move(key), std::move(value));
  co_return co_await store.storage().Write({}, std::move(writes));
}

class Cluster {
 public:
  explicit Cluster(uint64_t seed) : seed_(seed), world_({.seed = seed}), meter_(world_, kNear) {}
  // A store that ends answers its waiting writes, and these answers need the meter.
  ~Cluster() {
    for (uint64_t id = 1; id <= world_.node_count(); ++id) {
      if (world_.IsUp(id)) world_.Crash(id, sim::CrashKind::kProcess);
    }
  }

  Result Measure(CostSheet& sheet) {
    if (Result found = Start()) return found;
    uint64_t leader = 0;
    for (const uint64_t id : setup_.stores) leader = At(id).TermLed() ? id : leader;
    if (leader == 0) return Stuck(promise::kElects, "there is no leader after ten seconds");
    const uint64_t distant = leader % 3 + 1;
    world_.network().SetLink(leader, distant, WriteMeter::Link(kFar));
    world_.network().SetLink(distant, leader, WriteMeter::Link(kFar));
    const uint64_t syncs_before = Syncs();
    meter_.Run(seed_, distant, [this, leader](size_t number, std::string data) {
      Write(At(leader), number, std::move(data));
    });
    if (exception_) std::rethrow_exception(exception_);
    if (!error_.ok()) return FailedCall("a write fails", error_);
    for (const uint64_t id : setup_.stores) {
      if (Result found = CheckContent(At(id))) return found;
    }
    return meter_.Fill(Syncs() - syncs_before, sheet);
  }

 private:
  StoreProcess& At(uint64_t id) { return static_cast<StoreProcess&>(*world_.process(id)); }

  Result Start() {
    setup_.options.random_seed = seed_ * 31;
    world_.network().SetLinks(WriteMeter::Link(kNear));
    sim::SimClock clock;
    sim::SimExecutor background(clock, Random(seed_));
    for (const uint64_t id : setup_.stores) {
      world_.AddNode({}, [setup = setup_](sim::Machine& machine) {
        return std::make_unique<StoreProcess>(machine, setup);
      });
      error_.Update(PrepareStore(world_.machine(id).disk(), background, setup_, id));
      world_.machine(id).disk().SetFaults({.sync_delay = WriteMeter::kSync});
    }
    for (const uint64_t id : setup_.stores) world_.Start(id);
    world_.RunFor(std::chrono::seconds(10));
    for (const uint64_t id : setup_.stores) error_.Update(At(id).error());
    return error_.ok() ? Result() : FailedCall("a store does not start", error_);
  }

  void Write(StoreProcess& leader, size_t number, std::string data) {
    const std::string key = Concat("key", 1000 + number);
    expected_.push_back(Concat("default ", key, " = ", data));
    StartCoroutine(AsioExecutor(leader.requests()), Put(leader, key, std::move(data)),
                   [this, number](const std::exception_ptr& exception, const absl::Status& status) {
                     if (exception) exception_ = exception;
                     error_.Update(status);
                     meter_.NoteDone(number);
                   });
  }

  Result CheckContent(StoreProcess& store) {
    const auto content = ContentOf(store.kv_engine(), {});
    if (content.ok() && *content == expected_) return std::nullopt;
    return Wrong(promise::kAppliedOnce, "in the end, store ", store.id(),
                 " does not have exactly what was written");
  }

  uint64_t Syncs() {
    uint64_t syncs = 0;
    for (const uint64_t id : setup_.stores) {
      syncs += At(id).raft_engine().GetStatistics().wal_syncs;
      syncs += At(id).kv_engine().GetStatistics().wal_syncs;
    }
    return syncs;
  }

  const uint64_t seed_;
  StoreSetup setup_{.options = {.cluster_id = 9}, .stores = {1, 2, 3}};
  std::vector<std::string> expected_;
  absl::Status error_;
  std::exception_ptr exception_;
  sim::World world_;
  WriteMeter meter_;
};

}  // namespace kv_cost

Task KvCost() {
  return CostTaskOf("store", [](uint64_t seed, CostSheet& sheet) {
    return kv_cost::Cluster(seed).Measure(sheet);
  });
}

}  // namespace tinykv::grading
