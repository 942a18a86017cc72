#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "stage4-txn/coprocessor/executors.h"
#include "stage4-txn/coprocessor/job.h"
#include "stage4-txn/coprocessor/row_source.h"

namespace tinykv::sql {
namespace {

// The SQL layer says with these flags in what statement the result is used.
constexpr uint64_t kInInsert = 8;
constexpr uint64_t kInDelete = 16;
constexpr uint64_t kDivisionByZeroAsWarning = 256;

// The SQL layer shows only a few warnings.
constexpr uint64_t kWarningsMax = 64;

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

// Query is a scan, followed by a few executors.
class Query final : public Job {
 public:
  Query(tipb::DAGRequest plan, RowSource source)
      : plan_(std::move(plan)), source_(std::move(source)), result_(plan_.output_offsets()) {}

  // Adds the executors after the scan, whose columns have the types `columns`.
  absl::Status AddExecutors(const std::vector<ColumnType>& columns);

  absl::StatusOr<bool> Step() override;
  std::string Take() override;
  std::optional<kvrpcpb::LockInfo> lock() const override { return source_.lock(); }

 private:
  // Returns the last executor, or null if `executor` is a filter.
  absl::StatusOr<std::unique_ptr<Producer>> Add(const tipb::Executor& executor,
                                                const std::vector<ColumnType>& columns);

  const tipb::DAGRequest plan_;
  RowSource source_;
  std::vector<Expression> conditions_;
  std::unique_ptr<Producer> producer_;
  ResultWriter result_;
  Evaluation evaluation_;
};

absl::Status Query::AddExecutors(const std::vector<ColumnType>& columns) {
  for (int i = 1; i < plan_.executors_size(); ++i) {
    if (producer_ != nullptr) {
      return InvalidArgument("the coprocessor supports only filters before the last executor");
    }
    TKV_ASSIGN_OR_RETURN(producer_, Add(plan_.executors(i), columns));
  }
  if (producer_ == nullptr) {
    producer_ = MakeLimit(std::numeric_limits<uint64_t>::max(), columns.size(), result_);
  }
  const auto& offsets = plan_.output_offsets();
  if (std::any_of(offsets.begin(), offsets.end(),
                  [this](uint32_t offset) { return offset >= producer_->width(); })) {
    return InvalidArgument("the result must contain a column that does not exist");
  }
  const uint64_t flags = plan_.flags();
  evaluation_.division_by_zero_is_error =
      (flags & (kInInsert | kInDelete)) != 0 && (flags & kDivisionByZeroAsWarning) == 0;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Producer>> Query::Add(const tipb::Executor& executor,
                                                     const std::vector<ColumnType>& columns) {
  switch (executor.tp()) {
    case tipb::TypeSelection:
      for (const tipb::Expr& condition : executor.selection().conditions()) {
        TKV_ASSIGN_OR_RETURN(conditions_.emplace_back(), Expression::Parse(condition, columns));
      }
      return nullptr;
    case tipb::TypeLimit:
      return MakeLimit(executor.limit().limit(), columns.size(), result_);
    case tipb::TypeTopN:
      return MakeTopN(executor.topn(), columns, result_);
    case tipb::TypeAggregation:
      return MakeAggregation(executor.aggregation(), columns, result_);
    default:
      return InvalidArgument("the coprocessor does not support executors of type ",
                             static_cast<int>(executor.tp()));
  }
}

absl::StatusOr<bool> Query::Step() {
  if (!producer_->is_done()) {
    TKV_ASSIGN_OR_RETURN(const Batch batch, source_.Next());
    if (batch.rows > 0) {
      Rows rows(batch.rows);
      std::iota(rows.begin(), rows.end(), 0);
      TKV_RETURN_IF_ERROR(Filter(conditions_, batch, evaluation_, rows));
      if (!rows.empty()) TKV_RETURN_IF_ERROR(producer_->Add(batch, rows, evaluation_));
      return true;
    }
  }
  TKV_RETURN_IF_ERROR(producer_->Finish());
  return false;
}

std::string Query::Take() {
  tipb::SelectResponse response = std::move(result_).Take();
  const uint64_t warnings = evaluation_.divisions_by_zero;
  response.set_warning_count(static_cast<int64_t>(warnings));
  for (uint64_t i = 0; i < std::min(warnings, kWarningsMax); ++i) {
    tipb::Error& warning = *response.add_warnings();
    warning.set_code(kDivisionByZeroCode);
    warning.set_msg("Division by 0");
  }
  return response.SerializeAsString();
}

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
  auto query = std::make_unique<Query>(std::move(plan),
                                       RowSource(reader, request.ranges(), std::move(options)));
  TKV_RETURN_IF_ERROR(query->AddExecutors(columns));
  return query;
}

}  // namespace tinykv::sql
