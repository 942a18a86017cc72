// ResultWriter collects the rows of a result, and encodes them for the SQL layer.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/rows/column.h"

namespace tinykv::sql {

class ResultWriter {
 public:
  using Offsets = google::protobuf::RepeatedField<uint32_t>;

  // The protocol has no pages, so one response contains the whole result of a region.
  static constexpr size_t kBytesMax = 512 << 20;

  // The result has the values at these positions of each row. `offsets` must outlive the writer.
  explicit ResultWriter(const Offsets& offsets, size_t bytes_max = kBytesMax)
      : offsets_(offsets), bytes_max_(bytes_max) {}

  // Adds some rows of a batch, or a single row. REQUIRES: each row has a value at every offset.
  // Errors: kResourceExhausted if the result has more than `bytes_max`.
  absl::Status Add(const Batch& batch, const Rows& rows);
  absl::Status Add(const std::vector<Value>& row);

  tipb::SelectResponse Take() && { return std::move(response_); }

 private:
  // Returns the bytes to which the next row is appended.
  std::string& NextRow();

  const Offsets& offsets_;
  const size_t bytes_max_;
  tipb::SelectResponse response_;
  size_t full_chunks_bytes_ = 0;  // the size of all chunks except the last one
};

}  // namespace tinykv::sql
