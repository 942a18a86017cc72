#include "common/client/txn/txn_loader.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "common/base/status.h"
#include "common/env/burst.h"
#include "common/env/coroutine.h"

namespace tinykv {

absl::Status TxnLoader::Put(std::string_view key, std::string_view value) {
  if (key.empty()) return InvalidArgument("the key is empty");
  pairs_->insert_or_assign(pairs_->end(), std::string(key), std::string(value));
  bytes_ += key.size() + value.size();
  if (pairs_->size() < options_.pairs_max && bytes_ < options_.bytes_max) return absl::OkStatus();
  return StartTransaction();
}

absl::Status TxnLoader::Finish() {
  const absl::Status status = Flush();
  WaitForAll();
  if (options_.on_progress) options_.on_progress(acknowledged());
  TKV_RETURN_IF_ERROR(status);
  MutexLock lock(mutex_);
  return error_;
}

uint64_t TxnLoader::acknowledged() const {
  MutexLock lock(mutex_);
  return acknowledged_;
}

absl::Status TxnLoader::StartTransaction() {
  Burst::End();
  const std::shared_ptr<const Pairs> pairs = std::exchange(pairs_, std::make_shared<Pairs>());
  bytes_ = 0;
  {
    MutexLock lock(mutex_);
    while (error_.ok() && !MayStart(*pairs)) ended_.Wait(mutex_);
    TKV_RETURN_IF_ERROR(error_);
    ++running_;
    for (const auto& [key, value] : *pairs) keys_in_flight_.insert(key);
  }
  Database::Body put_all = [pairs](Transaction& txn) -> asio::awaitable<absl::Status> {
    for (const auto& [key, value] : *pairs) txn.Put(key, value);
    co_return absl::OkStatus();
  };
  StartCoroutine(InlineExecutor(), database_.Run(std::move(put_all)),
                 [this, pairs](const std::exception_ptr& error, absl::StatusOr<uint64_t> result) {
                   if (error != nullptr) std::rethrow_exception(error);
                   End(*pairs, result.status());
                 });
  if (options_.on_progress) options_.on_progress(acknowledged());
  return absl::OkStatus();
}

bool TxnLoader::MayStart(const Pairs& pairs) const {
  // Transactions with a common key could commit in the wrong order.
  for (const auto& pair : pairs) {
    if (keys_in_flight_.contains(pair.first)) return false;
  }
  return running_ < options_.transactions_max;
}

void TxnLoader::End(const Pairs& pairs, const absl::Status& status) {
  MutexLock lock(mutex_);
  --running_;
  for (const auto& [key, value] : pairs) keys_in_flight_.erase(key);
  if (status.ok()) {
    acknowledged_ += pairs.size();
  } else if (error_.ok()) {
    error_ = status;
  }
  // Notify under the lock, because the destructor may destroy `ended_` once it has the lock.
  ended_.NotifyAll();
}

void TxnLoader::WaitForAll() {
  MutexLock lock(mutex_);
  while (running_ > 0) ended_.Wait(mutex_);
}

}  // namespace tinykv
