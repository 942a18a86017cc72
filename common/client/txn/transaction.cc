#include "common/client/txn/transaction.h"

#include <algorithm>
#include <charconv>

#include "common/base/status.h"
#include "common/client/txn/services.h"
#include "common/env/run_all.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<std::optional<std::string>>> Transaction::GetForUpdate(
    std::string key) {
  if (key.empty()) co_return absl::InvalidArgumentError("the key is empty");
  if (locks_ == nullptr) TKV_CO_RETURN_IF_ERROR(BeginLocking());
  co_return co_await locks_->GetForUpdate(std::move(key));
}

asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> Transaction::GetManyForUpdate(
    std::vector<std::string> keys) {
  if (keys.empty()) co_return std::map<std::string, std::string>();
  if (std::ranges::count(keys, "") > 0) co_return absl::InvalidArgumentError("a key is empty");
  if (locks_ == nullptr) TKV_CO_RETURN_IF_ERROR(BeginLocking());
  co_return co_await locks_->GetManyForUpdate(std::move(keys));
}

asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> Transaction::ReadAndLock(
    std::vector<std::string> read, std::vector<std::string> locked) {
  using Pairs = std::map<std::string, std::string>;
  std::sort(locked.begin(), locked.end());
  std::erase_if(read, [&locked](const std::string& key) {
    return std::binary_search(locked.begin(), locked.end(), key);
  });
  // The locks change the buffered writes, perhaps on another thread. So the read must not use them.
  Pairs found = TakeWritten(read);
  const Snapshot stored(services(), timestamp(), time_limit());
  std::vector<asio::awaitable<absl::StatusOr<Pairs>>> calls;
  calls.push_back(GetManyForUpdate(std::move(locked)));
  if (!read.empty()) calls.push_back(stored.GetMany(std::move(read)));
  for (absl::StatusOr<Pairs>& pairs : co_await RunAll(std::move(calls))) {
    TKV_CO_RETURN_IF_ERROR(pairs.status());
    found.merge(*pairs);
  }
  co_return found;
}

absl::Status Transaction::BeginLocking() {
  if (services().locking == nullptr) {
    return absl::UnimplementedError("this client has no pessimistic locks");
  }
  locks_ = services().locking->NewLocks(*this);
  return absl::OkStatus();
}

asio::awaitable<absl::Status> Transaction::DeleteRange(std::string start, std::string end) {
  TKV_CO_ASSIGN_OR_RETURN(Keys keys, co_await ScanKeys(start, end));
  // GetForUpdate() may have found keys that the snapshot lacks.
  for (auto own = own_->lower_bound(start); own != own_->end(); ++own) {
    if (!end.empty() && own->first >= end) break;
    keys.push_back(own->first);
  }
  for (std::string& key : keys) Delete(std::move(key));
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<int64_t>> Transaction::Add(std::string key, int64_t amount) {
  TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await GetForUpdate(key));
  const std::string text = value.value_or("0");
  int64_t sum = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), sum);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) {
    co_return FailedPrecondition("key ", Quote(key), " is no counter: ", Quote(text),
                                 " is not a decimal number of 64 bits");
  }
  if (__builtin_add_overflow(sum, amount, &sum)) {
    co_return MakeStatus(absl::StatusCode::kOutOfRange,
                         Concat("counter ", Quote(key), " would need more than 64 bits"));
  }
  Put(std::move(key), std::to_string(sum));
  co_return sum;
}

absl::Status Transaction::SetIsolation(IsolationLevel level) {
  set_reads(nullptr);
  if (level == IsolationLevel::kSnapshot) return absl::OkStatus();
  if (services().locking != nullptr) set_reads(services().locking->NewReads());
  if (reads() != nullptr) return absl::OkStatus();
  return absl::UnimplementedError("this client has no serializable transactions");
}

}  // namespace tinykv
