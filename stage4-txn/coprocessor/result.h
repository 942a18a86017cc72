// ResultWriter collects the rows of a result, and encodes them for the SQL layer.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/column.h"

namespace tinykv::sql {

class ResultWriter {
 public:
  using Offsets = google::protobuf::RepeatedField<uint32_t>;

  // The result has the values at these positions of each row. `offsets` must outlive the writer.
  explicit ResultWriter(const Offsets& offsets) : offsets_(offsets) {}

  // Adds some rows of a batch, or a single row. REQUIRES: it has all offsets.
  void Add(const Batch& batch, const Rows& rows);
  void Add(const std::vector<Value>& row);

  tipb::SelectResponse Take() && { return std::move(response_); }

 private:
  // Returns the bytes to which the next row is appended.
  std::string& NextRow();

  const Offsets& offsets_;
  tipb::SelectResponse response_;
  size_t rows_in_chunk_ = 0;
};

}  // namespace tinykv::sql
