#include "stage4-txn/coprocessor/histogram.h"

#include <algorithm>
#include <utility>

namespace tinykv::sql {

void HistogramBuilder::Add(const std::string& value) {
  auto& buckets = *histogram_.mutable_buckets();
  ++count_;
  if (!buckets.empty() && buckets.rbegin()->upper_bound() == value) {
    tipb::Bucket& last = *buckets.rbegin();
    last.set_count(count_);
    last.set_repeats(last.repeats() + 1);
    return;
  }
  histogram_.set_ndv(histogram_.ndv() + 1);
  if (!HasRoom() && buckets.size() >= buckets_max_) MergeBuckets();
  if (!HasRoom()) buckets.Add()->set_lower_bound(value);
  tipb::Bucket& last = *buckets.rbegin();
  last.set_upper_bound(value);
  last.set_count(count_);
  last.set_repeats(1);
}

bool HistogramBuilder::HasRoom() const {
  const auto& buckets = histogram_.buckets();
  if (buckets.empty()) return false;
  const int64_t before = buckets.size() > 1 ? buckets[buckets.size() - 2].count() : 0;
  return count_ - before <= values_per_bucket_;
}

void HistogramBuilder::MergeBuckets() {
  auto& buckets = *histogram_.mutable_buckets();
  int merged = 0;
  for (int i = 0; i < buckets.size(); i += 2, ++merged) {
    tipb::Bucket bucket = buckets[std::min(i + 1, buckets.size() - 1)];
    bucket.set_lower_bound(buckets[i].lower_bound());
    buckets[merged] = std::move(bucket);
  }
  buckets.DeleteSubrange(merged, buckets.size() - merged);
  values_per_bucket_ *= 2;
}

}  // namespace tinykv::sql
