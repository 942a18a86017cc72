#include "benchmarks/bars.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

namespace tinykv::bench {
namespace {

Row RowOf(const std::string& workload, const std::string& subject, double p50_ms) {
  Row row;
  row.workload = workload;
  row.subject = subject;
  row.p50_ms = p50_ms;
  return row;
}

std::vector<Row> Rows(double put_ratio, double get_ratio, double our_latency_ms) {
  std::vector<Row> rows;
  for (const char* workload : {"put-1", "put-256", "get-1", "get-256"}) {
    rows.push_back(RowOf(workload, "echo", 0.1));
    rows.push_back(RowOf(workload, "etcd", 1));
    rows.push_back(RowOf(workload, "tinykv", our_latency_ms));
    rows.back().ratio = std::string(workload).starts_with("put") ? put_ratio : get_ratio;
  }
  return rows;
}

TEST(Bars, AreMetAtExactlyTheirValue) {
  EXPECT_EQ(ToBars(Rows(2.0, 3.0, 1)),
            "put-256  2.00 times etcd's rate; bar 2.0: met; aim 2.5: MISSED\n"
            "get-256  3.00 times etcd's rate; bar 3.0: met\n"
            "put-1    median latency 1.000 ms, etcd's 1.000 ms; must not be longer: met\n"
            "get-1    median latency 1.000 ms, etcd's 1.000 ms; must not be longer: met\n");
}

TEST(Bars, AreMissedBelow) {
  EXPECT_EQ(ToBars(Rows(1.99, 2.98, 1.002)),
            "put-256  1.99 times etcd's rate; bar 2.0: MISSED; aim 2.5: MISSED\n"
            "get-256  2.98 times etcd's rate; bar 3.0: MISSED\n"
            "put-1    median latency 1.002 ms, etcd's 1.000 ms; must not be longer: MISSED\n"
            "get-1    median latency 1.002 ms, etcd's 1.000 ms; must not be longer: MISSED\n");
}

TEST(Bars, CompareStage3WithStage2) {
  std::vector<Row> rows = {RowOf("put-256", "stage3", 1), RowOf("get-256", "stage3", 1)};
  rows[0].ratio = 0.95;
  rows[1].ratio = 0.94;
  EXPECT_EQ(ToBars(rows),
            "put-256  stage 3 has 0.95 times the rate of stage 2; bar 0.95: met\n"
            "get-256  stage 3 has 0.94 times the rate of stage 2; bar 0.95: MISSED\n");
}

TEST(Bars, NeedBothToBeMeasured) {
  EXPECT_EQ(ToBars({}), "");
  EXPECT_EQ(ToBars({RowOf("put-256", "tinykv", 1), RowOf("put-1", "tinykv", 1)}), "");
}

std::vector<Row> RegionRows(double ratio, double slowest_ms, double seconds, double p99_ms) {
  std::vector<Row> rows = {RowOf("put", "1-region", 1), RowOf("put", "64-regions", 1)};
  rows.back().ratio = ratio;
  for (const char* workload : {"split", "transfer", "move"}) {
    rows.push_back(RowOf(workload, "quiet", 1));
    rows.back().p99_ms = 4;
    rows.push_back(RowOf(workload, workload, 1));
    rows.back().p99_ms = p99_ms;
    rows.back().more = {{"slowest_ms", 7},
                        {"slowest_ms_max", slowest_ms},
                        {"change_seconds", 1.5},
                        {"change_seconds_max", seconds}};
  }
  return rows;
}

TEST(RegionBars, AreMetAtExactlyTheirValue) {
  EXPECT_EQ(
      ToRegionBars(RegionRows(0.9, 50, 5, 8)),
      "put      0.90 times the rate of one region; bar 0.9: met\n"
      "split    slowest put 7 ms, in the worst round 50 ms; must be at most 200 ms: met\n"
      "transfer slowest put 7 ms, in the worst round 50 ms; must be at most 50 ms: met\n"
      "move     1.5 s, in the worst round 5.0 s; must be at most 5 s: met\n"
      "move     p99 latency of other puts 8.0 ms, otherwise 4.0 ms; must be at most twice as long: "
      "met\n"
      "all      0 calls failed; none may fail: met\n");
}

TEST(RegionBars, AreMissedBeyond) {
  std::vector<Row> rows = RegionRows(0.89, 201, 5.1, 8.1);
  rows[2].errors = 3;
  const std::string lines = ToRegionBars(rows);
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), 6);
  EXPECT_EQ(lines.find(": met"), std::string::npos) << lines;
  EXPECT_NE(lines.find("3 calls failed"), std::string::npos) << lines;
}

// Returns rows for all targets of transactions, with these ratios.
std::vector<Row> TxnRows(double faster, double slower, double slowest_ms) {
  std::vector<Row> rows;
  const auto add = [&](const char* workload, const char* subject, double rate, double p50_ms) {
    rows.push_back(RowOf(workload, subject, p50_ms));
    rows.back().ops_per_second = rate;
    rows.back().ratio = rate / 100;
    rows.back().more = {{"slowest_ms", slowest_ms}, {"rows_per_cpu_second", rate * 1e4}};
  };
  for (const char* workload : {"txn-1", "txn-256", "get-256"}) {
    add(workload, "raw", 100, 1);
    add(workload, "tinykv", 100 * faster, slower);
  }
  add("scan", "tinykv", 100 * faster, 1);
  add("scan", "5-versions", 100 * faster * faster, 1);
  add("accounts", "1-client", 100, 1);
  add("accounts", "64-clients", 100 * faster, 1);
  for (const auto& [workload, slow, fast] :
       {std::tuple{"versions", "10000", "1"}, {"history", "at once", "compacted"}}) {
    add(workload, fast, 100, 1);
    add(workload, slow, 100 / slower, 1);
  }
  return rows;
}

TEST(TxnBars, AreMet) {
  EXPECT_EQ(
      ToTxnBars(TxnRows(1, 1, 1000)),
      "txn-1    1.00 times the median latency of a raw put; at most 2.5: met; with one phase "
      "1.4: met\n"
      "txn-256  1.00 times the rate of raw puts; at least 0.35: met; with one phase 0.8: met\n"
      "get-256  1.00 times the rate of raw gets; at least 0.7: met\n"
      "scan     1.00 million rows per second and core; at least 1: met\n"
      "scan     1.00 times as many with 5 versions per row; at least 0.5: met\n"
      "accounts 1.00 times the rate of one client; at least 0.5: met\n"
      "accounts 1.00 s for the slowest transaction; at most 1: met\n"
      "versions 1.00 times the time for a key with one version; at most 1.5: met\n"
      "history  1.00 times the time after a compaction; at most 1.2: met\n");
}

TEST(TxnBars, AreMissed) {
  const std::string lines = ToTxnBars(TxnRows(0.3, 2.6, 1001));
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), 9);
  EXPECT_EQ(lines.find(": met"), std::string::npos) << lines;
  EXPECT_NE(lines.find("0.30 times the rate of raw puts"), std::string::npos) << lines;
  EXPECT_EQ(ToTxnBars({}), "");
}

}  // namespace
}  // namespace tinykv::bench
