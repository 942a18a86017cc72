#include "database/txn/serializable/reservations.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv::txn {
namespace {

constexpr uint32_t kReservedMillisMax = 5000;
constexpr size_t kReservationsMax = 256;
// So many reservations and waiting requests together show a crowd, too.
constexpr size_t kReservationsOfCrowd = 16;
constexpr size_t kWaitersOfCrowd = 32;
// The store then takes no reservations for this time, and for as long as ten are refused a second.
constexpr Duration kClosedTime = std::chrono::seconds(5);
constexpr Duration kClosedTimePerRefusal = std::chrono::milliseconds(100);
constexpr size_t kReservedBytesMax = 16 << 20;
// More waiting requests could shut out the commit that they wait for.
constexpr size_t kReservationWaitersMax = 256;
// List() shows this much of each reservation.
constexpr int kListedRangesMax = 16;
constexpr size_t kListedWaitsMax = 64;
constexpr size_t kListedKeyBytesMax = 256;
// A client that still waits has repeated its request after this time.
constexpr Duration kRepetitionTime = std::chrono::seconds(1);

}  // namespace

// An Alarm continues one coroutine as soon as it has rung for the first time.
class Reservations::Alarm {
 public:
  void Await(absl::AnyInvocable<void(bool)> resume) {
    resume_ = std::move(resume);
    Arrive();
  }
  void Ring() {
    if (!has_rung_.exchange(true)) Arrive();
  }

 private:
  void Arrive() {
    if (++arrivals_ == 2) std::exchange(resume_, nullptr)(true);
  }

  absl::AnyInvocable<void(bool)> resume_;
  std::atomic<bool> has_rung_ = false;
  std::atomic<int> arrivals_ = 0;
};

void Reservations::Entry::NoteWait(uint64_t start, const std::vector<std::string>& wanted,
                                   Duration now, Duration deadline) {
  std::erase_if(waits, [now](const auto& wait) { return wait.second.expiry <= now; });
  if (waits.size() == kListedWaitsMax && !waits.contains(start)) return;
  for (const std::string& key : wanted) {
    if (!keys.Contains(key)) continue;
    waits[start] = {.key = key.substr(0, kListedKeyBytesMax), .expiry = deadline + kRepetitionTime};
    return;
  }
}

void Reservations::Entry::WakeWaiters(Executor& executor) {
  waits.clear();  // Some of these transactions may pass now.
  for (const std::weak_ptr<Alarm>& waiter : std::exchange(waiters, {})) {
    if (auto alarm = waiter.lock()) executor.Post([alarm = std::move(alarm)] { alarm->Ring(); });
  }
}

bool Reservations::Update(const kvextpb::RangesRequest& request) {
  const kvextpb::Reservation& wanted = request.reservation();
  const Duration now = clock_.Now();
  MutexLock lock(mutex_);
  DropExpired(now);
  if (wanted.ttl_ms() == 0 && !entries_.contains(wanted.id())) return true;
  if (now < closed_until_) {
    if (request.start_version() == wanted.id())  // This is the first request of its transaction.
      closed_until_ = std::min(closed_until_ + kClosedTimePerRefusal, now + kClosedTime);
    return false;
  }
  const bool is_crowd = entries_.size() == kReservationsMax ||
                        (entries_.size() >= kReservationsOfCrowd && waiting_ >= kWaitersOfCrowd);
  if (is_crowd && !entries_.contains(wanted.id())) {
    for (auto& [id, entry] : std::exchange(entries_, {})) entry.WakeWaiters(executor_);
    is_empty_ = true;
    closed_until_ = now + kClosedTime;
    return false;
  }
  size_t other_bytes = 0;
  for (const auto& [id, other] : entries_)
    other_bytes += id == wanted.id() ? 0 : other.keys.bytes();
  Entry& entry = entries_[wanted.id()];
  // An earlier request may arrive late.
  entry.since = std::max(entry.since, wanted.since());
  entry.attempt = std::max(entry.attempt, request.start_version());
  entry.expiry = now + std::chrono::milliseconds(std::min(wanted.ttl_ms(), kReservedMillisMax));
  for (const kvrpcpb::Range& range : request.ranges()) {
    if (other_bytes + entry.keys.bytes() >= kReservedBytesMax) break;
    entry.keys.Add(range.start_key(), range.end_key());
  }
  entry.WakeWaiters(executor_);
  DropExpired(now);
  return true;
}

void Reservations::List(kvextpb::LockWaitsResponse& response) {
  const Duration now = clock_.Now();
  MutexLock lock(mutex_);
  DropExpired(now);
  for (const auto& [id, entry] : entries_) {
    kvextpb::ListedReservation& listed = *response.add_reservations();
    listed.set_owner(entry.attempt);
    listed.set_remaining_ms((entry.expiry - now) / std::chrono::milliseconds(1));
    for (const auto& [start, end] : entry.keys.ranges()) {
      if (listed.ranges_size() == kListedRangesMax) break;
      kvrpcpb::Range& range = *listed.add_ranges();
      range.set_start_key(start.substr(0, kListedKeyBytesMax));
      range.set_end_key(end.substr(0, kListedKeyBytesMax));
    }
    listed.set_more_ranges(entry.keys.ranges().size() - listed.ranges_size());
    for (const auto& [start, wait] : entry.waits) {
      if (wait.expiry <= now) continue;
      kvextpb::LockWait& shown = *listed.add_waits();
      shown.set_waiter(start);
      shown.set_owner(entry.attempt);
      shown.set_key(wait.key);
    }
  }
}

asio::awaitable<absl::StatusOr<uint64_t>> Reservations::Await(std::vector<std::string> keys,
                                                              uint64_t start, Duration timeout) {
  const Duration deadline = clock_.Now() + timeout;
  while (true) {
    const Duration now = clock_.Now();
    auto alarm = std::make_shared<Alarm>();
    Duration pause = {};
    {
      MutexLock lock(mutex_);
      DropExpired(now);
      Entry* const obstacle = FindObstacle(keys, start);
      if (obstacle == nullptr) co_return 0;
      obstacle->NoteWait(start, keys, now, deadline);
      if (now >= deadline) co_return obstacle->attempt;
      if (waiting_ >= kReservationWaitersMax) {
        co_return ServerIsOverloaded(
            Concat("transaction ", obstacle->attempt, " has reserved one of the keys"),
            std::chrono::duration_cast<std::chrono::milliseconds>(timeout));
      }
      obstacle->waiters.push_back(alarm);
      pause = std::min(deadline, obstacle->expiry) - now;
      ++waiting_;
    }
    co_await AwaitCallback<bool>([&](auto done) {
      const auto kept = std::move(alarm);  // The alarm owns the coroutine, and not the reverse.
      executor_.PostAfter(pause, [kept] { kept->Ring(); });
      kept->Await(std::move(done));
    });
    --waiting_;
  }
}

void Reservations::DropExpired(Duration now) {
  std::erase_if(entries_, [now](const auto& entry) { return entry.second.expiry <= now; });
  is_empty_ = entries_.empty();
}

Reservations::Entry* Reservations::FindObstacle(const std::vector<std::string>& keys,
                                                uint64_t start) {
  uint64_t age = start;
  for (const auto& [id, entry] : entries_) {
    if (entry.attempt == start) age = entry.since;
  }
  Entry* last = nullptr;
  for (auto& item : entries_) {
    Entry& entry = item.second;
    if (entry.since >= age || (last != nullptr && last->since > entry.since)) continue;
    const auto is_reserved = [&](const std::string& key) { return entry.keys.Contains(key); };
    if (std::ranges::any_of(keys, is_reserved)) last = &entry;
  }
  return last;
}

}  // namespace tinykv::txn
