#include "graders/product/mistakes/mistakes_world.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "graders/cluster/region_clients.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/product/merges/merge_policy.h"
#include "stage3-multiraft/scheduler/service/cluster_calls.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;

constexpr uint64_t kMachinesForStores = 7;
constexpr uint32_t kMistakeFaultsMs = 8000;
// Bad links may prevent all progress, so they recover when the operator has waited this long.
constexpr Duration kBadLinksLimit = std::chrono::seconds(30);
constexpr Duration kAwaitLimit = std::chrono::seconds(300);
constexpr size_t kUnusedIdsMax = 20;

template <typename Request, typename Response>
asio::awaitable<SchedulerGroup::Reply> CallRegistrar(
    care::Registrar& registrar,
    scheduler::Answer<Response> (care::Registrar::*call)(const Request&), Request request) {
  auto answer = (registrar.*call)(request);  // g++ 15 crashes if this is part of the next line.
  TKV_CO_ASSIGN_OR_RETURN(const Response response, co_await std::move(answer));
  co_return response.SerializeAsString();
}

asio::awaitable<SchedulerGroup::Reply> TakeId(scheduler::Scheduler& member) {
  schedulerpb::AllocIDRequest request;
  request.mutable_header()->set_cluster_id(SchedulerGroup::kClusterId);
  TKV_CO_ASSIGN_OR_RETURN(const auto response, co_await member.Serve(scheduler::AllocID, request));
  co_return std::to_string(response.id());
}

}  // namespace

rc::Gen<MistakesPlan> AnyMistakesPlan() {
  namespace gen = rc::gen;
  const auto faults =
      AnyWorldFaults({.crashes = true, .kills = true, .partitions = true, .leaders = true},
                     kMistakeFaultsMs, kMachinesForStores + 1);
  const auto kind =
      gen::cast<Mistake::Kind>(InRange(0, static_cast<int>(Mistake::Kind::kWrongClock) + 1));
  const auto mistake = Build<Mistake>(Set(&Mistake::kind, kind), Set(&Mistake::faults, faults));
  const auto regions = gen::map(AnyScheduledPlan(), [](RegionsPlan plan) {
    plan.stores = kMachinesForStores;
    plan.death_ms = 0;
    plan.pause_ms = 200;
    plan.change_ms *= 3;
    return plan;
  });
  // Each mistake needs at most two spare machines.
  return gen::mapcat(InRange<uint64_t>(3, 5), [=](uint64_t stores) {
    return Build<MistakesPlan>(
        Set(&MistakesPlan::regions, regions), Set(&MistakesPlan::first_stores, gen::just(stores)),
        Set(&MistakesPlan::mistakes,
            gen::container<std::vector<Mistake>>(stores == 3 ? 2 : 1, mistake)));
  });
}

std::ostream& operator<<(std::ostream& out, const MistakesPlan& plan) {
  constexpr std::array kNames = {
      "an old store",     "an old scheduler", "an old store and scheduler",
      "a lost scheduler", "two lost stores",  "a wrong address",
      "a wrong clock"};
  out << plan.regions << "only " << plan.first_stores << " stores start\n";
  for (const Mistake& mistake : plan.mistakes) {
    out << "then " << kNames.at(static_cast<size_t>(mistake.kind)) << "\n";
    PrintFaults(out, mistake.faults, plan.regions.stores + plan.regions.schedulers,
                kMistakeFaultsMs, "node");
  }
  return out;
}

class MistakesWorld::Guard final : public SchedulerGuard {
 public:
  Guard(MistakesWorld& world, sim::Machine& machine, Executor& actor, const Clock& clock)
      : world_(world), registrar_(actor, clock, {.seed = machine.random().Next()}) {}

  void Start(scheduler::Scheduler& scheduler) override {
    world_.registrars_[&scheduler] = &registrar_;
    registrar_.SetMembers(
        {{"all members", {.supported = care::kFormatLevelMax, .closed = care::kFormatLevelMax}}});
    registrar_.Start(scheduler);
  }
  absl::Status CheckRecords(scheduler::Leadership& leadership, bool for_ids) override {
    return registrar_.CheckRecords(leadership, for_ids);
  }

 private:
  MistakesWorld& world_;
  care::Registrar registrar_;
};

MistakesWorld::MistakesWorld(const MistakesPlan& plan, bool keep_trace)
    : RegionsWorld(plan.regions, keep_trace), mistakes_(plan), next_spare_(plan.first_stores + 1) {
  processes_.erase(processes_.lower_bound(next_spare_), processes_.end());
  for (uint64_t member = plan_.stores + 1; member <= world_.node_count(); ++member) {
    members_.push_back(member);
    empty_schedulers_[member] = world_.machine(member).disk().contents();
  }
  schedulers_->SetMergePolicy(care::MakeMergePolicy(
      {.bytes_max = 1 << 20, .is_allowed = [this] { return plan_.seed % 2 == 0; }}));
  schedulers_->SetGuard([this](sim::Machine& machine, Executor& actor, const Clock& clock) {
    return std::make_unique<Guard>(*this, machine, actor, clock);
  });
}

MistakesWorld::~MistakesWorld() = default;

std::unique_ptr<sim::Process> MistakesWorld::StartStore(sim::Machine& machine,
                                                        const StoreSetup& setup) {
  const uint64_t id = machine.id();
  const auto place = processes_.find(id);
  if (place == processes_.end()) return std::make_unique<sim::Process>();
  store_watches_[id].OnDiskLost();  // The operator may have replaced the disk, or its states.
  const CheckedStore::Outside outside = {
      .check_in =
          [this, id](const carepb::CheckInRequest& request,
                     const CheckedStore::Answered& answered) {
            Tell(id, &care::Registrar::CheckIn, request, answered);
          },
      .reaches =
          [this, id](StoreId other) {
            return Working(other) != nullptr && !world_.network().IsCut(id, other) &&
                   !world_.network().IsCut(other, id);
          },
      .end = [this, id](const absl::Status& why) { OnEnd(id, why); }};
  auto store = std::make_unique<CheckedStore>(machine, setup, *schedulers_, place->second, outside);
  checked_[id] = store.get();
  return store;
}

const CheckedStore* MistakesWorld::Checked(uint64_t store) {
  return Working(store) == nullptr ? nullptr : checked_.at(store);
}

void MistakesWorld::OnEnd(uint64_t store, const absl::Status& why) {
  const std::string text = Concat("store ", store, " ends: ", MessageOf(why));
  Note(text);
  if (!unwanted_.contains(store)) finding_ = Wrong(text);
  world_.After(Duration(0), [this, store] { Retire(store); });
}

template <typename Request, typename Response>
void MistakesWorld::Tell(uint64_t from,
                         scheduler::Answer<Response> (care::Registrar::*call)(const Request&),
                         Request request, std::function<void(const Response&)> answered) {
  const uint64_t leader = schedulers_->FindLeader();
  if (leader == 0) return;
  request.mutable_header()->set_cluster_id(SchedulerGroup::kClusterId);
  schedulers_->Ask(
      from == 0 ? leader : from, leader,
      [this, call, request = std::move(request)](scheduler::Scheduler& scheduler) {
        return CallRegistrar(*registrars_.at(&scheduler), call, request);
      },
      [answered = std::move(answered)](const SchedulerGroup::Reply& reply) {
        Response response;
        if (reply.ok() && response.ParseFromString(*reply)) answered(response);
      });
}

template <typename Request, typename Response>
std::optional<Response> MistakesWorld::Insist(
    scheduler::Answer<Response> (care::Registrar::*call)(const Request&), const Request& request) {
  const auto result = std::make_shared<std::optional<Response>>();
  Await("the scheduler answers the operator", [&] {
    if (result->has_value()) return true;
    Tell<Request, Response>(/*from=*/0, call, request,
                            [result](const Response& response) { *result = response; });
    return false;
  });
  return *result;
}

std::optional<carepb::ExamineResponse> MistakesWorld::Examine() {
  return Insist(&care::Registrar::Examine, carepb::ExamineRequest());
}

std::optional<carepb::RecoverResponse> MistakesWorld::Recover(
    const carepb::RecoverRequest& request) {
  return Insist(&care::Registrar::Recover, request);
}

void MistakesWorld::AskForIds() {
  if (const uint64_t leader = schedulers_->FindLeader(); leader != 0 && takes_ids_) {
    schedulers_->Ask(leader, leader, TakeId, [this](const SchedulerGroup::Reply& reply) {
      if (!reply.ok()) return;
      const uint64_t id = std::stoull(*reply);
      if (!ids_.insert(id).second) finding_ = Wrong(Concat("id ", id, " was given out twice"));
      if (unused_ids_.size() < kUnusedIdsMax) unused_ids_.push_back(id);
    });
  }
  world_.After(milliseconds(200), [this] { AskForIds(); });
}

uint64_t MistakesWorld::NewId() {
  if (unused_ids_.empty()) return RegionsWorld::NewId();
  const uint64_t id = unused_ids_.back();
  unused_ids_.pop_back();
  return id;
}

bool MistakesWorld::Await(std::string_view what, absl::FunctionRef<bool()> holds) {
  const Duration began = world_.clock().Now();
  while (!IsOver() && !holds()) {
    const Duration waited = world_.clock().Now() - began;
    if (waited > kBadLinksLimit) world_.network().SetLinks({.delay_max = milliseconds(5)});
    if (waited > kAwaitLimit) finding_ = Stuck(Concat("the operator waits in vain until ", what));
    world_.RunUntil([this] { return IsOver(); }, milliseconds(200));
    for (const uint64_t store : unwanted_) {
      const CheckedStore* checked = Checked(store);
      if (checked != nullptr && !checked->IsSuspended())
        finding_ = Wrong(Concat("store ", store, " takes part, although its data is out of date"));
    }
  }
  return !IsOver();
}

Result MistakesWorld::RunFaultyTime() {
  AskForIds();
  if (Result found = RegionsWorld::RunFaultyTime()) return found;
  for (const Mistake& mistake : mistakes_.mistakes) {
    if (!Await("the cluster is well", [this] { return IsWell(); })) break;
    Make(mistake);
  }
  return Found();
}

void MistakesWorld::BeginFaults(const Mistake& mistake) {
  world_.network().SetLinks(LinksOf(plan_));
  faults_.Schedule(mistake.faults, kMistakeFaultsMs);
}

// A write in a listed range counts as unanswered: it may or may not have taken effect.
Result MistakesWorld::CheckClients() {
  check::History history;
  for (check::Operation operation : static_cast<RegionClients&>(*clients_).recorder().history()) {
    const bool is_excused = std::ranges::any_of(losses_, [&](const Loss& loss) {
      return operation.called <= loss.until && raftstore::Contains(loss.keys, operation.key);
    });
    if (is_excused && operation.type == check::Operation::Type::kGet) continue;
    if (is_excused) operation.returned = check::kNeverReturned;
    history.push_back(std::move(operation));
  }
  const auto result = check::CheckLinearizability(history);
  if (result.verdict == check::Verdict::kLinearizable) return std::nullopt;
  return Wrong(Concat("no order of the requests explains all answers: ", result.explanation));
}

}  // namespace tinykv::grading
