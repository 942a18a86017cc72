#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/client/txn/database.h"
#include "common/client/txn/retries.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Database::Run(Body body) {
  // >>> SOLUTION 4D-run: only some errors allow another attempt
  Retries retries(services_);
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await BeginAttemptOf(retries));
    TKV_CO_RETURN_IF_ERROR(co_await CallBody(body, *txn));
    absl::StatusOr<uint64_t> result = co_await Commit(*txn, retries);
    if (!absl::IsAborted(result.status())) co_return result;
    if (!co_await retries.Wait(result.status())) co_return result;
  }
  // <<< SOLUTION
}

}  // namespace tinykv
