#include "graders/txn/faulty_cluster.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <variant>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"

namespace tinykv::grading {
namespace faulty_cluster {

constexpr uint64_t kClient = 1;
constexpr uint64_t kOtherClient = 2;
constexpr size_t kCallsShown = 30;
constexpr size_t kCallsMax = 200'000;
// Timestamps of this time in milliseconds no longer fit into a signed number.
constexpr uint64_t kOriginMaxMs = uint64_t{1} << (63 - kLogicalBits);

// Returns a response of the same type that has only the error `abort`.
TxnResponse WithAbort(TxnResponse response) {
  const auto replace = [](auto& typed) {
    constexpr char kText[] = "a file is damaged";
    typed.Clear();
    if constexpr (requires { typed.add_errors(); }) {
      typed.add_errors()->set_abort(kText);
    } else if constexpr (requires { typed.mutable_error()->set_abort(kText); }) {
      typed.mutable_error()->set_abort(kText);
    }
  };
  std::visit(replace, response);
  return response;
}

absl::Status FinalError(Random& random) {
  using enum absl::StatusCode;
  // A client may use kCancelled for its own purposes, and then overlook it.
  constexpr std::array kCodes = {kUnknown,   kPermissionDenied,   kResourceExhausted,
                                 kInternal,  kFailedPrecondition, kCancelled,
                                 kCancelled, kCancelled};
  return {kCodes.at(random.Uniform(kCodes.size())), "a retry would be useless"};
}

}  // namespace faulty_cluster

FaultyCluster::FaultyCluster(const ClientPlan& plan, Keys keys, uint64_t calls)
    : timing_(DrawTiming(plan.seed)),
      keys_(std::move(keys)),
      random_(plan.seed + 1),
      executor_(clock_, random_.Fork()),
      origin_ms_(DrawOrigin(random_, 2000, faulty_cluster::kOriginMaxMs)),
      has_one_phase_(!random_.OneIn(3)),
      fault_random_(plan.faults),
      hits_(plan.faults, calls) {
  for (uint64_t i = 1; i < plan.regions && keys_.size() > 1; ++i) {
    first_bounds_.insert(keys_[random_.Between(1, keys_.size() - 1)]);
  }
  bounds_ = known_bounds_ = first_bounds_;
  // A run has few kinds of faults, so that harsh ones do not hide what mild ones would show.
  for (uint64_t count = fault_random_.Between(1, 3); count > 0; --count) {
    kinds_.push_back(static_cast<CallFault>(fault_random_.Between(1, kCallFaults)));
  }
  // Only long troubles reach the limits of the options, so they are more frequent.
  if (fault_random_.OneIn(3)) {
    kinds_.back() = fault_random_.OneIn(2) ? CallFault::kOutage : CallFault::kSlowRequest;
  }
  // Clients that pause after each failed call would take long to repeat large requests.
  const uint64_t attempts_max = plan.bytes + 100 * plan.keys > 10'000 ? 4 : 300;
  down_call_time_ =
      options().deadline /
      static_cast<int64_t>(Draw(fault_random_, {.low = 4, .high = attempts_max, .usual = 120}));
}

uint64_t FaultyCluster::AddOther(const Keys& keys, OtherState state, Duration life) {
  const uint64_t start = NewTimestamp();
  const std::string primary = random_.OneIn(4)
                                  ? keys[random_.Uniform(keys.size())]
                                  : Concat(keys_[random_.Uniform(keys_.size())], '/', start);
  const Duration primary_life = state == OtherState::kExpired ? Duration::zero() : life;
  // Without a lock at the primary, the lock that a client has met says how long it must wait.
  const bool has_primary = state == OtherState::kCommitted || !random_.OneIn(4);
  if (has_primary) LockForOther(primary, start, primary, primary_life);
  for (const std::string& key : keys) {
    const Duration any_life = random_.OneIn(2) ? Duration::zero() : life;
    LockForOther(key, start, primary, has_primary ? any_life : primary_life);
  }
  if (state == OtherState::kRolledBack) stores_.End(primary, start, 0);
  if (state == OtherState::kCommitted) stores_.End(primary, start, NewTimestamp());
  return start;
}

uint64_t FaultyCluster::NewTimestamp() {
  const uint64_t now_ms = origin_ms_ + clock_.Now() / std::chrono::milliseconds(1);
  last_timestamp_ = std::max(last_timestamp_, now_ms << kLogicalBits) + random_.Between(1, 3);
  watch_.OnTimestamp(last_timestamp_);
  return last_timestamp_;
}

Duration FaultyCluster::ExpiryOf(uint64_t start, uint64_t ttl_ms) const {
  constexpr uint64_t kForeverMs = uint64_t{1} << 42;  // A Duration can hold this.
  return std::chrono::milliseconds(MillisecondsOf(start) - origin_ms_ +
                                   std::min(ttl_ms, kForeverMs));
}

Result FaultyCluster::Run(const std::function<bool()>& is_done) {
  const Duration end = clock_.Now() + 100 * (options().deadline + options().lock_ttl);
  while (!(is_done && is_done()) && executor_.RunOne()) {
    if (watch_.finding()) return watch_.finding();
    if (misrouted_) return misrouted_;
    if (clock_.Now() > end || calls_.size() > faulty_cluster::kCallsMax) {
      return Stuck("the client never stops working, although its deadline is long over");
    }
  }
  return std::nullopt;
}

Result FaultyCluster::Explained(Result finding) const {
  if (!finding) return finding;
  const size_t skipped = calls_.size() - std::min(calls_.size(), faulty_cluster::kCallsShown);
  for (size_t i = skipped; i < calls_.size(); ++i) {
    finding->events.push_back(calls_[i].Text(calls_.front().sent));
  }
  return finding;
}

size_t FaultyCluster::FirstRegionOf(const std::string& key) const {
  return std::distance(first_bounds_.begin(), first_bounds_.upper_bound(key));
}

bool FaultyCluster::AreTogether(const std::string& one, const std::string& other) const {
  return bounds_.upper_bound(one) == bounds_.upper_bound(other);
}

asio::awaitable<absl::StatusOr<uint64_t>> FaultyCluster::Timestamp() {
  ClusterCall& call = Begin({});
  co_await SleepFor(executor_, OneWay(call, CallFault::kSlowRequest));
  const uint64_t timestamp = NewTimestamp();
  co_await SleepFor(executor_, OneWay(call, CallFault::kSlowAnswer));
  call.answered = clock_.Now();
  if (call.fault == CallFault::kLostRequest) call.status = TemporaryError();
  if (call.fault == CallFault::kRefused) call.status = faulty_cluster::FinalError(fault_random_);
  if (!call.status.ok()) co_return call.status;
  co_return call.timestamp = timestamp;
}

std::vector<Keys> FaultyCluster::GroupByRegion(Keys keys) {
  std::vector<Keys> groups;
  auto end = known_bounds_.end();
  for (std::string& key : keys) {
    const auto next = known_bounds_.upper_bound(key);
    if (groups.empty() || next != end) groups.emplace_back();
    end = next;
    groups.back().push_back(std::move(key));
  }
  return groups;
}

asio::awaitable<absl::StatusOr<TxnResponse>> FaultyCluster::Send(KeySpan keys, TxnRequest request) {
  ClusterCall& call = Begin({.request = std::move(request), .key = keys.first});
  watch_.OnRequest(faulty_cluster::kClient, MessageIn(*call.request));
  for (const std::string* key : call.NamedKeys()) {
    if (*key < keys.first) keys.first = *key;
    if (*key > keys.last) keys.last = *key;
  }
  if (FirstRegionOf(keys.first) != FirstRegionOf(keys.last)) {
    misrouted_ = Wrong(Concat("a request must go to the one region that has all its keys, but ",
                              Quote(keys.first), " and ", Quote(keys.last),
                              " are in different ones: ", call.RequestText()));
  }
  co_await SleepFor(executor_, OneWay(call, CallFault::kSlowRequest));
  absl::StatusOr<TxnResponse> result = Arrive(call, keys);
  co_await SleepFor(executor_, call.fault == CallFault::kOutage
                                   ? down_call_time_
                                   : OneWay(call, CallFault::kSlowAnswer));
  call.answered = clock_.Now();
  call.status = result.status();
  if (result.ok()) {
    call.response = *result;
    watch_.OnResponse(MessageIn(*call.request), MessageIn(*result));
  }
  co_return result;
}

void FaultyCluster::LockForOther(const std::string& key, uint64_t start, const std::string& primary,
                                 Duration life) {
  kvrpcpb::PrewriteRequest request;
  request.set_start_version(start);
  request.set_primary_lock(primary);
  request.set_lock_ttl(life / std::chrono::milliseconds(1));
  request.add_mutations()->set_key(key);
  watch_.OnRequest(faulty_cluster::kOtherClient, request);
  stores_.Handle(request, {});
}

ClusterCall& FaultyCluster::Begin(ClusterCall call) {
  call.sent = clock_.Now();
  if (hits_.HitsNext() && faults_left_ > 0) {
    --faults_left_;
    using enum CallFault;
    call.fault = kinds_[fault_random_.Uniform(kinds_.size())];
    const bool fits_timestamp = call.fault <= kLostRequest || call.fault == kRefused;
    if (!call.request && !fits_timestamp) call.fault = kSlowAnswer;
  }
  return calls_.emplace_back(std::move(call));
}

Duration FaultyCluster::OneWay(const ClusterCall& call, CallFault slow) {
  if (call.fault == slow) return LongDelay();
  return Duration(random_.Between(round_trip().count() / 8, round_trip().count() / 2));
}

Duration FaultyCluster::LongDelay() {
  const std::array longest = {10 * round_trip(), 3 * options().lock_ttl, 6 * options().lock_ttl,
                              options().deadline};
  return Duration(
      fault_random_.Between(1, longest.at(fault_random_.Uniform(longest.size())).count()));
}

absl::Status FaultyCluster::TemporaryError() {
  const bool is_silent = options().seed % 2 == 0 && fault_random_.OneIn(2);
  return is_silent ? DeadlineExceeded("the server does not answer")
                   : Unavailable("there is no leader");
}

absl::StatusOr<TxnResponse> FaultyCluster::Arrive(ClusterCall& call, const KeySpan& span) {
  using enum CallFault;
  if (call.fault == kOutage) {
    down_key_ = call.key;
    down_until_ = fault_random_.OneIn(2) ? Duration::max() : clock_.Now() + LongDelay();
  }
  if (clock_.Now() < down_until_ && AreTogether(down_key_, call.key)) call.fault = kOutage;
  const auto split = [&] {
    const std::vector<const std::string*> named = call.NamedKeys();
    bounds_.insert(named.size() > 1 ? *named[fault_random_.Between(1, named.size() - 1)]
                                    : keys_[fault_random_.Uniform(keys_.size())]);
  };
  if (call.fault == kSplit) split();
  if (const std::string* primary = stores_.PrimaryOf(call.Start()); call.fault == kRolledBack) {
    if (primary != nullptr) stores_.End(*primary, call.Start(), 0);
    if (primary == nullptr) call.fault = kNone;
  }
  if (call.fault == kLateRequest || call.fault == kRepeated) {
    executor_.PostAfter(LongDelay(), [this, &call, span] { Deliver(call, span).IgnoreError(); });
  }
  if (call.fault == kLostRequest || call.fault == kLateRequest) return TemporaryError();
  if (call.fault != kLostAnswer && call.fault != kOutage && !call.HasFailedForGood()) {
    return Deliver(call, span);
  }
  // After all these errors, this request or an earlier copy may have been handled.
  if (call.fault == kLostAnswer || fault_random_.OneIn(2)) Deliver(call, span).IgnoreError();
  // A split is a common reason for a lost answer.
  if (call.fault == kLostAnswer && fault_random_.OneIn(2)) split();
  if (call.fault == kRefused) return faulty_cluster::FinalError(fault_random_);
  if (call.fault != kStoreError) return TemporaryError();
  return faulty_cluster::WithAbort(FakeStores().Handle(*call.request, {}));
}

absl::StatusOr<TxnResponse> FaultyCluster::Deliver(const ClusterCall& call, const KeySpan& span) {
  if (!AreTogether(span.first, span.last)) {
    known_bounds_ = bounds_;
    return Unavailable("the keys belong to several regions");
  }
  if (arrival_hook_) arrival_hook_();
  FakeStores::Region region = {[&](const std::string& key) { return AreTogether(key, call.key); }};
  if (has_one_phase_) region.new_timestamp = [this] { return NewTimestamp(); };
  return stores_.Handle(*call.request, region);
}

}  // namespace tinykv::grading
