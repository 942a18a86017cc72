#include <utility>
#include <vector>

#include "common/base/status.h"
#include "stage4-txn/coprocessor/job.h"
#include "stage4-txn/coprocessor/pipeline.h"
#include "stage4-txn/coprocessor/row_source.h"

namespace tinykv::sql {
namespace {

absl::StatusOr<RowSource::Options> ScanOptions(const tipb::Executor& scan) {
  RowSource::Options options;
  if (scan.tp() == tipb::TypeTableScan) {
    TKV_ASSIGN_OR_RETURN(options.columns, ParseColumns(scan.tbl_scan().columns()));
    options.is_descending = scan.tbl_scan().desc();
    options.has_points = true;
    return options;
  }
  if (scan.tp() != tipb::TypeIndexScan) return InvalidArgument("a plan must begin with a scan");
  TKV_ASSIGN_OR_RETURN(options.columns, ParseColumns(scan.idx_scan().columns()));
  options.is_index = true;
  options.is_descending = scan.idx_scan().desc();
  options.has_points = scan.idx_scan().unique();
  return options;
}

// Query passes the rows of a scan through a pipeline.
class Query final : public Job {
 public:
  Query(RowSource source, std::unique_ptr<Pipeline> pipeline)
      : source_(std::move(source)), pipeline_(std::move(pipeline)) {}

  absl::StatusOr<bool> Step() override {
    if (!pipeline_->is_done()) {
      TKV_ASSIGN_OR_RETURN(const Batch batch, source_.Next());
      if (batch.rows > 0) {
        TKV_RETURN_IF_ERROR(pipeline_->Add(batch));
        return true;
      }
    }
    TKV_ASSIGN_OR_RETURN(result_, pipeline_->Finish());
    return false;
  }
  std::string Take() override { return result_.SerializeAsString(); }
  std::optional<kvrpcpb::LockInfo> lock() const override { return source_.lock(); }

 private:
  RowSource source_;
  const std::unique_ptr<Pipeline> pipeline_;
  tipb::SelectResponse result_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> MakeQuery(StorageReader& reader,
                                               const coprocessor::Request& request) {
  tipb::DAGRequest plan;
  if (!plan.ParseFromString(request.data())) return InvalidArgument("the plan is malformed");
  if (plan.executors().empty()) return InvalidArgument("a plan must begin with a scan");
  if (plan.encode_type() != tipb::TypeDefault || plan.is_rpn_expr()) {
    return InvalidArgument("the coprocessor supports only results in the default encoding");
  }
  TKV_ASSIGN_OR_RETURN(RowSource::Options options, ScanOptions(plan.executors(0)));
  options.timestamp = request.start_ts();
  if (plan.executors_size() == 2 && plan.executors(1).limit().limit() > 0) {
    options.rows_first = plan.executors(1).limit().limit();
  }
  std::vector<ColumnType> columns;
  for (const ColumnInfo& column : options.columns) columns.push_back(column.type);
  TKV_ASSIGN_OR_RETURN(auto pipeline, Pipeline::Make(std::move(plan), std::move(columns)));
  return std::make_unique<Query>(RowSource(reader, request.ranges(), std::move(options)),
                                 std::move(pipeline));
}

}  // namespace tinykv::sql
