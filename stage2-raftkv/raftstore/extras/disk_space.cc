#include "stage2-raftkv/raftstore/extras/disk_space.h"

#include <algorithm>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"

namespace tinykv::raftstore {
namespace {

constexpr Duration kInterval = std::chrono::seconds(1);

// Another store counts as absent after this time without a message.
constexpr Duration kStoreSilenceMax = std::chrono::seconds(3);

constexpr uint64_t kFloorBytesMax = 32 << 20;
constexpr uint64_t kFloorShare = 4;
// The store measures again when its log has grown by this part of the reserve.
constexpr uint64_t kMeasuredShare = 16;
// Below the reserve, it waits for no more than this, because applying the log writes it again.
constexpr uint64_t kUnmeasuredBytesMax = 1 << 20;

}  // namespace

void DiskSpace::Check(Duration now) {
  if (checked_at_ && now - *checked_at_ < kInterval) return;
  checked_at_ = now;
  Measure();
  MutexLock lock(mutex_);
  std::erase_if(others_, [now](const auto& one) { return now - one.second.at > kStoreSilenceMax; });
  knows_full_stores_ =
      std::ranges::any_of(others_, [](const auto& one) { return one.second.lacks_disk_space; });
}

void DiskSpace::Spend(uint64_t bytes) {
  spent_bytes_ += bytes;
  const bool is_low = free_bytes_.load() < options_.reserve_bytes;
  if (spent_bytes_ > options_.reserve_bytes / kMeasuredShare ||
      (is_low && spent_bytes_ > kUnmeasuredBytesMax)) {
    Measure();
  }
}

void DiskSpace::Hear(uint64_t store, bool lacks_disk_space) {
  MutexLock lock(mutex_);
  others_[store] = {.at = checked_at_.value_or(Duration()), .lacks_disk_space = lacks_disk_space};
  if (lacks_disk_space) knows_full_stores_ = true;
}

void DiskSpace::Measure() {
  spent_bytes_ = 0;
  if (options_.reserve_bytes == 0) return;
  const absl::StatusOr<uint64_t> found = options_.free_bytes();
  // Ignore the error: if the disk is broken, writes will report it.
  if (!found.ok()) return;
  const bool was_full = !MayPropose().ok();
  free_bytes_.store(*found);
  const absl::Status full = MayPropose();
  if (!full.ok() && !was_full) log::Warning("writes are refused", {{"why", MessageOf(full)}});
  if (full.ok() && was_full) {
    log::Info("there is enough free disk space again",
              {{"directory", options_.directory}, {"free_bytes", *found}});
  }
}

absl::Status DiskSpace::MayPropose() const {
  const uint64_t free_bytes = free_bytes_.load();
  if (free_bytes >= options_.reserve_bytes) return absl::OkStatus();
  return DiskIsFull(Concat("the disk of ", options_.directory, " has ", free_bytes,
                           " bytes free, and the store keeps ", options_.reserve_bytes,
                           " of them in reserve"));
}

absl::Status DiskSpace::MayReplicate(const metapb::Region& region, uint64_t self) const {
  if (!knows_full_stores_) return absl::OkStatus();
  int voters = 0;
  int able = 0;
  uint64_t full_store = 0;
  MutexLock lock(mutex_);
  for (const metapb::Peer& peer : region.peers()) {
    if (peer.is_learner()) continue;
    ++voters;
    const auto heard = others_.find(peer.store_id());
    if (heard != others_.end() && heard->second.lacks_disk_space) {
      full_store = peer.store_id();
    } else if (heard != others_.end() || peer.store_id() == self) {
      ++able;
    }
  }
  if (full_store == 0 || 2 * able > voters) return absl::OkStatus();
  return DiskIsFull(Concat("region ", region.id(), " needs store ", full_store,
                           " for a majority, which has less than half of its reserve free"));
}

absl::Status DiskSpace::MayUseReserve(Purpose purpose) const {
  const uint64_t floor_bytes = std::min(options_.reserve_bytes / kFloorShare, kFloorBytesMax);
  const uint64_t needed = purpose == Purpose::kCleansUp ? floor_bytes / 2 : floor_bytes;
  const uint64_t free_bytes = free_bytes_.load();
  if (free_bytes >= needed) return absl::OkStatus();
  return DiskIsFull(Concat("the disk of ", options_.directory, " has ", free_bytes,
                           " bytes free, and even a deletion needs ", needed));
}

std::optional<uint64_t> DiskSpace::SpareAfter(uint64_t bytes) const {
  constexpr uint64_t kPlenty = std::numeric_limits<uint64_t>::max();
  if (options_.reserve_bytes == 0) return kPlenty;
  // If the disk is broken, writes will report it.
  const uint64_t found = options_.free_bytes().value_or(kPlenty);
  const uint64_t left = found - std::min(found, bytes);
  if (left < options_.reserve_bytes / 2) return std::nullopt;
  return left - std::min(left, options_.reserve_bytes);
}

absl::Status DiskSpace::MayReceive(const SnapshotSize& size) {
  if (!options_.free_bytes) return absl::OkStatus();
  const absl::StatusOr<uint64_t> found = options_.free_bytes();
  if (!found.ok()) return absl::OkStatus();  // If the disk is broken, writes will report it.
  const uint64_t reserved = options_.reserve_bytes / 2 + size.other_bytes;
  MutexLock lock(mutex_);
  if (reserved <= *found && size.bytes <= *found - reserved) {
    if (refused_ && refused_->region == size.region) refused_.reset();
    return absl::OkStatus();
  }
  refused_ = RefusedSnapshot{.region = size.region,
                             .snapshot_bytes = size.bytes,
                             .free_bytes = *found,
                             .reserved_bytes = reserved};
  return ServerIsBusy(Concat("a snapshot of ", size.bytes, " bytes does not fit: the disk has ",
                             *found, " bytes free, and ", reserved, " of them are reserved"));
}

std::optional<RefusedSnapshot> DiskSpace::refused_snapshot() const {
  MutexLock lock(mutex_);
  return refused_;
}

}  // namespace tinykv::raftstore
