#include "common/client/txn/timestamp_client.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/failed_attempts.h"
#include "common/client/retry_schedule.h"
#include "common/env/burst.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"

namespace tinykv {
namespace {

// The scheduler has 2^18 timestamps for each millisecond.
constexpr size_t kCountMax = 10'000;
// A leader whose disk hangs still answers pings. No work is lost if the client asks again.
constexpr Duration kTimestampTimeoutMax = std::chrono::seconds(5);

}  // namespace

absl::StatusOr<std::unique_ptr<TimestampClient>> TimestampClient::Open(
    const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto connection, SchedulerConnection::Open(options));
  return std::unique_ptr<TimestampClient>(new TimestampClient(options, std::move(connection)));
}

asio::awaitable<absl::StatusOr<uint64_t>> TimestampClient::Get(std::optional<Duration> until) {
  std::optional<RetrySchedule> schedule;  // Most calls need no retry.
  const Duration began = options_.clock->Now();
  const Duration end = EndOfCall(options_, began, until);
  for (Duration now = began;; now = options_.clock->Now()) {
    auto timestamp = co_await AwaitCallback<absl::StatusOr<uint64_t>>(
        [this, end, now](auto done) { Join({.done = std::move(done), .until = end}, now); });
    if (timestamp.ok()) co_return timestamp;
    if (!schedule) {
      MutexLock lock(mutex_);
      schedule.emplace(options_, options_.seed + ++calls_, began, end);
    }
    const auto pause = schedule->NextPause(options_.clock->Now());
    if (!pause) {
      const std::string waited = SecondsText(options_.clock->Now() - began);
      co_return Annotate(timestamp.status(),
                         Concat("no scheduler has given a timestamp in ", waited));
    }
    co_await SleepFor(*options_.executor, *pause);
  }
}

void TimestampClient::LimitWait(Caller& caller, Duration now) const {
  caller.is_taken = std::make_shared<std::atomic<bool>>(false);
  const auto done = std::make_shared<Done>(std::move(caller.done));
  caller.done = [done](absl::StatusOr<uint64_t> result) {
    std::exchange(*done, nullptr)(std::move(result));
  };
  options_.executor->PostAfter(std::max(caller.until - now, Duration::zero()),
                               [done, is_taken = caller.is_taken] {
                                 if (!is_taken->exchange(true))
                                   (*done)(Unavailable("the scheduler does not answer"));
                               });
}

void TimestampClient::Join(Caller caller, Duration now) {
  {
    MutexLock lock(mutex_);
    // The running request may take this long: it finds the leader, and then asks it.
    if (is_serving_ && caller.until - now < 2 * AttemptTimeout(options_)) LimitWait(caller, now);
    waiting_.push_back(std::move(caller));
    if (std::exchange(is_serving_, true)) return;
  }
  const auto serve = [this] {
    // The callers get all errors.
    StartCoroutine(InlineExecutor(), Serve(TakeWaiting()),
                   [](const std::exception_ptr&, const absl::Status&) {});
  };
  if (!Burst::Defer(serve)) serve();
}

std::vector<TimestampClient::Caller> TimestampClient::TakeWaiting() {
  MutexLock lock(mutex_);
  for (Caller& caller : waiting_) {
    const auto is_taken = std::exchange(caller.is_taken, nullptr);
    if (is_taken != nullptr && is_taken->exchange(true)) caller.done = nullptr;
  }
  std::erase_if(waiting_, [](const Caller& caller) { return caller.done == nullptr; });
  is_serving_ = !waiting_.empty();
  if (waiting_.size() <= kCountMax) return std::exchange(waiting_, {});
  const auto end = waiting_.begin() + kCountMax;
  std::vector<Caller> taken(std::move_iterator(waiting_.begin()), std::move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  return taken;
}

asio::awaitable<absl::Status> TimestampClient::Serve(std::vector<Caller> callers) {
  while (!callers.empty()) {
    // If the first deadline ends the request, the other callers try again.
    const Duration until = std::ranges::min_element(callers, {}, &Caller::until)->until;
    const auto highest = co_await Ask(static_cast<uint32_t>(callers.size()), until);
    // The last caller may destroy this object as soon as it has its answer. So look for others now.
    std::vector<Caller> next = TakeWaiting();
    const Burst burst;
    for (size_t i = 0; i < callers.size(); ++i) {
      if (highest.ok()) {
        callers[i].done(*highest - (callers.size() - i - 1));
      } else {
        callers[i].done(highest.status());
      }
    }
    callers = std::move(next);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<uint64_t>> TimestampClient::Ask(uint32_t count, Duration until) {
  // This also keeps the list of members fresh while one stream lasts.
  const Duration search_end = std::min(until, options_.clock->Now() + kTimestampTimeoutMax);
  std::string asked;
  const auto found = co_await connection_->FindLeader(search_end, &asked);
  if (!found.ok()) co_return WithOtherErrors(asked, found.status());
  const SchedulerConnection::Member* const leader = *found;
  if (stream_ != nullptr && leader != leader_) DropStream();
  if (std::exchange(leader_, leader) != leader) last_wait_ = {};
  // An overloaded scheduler keeps a request in its queue, and a repeated one would start at the
  // end.
  const Duration timeout =
      std::min(AttemptTimeout(options_), kTimestampTimeoutMax) + 4 * last_wait_;
  if (stream_ == nullptr) {
    stream_ =
        std::make_shared<TimestampStream>(*leader_->link->Get(), *options_.executor, timeout / 2);
  }
  stream_->set_timeout(timeout / 2);
  schedulerpb::TsoRequest request;
  request.mutable_header()->set_cluster_id(connection_->cluster_id());
  request.set_count(count);
  request.set_is_from_store(is_store_);
  const auto response = co_await AwaitCallback<absl::StatusOr<schedulerpb::TsoResponse>>(
      [this, &request, until](auto done) {
        stream_->Ask(std::move(request), until - options_.clock->Now(), std::move(done));
      });
  if (response.ok()) last_wait_ = std::chrono::milliseconds(response->wait_ms());
  absl::Status status = response.status();
  if (!status.ok()) status = Annotate(status, Concat("the scheduler at ", leader_->address));
  if (status.ok()) status = StatusOfHeader(response->header());
  if (status.ok() && response->count() != count) {
    status = Unavailable(leader_->address, ": the scheduler has sent ", response->count(),
                         " timestamps instead of ", count);
  }
  if (status.ok()) {
    errors_.clear();
    co_return ToNumber(response->timestamp());
  }
  leader_->link->Doubt();
  DropStream();
  co_return WithOtherErrors(leader->address, status);
}

absl::Status TimestampClient::WithOtherErrors(const std::string& address,
                                              const absl::Status& error) {
  errors_[address] = MessageOf(error);
  std::string text;
  for (const auto& [server, last] : errors_) text += Concat(text.empty() ? "" : "; ", last);
  return WithMessage(error, text);
}

void TimestampClient::DropStream() {
  connection_->ForgetLeader(leader_);
  // The stream must not be destroyed on this thread, which may belong to gRPC.
  options_.executor->Post([dropped = std::exchange(stream_, nullptr)] {});
}

}  // namespace tinykv
