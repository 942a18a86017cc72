// This part of task 2b-network checks the answer to a command whose leader is deposed just before
// or just after it appends the command to its log. Random faults hardly ever hit these moments.
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/world.h"
#include "graders/stage2/kv_tasks.h"

namespace tinykv::grading {
namespace kv_deposed {

// This is enough for many elections.
constexpr Duration kPatience = std::chrono::seconds(20);

class Scene {
 public:
  explicit Scene(uint64_t seed) : seed_(seed), world_({.seed = seed}) {}
  ~Scene() {
    for (const auto& [store, process] : processes_) {
      if (world_.IsUp(store)) world_.Crash(store, sim::CrashKind::kProcess);
    }
  }

  Result Run(bool is_appended) {
    if (absl::Status status = StartStores(); !status.ok()) return Wrong(status.ToString());
    world_.RunUntil([this] { return LeaderExcept(nullptr) != nullptr; }, kPatience);
    StoreProcess* old = LeaderExcept(nullptr);
    if (old == nullptr) return Stuck("three stores without faults elect no leader");
    return is_appended ? DeposeAfterAppend(old) : DeposeBeforeAppend(old);
  }

 private:
  Result DeposeAfterAppend(StoreProcess* old) {
    // The others get the entry and commit it, but the store never hears of this.
    for (const auto& [store, process] : processes_) {
      if (process != old) world_.network().Cut(store, old->id());
    }
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, "key", "value");
    StartCoroutine(AsioExecutor(old->requests()), old->storage().Write(context_, std::move(writes)),
                   [this](const std::exception_ptr& error, absl::Status status) {
                     if (error) std::rethrow_exception(error);
                     answer_ = std::move(status);
                   });
    world_.RunUntil([this] { return answer_.has_value(); }, 2 * kPatience);
    return CheckAnswer(&errorpb::Error::has_stale_command,
                       "a leader has sent an entry and then hears nothing. It cannot know whether "
                       "the write is applied, so Write() must answer \"stale command\"");
  }

  Result DeposeBeforeAppend(StoreProcess* old) {
    // The store gets the command and the messages of the next leader in the same turn.
    old->Hold(StoreActor::kRaft, kPatience);
    old->requests().Post([this, old] { Propose(*old); });
    world_.RunUntil([&] { return LeaderExcept(old) != nullptr; }, kPatience / 2);
    if (LeaderExcept(old) == nullptr) return std::nullopt;
    world_.RunUntil([this] { return answer_.has_value(); }, 2 * kPatience);
    return CheckAnswer(&errorpb::Error::has_not_leader,
                       "a leader has queued a command and is deposed before ProposeAll(), so it "
                       "must answer \"not leader\"");
  }

  Result CheckAnswer(bool (errorpb::Error::*is_right)() const, std::string_view rule) const {
    if (!answer_) return Wrong(Concat(rule, ", but there is no answer"));
    const auto error = RegionErrorOf(*answer_);
    if (error && ((*error).*is_right)()) return std::nullopt;
    return Wrong(Concat(rule, ", but the answer is: ", answer_->ok() ? "OK" : MessageOf(*answer_)));
  }

  absl::Status StartStores() {
    StoreSetup setup{.options = {.cluster_id = 9}, .stores = {1, 2, 3}};
    setup.options.random_seed = seed_;
    setup.options.tick_interval = std::chrono::milliseconds(100);
    sim::SimClock clock;
    sim::SimExecutor background(clock, Random(seed_));
    for (const uint64_t store : setup.stores) {
      world_.AddNode({}, [this, setup](sim::Machine& machine) {
        auto process = std::make_unique<StoreProcess>(machine, setup);
        processes_[machine.id()] = process.get();
        return process;
      });
      TKV_RETURN_IF_ERROR(PrepareStore(world_.machine(store).disk(), background, setup, store));
    }
    for (const uint64_t store : setup.stores) {
      world_.Start(store);
      TKV_RETURN_IF_ERROR(processes_.at(store)->error());
    }
    return absl::OkStatus();
  }

  StoreProcess* LeaderExcept(const StoreProcess* other) const {
    for (const auto& [store, process] : processes_) {
      if (process != other && process->TermLed()) return process;
    }
    return nullptr;
  }

  void Propose(StoreProcess& process) {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    raft_cmdpb::Request& request = *command.add_requests();
    request.set_cmd_type(raft_cmdpb::Put);
    request.mutable_put()->set_cf("default");
    request.mutable_put()->set_key("key");
    process.store().Propose(std::move(command),
                            [this](absl::Status status) { answer_ = std::move(status); });
  }

  const uint64_t seed_;
  const kvrpcpb::Context context_;
  std::optional<absl::Status> answer_;
  std::map<uint64_t, StoreProcess*> processes_;
  sim::World world_;
};

}  // namespace kv_deposed

Result CheckDeposedLeader(uint64_t seed) {
  const Result finding = kv_deposed::Scene(seed).Run(/*is_appended=*/false);
  return finding ? finding : kv_deposed::Scene(seed).Run(/*is_appended=*/true);
}

}  // namespace tinykv::grading
