#include "stage3-multiraft/raftstore/request_sample.h"

#include <gtest/gtest.h>

#include <string>

#include "graders/sim/sim_clock.h"

namespace tinykv::raftstore {
namespace {

metapb::Region RangeOf(const std::string& start, const std::string& end) {
  metapb::Region region;
  region.set_start_key(start);
  region.set_end_key(end);
  return region;
}

class RequestSampleTest : public testing::Test {
 protected:
  // Sends 160 requests per second for a whole window, to keys that `key` returns. Returns how many
  // were noted.
  template <typename Key>
  int RunWindow(const Key& key) {
    int noted = 0;
    for (int i = 0; i < 1600; ++i) {
      if (!sample_.PicksNext()) continue;
      sample_.Note(key(i));
      ++noted;
    }
    clock_.Advance(RequestSample::kWindow);
    return noted;
  }
  // Returns one of 100 keys, which all get the same number of requests.
  static std::string AnyKey(int i) { return std::to_string(100 + i * 37 % 100); }

  // Returns the rate of a region that this store has always led.
  int Rate(const metapb::Region& region) {
    return static_cast<int>(sample_.RateOf(region, Duration(0)).value());
  }

  sim::SimClock clock_;
  RequestSample sample_{clock_, /*seed=*/1};
};

TEST_F(RequestSampleTest, FindsAHotKeyOnlyIfThereIsOne) {
  RunWindow([](int i) { return i % 4 == 0 ? AnyKey(i) : "150"; });
  const RequestSample::HotKey hot = sample_.FindHotKey();
  EXPECT_EQ(hot.key, "150");
  EXPECT_NEAR(static_cast<int>(hot.rate), 120, 20);
  EXPECT_NEAR(static_cast<int>(hot.rate_of_all), 160, 2);
  RunWindow([](int i) { return i % 2 == 0 ? std::to_string(i) : ""; });
  EXPECT_EQ(sample_.FindHotKey().key, "");
  EXPECT_EQ(sample_.FindHotKey().rate, 0u);
}

TEST_F(RequestSampleTest, MeasuresTheRateOfEachRegion) {
  EXPECT_NEAR(RunWindow(AnyKey), 100, 1) << "one of 16 is noted";
  EXPECT_NEAR(Rate(RangeOf("", "")), 160, 2);
  EXPECT_NEAR(Rate(RangeOf("", "125")), 40, 10);
  EXPECT_NEAR(Rate(RangeOf("125", "")), 120, 10);
  EXPECT_EQ(Rate(RangeOf("2", "3")), 0);
  clock_.Advance(RequestSample::kWindow);
  EXPECT_EQ(Rate(RangeOf("", "")), 0) << "the last window had no requests";
}

TEST_F(RequestSampleTest, NotesAllKeysOfAClientThatRepeatsItself) {
  // Each of 16 keys gets 10 requests per second.
  RunWindow([](int i) { return std::string(1, static_cast<char>('a' + i % 16)); });
  for (char key = 'a'; key < 'a' + 16; ++key) {
    const std::string next(1, static_cast<char>(key + 1));
    EXPECT_NEAR(Rate(RangeOf(std::string(1, key), next)), 10, 8) << key;
  }
}

TEST_F(RequestSampleTest, KeepsAFairSampleOfManyRequests) {
  for (int i = 0; i < 50'000; ++i) sample_.Note(i < 25'000 ? "a" : "b");
  clock_.Advance(RequestSample::kWindow);
  EXPECT_NEAR(Rate(RangeOf("", "")), 80'000, 0);
  EXPECT_NEAR(Rate(RangeOf("", "b")), 40'000, 4'000);
}

TEST_F(RequestSampleTest, KnowsNoRateOfARegionThatItHasLedForAShortTime) {
  const metapb::Region region = RangeOf("", "");
  const Duration start = clock_.Now();
  RunWindow(AnyKey);
  EXPECT_TRUE(sample_.RateOf(region, start));
  EXPECT_FALSE(sample_.RateOf(region, start + Duration(1)));
  RunWindow(AnyKey);
  EXPECT_TRUE(sample_.RateOf(region, start + Duration(1)));
}

TEST_F(RequestSampleTest, DividesTheRequestsOfAHotRegion) {
  const metapb::Region region = RangeOf("120", "160");
  RunWindow(AnyKey);
  EXPECT_FALSE(sample_.FindSplitKey(region, 10)) << "it was not hot in the window before";
  RunWindow(AnyKey);
  EXPECT_FALSE(sample_.FindSplitKey(region, 100)) << "it gets 64 requests per second";
  const auto key = sample_.FindSplitKey(region, 10);
  ASSERT_TRUE(key);
  EXPECT_NEAR(std::stoi(*key), 140, 8);
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("2", ""), 0)) << "it gets no requests";
}

TEST_F(RequestSampleTest, FindsNoKeyThatDividesTheRequestsForOneKey) {
  for (int window = 0; window < 2; ++window) {
    RunWindow([](int i) { return i % 5 == 0 ? AnyKey(i) : "150"; });
  }
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("", ""), 10));
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("150", "151"), 10));
}

// The first of two hot keys is in the middle, but the second one divides the requests.
TEST_F(RequestSampleTest, SeparatesTwoHotKeys) {
  for (int window = 0; window < 2; ++window) {
    RunWindow([](int i) { return i % 5 < 3 ? "a" : "b"; });
  }
  EXPECT_EQ(sample_.FindSplitKey(RangeOf("", ""), 10), "b");
}

TEST_F(RequestSampleTest, FindsNoKeyForAscendingWrites) {
  int next = 10'000;
  for (int window = 0; window < 2; ++window) {
    RunWindow([&](int) { return std::to_string(next++); });
  }
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("", ""), 10));
}

TEST_F(RequestSampleTest, DividesTheWorkAndNotTheRequests) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 90; ++i) sample_.Note("a");
    for (int i = 0; i < 10; ++i)
      sample_.Note({i < 5 ? "x" : "y", i < 5 ? "x9" : "y9", /*cost=*/10'000});
    clock_.Advance(RequestSample::kWindow);
  }
  EXPECT_EQ(sample_.FindSplitKey(RangeOf("", ""), 0), "y");
  EXPECT_NEAR(sample_.WorkOf(RangeOf("x", ""), Duration(0))->reads(), 160'000, 1);
  EXPECT_TRUE(sample_.WorkOf(RangeOf("x", ""), clock_.Now())) << "the region comes from a split";
  EXPECT_FALSE(sample_.WorkOf(RangeOf("b", "c"), clock_.Now())) << "it comes from another store";
}

// The most even key would be "2/5", but the second customer's transactions cross it.
TEST_F(RequestSampleTest, KeepsTheKeysOfTransactionsTogether) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 300; ++i) {
      const std::string customer = std::to_string(1 + i % 3) + "/";
      sample_.Note(customer + std::to_string(i % 10));
      if (i % 10 == 0) sample_.Note({customer + "0", customer + "9", 16, /*is_write=*/true});
    }
    clock_.Advance(RequestSample::kWindow);
  }
  EXPECT_TRUE(sample_.FindSplitKey(RangeOf("", ""), 0).value().ends_with("/0"));
}

TEST_F(RequestSampleTest, FindsNoKeyIfAllTransactionsWouldCrossIt) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 100; ++i) {
      sample_.Note(AnyKey(i));
      sample_.Note({"100", "199", 16, /*is_write=*/true});
    }
    clock_.Advance(RequestSample::kWindow);
  }
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("", ""), 0));
}

// Each transaction begins at its shop's row in the first table, and ends in the last table.
TEST_F(RequestSampleTest, FindsNoKeyIfTransactionsMostlyReadButSpanAllTables) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 100; ++i) {
      const std::string shop = std::to_string(i % 10);
      sample_.Note({"a/" + shop, "m/" + shop, /*cost=*/600});
      sample_.Note({"a/" + shop, "z/" + shop, /*cost=*/100, /*is_write=*/true});
      sample_.Note("b/" + shop);
    }
    clock_.Advance(RequestSample::kWindow);
  }
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("", ""), 0));
}

TEST_F(RequestSampleTest, FindsNoKeyThatMostReadsWouldCross) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 100; ++i) sample_.Note({std::to_string(100 + i), "999", /*cost=*/600});
    clock_.Advance(RequestSample::kWindow);
  }
  EXPECT_FALSE(sample_.FindSplitKey(RangeOf("", ""), 0));
}

// The most even key would be in the middle of the table "m/".
TEST_F(RequestSampleTest, KeepsATableWholeThatReadsUseAllOver) {
  for (int window = 0; window < 2; ++window) {
    for (int i = 0; i < 100; ++i) {
      sample_.Note({"a/" + AnyKey(i), "a/" + AnyKey(i), /*cost=*/30});
      sample_.Note({"m/" + AnyKey(i), "m/999", /*cost=*/40});
      sample_.Note({"z/" + AnyKey(i), "z/" + AnyKey(i), /*cost=*/30});
    }
    clock_.Advance(RequestSample::kWindow);
  }
  const std::string key = sample_.FindSplitKey(RangeOf("", ""), 0).value();
  EXPECT_TRUE(key <= "m/100" || key > "m/999") << key;
}

}  // namespace
}  // namespace tinykv::raftstore
