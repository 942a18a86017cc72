#include "database/txn/locks/handovers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/command_runner.h"

namespace tinykv::txn {
namespace {

constexpr Duration kDrainInterval = std::chrono::milliseconds(5);

constexpr Monitor::Job kStoreLocksJob = {
    .name = "store_locks",
    .trouble = "cannot store pessimistic locks, so their transactions may fail",
    .remedy = "start all stores, and check their disks",
    .is_remote = true};

// If `status` says that the region of `context` has another epoch, sets it and returns true.
bool FollowSplit(const absl::Status& status, kvrpcpb::Context& context) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  if (!error) return false;
  for (const metapb::Region& region : error->epoch_not_match().current_regions()) {
    if (region.id() != context.region_id()) continue;
    *context.mutable_region_epoch() = region.region_epoch();
    return true;
  }
  return false;
}

// Returns whether the keys have got another leader or region. That is no fault of this store, and
// the transaction learns of its lost locks when it commits.
bool HasMoved(const absl::Status& status) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  return error &&
         (error->has_not_leader() || error->has_stale_command() || error->has_epoch_not_match() ||
          error->has_key_not_in_region() || error->has_region_not_found());
}

}  // namespace

bool Handovers::Take(const StorageReader& reader, uint64_t start, const WriteSet& locks) {
  kvrpcpb::Context context = reader.context();
  const uint64_t id = parts_.memory.Hold(context, locks);
  if (id == 0) return false;
  Group group = {.id = id, .start = start, .context = std::move(context), .keys = {}};
  for (const Modify& modify : locks.modifies()) {
    std::string_view encoded = modify.key;
    TKV_CHECK(GetEncodedBytes(&encoded, &group.keys.emplace_back()));
    parts_.waits.SetOwner(group.keys.back(), start);
  }
  parts_.executor.PostAfter(kMemoryTime, [link = link_, group = std::move(group)]() mutable {
    MutexLock lock(link->mutex);
    if (link->owner == nullptr || !link->owner->memory().Has(group.id)) return;
    link->owner->background_.Start(link->owner->Store(std::move(group)));
  });
  return true;
}

asio::awaitable<absl::Status> Handovers::Drain(const Clock& clock, Executor& timers,
                                               Duration timeout) {
  const Duration deadline = clock.Now() + timeout;
  parts_.memory.RefuseMore();
  // Each group already has a timer that stores it.
  for (size_t left = memory().size(); left > 0; left = memory().size()) {
    if (clock.Now() >= deadline) {
      co_return DeadlineExceeded("no time is left for ", Counted(left, "lock"));
    }
    co_await SleepFor(timers, kDrainInterval);
  }
  co_return absl::OkStatus();
}

void Handovers::Close() {
  MutexLock lock(link_->mutex);
  link_->owner = nullptr;
}

asio::awaitable<absl::Status> Handovers::Store(Group group) {
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    WriteSet writes;
    for (const std::string& key : group.keys) {
      TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
      if (!lock || lock->start != group.start || !lock->is_pessimistic()) continue;
      writes.Put(ColumnFamily::kLock, EncodeBytes(key), Encode(*lock));
    }
    return writes;
  };
  CommandRunner runner(parts_.memory, parts_.latches);
  absl::Status status = co_await runner.Run(group.context, group.keys, decide);
  if (FollowSplit(status, group.context)) {
    status = co_await runner.Run(group.context, group.keys, decide);
  }
  if (!HasMoved(status)) parts_.monitor.Report(kStoreLocksJob, status);
  const std::vector<std::string> lost = parts_.memory.Drop(group.id);
  for (const std::string& key : group.keys) {
    if (std::ranges::count(lost, EncodeBytes(key)) > 0) parts_.waits.ForgetOwner(key, group.start);
  }
  co_return absl::OkStatus();
}

}  // namespace tinykv::txn
