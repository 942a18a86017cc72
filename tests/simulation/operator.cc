#include "tests/simulation/operator.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "graders/task/weighted.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

constexpr uint64_t kAddedDiskBytes = 4 << 20;

// These commands change nothing.
constexpr std::array kViews = {"locks", "check", "operator list", "region list", "gc show"};

}  // namespace

Operator::Operator(Cluster& cluster) : cluster_(cluster), database_(OpenDatabase(cluster)) {}

void Operator::WorkUntil(Duration end) {
  const Plan& plan = cluster_.plan();
  while (cluster_.Now() < end) {
    constexpr std::chrono::seconds kDeadline{3};
    Rest(cluster_, std::chrono::seconds(3));
    Random& random = cluster_.random();
    enum Action { kBackUp, kDiagnose, kCollect, kCompact, kView };
    switch (grading::DrawWeighted<Action>(
        random, {{kBackUp, 4}, {kDiagnose, 1}, {kCollect, 1}, {kCompact, 1}, {kView, 1}})) {
      case kBackUp:
        if (plan.Has(Feature::kBackup)) backups_.MakeOne().IgnoreError();
        break;
      case kDiagnose:
        Diagnose();
        break;
      case kCollect:
        if (plan.Has(Feature::kBackup) && random.OneIn(2)) {
          backups_.CollectDuringOne();
        } else {
          RunCtl(cluster_, "gc run --before 3s", kDeadline).IgnoreError();
        }
        break;
      case kCompact:
        if (random.OneIn(2)) RunCtl(cluster_, "compact", kDeadline).IgnoreError();
        break;
      case kView:
        RunCtl(cluster_, kViews[random.Uniform(kViews.size())]).IgnoreError();
        break;
    }
  }
}

void Operator::Restore(ContinuousBackup* continuous, const std::function<void()>& reopen) {
  if (continuous != nullptr && !cluster_.random().OneIn(3)) {
    Insist(cluster_, "choose a moment", [&] { return backups_.ChooseMoment(*continuous); });
  } else if (backups_.last().empty() || cluster_.random().OneIn(2)) {
    Insist(cluster_, "back up", [this] { return backups_.MakeOne(); });
  }
  Delete("", "");
  Insist(cluster_, "delete the raw keys", [this] { return DeleteRawKeys(); });
  AwaitLateWrites();
  backups_.ForgetRawKeys();
  // A restore needs space, so the operator first gets that of the deleted data back.
  Insist(cluster_, "free the disks", [this] {
    if (!cluster_.HasFullDisk()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(RunCtl(cluster_, "gc run --before 1s"));
    TKV_RETURN_IF_ERROR(RunCtl(cluster_, "compact"));
    return cluster_.HasFullDisk() ? Unavailable("a disk is still full") : absl::OkStatus();
  });

  // New data would make a repeated command refuse, and might use up the space.
  const bool reopens_early =
      !cluster_.random().OneIn(3) && !cluster_.plan().Has(Feature::kFullDisk);
  const auto is_open = std::make_shared<bool>(false);
  cluster_.traffic().Watch([this, is_open, reopens_early, reopen](const Exchange& exchange) {
    if (!reopens_early || !exchange.has_succeeded() || !exchange.path.ends_with("/Ingest")) return;
    if (!std::exchange(*is_open, true)) cluster_.world().After({}, reopen);
  });
  std::string command = "restore " + backups_.chosen();
  Insist(cluster_, "restore a backup", [&] {
    const Duration began = cluster_.Now();
    absl::Status status =
        RunCtl(cluster_, std::exchange(command, "restore --resume " + backups_.chosen()));
    if (status.ok()) cluster_.Note(Feature::kRestore, began);
    // The backup of full disks may not fit into the same ones.
    if (!status.ok() && cluster_.HasFullDisk()) {
      for (Host* store : std::vector(cluster_.stores())) {
        store->disk().SetCapacity(store->disk().space().capacity + kAddedDiskBytes);
      }
    }
    return status;
  });
  if (!std::exchange(*is_open, true)) reopen();
  Insist(cluster_, "read the restored data", [this] { return backups_.CheckRestored(); });
}

void Operator::Delete(const std::string& start, const std::string& end) {
  Insist(cluster_, Concat("delete the keys from ", Quote(start)),
         [&] { return TryToDelete(start, end); });
  AwaitLateWrites();
}

void Operator::AwaitLateWrites() {
  const auto writes = [](const Call& call) {
    return call.path().ends_with("Range") || call.path().find("/Raw") != std::string::npos;
  };
  Insist(cluster_, "see all writes end", [&] {
    return cluster_.network().HasOpenCall(writes) ? Unavailable("one is running")
                                                  : absl::OkStatus();
  });
}

// The doctor must notice a server that is down during the whole command.
void Operator::Diagnose() {
  std::vector<std::pair<const Host*, size_t>> down;
  for (Host* server : cluster_.servers()) {
    // The cluster may not know a new store yet.
    if (!server->is_up() && server->node() <= cluster_.plan().stores + cluster_.plan().schedulers) {
      down.emplace_back(server, server->starts());
    }
  }
  if (!RunCtl(cluster_, "doctor").ok()) return;
  for (const auto& [server, starts] : down) {
    if (server->starts() == starts)
      Found("the doctor finds no problem, but ", server->name(), " is down");
  }
}

absl::Status Operator::TryToDelete(const std::string& start, const std::string& end) {
  const bool has_ranges = cluster_.plan().Has(Feature::kRangeDeletion);
  if (has_ranges && cluster_.random().OneIn(2)) return DeleteRange(cluster_, start, end);
  for (bool is_empty = false; !is_empty;) {
    const auto commit = blocking::Run(*database_, [&](blocking::Transaction& txn) {
      TKV_ASSIGN_OR_RETURN(const auto pairs, txn.Scan(start, end, /*limit=*/500));
      for (const KeyValue& pair : pairs) txn.Delete(pair.key);
      is_empty = pairs.empty();
      return absl::OkStatus();
    });
    TKV_RETURN_IF_ERROR(commit.status());
  }
  return absl::OkStatus();
}

absl::Status Operator::DeleteRawKeys() {
  const std::unique_ptr<RawClient> client = RawClient::Open(cluster_.OptionsOfClient()).value();
  for (const ColumnFamily family : kAllFamilies) {
    TKV_ASSIGN_OR_RETURN(const Pairs pairs, ReadRawKeys(*client, family));
    for (const auto& [key, value] : pairs) TKV_RETURN_IF_ERROR(client->Delete(key, family));
  }
  return absl::OkStatus();
}

}  // namespace tinykv::simulation
