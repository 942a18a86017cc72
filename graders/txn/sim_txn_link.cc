#include "graders/txn/sim_txn_link.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "common/base/status.h"
#include "common/client/scan_regions.h"
#include "common/client/txn/key_bounds.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "common/storage/region_keys.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kAnswerTimeout = seconds(1);
constexpr Duration kCallTimeout = seconds(5);
constexpr Duration kLateMax = seconds(10);
constexpr Duration kCutOffMax = seconds(40);

}  // namespace

TxnFaults DrawTxnFaults(Random& random) {
  const auto maybe = [&](uint32_t percent) {
    return random.OneIn(2) ? static_cast<uint32_t>(random.Between(1, percent)) : 0;
  };
  constexpr std::array<Duration, 3> kDelays = {milliseconds(5), milliseconds(400),
                                               milliseconds(6000)};
  return {.lost = maybe(10),
          .repeated = maybe(20),
          .delayed = maybe(30),
          .delay_max = kDelays.at(random.Uniform(kDelays.size())),
          .stale = maybe(10),
          .moved = maybe(20),
          .held = maybe(20),
          // A third of the runs has no one-phase commits.
          .no_timestamp = random.OneIn(3) ? 100 : maybe(60),
          .cut_off_per_1000 = maybe(10),
          .deaths_per_10000 = maybe(60)};
}

TransactionOptions DrawTxnOptions(uint64_t seed) {
  Random random(~seed);
  if (random.OneIn(2)) return {.seed = seed, .isolation = IsolationLevel::kSnapshot};
  const auto draw = [&](const Values& values) { return milliseconds(Draw(random, values)); };
  return {.lock_ttl = draw({.low = 500, .high = 5000, .usual = 3000}),
          .lock_wait_max = draw({.high = 1000, .usual = 40}),
          .backoff_min = draw({.low = 1, .high = 50, .usual = 4}),
          .backoff_max = draw({.low = 50, .high = 500, .usual = 200}),
          .seed = seed,
          .isolation = IsolationLevel::kSnapshot};
}

SimTxnLink::SimTxnLink(TxnStores& stores, Executor& executor, const Clock& clock,
                       const TxnFaults& faults, std::vector<std::string> bounds, Random random)
    : stores_(stores),
      executor_(executor),
      clock_(clock),
      faults_(faults),
      bounds_(std::move(bounds)),
      random_(random) {}

asio::awaitable<absl::StatusOr<uint64_t>> SimTxnLink::Timestamp() {
  co_await Step();
  const uint64_t timestamp = stores_.NewTimestamp();
  co_await Step();
  stores_.watch().OnTimestamp(timestamp);
  co_return timestamp;
}

asio::awaitable<absl::StatusOr<uint64_t>> SimTxnLink::SafePoint(uint64_t minimum) {
  co_await Step();
  const uint64_t safe_point = stores_.SafePoint(minimum);
  co_await Step();
  co_return safe_point;
}

asio::awaitable<absl::StatusOr<TxnResponse>> SimTxnLink::Send(KeySpan keys, TxnRequest request) {
  return std::visit([&](auto&& typed) { return SendTyped(std::move(keys), std::move(typed)); },
                    std::move(request));
}

template <typename Request>
asio::awaitable<absl::StatusOr<TxnResponse>> SimTxnLink::SendTyped(KeySpan keys, Request request) {
  stores_.watch().OnRequest(number_, request);
  EncodedKeys encoded = KeyBounds(keys, request);
  const Duration deadline = clock_.Now() + kCallTimeout;
  while (true) {
    const Aim aim = AimOf(request, encoded);
    const bool is_end = aim.kind == Aim::Kind::kBefore;
    auto route = is_end ? routes_.FindBefore(aim.key) : routes_.Find(aim.key);
    if (route == nullptr) {
      if (clock_.Now() >= deadline) co_return Unavailable("no store knows the region");
      co_await stores_.FindRegion(aim, routes_);
      continue;
    }
    if (aim.kind == Aim::Kind::kKeys && !Contains(route->region, aim.last)) {
      co_return Unavailable("the keys belong to several regions");
    }
    request.mutable_context()->set_region_id(route->region.id());
    *request.mutable_context()->mutable_region_epoch() = route->region.region_epoch();
    std::optional<TxnResponse> answer = co_await Exchange(route->leader.store_id(), request);
    const bool is_late = clock_.Now() >= deadline;
    if (!answer) {
      if (is_late) {
        routes_.Forget(*route);  // The region may have left all stores of this route.
        co_return DeadlineExceeded("the store does not answer");
      }
      routes_.TryNextPeer(*route);
      continue;
    }
    auto response = std::get<ResponseTo<Request>>(*std::move(answer));
    if (random_.Percent(faults_.stale)) {
      response.Clear();
      response.mutable_region_error()->mutable_stale_command();
    }
    if (!response.has_region_error()) {
      TKV_CO_ASSIGN_OR_RETURN(const bool goes_on,
                              ContinueScan(route->region, response, request, encoded));
      if (goes_on) continue;
      stores_.watch().OnResponse(request, response);
      co_return response;
    }
    const errorpb::Error& error = response.region_error();
    routes_.LearnFromError(*route, error);
    const bool has_moved = !error.has_server_is_busy() && !error.has_stale_command();
    if (is_late || (has_moved && aim.kind == Aim::Kind::kKeys)) co_return RegionErrorStatus(error);
    co_await SleepFor(executor_, RandomDuration(milliseconds(20)));
  }
}

asio::awaitable<void> SimTxnLink::Step() {
  if (random_.Uniform(10'000) < faults_.deaths_per_10000) is_dead_ = true;
  if (is_dead_) {
    // Destroying the callback destroys this coroutine and all that wait for it.
    co_await AwaitCallback<bool>([&](auto done) { executor_.Post([done = std::move(done)] {}); });
  }
  co_await SwitchTo(executor_);
}

asio::awaitable<std::optional<TxnResponse>> SimTxnLink::Exchange(uint64_t store,
                                                                 TxnRequest request) {
  co_await Step();
  if (random_.Percent(faults_.moved)) {
    stores_.ChangeRegion(bounds_[random_.Uniform(bounds_.size())], random_);
  }
  const Duration delay =
      random_.Percent(faults_.delayed) ? RandomDuration(faults_.delay_max) : Duration::zero();
  if (random_.Percent(faults_.repeated)) Deliver(store, request, RandomDuration(kLateMax), nullptr);
  if (random_.Uniform(1000) < faults_.cut_off_per_1000) {
    cut_off_until_ = clock_.Now() + RandomDuration(kCutOffMax);
  }
  const bool is_lost = clock_.Now() < cut_off_until_ || random_.Percent(faults_.lost);
  const bool arrives = !is_lost || random_.OneIn(2);
  std::optional<TxnResponse> answer =
      co_await AwaitCallback<std::optional<TxnResponse>>([&](auto callback) {
        const auto done = std::make_shared<typename Done::element_type>(std::move(callback));
        if (arrives) Deliver(store, std::move(request), delay, is_lost ? nullptr : done);
        executor_.PostAfter(kAnswerTimeout, [done] {
          if (*done) std::exchange(*done, nullptr)(std::nullopt);
        });
      });
  co_await Step();
  co_return answer;
}

void SimTxnLink::Deliver(uint64_t store, TxnRequest request, Duration delay, Done done) {
  // The client may be dead when the request arrives, so use nothing of this object then.
  auto arrive = [&stores = stores_, &executor = executor_, exception = exception_, store,
                 request = std::move(request), done = std::move(done)]() mutable {
    StartCoroutine(AsioExecutor(executor), stores.Handle(store, std::move(request)),
                   [exception, done](std::exception_ptr error, TxnResponse response) {
                     if (error != nullptr) *exception = error;
                     if (error == nullptr && done != nullptr && *done) {
                       std::exchange(*done, nullptr)(std::move(response));
                     }
                   });
  };
  if (delay == Duration::zero()) {
    executor_.Post(std::move(arrive));
  } else {
    executor_.PostAfter(delay, std::move(arrive));
  }
}

Duration SimTxnLink::RandomDuration(Duration longest) {
  return Duration(random_.Between(1, std::max<int64_t>(longest.count(), 1)));
}

}  // namespace tinykv::grading
