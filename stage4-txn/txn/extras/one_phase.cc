#include "stage4-txn/txn/extras/one_phase.h"

#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::txn {
namespace {

// The error has no kind, because TiKV's Rust client gives up on a busy server.
absl::Status NoCommitTimestamp() {
  errorpb::Error error;
  error.set_message("the store has got no timestamp for a one-phase commit");
  return RegionErrorStatus(error);
}

}  // namespace

absl::Status OnePhaseStorage::CheckEarlier(const MvccReader& reader, const WriteSet& locks) {
  if (key_count() == 0 || request_.mutations().empty()) return absl::OkStatus();
  if (!locks.empty() || !plan_.may_commit) return absl::OkStatus();
  // The prewrite has nothing to do, so the keys are locked or committed.
  TKV_ASSIGN_OR_RETURN(const History past,
                       reader.GetHistory(request_.mutations(0).key(), request_.start_version()));
  if (past.own) commit_timestamp_ = past.own->timestamp;
  return absl::OkStatus();
}

asio::awaitable<absl::Status> OnePhaseStorage::Write(const kvrpcpb::Context& context,
                                                     WriteSet locks) {
  const int count = CountLockChanges(locks);
  // Keys that an earlier copy of the request has locked are missing here. The client may have begun
  // the second phase for them.
  if (new_timestamp_ == nullptr || !plan_.may_commit || std::cmp_not_equal(count, key_count()) ||
      count != request_.mutations_size()) {
    TKV_CO_RETURN_IF_ERROR(TagLocks(plan_.tags, locks));
    co_return co_await CommandStorage::Write(context, std::move(locks));
  }
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
  const kvrpcpb::Context kept = context;  // `context` is valid only until the first wait.
  std::vector<std::string> keys;
  keys.reserve(request_.mutations_size());
  for (const kvrpcpb::Mutation& mutation : request_.mutations()) keys.push_back(mutation.key());
  const uint64_t start = request_.start_version();
  // A reader with a later timestamp arrives after this, and finds the keys here or their versions.
  const PendingCommits::Entry pending = commits_.Add(std::move(keys), start);
  const absl::StatusOr<uint64_t> timestamp = co_await new_timestamp_();
  if (!timestamp.ok() && plan_.must_commit) co_return NoCommitTimestamp();
  bool commits = timestamp.ok() && *timestamp > start && *timestamp >= plan_.commit_min &&
                 *timestamp <= plan_.commit_max;
  if (commits) pending.SetTimestamp(*timestamp);
  if (commits && plan_.reads != nullptr) {
    const auto checked = co_await plan_.reads->CheckInCommit(kept, request_, *timestamp);
    commits = checked.ok();
    if (checked.ok()) read_conflict_ = *checked;
    if (read_conflict_) co_return absl::OkStatus();
  }
  if (!commits) {
    TKV_CO_RETURN_IF_ERROR(TagLocks(plan_.tags, locks));
    co_return co_await CommandStorage::Write(kept, std::move(locks));
  }
  WriteSet versions = std::move(locks);
  TKV_CO_RETURN_IF_ERROR(ReplaceLocksByVersions(request_, *timestamp, versions));
  for (std::string& key : plan_.replaced_locks)
    versions.Delete(ColumnFamily::kLock, std::move(key));
  absl::Status status = co_await CommandStorage::Write(kept, std::move(versions));
  if (status.ok()) commit_timestamp_ = *timestamp;
  has_committed_ = status.ok();
  co_return status;
}

}  // namespace tinykv::txn
