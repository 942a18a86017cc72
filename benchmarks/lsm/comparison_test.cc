#include "benchmarks/lsm/comparison.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace tinykv::bench {
namespace {

constexpr size_t kTinyKv = 0;
constexpr size_t kRocksDb = 1;
constexpr size_t kLevelDb = 2;

Comparison NewComparison() {
  return Comparison({{"tinykv", "", "this tree"}, {"rocksdb", "", "10"}, {"leveldb", "", "1"}});
}

TEST(Comparison, TakesMediansOverRoundsAndRatiosWithinThem) {
  Comparison comparison = NewComparison();
  for (const double speed : {1, 10, 2}) {  // The machine is faster in the second round.
    comparison.Add(kTinyKv, {"fillseq", "puts/s", 300 * speed});
    comparison.Add(kRocksDb, {"fillseq", "puts/s", 200 * speed});
  }
  const auto json = nlohmann::json::parse(comparison.ToJson());
  EXPECT_EQ(json["subjects"][1]["build"], "10");
  ASSERT_EQ(json["rows"].size(), 2u);  // LevelDB has no result.
  EXPECT_EQ(json["rows"][0]["value"], 600);
  EXPECT_FALSE(json["rows"][0].contains("ratio"));
  EXPECT_EQ(json["rows"][1]["subject"], "rocksdb");
  EXPECT_EQ(json["rows"][1]["value"], 400);
  EXPECT_EQ(json["rows"][1]["ratio"], 1.5);
}

TEST(Comparison, SeparatesMeasuresOfWhichLessIsBetter) {
  Comparison comparison = NewComparison();
  comparison.Add(kTinyKv, {"fillseq", "longest put, ms", 8});
  comparison.Add(kTinyKv, {"fillseq", "puts/s", 1000});
  comparison.Add(kLevelDb, {"fillseq", "puts/s", 500});
  const std::string table = comparison.ToTable();
  EXPECT_NE(table.find("rocksdb: 10\n"), std::string::npos) << table;
  EXPECT_LT(table.find("2.00\n"), table.find("lower is better")) << table;
  EXPECT_GT(table.find("8.00"), table.find("lower is better")) << table;
}

}  // namespace
}  // namespace tinykv::bench
