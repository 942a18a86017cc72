#include "benchmarks/pgbench.h"

#include <gtest/gtest.h>

namespace tinykv::bench {
namespace {

using std::chrono::seconds;

TEST(PgbenchLog, HasTheLatencyAndTheEndOfEachTransaction) {
  const auto result = ParsePgbenchLog(
      "0 0 2000 0 1175850568 2000 0\n"
      "1 0 500000 0 1175850568 500000 0\n"
      "0 1 3000 0 1175850570 0 1\n",
      seconds(0));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->operations, 3);
  EXPECT_EQ(result->errors, 0);
  EXPECT_EQ(result->latencies_us, (std::vector<uint32_t>{2000, 3000, 500000}));
  EXPECT_DOUBLE_EQ(result->seconds, 2);
}

TEST(PgbenchLog, IsReadFromTheEndOfTheWarmUpOn) {
  const auto result = ParsePgbenchLog(
      "0 0 2000 0 1175850568 2000 0\n"
      "0 1 1100000 0 1175850569 100000 0\n"  // begins during the warm-up
      "0 2 3000 0 1175850572 0 0",
      seconds(1));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->latencies_us, (std::vector<uint32_t>{3000}));
  EXPECT_DOUBLE_EQ(result->seconds, 3);
}

TEST(PgbenchLog, NamesFailures) {
  const auto result = ParsePgbenchLog(
      "0 0 2000 0 1175850568 2000 0\n"
      "0 1 failed 0 1175850568 3000 9\n",
      seconds(0));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->operations, 1);
  EXPECT_EQ(result->errors, 1);
  EXPECT_NE(result->first_error, "");
}

TEST(PgbenchLog, MustHaveTheKnownFormat) {
  EXPECT_TRUE(absl::IsDataLoss(ParsePgbenchLog("0 0 2000\n", seconds(0)).status()));
  EXPECT_TRUE(absl::IsUnavailable(ParsePgbenchLog("", seconds(0)).status()));
}

}  // namespace
}  // namespace tinykv::bench
