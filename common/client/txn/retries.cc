#include "common/client/txn/retries.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "common/client/txn/transaction.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

// The first attempts need no pause, because their reads wait for the locks of the other
// transaction.
constexpr int kAttemptsWithoutPause = 3;
// Other transactions of this client wait meanwhile, so the pauses are short.
constexpr Duration kPauseMax = std::chrono::milliseconds(10);
// If many clients want the same key, their attempts would slow the store down, and each one would
// fail because of the time that it has taken. So such pauses grow with the time of a commit.
constexpr Duration kCrowdedPauseMax = std::chrono::seconds(3);
// A turn needs a queue for each key, so a larger transaction takes one only after a conflict.
constexpr size_t kEarlyTurnKeysMax = 256;
constexpr size_t kReadKeysOfTurnMax = 256;
// A commit that needs several times this long to find its conflict has waited in a queue. If it
// keeps failing, a crowd has filled the store, which is of no use until most of them stay away.
constexpr Duration kUsualCommitTime = std::chrono::milliseconds(25);
constexpr Duration kUsualTimePerKey = std::chrono::milliseconds(1);
constexpr int kConflictsOfCrowd = 3;
constexpr Duration kAbsenceMax = std::chrono::seconds(30);

thread_local Duration next_limit = Duration::max();

}  // namespace

Retries::Retries(Services& services)
    : services_(services),
      limit_(std::exchange(next_limit, Duration::max())),
      schedule_(services.NewSchedule(limit_)) {}

void Retries::LimitNext(Duration limit) { next_limit = limit; }

asio::awaitable<bool> Retries::Wait(absl::Status conflict) {
  const std::optional<Duration> pause = schedule_.NextPause(services_.clock.Now());
  if (!pause) co_return false;
  const int64_t attempts = schedule_.attempts();
  const Duration remaining = schedule_.Remaining(services_.clock.Now());
  Duration crowded = {};
  if (services_.locking != nullptr)
    crowded = std::min({attempts * attempts * commit_time_, kCrowdedPauseMax, remaining / 2});
  const int64_t slowness = commit_time_ / (kUsualCommitTime + std::ssize(keys_) * kUsualTimePerKey);
  const auto draw = [&](Duration longest) {
    Random random(services_.options.seed + pause->count() + commit_time_.count());
    return Duration(random.Between(0, longest.count()));
  };
  if (reservation() == nullptr && attempts >= kConflictsOfCrowd && slowness > 1 &&
      crowded > kPauseMax) {
    turn_.reset();  // Other transactions of this client must not wait for so long.
    const Duration absence = draw(std::min(slowness * attempts * crowded, kAbsenceMax));
    co_await SleepFor(services_.executor, std::min(absence, remaining));
    if (absence >= remaining) co_return false;
  }
  if (reservation() != nullptr) {
    turn_.reset();  // The stores keep the order now, and the owner of a turn may wait for this one.
    co_await SleepFor(services_.executor, services_.options.backoff_min);
  } else if (is_limited() || HasTurnFor(ConflictKeyOf(conflict))) {
    if (crowded > 2 * kPauseMax) {
      co_await SleepFor(services_.executor, draw(crowded));
    } else if (attempts > kAttemptsWithoutPause) {
      co_await SleepFor(services_.executor, std::min(*pause, kPauseMax));
    }
  } else {
    co_await TakeTurn(read_);
  }
  co_return schedule_.Remaining(services_.clock.Now()) > Duration::zero();
}

absl::Status Retries::CheckTurn(const Transaction& txn) {
  const WriteBuffer& writes = *txn.writes();
  has_begun_with_turn_ = turn_.has_value();
  keys_.clear();
  read_.clear();
  for (const auto& [key, write] : writes) keys_.push_back(key);
  if (turn_ || reservation() != nullptr || is_limited()) return absl::OkStatus();
  const std::optional<std::string> key = services_.turns.FindTaken(writes);
  if (!key) return absl::OkStatus();
  NoteReads(txn);
  return Conflict(*key, "other transactions wait for the key");
}

bool Retries::WantsTurn() const {
  if (services_.locking == nullptr || turn_ || reservation() != nullptr || is_limited())
    return false;
  return keys_.size() >= 2 && keys_.size() <= kEarlyTurnKeysMax;
}

asio::awaitable<void> Retries::TakeTurn(Keys read) {
  turn_.reset();
  Turns::Turn turn = co_await services_.turns.Wait(keys_, std::move(read));
  turn_.emplace(std::move(turn));
}

Duration Retries::EndOfCommit() const {
  const Duration now = services_.clock.Now();
  const Duration usual = services_.EndFromNow();
  if (now >= schedule_.end() && schedule_.attempts() == 0) return usual;
  return std::min(usual, std::max(schedule_.end(), now + services_.options.deadline / 4));
}

void Retries::NoteConflict(const Transaction& txn, Duration commit_began) {
  if (services_.locking == nullptr || is_limited()) return;
  NoteReads(txn);
  if (reservation_ == nullptr) reservation_ = services_.locking->NewReservation();
  reservation_->NoteConflict(txn, commit_began);
}

void Retries::EnterScope(const void* coroutine, const Transaction& txn) {
  if (entry_ == nullptr) entry_ = std::make_unique<RunScopes::Entry>(services_.scopes, coroutine);
  entry_->scope().BeginAttempt(txn);
}

void Retries::NoteReads(const Transaction& txn) {
  read_.clear();
  if (txn.reads() == nullptr) return;
  for (const auto& [start, end] : txn.reads()->Ranges()) {
    if (read_.size() == kReadKeysOfTurnMax) return;
    if (end == start + '\0' && !txn.writes()->contains(start)) read_.push_back(start);
  }
}

bool Retries::HasTurnFor(const std::string& key) const {
  if (!turn_ || !has_begun_with_turn_) return false;
  return key.empty() || std::binary_search(turn_->keys().begin(), turn_->keys().end(), key);
}

}  // namespace tinykv
