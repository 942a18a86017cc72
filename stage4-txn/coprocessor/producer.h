// Producer is the last step of a query. It turns the rows that have passed the filter into the
// result.
//
// Thread-safety: none.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "stage4-txn/coprocessor/expression.h"

namespace tinykv::sql {

class Producer {
 public:
  // A producer may keep about this many bytes, as BytesOf() counts them.
  static constexpr size_t kBytesMax = 64 << 20;

  virtual ~Producer() = default;

  // Processes some rows of a batch. The batch and its texts are destroyed after the call.
  // Evaluates each expression exactly once for all of `rows`, even if a value is not needed,
  // because errors and warnings are part of the result.
  // REQUIRES: `rows` is not empty.
  // Errors: those of Expression::Evaluate(); kResourceExhausted if the producer would have to keep
  // more than kBytesMax. No call follows an error.
  virtual absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) = 0;

  // Writes the rest of the result. It is called once, after the last batch. Errors: those of
  // ResultWriter.
  virtual absl::Status Finish() = 0;

  // Returns whether more rows would change nothing.
  virtual bool is_done() const { return false; }

  // Returns how many bytes the producer keeps. The store reserves that much memory for the query.
  virtual size_t bytes() const { return 0; }
};

}  // namespace tinykv::sql
