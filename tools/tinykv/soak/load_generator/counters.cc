#include "tools/tinykv/soak/load_generator/counters.h"

#include <algorithm>
#include <chrono>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::soak {
namespace {

double Seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

// Returns a short reason why an attempt has failed.
std::string ReasonOf(const absl::Status& status) {
  const auto error = RegionErrorOf(status);
  if (!error)
    return absl::IsUnavailable(status) ? "no answer" : absl::StatusCodeToString(status.code());
  if (error->has_not_leader()) return "not leader";
  if (error->has_server_is_busy()) return "server is busy";
  if (error->has_stale_command()) return "stale command";
  return "another region error";
}

}  // namespace

void Counters::Progress::Add(Duration now) {
  ++count;
  longest_gap = std::max(longest_gap, now - at);
  at = now;
}

double Counters::Progress::LongestGapSeconds(Duration now) const {
  return Seconds(std::max(longest_gap, now - at));
}

bool IsAnswer(const absl::Status& attempt) {
  return attempt.ok() || RegionErrorOf(attempt).has_value();
}

void Counters::Call(const std::string& what, bool writes, const absl::Status& status) {
  MutexLock lock(mutex_);
  if (!status.ok()) {
    if (failed_calls_.empty()) first_failure_ = Concat(what, ": ", MessageOf(status));
    ++failed_calls_[what];
    return;
  }
  ++calls_[what];
  if (writes) writes_.Add(clock_.Now());
}

void Counters::FailedAttempt(const absl::Status& status) {
  MutexLock lock(mutex_);
  ++failed_attempts_[ReasonOf(status)];
}

void Counters::Timestamps() {
  MutexLock lock(mutex_);
  timestamps_.Add(clock_.Now());
}

uint64_t Counters::written() const {
  MutexLock lock(mutex_);
  return writes_.count;
}

uint64_t Counters::timestamps() const {
  MutexLock lock(mutex_);
  return timestamps_.count;
}

nlohmann::json Counters::ToJson() const {
  MutexLock lock(mutex_);
  const Duration now = clock_.Now();
  return {{"seconds", Seconds(now - begin_)},
          {"calls", calls_},
          {"failed_calls", failed_calls_},
          {"first_failure", first_failure_},
          {"failed_attempts", failed_attempts_},
          {"longest_gap_seconds", writes_.LongestGapSeconds(now)},
          {"longest_timestamp_gap_seconds", timestamps_.LongestGapSeconds(now)}};
}

void Counters::StartPhase() {
  MutexLock lock(mutex_);
  begin_ = clock_.Now();
  writes_.longest_gap = {};
  timestamps_.longest_gap = {};
  calls_.clear();
  failed_calls_.clear();
  failed_attempts_.clear();
  first_failure_.clear();
}

}  // namespace tinykv::soak
