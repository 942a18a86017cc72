#include "stage4-txn/txn/extras/garbage.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "graders/sim/sim_store.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/mvcc_writer.h"

namespace tinykv::txn {
namespace {

// The timestamps of the versions are 2, 4, 6, … So there are readers between them.
constexpr uint64_t kStep = 2;

class GarbageTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(store_.Start().ok()); }

  void Write(WriteSet writes) {
    const kvrpcpb::Context context;
    const auto status = store_.RunToEnd(store_.storage().Write(context, std::move(writes)));
    ASSERT_TRUE(status && status->ok());
  }

  std::unique_ptr<StorageReader> Reader() {
    const kvrpcpb::Context context;
    return std::move(store_.RunToEnd(store_.storage().Reader(context))->value());
  }

  // Writes `count` records of `key`. The kind and the length of each value are random.
  void WriteVersions(const std::string& key, uint64_t count, Random& random) {
    MvccWriter writer;
    for (uint64_t i = 1; i <= count; ++i) {
      const uint64_t start = i * kStep - 1;
      const auto kind = static_cast<RecordKind>(random.Between(1, 4));
      if (kind == RecordKind::kRollback) {
        writer.RollBack(key, start, std::nullopt);
        continue;
      }
      LockRecord lock = {.kind = kind, .start = start, .primary = key};
      const std::string value(random.OneIn(3) ? 300 : 3, static_cast<char>('a' + i % 26));
      writer.Lock(key, lock, value);
      if (kind == RecordKind::kPut && value.size() <= kShortValueBytesMax) lock.short_value = value;
      writer.Commit(key, lock, i * kStep);
    }
    Write(std::move(writer).Take());
  }

  // Returns what readers find at all timestamps from `oldest` to `newest`.
  std::vector<std::optional<std::string>> Read(const std::string& key, uint64_t oldest,
                                               uint64_t newest) {
    const auto reader = Reader();
    std::vector<std::optional<std::string>> found;
    for (uint64_t at = oldest; at <= newest; ++at) {
      const auto value = MvccReader(*reader).GetValue(key, at);
      EXPECT_TRUE(value.ok()) << value.status();
      found.push_back(*value);
    }
    return found;
  }

  size_t CountRecords(ColumnFamily family) {
    const auto reader = Reader();
    const auto at = reader->NewIterator(family);
    size_t count = 0;
    for (at->SeekToFirst(); at->Valid(); at->Next()) ++count;
    return count;
  }

  grading::SimStore store_{{.seed = 1}};
};

// A crash or a reader may come after any of the deletions.
TEST_F(GarbageTest, KeepsWhatReadersSeeAfterEachStep) {
  Random random(1);
  // The last key has more garbage than one step deletes.
  const std::map<std::string, uint64_t> counts = {{"a", 1}, {"b", 9}, {"c", 30}, {"d", 6000}};
  for (const auto& [key, count] : counts) WriteVersions(key, count, random);
  for (const uint64_t safe_point : {3, 20, 41, 11'995, 13'000}) {
    std::map<std::string, std::vector<std::optional<std::string>>> before;
    for (const auto& [key, count] : counts) before[key] = Read(key, safe_point, safe_point + 9);
    VersionKey start;
    while (true) {
      auto garbage = FindGarbage(*Reader(), start, safe_point);
      ASSERT_TRUE(garbage.ok()) << garbage.status();
      Write(std::move(garbage->deletions));
      for (const auto& [key, count] : counts) {
        ASSERT_EQ(Read(key, safe_point, safe_point + 9), before[key])
            << key << " at " << safe_point;
      }
      if (!garbage->next) break;
      start = *std::move(garbage->next);
    }
  }
  // At most one version of each key is left, and its value.
  EXPECT_LE(CountRecords(ColumnFamily::kWrite), counts.size());
  EXPECT_LE(CountRecords(ColumnFamily::kDefault), counts.size());
}

TEST_F(GarbageTest, DeletesADeletionWithTheVersionsThatItHides) {
  MvccWriter writer;
  writer.Commit("k", {.kind = RecordKind::kPut, .start = 1, .short_value = "v"}, 2);
  Write(std::move(writer).Take());
  MvccWriter deleter;
  deleter.Commit("k", {.kind = RecordKind::kDelete, .start = 3}, 4);
  Write(std::move(deleter).Take());
  EXPECT_TRUE(FindGarbage(*Reader(), {}, 3)->deletions.empty());
  EXPECT_EQ(FindGarbage(*Reader(), {}, 4)->deletions.modifies().size(), 2u);
}

}  // namespace
}  // namespace tinykv::txn
