#include "stage4-txn/txn/extras/one_phase.h"

#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/extras/write_edits.h"

namespace tinykv::txn {
namespace {

// The error has no kind, because TiKV's Rust client gives up on a busy server.
absl::Status NoCommitTimestamp() {
  errorpb::Error error;
  error.set_message("the store has got no timestamp for a one-phase commit");
  return RegionErrorStatus(error);
}

}  // namespace

absl::Status OnePhaseCommit::CheckEarlier(const MvccReader& reader, const WriteSet& locks) {
  if (key_count() == 0 || request_.mutations().empty()) return absl::OkStatus();
  if (!locks.empty() || !plan_.may_commit) return absl::OkStatus();
  // The prewrite has nothing to do, so the keys are locked or committed.
  TKV_ASSIGN_OR_RETURN(const History past,
                       reader.GetHistory(request_.mutations(0).key(), request_.start_version()));
  if (past.own) earlier_commit_ = past.own->timestamp;
  return absl::OkStatus();
}

bool OnePhaseCommit::IsPossible(const WriteSet& locks) const {
  if (new_timestamp_ == nullptr || !plan_.may_commit) return false;
  // Keys that an earlier copy of the request has locked are missing here. The client may have begun
  // the second phase for them.
  const int count = CountLockChanges(locks);
  return std::cmp_equal(count, key_count()) && count == request_.mutations_size();
}

asio::awaitable<absl::StatusOr<uint64_t>> OnePhaseCommit::ReplaceLocks(
    const kvrpcpb::Context& context, WriteSet& writes,
    std::optional<PendingCommits::Entry>& pending) {
  std::vector<std::string> keys;
  keys.reserve(request_.mutations_size());
  for (const kvrpcpb::Mutation& mutation : request_.mutations()) keys.push_back(mutation.key());
  const uint64_t start = request_.start_version();
  // A reader with a later timestamp arrives after this, and finds the keys here or their versions.
  pending.emplace(commits_.Add(std::move(keys), start));
  const absl::StatusOr<uint64_t> timestamp = co_await new_timestamp_();
  if (!timestamp.ok() && plan_.must_commit) co_return NoCommitTimestamp();
  const bool commits = timestamp.ok() && *timestamp > start && *timestamp >= plan_.commit_min &&
                       *timestamp <= plan_.commit_max;
  if (!commits) co_return 0;
  pending->SetTimestamp(*timestamp);
  if (plan_.reads != nullptr) {
    const auto checked = co_await plan_.reads->CheckInCommit(context, request_, *timestamp);
    if (checked.ok()) read_conflict_ = *checked;
    // After an error, the client checks its reads between the two phases.
    if (!checked.ok() || read_conflict_) co_return 0;
  }
  TKV_CO_RETURN_IF_ERROR(ReplaceLocksByVersions(request_, *timestamp, writes));
  for (std::string& key : plan_.replaced_locks) writes.Delete(ColumnFamily::kLock, std::move(key));
  co_return *timestamp;
}

}  // namespace tinykv::txn
