#include "stage3-multiraft/raftstore/divide_work.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

namespace tinykv::raftstore {
namespace {

constexpr double kBusierPartMax = 0.75;
constexpr double kCrossingPartMax = 0.5;
// After the split, each side does this multiple of the work of a write that crosses the key.
constexpr double kCostOfCrossing = 1.5;
// A read that crosses the key becomes two requests, and either side may have most of its keys.
constexpr double kCostOfCrossingRead = 0.7;
// One side may get this many percent more work if 1 % less of it then crosses the key.
constexpr double kDislikeOfCrossing = 10;
constexpr double kDislikeOfCrossingRead = 1;

// WorkByKey returns the work of all reads or all writes whose first or last key is below a key.
class WorkByKey {
 public:
  WorkByKey(const WeightedRequests& requests, bool of_writes, std::string SampledRequest::*key) {
    for (const WeightedRequest& one : requests) {
      if (one.request->is_write == of_writes) sums_.emplace_back(one.request->*key, one.work());
    }
    std::sort(sums_.begin(), sums_.end());
    for (auto& entry : sums_) entry.second = all_ += entry.second;
  }

  double Below(std::string_view key) const {
    const auto end = std::lower_bound(sums_.begin(), sums_.end(), std::pair(key, 0.0));
    return end == sums_.begin() ? 0 : std::prev(end)->second;
  }
  double all() const { return all_; }

 private:
  std::vector<std::pair<std::string_view, double>> sums_;
  double all_ = 0;
};

// Division rates the keys for the requests of one period.
class Division {
 public:
  explicit Division(const WeightedRequests& requests)
      : begun_reads_(requests, /*of_writes=*/false, &SampledRequest::first_key),
        ended_reads_(requests, /*of_writes=*/false, &SampledRequest::last_key),
        begun_writes_(requests, /*of_writes=*/true, &SampledRequest::first_key),
        ended_writes_(requests, /*of_writes=*/true, &SampledRequest::last_key) {}

  // Returns a lower number for a better key, and infinity for a useless one.
  double Rate(std::string_view key) const {
    const double all = begun_reads_.all() + begun_writes_.all();
    const double left_reads = ended_reads_.Below(key) / all;
    const double left_writes = ended_writes_.Below(key) / all;
    const double crossing_reads = begun_reads_.Below(key) / all - left_reads;
    const double crossing_writes = begun_writes_.Below(key) / all - left_writes;
    const double left = left_reads + left_writes;
    const double right = 1 - left - crossing_reads - crossing_writes;
    const double busier = std::max(left, right) + kCostOfCrossingRead * crossing_reads +
                          kCostOfCrossing * crossing_writes;
    if (busier > kBusierPartMax || crossing_reads + crossing_writes > kCrossingPartMax)
      return std::numeric_limits<double>::infinity();
    return busier + kDislikeOfCrossing * crossing_writes + kDislikeOfCrossingRead * crossing_reads;
  }

 private:
  const WorkByKey begun_reads_;
  const WorkByKey ended_reads_;
  const WorkByKey begun_writes_;
  const WorkByKey ended_writes_;
};

}  // namespace

std::optional<std::string> DivideWork(const WeightedRequests& earlier,
                                      const WeightedRequests& later) {
  // Keys that change together begin where a write begins. A read may begin between them, even if
  // no write of the sample shows this.
  constexpr double kDislikeOfReads = 0.1;
  constexpr size_t kSampleMin = 8;
  if (std::min(earlier.size(), later.size()) < kSampleMin) return std::nullopt;
  const Division first(earlier);
  const Division second(later);
  std::optional<std::string> best;
  double best_rating = std::numeric_limits<double>::infinity();
  for (const WeightedRequest& one : later) {
    const std::string& key = one.request->first_key;
    double rating = second.Rate(key) + (one.request->is_write ? 0 : kDislikeOfReads);
    if (rating < best_rating) rating += first.Rate(key);
    if (rating >= best_rating) continue;
    best = key;
    best_rating = rating;
  }
  return best;
}

}  // namespace tinykv::raftstore
