#include "stage4-txn/txn/extras/collected_storage.h"

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::txn {

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> CollectedStorage::Reader(
    const kvrpcpb::Context& context) {
  auto reader = co_await storage_.Reader(context);
  if (!reader.ok() || ask_ == nullptr) co_return reader;
  const kvrpcpb::Context leader = (*reader)->context();
  {
    MutexLock lock(mutex_);
    const auto term = terms_.find(leader.region_id());
    if (term != terms_.end() && term->second == leader.term()) co_return reader;
  }
  // Earlier leaders have deleted nothing since this one was elected. So ask now, not before.
  TKV_CO_RETURN_IF_ERROR(co_await Ask());
  MutexLock lock(mutex_);
  terms_[leader.region_id()] = leader.term();
  co_return reader;
}

asio::awaitable<absl::Status> CollectedStorage::LearnSafePoint(uint64_t minimum) {
  if (ask_ == nullptr || safe_point_ >= minimum) co_return absl::OkStatus();
  co_return co_await Ask();
}

absl::Status CollectedStorage::CheckReadAt(uint64_t timestamp) const {
  const uint64_t safe_point = safe_point_;
  if (timestamp >= safe_point) return absl::OkStatus();
  return FailedPrecondition("the data of timestamp ", timestamp, " may have been deleted; the ",
                            "oldest one that can be read is ", safe_point,
                            " (see txn.keep_versions)");
}

asio::awaitable<absl::Status> CollectedStorage::Ask() {
  const absl::StatusOr<uint64_t> answer = co_await ask_();
  if (!answer.ok()) {
    co_return ServerIsBusy(Concat("the safe point is unknown: ", MessageOf(answer.status())));
  }
  uint64_t known = safe_point_;
  while (known < *answer && !safe_point_.compare_exchange_weak(known, *answer)) {
  }
  co_return absl::OkStatus();
}

}  // namespace tinykv::txn
