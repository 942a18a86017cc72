#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/client/txn/committer.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Committer::Commit() {
  // >>> SOLUTION 4D-commit: the result must never be a lie
  if (absl::Status status = co_await Prewrite(); !status.ok()) {
    StartRollback();
    co_return status;
  }
  // Readers with an older timestamp have found the locks. Readers with a newer one find the commit.
  const absl::StatusOr<uint64_t> timestamp = co_await services_.cluster.Timestamp();
  if (!timestamp.ok()) {
    StartRollback();
    co_return timestamp;
  }
  const auto answer = co_await CommitPrimary(*timestamp);
  if (!answer.ok()) co_return OutcomeUnknown(answer.status());
  if (answer->has_error()) {
    absl::Status status = StatusOf(answer->error());
    if (!absl::IsAborted(status)) co_return OutcomeUnknown(status);
    StartRollback();
    co_return status;
  }
  StartCommitOfOthers(*timestamp);
  co_return timestamp;
  // <<< SOLUTION
}

}  // namespace tinykv
