// Pipeline runs the steps of a plan that follow its scan: a filter, and then an aggregation, a
// top-N or a limit. It gets the rows in batches, and knows nothing about the storage.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/producer.h"
#include "stage4-txn/coprocessor/result.h"

namespace tinykv::sql {

class Pipeline {
 public:
  // `columns` are the types of the scan's columns. Errors: kInvalidArgument, naming what the
  // coprocessor does not support.
  static absl::StatusOr<std::unique_ptr<Pipeline>> Make(
      tipb::DAGRequest plan, std::vector<ColumnType> columns,
      size_t result_bytes_max = ResultWriter::kBytesMax);

  // Returns whether more rows would change nothing.
  bool is_done() const { return producer_->is_done(); }

  // Processes the next rows of the scan. Errors: those of Filter() and Producer::Add().
  absl::Status Add(const Batch& batch);

  // Returns the result with its warnings. Errors: those of Producer::Finish().
  absl::StatusOr<tipb::SelectResponse> Finish();

 private:
  Pipeline(tipb::DAGRequest plan, std::vector<ColumnType> columns, size_t result_bytes_max);

  absl::Status ParsePlan();
  absl::Status ParseStep(const tipb::Executor& step);
  absl::Status ParseTopN(const tipb::TopN& step);
  absl::Status ParseAggregation(const tipb::Aggregation& step);

  const tipb::DAGRequest plan_;
  const std::vector<ColumnType> columns_;
  ResultWriter result_;
  std::vector<Expression> conditions_;
  std::unique_ptr<Producer> producer_;
  size_t width_;  // the number of values in the producer's rows
  Evaluation evaluation_;
};

}  // namespace tinykv::sql
