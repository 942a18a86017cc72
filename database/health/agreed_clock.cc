#include "database/health/agreed_clock.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "database/health/symptoms.h"

namespace tinykv::control {
namespace {

constexpr size_t kVotesMax = 1000;

bool Agree(int64_t one_ms, int64_t other_ms) {
  return std::abs(one_ms - other_ms) <= kClockErrorMillisMax;
}

}  // namespace

int64_t AgreedClock::UnixMillis() const {
  const int64_t lead_ms = LeadMillis();
  return machine_.UnixMillis() - (lead_ms > kClockErrorMillisMax ? lead_ms : 0);
}

void AgreedClock::Hear(ServerId server, int64_t unix_ms) {
  if (server.id == 0 || unix_ms <= 0 || std::cmp_greater(unix_ms, kUnixMillisMax)) return;
  const Duration now = Now();
  const int64_t own = EpochOf(machine_.UnixMillis());
  const int64_t heard = EpochOf(unix_ms);
  MutexLock lock(mutex_);
  std::erase_if(votes_, [now](const auto& one) { return now - one.second.at > kStallMax; });
  if (votes_.size() < kVotesMax || votes_.contains(server)) votes_[server] = {heard, now};
  std::vector<int64_t> epochs = {own};
  for (const auto& [voter, vote] : votes_) epochs.push_back(vote.epoch_ms);
  std::ranges::sort(epochs);
  const int64_t median = epochs[epochs.size() / 2];
  const auto agreeing =
      std::ranges::count_if(epochs, [&](int64_t one) { return Agree(one, median); });
  is_disputed_ = 2 * agreeing <= std::ssize(epochs);
  if (is_disputed_) return;
  agreed_epoch_ms_ = Agree(own, median) ? std::nullopt : std::optional(median);
}

int64_t AgreedClock::LeadMillis() const {
  std::optional<int64_t> agreed;
  {
    MutexLock lock(mutex_);
    agreed = agreed_epoch_ms_;
  }
  return agreed ? EpochOf(machine_.UnixMillis()) - *agreed : 0;
}

bool AgreedClock::IsDisputed() const {
  MutexLock lock(mutex_);
  return is_disputed_;
}

int64_t AgreedClock::EpochOf(int64_t unix_ms) const {
  return unix_ms - Now() / std::chrono::milliseconds(1);
}

}  // namespace tinykv::control
