#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/histogram.h"
#include "stage4-txn/coprocessor/job.h"
#include "stage4-txn/coprocessor/row_source.h"
#include "stage4-txn/coprocessor/rows/datum.h"

namespace tinykv::sql {
namespace {

// The request may ask for less.
constexpr int64_t kBucketsMax = 10'000;
constexpr int64_t kSamplesMax = 100'000;

int64_t BucketsOf(int64_t wanted) { return std::clamp<int64_t>(wanted, 2, kBucketsMax); }

// IndexAnalysis computes the histogram of the values in an index.
class IndexAnalysis final : public Job {
 public:
  IndexAnalysis(StorageReader& reader, const coprocessor::Request& request,
                const tipb::AnalyzeIndexReq& options)
      : reader_(reader),
        request_(request),
        values_(options.num_columns()),
        histogram_(BucketsOf(options.bucket_size())) {}

  absl::StatusOr<bool> Step() override {
    if (!scanner_) {
      if (next_range_ == request_.ranges_size()) return false;
      const coprocessor::KeyRange& range = request_.ranges(next_range_++);
      scanner_.emplace(reader_, txn::KeyRange{.start = range.start(), .end = range.end()},
                       request_.start_ts());
    }
    for (size_t i = 0; i < Batch::kRowsMax; ++i) {
      TKV_ASSIGN_OR_RETURN(const std::optional<txn::Pair> entry, scanner_->Next());
      if (!entry) {
        scanner_.reset();
        break;
      }
      TKV_ASSIGN_OR_RETURN(const std::string_view values, IndexValues(entry->key, values_));
      histogram_.Add(std::string(values));
    }
    return true;
  }

  std::string Take() override {
    tipb::AnalyzeIndexResp response;
    *response.mutable_hist() = histogram_.histogram();
    return response.SerializeAsString();
  }

 private:
  StorageReader& reader_;
  const coprocessor::Request& request_;
  const int values_;  // the number of columns that count
  HistogramBuilder histogram_;
  int next_range_ = 0;
  std::optional<txn::MvccScanner> scanner_;
};

// ColumnAnalysis takes samples of the columns of a table. If the first one is the handle, it
// computes its histogram, because the rows have the order of the handles.
class ColumnAnalysis final : public Job {
 public:
  ColumnAnalysis(RowSource source, const tipb::AnalyzeColumnsReq& options)
      : source_(std::move(source)),
        samples_max_(std::clamp<int64_t>(options.sample_size(), 0, kSamplesMax)),
        has_handle_(!options.columns_info().empty() && options.columns_info(0).pk_handle()),
        histogram_(BucketsOf(options.bucket_size())),
        collectors_(static_cast<size_t>(options.columns_info_size() - (has_handle_ ? 1 : 0))) {}

  absl::StatusOr<bool> Step() override {
    TKV_ASSIGN_OR_RETURN(const Batch batch, source_.Next());
    for (size_t row = 0; row < batch.rows; ++row) {
      for (size_t i = 0; i < batch.columns.size(); ++i) {
        std::string value;
        AppendDatum(batch.columns[i], row, value);
        if (i == 0 && has_handle_) {
          histogram_.Add(value);
        } else {
          Collect(batch.columns[i].is_null[row] != 0, value,
                  collectors_[i - (has_handle_ ? 1 : 0)]);
        }
      }
    }
    return batch.rows > 0;
  }

  std::string Take() override {
    tipb::AnalyzeColumnsResp response;
    if (has_handle_) *response.mutable_pk_hist() = histogram_.histogram();
    for (tipb::SampleCollector& collector : collectors_) {
      collector.mutable_fm_sketch();  // The SQL layer needs it, but it may be empty.
      *response.add_collectors() = std::move(collector);
    }
    return response.SerializeAsString();
  }

 private:
  void Collect(bool is_null, const std::string& value, tipb::SampleCollector& collector) {
    if (is_null) return collector.set_null_count(collector.null_count() + 1);
    collector.set_count(collector.count() + 1);
    // The first byte is the kind of the value.
    collector.set_total_size(collector.total_size() + static_cast<int64_t>(value.size()) - 1);
    if (collector.samples_size() == samples_max_) {
      // Each value stays with the same probability. The samples keep the order of the rows, from
      // which the SQL layer computes how the column and the handle are correlated.
      const uint64_t place = random_.Uniform(static_cast<uint64_t>(collector.count()));
      if (!std::cmp_less(place, samples_max_)) return;
      collector.mutable_samples()->DeleteSubrange(static_cast<int>(place), 1);
    }
    collector.add_samples(value);
  }

  RowSource source_;
  const int64_t samples_max_;
  const bool has_handle_;
  HistogramBuilder histogram_;
  std::vector<tipb::SampleCollector> collectors_;
  Random random_{0};  // The samples are the same each time.
};

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> MakeAnalysis(StorageReader& reader,
                                                  const coprocessor::Request& request) {
  tipb::AnalyzeReq analyze;
  if (!analyze.ParseFromString(request.data())) return InvalidArgument("the request is malformed");
  if (analyze.tp() == tipb::TypeIndex) {
    return std::make_unique<IndexAnalysis>(reader, request, analyze.idx_req());
  }
  if (analyze.tp() != tipb::TypeColumn) {
    return InvalidArgument("the coprocessor does not support statistics of type ",
                           static_cast<int>(analyze.tp()));
  }
  RowSource::Options options = {.timestamp = request.start_ts(), .ignores_locks = true};
  TKV_ASSIGN_OR_RETURN(options.columns, ParseColumns(analyze.col_req().columns_info()));
  return std::make_unique<ColumnAnalysis>(RowSource(reader, request.ranges(), std::move(options)),
                                          analyze.col_req());
}

}  // namespace tinykv::sql
