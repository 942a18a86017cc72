#include "database/compaction/tiered_planner.h"

#include <numeric>

#include "database/compaction/tiered_picker.h"
#include "lsm/db/db_test_util.h"
#include "lsm/table_writer.h"
#include "lsm/version/version_test_util.h"

namespace tinykv::lsm {
namespace {

std::string TieredKey(uint64_t number) { return Concat("k", 1'000'000 + number); }

class TieredPlannerTest : public DBTest {
 protected:
  static constexpr int kIdleTicks = 4;

  TieredPlannerTest() {
    UseTieredPlanner(options_);
    options_.memtable_bytes = 32 << 10;
    options_.table_bytes = 32 << 10;
    options_.level_bytes_base = 256 << 10;
    options_.level_multiplier = 10;
    options_.zstd_level = 0;
    options_.new_planner = [this](const PlannerHost& host) {
      auto planner = std::make_unique<TieredPlanner>(
          host, TieredPlanner::Environment{.free_bytes = [this] { return free_bytes_; },
                                           .idle_ticks = kIdleTicks});
      planner_ = planner.get();
      return planner;
    };
    Open();
  }

  // Puts the keys below `count` in a scattered order.
  void Fill(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      ASSERT_TRUE(TryPut(TieredKey(i * 7919 % count), value_, {.sync = false}).ok());
      background_.RunUntilIdle();
    }
  }
  void DeleteEach(uint64_t begin, uint64_t end) {
    for (uint64_t i = begin; i < end; ++i) Delete(TieredKey(i));
    background_.RunUntilIdle();
  }
  void DeleteRange(uint64_t begin, uint64_t end) {
    WriteBatch batch;
    batch.DeleteRange(0, TieredKey(begin), TieredKey(end));
    ASSERT_TRUE(db_->Write({}, batch).ok());
  }
  // Ingests 20 keys that are 100 apart.
  void IngestFrom(uint64_t first, std::string_view suffix = "") {
    const auto writer = TableWriter::Create(options_, "table").value();
    for (uint64_t i = 0; i < 20; ++i) {
      ASSERT_TRUE(writer->Add(Concat(TieredKey(first + 100 * i), suffix), value_).ok());
    }
    ASSERT_TRUE(writer->Finish().ok());
    ASSERT_TRUE(db_->Ingest({.files = {{0, "table"}}}).ok());
    background_.RunUntilIdle();
  }
  void Tick(int ticks, bool is_busy = false) {
    for (int i = 0; i < ticks; ++i) {
      if (is_busy) Put("busy", value_, 1);
      planner_->Tick();
      background_.RunUntilIdle();
    }
  }
  void BeIdle() { Tick(kIdleTicks + 1); }

  uint64_t Size() { return db_->ApproximateSize(0, {}).value(); }
  uint64_t Rewritten() { return db_->GetStatistics().compaction_bytes_written; }
  // Returns the number of blocks that a seek reads.
  uint64_t BlocksOfSeek(std::string_view key, const ReadOptions& options = {}) {
    const Statistics before = db_->GetStatistics();
    db_->NewIterator(options, 0)->Seek(key);
    const Statistics after = db_->GetStatistics();
    return after.block_cache_hits + after.block_cache_misses - before.block_cache_hits -
           before.block_cache_misses;
  }

  const std::string value_ = std::string(100, 'v');
  uint64_t free_bytes_ = 1 << 30;
  TieredPlanner* planner_ = nullptr;
};

TEST(Level0, CountsByItsDepth) {
  EXPECT_EQ(DepthOf({}), 0u);
  EXPECT_EQ(DepthOf({FakeTable(1, "a", "b"), FakeTable(2, "c", "d")}), 1u);
  EXPECT_EQ(DepthOf({FakeTable(1, "a", "b"), FakeTable(2, "c", "d"), FakeTable(3, "b", "c")}), 2u);
}

TEST(PushDown, DividesASeedThatOverlapsTooMuch) {
  const Options options = {.table_bytes = 100};
  Levels levels = {{}, {FakeTable(1, "a", "z")}, {}};
  for (uint64_t i = 0; i < 60; ++i) {
    levels[2].push_back(FakeTable(2 + i, TieredKey(i), TieredKey(i)));
  }
  const PlannedCompaction plan = PushDown({options, levels}, {1, levels[1]}, kAnyRatio);
  EXPECT_EQ(NumbersOf(InputsOf(*plan.compaction)), std::vector<FileNumber>{1});
  EXPECT_EQ(plan.cuts, (std::vector{TieredKey(24), TieredKey(48)}));
}

TEST_F(TieredPlannerTest, ASweepThatFindsDamageDoesNotStopWrites) {
  Fill(100);
  Flush();
  ASSERT_TRUE(disk_.FlipBit(JoinPath(kDirectory, Files(".sst").back()), 10, 0).ok());
  DeleteEach(0, 50);
  BeIdle();
  BeIdle();
  EXPECT_EQ(db_->FindDamage().size(), 1u);
  EXPECT_TRUE(TryPut("later", value_).ok());
}

TEST_F(TieredPlannerTest, RewritesLessThanLeveledCompaction) {
  const uint64_t keys = 30'000;
  Fill(keys);
  const uint64_t tiered = Rewritten();
  EXPECT_EQ(ScanForward().size(), keys);
  DeleteRange(0, keys);
  CompactAll();
  options_.new_planner = nullptr;
  options_.l0_compact_tables = Options().l0_compact_tables;
  Open();
  Fill(keys);
  EXPECT_LT(tiered, Rewritten() * 2 / 3);
}

TEST_F(TieredPlannerTest, SpreadsTheMergeOfAllLevelsOverTime) {
  options_.memtable_bytes = 18 << 10;
  Open();
  constexpr uint64_t kKeysOfLoad = 1100;  // Each load is about one merge of level 0.
  constexpr uint64_t kLoads = 16;
  std::vector<uint64_t> rewritten;
  for (uint64_t i = 0; i < kLoads * kKeysOfLoad; ++i) {
    ASSERT_TRUE(TryPut(TieredKey(i * 381'977 % 1'000'003), value_, {.sync = false}).ok());
    background_.RunUntilIdle();
    if ((i + 1) % kKeysOfLoad == 0) rewritten.push_back(Rewritten());
  }
  std::adjacent_difference(rewritten.begin(), rewritten.end(), rewritten.begin());
  const uint64_t load_bytes = Size() / kLoads;
  // One merge of all levels would rewrite more than ten loads.
  EXPECT_LT(std::ranges::max(rewritten), 6 * load_bytes) << testing::PrintToString(rewritten);
  EXPECT_EQ(ScanForward().size(), kLoads * kKeysOfLoad);
}

TEST_F(TieredPlannerTest, RewritesOverlappingIngestionsAboutTwice) {
  for (uint64_t batch = 0; batch < 70; ++batch) {
    for (uint64_t region = 0; region < 6; ++region) IngestFrom(region * 2000 + batch);
  }
  EXPECT_LT(Rewritten(), db_->GetStatistics().ingested_bytes * 9 / 4);
  EXPECT_EQ(ScanForward().size(), 70u * 6 * 20);
}

TEST_F(TieredPlannerTest, MovesDisjointIngestionsToTheLastLevel) {
  for (uint64_t region = 0; region < 16; ++region) IngestFrom(region * 2000);
  EXPECT_EQ(Shape(), "0 0 0 0 0 0 16");
  EXPECT_EQ(Rewritten(), 0u);
}

TEST_F(TieredPlannerTest, CombinesTinyTables) {
  for (uint64_t i = 0; i < 8 * kLevel0Width; ++i) {
    Put(TieredKey(i), "");
    Flush();
  }
  background_.RunUntilIdle();
  EXPECT_EQ(Files(".sst").size(), 1u);
}

TEST_F(TieredPlannerTest, DropsDeletedKeysWhenIdle) {
  Fill(10'000);
  DeleteEach(0, 10'000);
  BeIdle();
  EXPECT_EQ(Size(), 0u);
}

TEST_F(TieredPlannerTest, DropsADeletedRangeAfterItsLastSnapshot) {
  Fill(10'000);
  auto snapshot = db_->NewSnapshot();
  DeleteRange(0, 10'000);
  BeIdle();
  EXPECT_EQ(ScanForward({.snapshot = snapshot.get()}).size(), 10'000u);
  snapshot.reset();
  BeIdle();
  EXPECT_EQ(Size(), 0u);
}

TEST_F(TieredPlannerTest, DropsMuchGarbageWhileBusy) {
  Fill(3000);
  const uint64_t before = Size();
  DeleteRange(0, 2700);
  Flush();
  Tick(3 * kIdleTicks, /*is_busy=*/true);
  EXPECT_LT(Size(), before / 5);
}

TEST_F(TieredPlannerTest, MergesLevelsWhenIdleAndThenRests) {
  Fill(5000);
  Tick(3 * kIdleTicks, /*is_busy=*/true);
  EXPECT_GT(BlocksOfSeek(TieredKey(2500)), 3u);
  BeIdle();
  EXPECT_EQ(BlocksOfSeek(TieredKey(2500)), 1u);
  const uint64_t changes = disk_.changes();
  Tick(10 * kIdleTicks);
  EXPECT_EQ(disk_.changes(), changes);
}

TEST_F(TieredPlannerTest, MergesLevelsThatAreMostlyScanned) {
  Fill(5000);
  Tick(3 * kIdleTicks, /*is_busy=*/true);
  for (int i = 0; i < 100; ++i) ASSERT_GT(BlocksOfSeek(TieredKey(2500)), 3u);
  Tick(3 * kIdleTicks, /*is_busy=*/true);
  EXPECT_EQ(BlocksOfSeek(TieredKey(2500)), 1u);
}

TEST_F(TieredPlannerTest, ClearsTheFrontOfAQueueWhileBusy) {
  Fill(20'000);
  CompactAll();
  Put("a", "before the queue");
  Put("z", "after the queue");
  DeleteEach(9000, 10'000);
  const uint64_t before = Rewritten();
  for (int i = 0; i < 100; ++i) ASSERT_GT(BlocksOfSeek(TieredKey(9000)), 100u);
  Tick(1, /*is_busy=*/true);
  EXPECT_LE(BlocksOfSeek(TieredKey(9000)), 3u);
  EXPECT_LT(Rewritten() - before, Size() / 10);
  EXPECT_EQ(ScanForward().size(), 19'002u);
}

TEST_F(TieredPlannerTest, ReclaimsEvenLittleGarbageOnRequest) {
  Fill(10'000);
  CompactAll();
  const uint64_t before = Size();
  for (uint64_t i = 0; i < 10'000; i += 100) Delete(TieredKey(i));
  BeIdle();
  EXPECT_GT(Size(), before);
  db_->Reclaim();
  EXPECT_TRUE(db_->GetStatistics().is_reclaiming);
  Tick(1);
  EXPECT_FALSE(db_->GetStatistics().is_reclaiming);
  EXPECT_LT(Size(), before - 100 * value_.size());
}

TEST_F(TieredPlannerTest, DoesNotFillTheDisk) {
  Fill(5000);
  DeleteEach(0, 1000);
  free_bytes_ = 1000;
  const uint64_t changes = disk_.changes();
  BeIdle();
  EXPECT_EQ(disk_.changes(), changes);
}

TEST_F(TieredPlannerTest, DropsDeletedDataWithoutSpaceForACopyOfIt) {
  Fill(10'000);
  CompactAll();
  const uint64_t before = Size();
  DeleteRange(0, 9990);
  free_bytes_ = 100 << 10;
  ASSERT_GT(before, 2 * free_bytes_);
  db_->Reclaim();
  Tick(1);
  EXPECT_LT(Size(), before / 10);
}

using ServerOptionsTest = TieredPlannerTest;

TEST_F(ServerOptionsTest, AnUncompressedFamilyKeepsItsSize) {
  options_.zstd_level = 1;
  options_.uncompressed_column_families = {"nothing"};
  EXPECT_TRUE(absl::IsInvalidArgument(TryOpen()));
  options_.uncompressed_column_families = {"lock"};
  Open();
  for (const ColumnFamilyId id : {0, 1}) Put("k", std::string(5000, 'v'), id);
  Flush();
  EXPECT_LT(Size(), 1000u);
  EXPECT_GT(db_->ApproximateSize(1, {}).value(), 5000u);
}

TEST_F(ServerOptionsTest, AVersionedIngestedTableIsSkippedByItsFilter) {
  options_.versioned_column_families = {"default"};
  options_.table_is_versioned = true;
  Open();
  IngestFrom(0, "version1");
  EXPECT_EQ(BlocksOfSeek("", {.prefix = TieredKey(150)}), 0u);
  EXPECT_EQ(ScanForward({.prefix = TieredKey(100)}).size(), 1u);
}

TEST_F(ServerOptionsTest, IndexesAndFiltersShareTheCache) {
  options_.block_bytes = 8 << 10;
  options_.bloom_bits_per_key = 64;
  Open();
  Fill(10'000);
  EXPECT_GT(db_->GetStatistics().index_bytes, options_.block_cache_bytes);
  options_.cache_includes_indexes = true;
  Open();
  for (uint64_t i = 0; i < 10'000; i += 7) ASSERT_EQ(Get(TieredKey(i)), value_);
  const Statistics statistics = db_->GetStatistics();
  EXPECT_GT(statistics.block_cache_bytes, 0u);
  EXPECT_LE(statistics.block_cache_bytes + statistics.index_bytes, options_.block_cache_bytes);
  DeleteRange(0, 10'000);
  BeIdle();
  EXPECT_EQ(db_->GetStatistics().index_bytes, 0u);
}

}  // namespace
}  // namespace tinykv::lsm
