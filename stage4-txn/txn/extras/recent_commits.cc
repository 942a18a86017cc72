#include "stage4-txn/txn/extras/recent_commits.h"

#include <algorithm>

#include "common/base/limit.h"
#include "common/storage/txn_records.h"

namespace tinykv::txn {
namespace {

// A record needs about this much memory in addition to its key.
constexpr size_t kRecentRecordBytes = 96;

}  // namespace

asio::awaitable<absl::Status> RecentCommits::Write(const kvrpcpb::Context& context,
                                                   WriteSet writes) {
  // Do this first, because readers see the records before the write returns.
  if (is_started_) Remember(writes);
  return storage_.Write(context, std::move(writes));
}

asio::awaitable<void> RecentCommits::Start(kvrpcpb::Context leader,
                                           const TimestampSource& new_timestamp) {
  if (new_timestamp == nullptr) co_return;
  {
    MutexLock lock(mutex_);
    const auto known = regions_.find(leader.region_id());
    if (known != regions_.end() && known->second.term >= leader.term()) co_return;
  }
  is_started_ = true;
  // A transaction gets its commit timestamp before it writes its records. So earlier leaders, and
  // this one until now, have written only records with lower timestamps than this one.
  const absl::StatusOr<uint64_t> now = co_await new_timestamp();
  if (!now.ok()) co_return;
  MutexLock lock(mutex_);
  regions_[leader.region_id()] = {.term = leader.term(), .since = *now};
}

std::optional<RecentCommits::StorageKeys> RecentCommits::Find(const kvrpcpb::Context& leader,
                                                              const IterateOptions& bounds,
                                                              uint64_t after) const {
  MutexLock lock(mutex_);
  const auto known = regions_.find(leader.region_id());
  if (known == regions_.end() || known->second.term != leader.term()) return std::nullopt;
  if (after < std::max(known->second.since, forgotten_)) return std::nullopt;
  StorageKeys found;
  for (auto at = records_.rbegin(); at != records_.rend() && at->first > after; ++at) {
    const std::string& key = at->second;
    if (key >= bounds.lower_bound && (!bounds.upper_bound || key < *bounds.upper_bound)) {
      found.insert(key);
    }
  }
  return found;
}

void RecentCommits::Remember(const WriteSet& writes) {
  MutexLock lock(mutex_);
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != ColumnFamily::kWrite || modify.type != Modify::Type::kPut) continue;
    const absl::StatusOr<VersionKey> version = DecodeVersionKey(modify.key);
    if (version.ok() && records_.emplace(version->timestamp, modify.key).second) {
      bytes_ += kRecentRecordBytes + modify.key.size();
    }
  }
  const size_t bytes_max = LimitOf("bytes of recent commits", bytes_max_, 256);
  while (bytes_ > bytes_max) {
    const auto& [timestamp, key] = *records_.begin();
    forgotten_ = std::max(forgotten_, timestamp);
    bytes_ -= kRecentRecordBytes + key.size();
    records_.erase(records_.begin());
  }
}

}  // namespace tinykv::txn
