#include "stage3-multiraft/raftstore/request_sample.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace tinykv::raftstore {
namespace {

using SortedKeys = std::span<const std::string>;

SortedKeys KeysOf(const metapb::Region& region, SortedKeys keys) {
  const auto begin = std::lower_bound(keys.begin(), keys.end(), region.start_key());
  const auto end =
      region.end_key().empty() ? keys.end() : std::lower_bound(begin, keys.end(), region.end_key());
  return {begin, end};
}

// Returns the requests per second for a part of the keys of a window.
uint64_t RateFor(SortedKeys part, uint64_t noted, SortedKeys all) {
  constexpr auto kSeconds =
      std::chrono::duration_cast<std::chrono::seconds>(RequestSample::kWindow).count();
  if (all.empty()) return 0;
  return noted * RequestSample::kRequestsPerNote * part.size() / all.size() / kSeconds;
}

// Returns which part of the keys is on the side of `key` that has fewer of them, in percent.
size_t SmallerPart(SortedKeys keys, const std::string& key) {
  const size_t left = std::lower_bound(keys.begin(), keys.end(), key) - keys.begin();
  return std::min(left, keys.size() - left) * 100 / keys.size();
}

}  // namespace

void RequestSample::Note(std::string_view key) {
  constexpr size_t kKeysMax = 2000;
  MutexLock lock(mutex_);
  Advance();
  ++current_.noted;
  if (current_.keys.size() < kKeysMax) {
    current_.keys.emplace_back(key);
    return;
  }
  // After n requests, each of them is in the sample with the same probability, kKeysMax / n
  // (Vitter's algorithm R).
  const uint64_t place = random_.Uniform(current_.noted);
  if (place < kKeysMax) current_.keys[place] = key;
}

std::optional<uint64_t> RequestSample::RateOf(const metapb::Region& region, Duration led_since) {
  MutexLock lock(mutex_);
  Advance();
  if (led_since > start_ - kWindow) return std::nullopt;
  return RateFor(KeysOf(region, last_.keys), last_.noted, last_.keys);
}

std::optional<std::string> RequestSample::FindSplitKey(const metapb::Region& region,
                                                       uint64_t rate_max) {
  constexpr size_t kPercentMin = 25;
  MutexLock lock(mutex_);
  Advance();
  const SortedKeys keys = KeysOf(region, last_.keys);
  const SortedKeys earlier_keys = KeysOf(region, earlier_.keys);
  if (RateFor(keys, last_.noted, last_.keys) <= rate_max ||
      RateFor(earlier_keys, earlier_.noted, earlier_.keys) <= rate_max) {
    return std::nullopt;
  }
  // Many requests may be for the middle key itself. So the next key may be the better one.
  const std::string& middle = keys[keys.size() / 2];
  const auto next = std::upper_bound(keys.begin(), keys.end(), middle);
  const std::string& after = next == keys.end() ? middle : *next;
  const auto smaller_part = [&](const std::string& key) {
    return std::min(SmallerPart(keys, key), SmallerPart(earlier_keys, key));
  };
  const std::string& best = smaller_part(after) > smaller_part(middle) ? after : middle;
  if (smaller_part(best) < kPercentMin) return std::nullopt;
  return best;
}

RequestSample::HotKey RequestSample::FindHotKey() {
  constexpr size_t kSamplesMin = 5;
  MutexLock lock(mutex_);
  Advance();
  const SortedKeys all = last_.keys;
  SortedKeys most;
  // Scans from the beginning have the empty key.
  for (auto run = std::upper_bound(all.begin(), all.end(), ""); run != all.end();) {
    const SortedKeys same(
        run, std::find_if(run, all.end(), [run](const std::string& key) { return key != *run; }));
    if (same.size() > most.size()) most = same;
    run += static_cast<std::ptrdiff_t>(same.size());
  }
  if (most.size() < kSamplesMin) most = {};
  return {.key = most.empty() ? "" : most.front(),
          .rate = RateFor(most, last_.noted, all),
          .rate_of_all = RateFor(all, last_.noted, all)};
}

void RequestSample::Advance() {
  const int64_t ended = (clock_.Now() - start_) / kWindow;
  start_ += ended * kWindow;
  for (int64_t i = 0; i < std::min<int64_t>(ended, 3); ++i) {
    std::sort(current_.keys.begin(), current_.keys.end());
    earlier_ = std::exchange(last_, std::exchange(current_, {}));
  }
}

}  // namespace tinykv::raftstore
