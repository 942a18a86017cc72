#include "graders/product/mistakes/checked_store.h"

#include <utility>

#include "stage3-multiraft/product/health/self_check.h"
#include "stage3-multiraft/product/learners/learners.h"
#include "stage3-multiraft/product/merges/merges.h"
#include "stage3-multiraft/product/upgrades/format_level.h"

namespace tinykv::grading {
namespace {

constexpr char kDataFolder[] = "data";
// A refused connection fails at once, and a lost message after the deadline. This is in between.
constexpr Duration kCheckInTimeout = std::chrono::milliseconds(400);

}  // namespace

CheckedStore::CheckedStore(sim::Machine& machine, StoreSetup setup, SchedulerGroup& schedulers,
                           StoreProcess*& opened, Outside outside)
    : actor_(machine.NewExecutor()),
      outside_(std::move(outside)),
      check_(machine.disk(), kDataFolder, machine.clock(), Concat("store-", machine.id(), ":20160"),
             /*has_transactions=*/true),
      id_(machine.id()),
      opened_(opened) {
  opened_ = nullptr;
  // After an error of the disk, the machine restarts.
  if (!ClaimDataDirectory(machine.disk(), kDataFolder, /*stage=*/4).ok()) return;
  care::AddLearners(setup.extensions,
                    [this] { return check_.format_level() >= care::kLevelOfLearners; });
  care::AddMerges(setup.extensions);
  setup.extensions.is_suspended = [this] { return IsSuspended(); };
  store_.emplace(machine, setup, schedulers, opened, [this](raftstore::Reporter::Parts& parts) {
    parts.record.set_format_level_max(care::kFormatLevelMax);
    parts.is_busy = [this] {
      return !check_.is_reachable() && opened_->store().views().size() == 0;
    };
  });
  AskAfter(Duration(0));
}

void CheckedStore::AskAfter(Duration pause) {
  actor_.PostAfter(pause, [this, round = ++round_] {
    if (round == round_) Ask();
  });
}

void CheckedStore::Ask() {
  AskAfter(kCheckInTimeout);
  if (opened_ == nullptr || !opened_->error().ok()) return;
  if (!is_loaded_) {
    raft_serverpb::StoreIdent ident;
    ident.set_cluster_id(SchedulerGroup::kClusterId);
    ident.set_store_id(id_);
    if (!check_.Load(opened_->kv_engine(), ident).ok()) return;
    is_loaded_ = true;
    actor_.Post([this] { Save(); });
  }
  check_.Describe(opened_->store(), care::HealthOfStore(opened_->store(), kDataFolder), greetings_);
  // The executor outlives the process, and then runs no task.
  outside_.check_in(check_.NextRequest(),
                    [this, &actor = actor_, round = round_](const auto& answer) {
                      actor.Post([this, round, answer] { OnAnswer(round, answer); });
                    });
}

void CheckedStore::OnAnswer(uint64_t round, const carepb::CheckInResponse& answer) {
  if (round != round_) return;
  if (const absl::Status why = check_.OnAnswer(answer); !why.ok()) {
    ++round_;
    outside_.check_in(check_.NextRequest(), [](const auto&) {});
    return outside_.end(why);
  }
  for (const auto& [other, address] : answer.addresses()) greetings_[other].set_address(address);
  for (auto& [other, greeting] : greetings_)
    greeting.set_error(outside_.reaches(other) ? "" : "no answer");
  AskAfter(check_.Pause());
}

void CheckedStore::Save() {
  check_.file().Save().IgnoreError();
  actor_.PostAfter(care::kCheckInInterval, [this] { Save(); });
}

}  // namespace tinykv::grading
