// RequestSample measures the requests to each region of a store, the work that they cause, and
// which key divides this work.
//
// It counts the requests of a whole store in slices of 2 s, and keeps a random sample of each
// slice. The last five slices are the last window. A region gets the same part of the requests as
// of the sample. So the measurement costs the same for any number of regions, and is right
// immediately after a split.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/env/clock.h"
#include "proto/metapb.pb.h"
#include "proto/schedulerpb.pb.h"
#include "stage3-multiraft/raftstore/divide_work.h"

namespace tinykv::raftstore {

class RequestSample {
 public:
  static constexpr Duration kWindow = std::chrono::seconds(10);
  static constexpr uint64_t kRequestsPerNote = 16;

  // `clock` must outlive the sample. `seed` determines which keys are kept.
  RequestSample(const Clock& clock, uint64_t seed) : clock_(clock), random_(seed) {}

  // Returns whether the caller should pass its request to Note(). This is one of kRequestsPerNote
  // requests, or more if there are few. Call this for each request. It is fast and takes no lock.
  bool PicksNext() {
    // Pick one of the next requests at random, because clients may repeat a pattern.
    constexpr uint64_t kMultiplier = 0x9e3779b97f4a7c15;
    const uint64_t per_note = per_note_.load(std::memory_order_relaxed);
    const uint64_t number = requests_.fetch_add(1, std::memory_order_relaxed);
    const uint64_t hash = number / per_note * kMultiplier;
    const uint64_t place = ((hash ^ (hash >> 32)) * kMultiplier) >> 32;
    return number % per_note == place % per_note;
  }
  void Note(SampledRequest request);
  // Notes a small read.
  void Note(std::string_view key) { Note({std::string(key), std::string(key)}); }

  // Returns the number of requests per second to a region in the last window. Returns nothing if
  // the store has led the region only since a later time, `led_since`.
  std::optional<uint64_t> RateOf(const metapb::Region& region, Duration led_since);

  // Returns the work for a region in the last window. Returns nothing if another store may have
  // done a part of it.
  std::optional<schedulerpb::RegionWork> WorkOf(const metapb::Region& region, Duration led_since);

  // Returns a key that divides the work for a region in two similar parts (DivideWork()). Returns
  // nothing if there is no such key, for example because all requests are for one key, or if the
  // region did not get more than `rate_max` requests per second.
  //
  // All of this must be true in both of the last two windows. So if a client writes ascending keys,
  // the region is not split, because the requests would soon go to only one of the parts.
  std::optional<std::string> FindSplitKey(const metapb::Region& region, uint64_t rate_max);

  struct HotKey {
    std::string key = {};  // empty if no key was sampled often enough
    uint64_t rate = 0;
    uint64_t rate_of_all = 0;
  };
  // Returns the key with the most requests in the last window.
  HotKey FindHotKey();

 private:
  struct Slice {
    uint64_t noted = 0;                         // the number of calls of Note()
    uint64_t count = 0;                         // the number of requests that these calls stand for
    std::vector<SampledRequest> requests = {};  // a random part; sorted when the slice ends
  };
  static constexpr size_t kSlices = 5;  // in a window
  static constexpr Duration kSlice = kWindow / int{kSlices};

  // Begins a new slice if the current one is over.
  void Advance() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the requests to a region in the slices from `first` to the one before `end`.
  WeightedRequests Collect(const metapb::Region& region, size_t first, size_t end) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  std::atomic<uint64_t> requests_ = 0;
  std::atomic<uint64_t> per_note_ = kRequestsPerNote;

  Mutex mutex_;
  Random random_ ABSL_GUARDED_BY(mutex_);
  Duration start_ ABSL_GUARDED_BY(mutex_) = clock_.Now();  // of the current slice
  uint64_t requests_at_start_ ABSL_GUARDED_BY(mutex_) = 0;
  Slice current_ ABSL_GUARDED_BY(mutex_);
  // These are the slices of the last two windows, with the newest first.
  std::deque<Slice> slices_ ABSL_GUARDED_BY(mutex_) = std::deque<Slice>(2 * kSlices);
};

}  // namespace tinykv::raftstore
