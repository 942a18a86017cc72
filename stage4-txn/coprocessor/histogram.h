// HistogramBuilder divides sorted values into at most `buckets_max` buckets of about the same size.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>

#include "proto/tipb.pb.h"

namespace tinykv::sql {

class HistogramBuilder {
 public:
  explicit HistogramBuilder(int64_t buckets_max) : buckets_max_(buckets_max) {}

  // REQUIRES: no earlier value comes after `value`.
  void Add(const std::string& value);

  const tipb::Histogram& histogram() const { return histogram_; }

 private:
  // Returns whether the last bucket can get another value.
  bool HasRoom() const;
  // Merges pairs of adjacent buckets.
  void MergeBuckets();

  const int64_t buckets_max_;
  int64_t values_per_bucket_ = 1;
  int64_t count_ = 0;
  tipb::Histogram histogram_;
};

}  // namespace tinykv::sql
