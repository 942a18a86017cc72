#include "database/txn/leases/timestamp_leases.h"

#include <algorithm>
#include <chrono>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "stage4-txn/txn/extras/committed.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kLeaseLength = TimestampLeases::kLengthMillis << kLogicalBits;
// The store keeps at most one sample for each of these periods.
constexpr uint64_t kSampleMillis = 5;
constexpr Duration kSampleInterval = std::chrono::milliseconds(kSampleMillis);
// The answer must arrive before the client's attempt times out.
constexpr Duration kOldLeaseWaitMax = std::chrono::milliseconds(600);

}  // namespace

TimestampLeases::~TimestampLeases() {
  MutexLock lock(mutex_);
  while (is_refreshing_) refreshed_.Wait(mutex_);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> TimestampLeases::Reader(
    const kvrpcpb::Context& context) {
  const uint64_t read_ts = context.read_ts();
  if (read_ts <= kTentativeRead) return ReaderAfterOldLeases(context);
  // The read shows that the scheduler has moved on, unless it asks for the newest versions.
  if (read_ts > latest_ + kLeaseLength / 4 && read_ts < kAfterAllCommits - 1) Refresh();
  return storage_.Reader(context);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>>
TimestampLeases::ReaderAfterOldLeases(const kvrpcpb::Context& context) {
  const uint64_t region = context.region_id();
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  // The view may be of a later term than the reader. Then the wait is only longer.
  const auto view = views_.Find(region);
  if (view != nullptr && view->leads_since() < settled_before_.load()) co_return reader;
  const Duration began = clock_.Now();
  const Duration elected = view != nullptr ? std::min(view->leads_since(), began) : began;
  while (elected >= settled_before_.load()) {
    if (clock_.Now() - began > kOldLeaseWaitMax) {
      co_return ServerIsBusy("the lease of the region's last leader may not have ended yet");
    }
    if (const absl::Status taken = co_await TakeSample(); !taken.ok()) {
      co_return ServerIsBusy(Concat("a new leader needs a timestamp: ", MessageOf(taken)));
    }
    if (elected >= settled_before_.load()) co_await SleepFor(executor_, TimeLeft(elected));
  }
  co_return reader;
}

Duration TimestampLeases::TimeLeft(Duration elected) {
  MutexLock lock(mutex_);
  const auto first = std::ranges::find_if(
      samples_, [elected](const Sample& sample) { return sample.asked > elected; });
  if (first == samples_.end()) return kSampleInterval;
  return kSampleInterval +
         std::chrono::milliseconds(MillisecondsOf(first->timestamp + kLeaseLength - latest_));
}

void TimestampLeases::Refresh() {
  {
    const Duration now = clock_.Now();
    MutexLock lock(mutex_);
    if (now < next_refresh_ || std::exchange(is_refreshing_, true)) return;
  }
  // After an error, reads go on without a lease. The health checks report a silent scheduler.
  const auto end = [this](const std::exception_ptr&, const absl::Status& taken) {
    const Duration next = clock_.Now() + (taken.ok() ? kSampleInterval : std::chrono::seconds(1));
    MutexLock lock(mutex_);
    next_refresh_ = next;
    is_refreshing_ = false;
    refreshed_.NotifyAll();
  };
  StartCoroutine(InlineExecutor(), TakeSample(), end);
}

asio::awaitable<absl::Status> TimestampLeases::TakeSample() {
  const Duration asked = clock_.Now();
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t timestamp, co_await new_timestamp_());
  MutexLock lock(mutex_);
  if (timestamp <= latest_) co_return absl::OkStatus();
  latest_ = timestamp;
  views_.OfferHorizon(timestamp + kLeaseLength);
  const auto period_of = [](uint64_t one) { return MillisecondsOf(one) / kSampleMillis; };
  if (!samples_.empty() && period_of(samples_.back().timestamp) == period_of(timestamp)) {
    samples_.pop_back();
  }
  samples_.push_back({.asked = asked, .timestamp = timestamp});
  for (; samples_.front().timestamp + kLeaseLength <= timestamp; samples_.pop_front()) {
    settled_before_ = std::max(settled_before_.load(), samples_.front().asked);
  }
  co_return absl::OkStatus();
}

}  // namespace tinykv::txn
