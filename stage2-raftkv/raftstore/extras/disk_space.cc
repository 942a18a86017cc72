#include "stage2-raftkv/raftstore/extras/disk_space.h"

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"

namespace tinykv::raftstore {
namespace {

constexpr Duration kInterval = std::chrono::seconds(1);

}  // namespace

void DiskSpace::Check(Duration now) {
  if (options_.reserve_bytes == 0 || (checked_at_ && now - *checked_at_ < kInterval)) return;
  checked_at_ = now;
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
  return ServerIsBusy(Concat("the disk of ", options_.directory, " has ", free_bytes,
                             " bytes free, and the store keeps ", options_.reserve_bytes,
                             " of them in reserve"));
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
