#include "stage3-multiraft/raftstore/region_size.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>

#include "common/base/key_codec.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/raftstore_test_util.h"

namespace tinykv::raftstore {
namespace {

// Allows only encoded keys, as a store with transactions does.
absl::StatusOr<std::string> EncodedPart(std::string_view stored) {
  std::string key;
  if (!GetEncodedBytes(&stored, &key)) return InvalidArgument("no encoded key");
  return EncodeBytes(key);
}

// VersionedData has keys with versions, in tables and in the memtable.
class VersionedData {
 public:
  explicit VersionedData(uint64_t seed) : random_(seed) { EXPECT_TRUE(engines_.Open().ok()); }

  // Adds keys of one shape. The first may have most of the data.
  void Fill(uint64_t keys) {
    const std::string prefix(random_.OneIn(3) ? 200 : 0, 'p');
    const uint64_t step = random_.OneIn(2) ? 1 : 7919;
    const uint64_t value_bytes = random_.OneIn(2) ? 10 : 2000;
    for (uint64_t i = 0; i < keys; ++i) {
      const uint64_t versions = i == 0 && random_.OneIn(2) ? 200 : 1;
      const std::string key = EncodeBytes(Concat(prefix, 1'000'000'000 + i * step, ":profile"));
      const auto family = static_cast<lsm::ColumnFamilyId>(random_.Uniform(3));
      for (uint64_t version = 0; version < versions; ++version)
        Put(family, key, version, value_bytes);
    }
    if (!random_.OneIn(4)) Flush();
  }
  void Flush() { EXPECT_TRUE(engines_.kv().Flush().ok()); }

  // Splits the region until no part can be split. Returns the number of parts.
  size_t SplitAll(const metapb::Region& region) {
    const auto middle = MiddleOf(engines_.kv(), region, EncodedPart);
    if (!middle.ok()) {
      EXPECT_TRUE(absl::IsFailedPrecondition(middle.status())) << middle.status();
      return 1;
    }
    const bool divides = bytes_.contains(*middle) && *middle > region.start_key();
    EXPECT_TRUE(divides) << Quote(*middle);
    if (!divides) return 0;
    metapb::Region left = region;
    metapb::Region right = region;
    left.set_end_key(*middle);
    right.set_start_key(*middle);
    return SplitAll(left) + SplitAll(right);
  }

  // Returns which part of the bytes is below the middle of all keys.
  double LowerPart() {
    const std::string middle = MiddleOf(engines_.kv(), {}, EncodedPart).value();
    double lower = 0;
    double all = 0;
    for (const auto& [key, bytes] : bytes_) {
      all += bytes;
      if (key < middle) lower += bytes;
    }
    return lower / all;
  }

  void Put(lsm::ColumnFamilyId family, const std::string& key, uint64_t version, size_t bytes) {
    std::string stored = key;
    PutDescending64(&stored, version);
    std::string value;
    while (value.size() < bytes) PutOrdered64(&value, random_.Next());
    lsm::WriteBatch batch;
    batch.Put(family, stored, value);
    EXPECT_TRUE(engines_.kv().Write({}, batch).ok());
    bytes_[key] += static_cast<double>(bytes);
  }

 private:
  Random random_;
  TestEngines engines_;
  std::map<std::string, double> bytes_;
};

TEST(MiddleOf, SplitsAnyDataUntilEachKeyHasItsRegion) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    VersionedData data(seed);
    const uint64_t keys = seed <= 8 ? (seed + 1) / 2 : 2 * seed;
    data.Fill(keys);
    EXPECT_EQ(data.SplitAll({}), keys);
  }
}

TEST(MiddleOf, HalvesDataThatLiesInTables) {
  VersionedData data(1);
  for (uint64_t i = 0; i < 1000; ++i)
    data.Put(0, EncodeBytes(Concat(i * 7919, ":profile")), 1, 500);
  data.Flush();
  EXPECT_NEAR(data.LowerPart(), 0.5, 0.1);
}

}  // namespace
}  // namespace tinykv::raftstore
