#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/cluster/test_seeds.h"
#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

// Returns what is wrong with the histogram of some sorted values, or nothing.
std::string FaultOf(const tipb::Histogram& histogram, const std::vector<std::string>& values,
                    int buckets_max) {
  std::map<std::string, int64_t> counts;
  for (const std::string& value : values) ++counts[value];
  if (histogram.ndv() != std::ssize(counts)) return "ndv";
  if (histogram.buckets_size() > buckets_max) return "number of buckets";
  // `done` is the number of values in earlier buckets.
  int64_t done = 0;
  for (const tipb::Bucket& bucket : histogram.buckets()) {
    if (done >= std::ssize(values)) return "too many buckets";
    if (bucket.lower_bound() != values[static_cast<size_t>(done)]) return "lower bound";
    const int64_t last = bucket.count() - 1;
    if (last < done || last >= std::ssize(values)) return "count";
    if (bucket.upper_bound() != values[static_cast<size_t>(last)]) return "upper bound";
    if (bucket.repeats() != counts[bucket.upper_bound()]) return "repeats";
    done = bucket.count();
  }
  return done == std::ssize(values) ? "" : "values are missing";
}

coprocessor::Request AnalyzeRequest(const tipb::AnalyzeReq& analyze, std::string prefix) {
  coprocessor::Request request = RequestOf({}, {{.start = prefix, .end = SuccessorOf(prefix)}});
  request.set_tp(104);
  request.set_start_ts(~uint64_t{0});
  request.set_data(analyze.SerializeAsString());
  return request;
}

// TableStore has a random table whose newest version is the one at kQueryTime.
struct TableStore {
  explicit TableStore(uint64_t seed) : random(seed), table(RandomTable(random)) {
    for (const auto& [key, entry] : EntriesOf(table, nullptr)) store.Put(key, entry.bytes);
    for (const SqlIndex& index : table.indexes) {
      for (const auto& [key, entry] : EntriesOf(table, &index)) store.Put(key, entry.bytes);
    }
  }

  Random random;
  SqlTable table;
  SqlStore store;
};

TEST(Analyze, ReturnsTheHistogramOfAnIndex) {
  for (uint64_t seed = 1; seed <= TestSeeds(20); ++seed) {
    TableStore tables(seed);
    const SqlIndex& index = tables.table.indexes[0];
    const int columns = static_cast<int>(tables.random.Between(1, index.columns.size()));
    const int buckets = static_cast<int>(tables.random.Between(2, 20));
    tipb::AnalyzeReq analyze;
    analyze.set_tp(tipb::TypeIndex);
    analyze.mutable_idx_req()->set_num_columns(columns);
    analyze.mutable_idx_req()->set_bucket_size(buckets);
    std::vector<std::string> values;
    for (const SqlRow& row : tables.table.rows) {
      std::string& value = values.emplace_back();
      for (int i = 0; i < columns; ++i) {
        value += KeyForm(row.values[index.columns[static_cast<size_t>(i)]]);
      }
    }
    std::sort(values.begin(), values.end());
    const auto response =
        tables.store.Ask(AnalyzeRequest(analyze, IndexPrefix(tables.table.id, index.id)));
    ASSERT_TRUE(response.ok()) << response.status();
    tipb::AnalyzeIndexResp result;
    ASSERT_TRUE(result.ParseFromString(response->data()));
    ASSERT_TRUE(result.has_hist());
    EXPECT_EQ(FaultOf(result.hist(), values, buckets), "")
        << "seed " << seed << ": " << result.hist().ShortDebugString();
  }
}

// Checks the statistics of one column, whose values in the order of the rows are `values` and
// some NULLs.
void CheckCollector(const tipb::SampleCollector& collector, size_t nulls,
                    const std::vector<std::string>& values, int samples) {
  EXPECT_TRUE(collector.has_fm_sketch());
  EXPECT_EQ(collector.null_count(), static_cast<int64_t>(nulls));
  EXPECT_EQ(collector.count(), std::ssize(values));
  int64_t bytes = 0;
  for (const std::string& value : values) bytes += std::ssize(value) - 1;
  EXPECT_EQ(collector.total_size(), bytes) << "the first byte of each value does not count";
  EXPECT_EQ(collector.samples_size(), std::min<int64_t>(samples, std::ssize(values)));
  // TinySQL computes from the order of the samples how the column and the handle are correlated.
  auto next = values.begin();
  for (const std::string& sample : collector.samples()) {
    next = std::find(next, values.end(), sample);
    ASSERT_NE(next, values.end()) << "the samples do not have the order of the rows";
    ++next;
  }
}

TEST(Analyze, ReturnsSamplesOfColumnsAndTheHistogramOfTheHandle) {
  for (uint64_t seed = 1; seed <= TestSeeds(20); ++seed) {
    SCOPED_TRACE(Concat("seed ", seed));
    TableStore tables(seed);
    const SqlTable& table = tables.table;
    const size_t first = tables.random.OneIn(3) ? 1 : 0;  // whether the handle is left out
    const int samples = static_cast<int>(tables.random.Between(1, 50));
    tipb::AnalyzeReq analyze;
    analyze.set_tp(tipb::TypeColumn);
    analyze.mutable_col_req()->set_bucket_size(8);
    analyze.mutable_col_req()->set_sample_size(samples);
    analyze.mutable_col_req()->mutable_columns_info()->Assign(
        table.columns.begin() + static_cast<ptrdiff_t>(first), table.columns.end());
    const auto response =
        tables.store.Ask(AnalyzeRequest(analyze, RowKey(table.id, 0).substr(0, 11)));
    ASSERT_TRUE(response.ok()) << response.status();
    tipb::AnalyzeColumnsResp result;
    ASSERT_TRUE(result.ParseFromString(response->data()));
    const auto rows = EntriesOf(table, nullptr);
    ASSERT_EQ(result.collectors_size(), std::ssize(table.columns) - 1);
    ASSERT_EQ(result.has_pk_hist(), first == 0);
    for (size_t column = first; column < table.columns.size(); ++column) {
      std::vector<std::string> values;
      for (const auto& [key, entry] : rows) {
        const SqlValue& value = entry.row->values[column];
        if (!IsNull(value)) values.push_back(ResultForm(value));
      }
      if (column == 0) {
        EXPECT_EQ(FaultOf(result.pk_hist(), values, 8), "");
      } else {
        CheckCollector(result.collectors(static_cast<int>(column) - 1), rows.size() - values.size(),
                       values, samples);
      }
    }
  }
}

}  // namespace
}  // namespace tinykv::grading
