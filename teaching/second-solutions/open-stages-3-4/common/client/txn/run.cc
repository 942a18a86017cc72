#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "common/client/txn/retries.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Database::Run(Body body) {
  Retries retries(services_);
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await BeginAttemptOf(retries));
    TKV_CO_RETURN_IF_ERROR(co_await body(*txn));
    const absl::StatusOr<uint64_t> result = co_await Commit(*txn, retries);
    if (!absl::IsAborted(result.status())) co_return result;
    const bool has_time = co_await retries.Wait(result.status());
    if (!has_time) co_return result;
  }
}

}  // namespace tinykv
