#include "common/client/txn/transaction.h"

#include "common/client/txn/services.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<std::optional<std::string>>> Transaction::GetForUpdate(
    std::string key) {
  if (services().locking == nullptr) {
    co_return absl::UnimplementedError("this client has no pessimistic locks");
  }
  if (key.empty()) co_return absl::InvalidArgumentError("the key is empty");
  if (locks_ == nullptr) locks_ = services().locking->NewLocks(*this);
  co_return co_await locks_->GetForUpdate(std::move(key));
}

}  // namespace tinykv
