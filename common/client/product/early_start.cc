// A spare timestamp is older than the transaction that starts with it. The transaction still sees
// all that ended before it began, for two reasons:
//   1. A read counts only if its keys have not changed since the spare timestamp, and no client is
//      committing them. So a new snapshot would have shown the same values.
//   2. The next change of these keys gets its timestamp after that read. So the moment just before
//      this change is new enough, and agrees with all reads so far. The snapshot can move there.
#include "common/client/product/early_start.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/timed_operation.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {
namespace {

constexpr Duration kSpareLifetime = std::chrono::seconds(1);
// With more transactions, many share each request for timestamps, which costs less than the checks.
constexpr size_t kEarlyAttemptsMax = 16;
constexpr Limit<int> kCommitsPerMiss = {"commits for each missed early start", 16};
constexpr size_t kEarlyKeysMax = 256;

// Returns the last timestamp up to `until` at which `keys` still have the values of `start`.
asio::awaitable<absl::StatusOr<uint64_t>> UnchangedUntil(Services& services,
                                                         std::set<std::string> keys, uint64_t start,
                                                         uint64_t until) {
  kvextpb::RangesRequest request;
  request.set_start_version(start);
  RetrySchedule schedule = services.NewSchedule();
  while (!keys.empty() && until > start) {
    request.set_commit_version(until);
    request.clear_ranges();
    for (const std::string& key : keys) {
      kvrpcpb::Range& range = *request.add_ranges();
      range.set_start_key(key);
      range.set_end_key(key + '\0');
    }
    auto response = co_await services.cluster.SendRanges(request, schedule.end());
    absl::Status result = response.status();
    if (response.ok() && response->error().has_conflict()) {
      until = response->error().conflict().conflict_ts() - 1;
    } else if (response.ok() && response->has_error()) {
      result = co_await services.SettleOrPass(std::move(*response->mutable_error()), until,
                                              schedule, *request.mutable_context());
    } else if (response.ok()) {
      if (response->resume_key().empty()) break;
      keys.erase(keys.begin(), keys.lower_bound(response->resume_key()));
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
  co_return until;
}

// A store refuses a spare timestamp if a garbage collection or a restore has come after it.
bool MayBeDueToAge(const absl::Status& error) {
  return !MayHaveCommitted(error) &&
         (absl::IsUnknown(error) || absl::IsFailedPrecondition(error) || absl::IsAborted(error));
}

}  // namespace

class EarlyStarts::Attempt final : public EarlyStart {
 public:
  Attempt(std::shared_ptr<EarlyStarts> owner, SpareTimestamp spare)
      : owner_(std::move(owner)), spare_(spare) {}
  ~Attempt() override {
    MutexLock lock(owner_->mutex_);
    owner_->running_.erase(spare_.timestamp);
  }

  Duration began() const override { return spare_.requested; }
  uint64_t start() const override { return start_; }
  bool must_repeat() const override { return must_repeat_; }

  asio::awaitable<std::optional<kvrpcpb::BatchGetResponse>> TryRead(Keys keys) override {
    if (!MayRead(keys)) co_return std::nullopt;
    // A program's own Cluster may lack the call with which CatchUp() checks this read.
    const auto probe = co_await shared_.cluster.SendRanges(kvextpb::RangesRequest(), Duration());
    if (absl::IsUnimplemented(probe.status())) {
      owner_->Stop();
      co_return std::nullopt;
    }
    kvrpcpb::BatchGetRequest request;
    request.set_version(spare_.timestamp);
    request.set_checks_current(true);
    for (const std::string& key : keys) request.add_keys(key);
    // After an error, the ordinary read has the other half of the time.
    const Duration now = shared_.clock.Now();
    const Duration until = now + (shared_.EndFromNow() - now) / 2;
    auto answer = co_await shared_.cluster.SendUntil(KeySpan(keys), std::move(request), until);
    if (!answer.ok()) co_return std::nullopt;
    auto& response = std::get<kvrpcpb::BatchGetResponse>(*answer);
    if (!response.is_current() || !Record(std::move(keys))) co_return std::nullopt;
    co_return std::move(response);
  }

  asio::awaitable<absl::StatusOr<uint64_t>> CatchUp(Services& services) override {
    if (snapshot_ != 0) co_return snapshot_.load();
    std::set<std::string> read = EndEarlyReads();
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await services.cluster.Timestamp());
    const auto found = co_await UnchangedUntil(services, std::move(read), spare_.timestamp, now);
    if (!found.ok()) {
      if (MayBeDueToAge(found.status())) must_repeat_ = true;
      co_return found.status();
    }
    // Several reads may catch up at the same time. The first one decides.
    MutexLock lock(mutex_);
    if (snapshot_ != 0) co_return snapshot_.load();
    // A start timestamp also names its transaction, so it must be one that no other client has.
    if (*found == now && !is_committing_) start_ = now;
    snapshot_ = *found;
    co_return *found;
  }

  uint64_t Reveal() override {
    if (snapshot_ != 0) return snapshot_;
    must_repeat_ = true;
    return spare_.timestamp;
  }

  asio::awaitable<absl::StatusOr<uint64_t>> Prepare(bool has_writes) override {
    if (is_committing_) co_return start();
    if (!must_repeat_ && !(has_writes && MayCommitEarly())) {
      TimedOperation operation(shared_);
      const absl::StatusOr<uint64_t> snapshot = co_await CatchUp(operation.services());
      if (!must_repeat_ && (!snapshot.ok() || !has_writes)) co_return snapshot;
      if (snapshot_ != start_) must_repeat_ = true;
    }
    if (must_repeat_) co_return Conflict("", "the transaction needs a newer start timestamp");
    is_committing_ = true;
    co_return start();
  }

  absl::Status Explain(absl::Status error) override {
    if (snapshot_ != 0 || !MayBeDueToAge(error)) return error;
    owner_->NoteMiss();
    return absl::IsAborted(error) ? error : Conflict("", MessageOf(error));
  }

 private:
  bool MayRead(const Keys& keys) {
    if (keys.size() > 1 && shared_.cluster.GroupByRegion(keys).size() > 1) return false;
    MutexLock lock(mutex_);
    return !is_catching_up_ && read_.size() + keys.size() <= kEarlyKeysMax;
  }

  // Returns false if the read comes too late to be checked by CatchUp().
  bool Record(Keys keys) {
    MutexLock lock(mutex_);
    if (is_catching_up_ || read_.size() + keys.size() > kEarlyKeysMax) return false;
    for (std::string& key : keys) read_.insert(std::move(key));
    return true;
  }

  std::set<std::string> EndEarlyReads() {
    MutexLock lock(mutex_);
    if (!std::exchange(is_catching_up_, true)) owner_->NoteMiss();
    return read_;
  }

  // Without a read, nothing suggests that the written keys are unchanged.
  bool MayCommitEarly() {
    MutexLock lock(mutex_);
    return !is_catching_up_ && !read_.empty();
  }

  const std::shared_ptr<EarlyStarts> owner_;
  Services& shared_ = owner_->services_;
  const SpareTimestamp spare_;
  std::atomic<uint64_t> start_ = spare_.timestamp;
  std::atomic<uint64_t> snapshot_ = 0;  // 0 until the attempt has caught up
  std::atomic<bool> must_repeat_ = false;
  std::atomic<bool> is_committing_ = false;
  Mutex mutex_;
  std::set<std::string> read_ ABSL_GUARDED_BY(mutex_);  // at the spare timestamp
  bool is_catching_up_ ABSL_GUARDED_BY(mutex_) = false;
};

void EarlyStarts::AddSpare(SpareTimestamp spare) {
  MutexLock lock(mutex_);
  credit_ = std::min(credit_ + 1, 2 * kCommitsPerMiss);
  if (spares_.size() == kEarlyAttemptsMax) spares_.pop_front();
  spares_.push_back(spare);
}

std::shared_ptr<EarlyStart> EarlyStarts::StartEarly() {
  if (!services_.options.early_start) return nullptr;
  MutexLock lock(mutex_);
  if (is_stopped_ || credit_ < kCommitsPerMiss) return nullptr;
  if (spares_.empty() || running_.size() >= kEarlyAttemptsMax) return nullptr;
  const SpareTimestamp spare = spares_.back();
  spares_.pop_back();
  if (services_.clock.Now() - spare.requested >= kSpareLifetime) return nullptr;
  auto attempt = std::make_shared<Attempt>(shared_from_this(), spare);
  running_[spare.timestamp] = attempt;
  return attempt;
}

std::shared_ptr<EarlyStart> EarlyStarts::FindRevealed(uint64_t timestamp) {
  std::shared_ptr<EarlyStart> attempt;  // Its destructor needs the mutex.
  MutexLock lock(mutex_);
  if (const auto found = running_.find(timestamp); found != running_.end()) {
    attempt = found->second.lock();
  }
  return attempt != nullptr && attempt->must_repeat() ? attempt : nullptr;
}

void EarlyStarts::Stop() {
  MutexLock lock(mutex_);
  is_stopped_ = true;
}

void EarlyStarts::NoteMiss() {
  MutexLock lock(mutex_);
  credit_ -= kCommitsPerMiss;
}

}  // namespace tinykv
