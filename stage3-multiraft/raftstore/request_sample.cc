#include "stage3-multiraft/raftstore/request_sample.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

namespace tinykv::raftstore {
namespace {

uint64_t RateIn(const WeightedRequests& requests) {
  double rate = 0;
  for (const WeightedRequest& one : requests) rate += one.rate;
  return static_cast<uint64_t>(std::llround(rate));
}

}  // namespace

void RequestSample::Note(SampledRequest request) {
  constexpr size_t kRequestsMax = 500;
  const uint64_t per_note = per_note_;  // Advance() may change it.
  MutexLock lock(mutex_);
  Advance();
  ++current_.noted;
  current_.count += per_note;
  if (current_.requests.size() < kRequestsMax) {
    current_.requests.push_back(std::move(request));
    return;
  }
  // After n requests, each of them is in the sample with the same probability, kRequestsMax / n
  // (Vitter's algorithm R).
  const uint64_t place = random_.Uniform(current_.noted);
  if (place < kRequestsMax) current_.requests[place] = std::move(request);
}

std::optional<uint64_t> RequestSample::RateOf(const metapb::Region& region, Duration led_since) {
  MutexLock lock(mutex_);
  Advance();
  if (led_since > start_ - kWindow) return std::nullopt;
  return RateIn(Collect(region, 0, kSlices));
}

std::optional<schedulerpb::RegionWork> RequestSample::WorkOf(const metapb::Region& region,
                                                             Duration led_since) {
  MutexLock lock(mutex_);
  Advance();
  // If this store has served the keys before it led the region, the region comes from a split.
  if (led_since > start_ - kWindow && Collect(region, kSlices - 1, kSlices + 1).empty())
    return std::nullopt;
  double reads = 0;
  double writes = 0;
  for (const WeightedRequest& one : Collect(region, 0, kSlices))
    (one.request->is_write ? writes : reads) += one.work();
  schedulerpb::RegionWork work;
  work.set_reads(static_cast<uint64_t>(reads));
  work.set_writes(static_cast<uint64_t>(writes));
  return work;
}

std::optional<std::string> RequestSample::FindSplitKey(const metapb::Region& region,
                                                       uint64_t rate_max) {
  MutexLock lock(mutex_);
  Advance();
  const WeightedRequests last = Collect(region, 0, kSlices);
  const WeightedRequests earlier = Collect(region, kSlices, 2 * kSlices);
  if (RateIn(last) <= rate_max || RateIn(earlier) <= rate_max) return std::nullopt;
  return DivideWork(earlier, last);
}

RequestSample::HotKey RequestSample::FindHotKey() {
  constexpr size_t kSamplesMin = 5;
  MutexLock lock(mutex_);
  Advance();
  const WeightedRequests all = Collect(/*region=*/{}, 0, kSlices);
  std::map<std::string_view, WeightedRequests> by_key;
  for (const WeightedRequest& one : all) by_key[one.request->first_key].push_back(one);
  by_key.erase("");  // Scans from the beginning have the empty key.
  HotKey hot = {.rate_of_all = RateIn(all)};
  for (const auto& [key, same] : by_key) {
    if (same.size() < kSamplesMin || RateIn(same) <= hot.rate) continue;
    hot.key = key;
    hot.rate = RateIn(same);
  }
  return hot;
}

void RequestSample::Advance() {
  const int64_t ended = (clock_.Now() - start_) / kSlice;
  if (ended == 0) return;
  start_ += ended * kSlice;
  // A few scans can keep a store busy, and a sixteenth of them would say little.
  constexpr uint64_t kNotesWanted = 150;
  const uint64_t before = std::exchange(requests_at_start_, requests_);
  if (requests_at_start_ > before) {
    per_note_ =
        std::clamp<uint64_t>((requests_at_start_ - before) / kNotesWanted, 1, kRequestsPerNote);
  }
  for (int64_t i = 0; i < std::min<int64_t>(ended, 2 * kSlices + 1); ++i) {
    std::ranges::stable_sort(current_.requests, {}, &SampledRequest::first_key);
    slices_.push_front(std::exchange(current_, {}));
    slices_.pop_back();
  }
}

WeightedRequests RequestSample::Collect(const metapb::Region& region, size_t first,
                                        size_t end) const {
  constexpr double kSeconds = std::chrono::duration<double>(kWindow).count();
  WeightedRequests found;
  for (size_t i = first; i < end; ++i) {
    const auto& [noted, count, requests] = slices_[i];
    auto next =
        std::ranges::lower_bound(requests, region.start_key(), {}, &SampledRequest::first_key);
    for (; next != requests.end(); ++next) {
      if (!region.end_key().empty() && next->first_key >= region.end_key()) break;
      found.push_back(
          {&*next, static_cast<double>(count) / static_cast<double>(requests.size()) / kSeconds});
    }
  }
  return found;
}

}  // namespace tinykv::raftstore
