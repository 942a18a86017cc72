// These tests run the commands of format level 2 in a RegionsWorld: learners, and ingested tables.
#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/log.h"
#include "common/env/memory_file_system.h"
#include "database/regions/ingestion/ingest.h"
#include "database/regions/learners/learners.h"
#include "graders/cluster/regions_world.h"
#include "graders/cluster/test_seeds.h"
#include "graders/task/property.h"
#include "lsm/table_writer.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::grading {
namespace {

carepb::IngestRequest TableWith(uint64_t region, const std::string& key, const std::string& value) {
  MemoryFileSystem memory(1 << 20);
  const auto writer = lsm::TableWriter::Create({.file_system = &memory}, "table");
  EXPECT_TRUE((*writer)->Add(key, value).ok());
  EXPECT_TRUE((*writer)->Finish().ok());
  carepb::IngestRequest request;
  request.mutable_context()->set_region_id(region);
  request.add_tables()->set_cf("default");
  request.mutable_tables(0)->set_data(*ReadFile(memory, "table"));
  return request;
}

// In LevelTwoWorld, new peers are learners, and a table overwrites a put now and then.
class LevelTwoWorld final : public RegionsWorld {
 public:
  LevelTwoWorld(const RegionsPlan& plan, bool has_learners)
      : RegionsWorld(plan, /*keep_trace=*/false), has_learners_(has_learners) {}

  // Leaves region 1 with one peer, and adds another one on a store that is cut off. Returns whether
  // the clients still make progress.
  bool SurvivesAnUnreachablePeer() {
    for (const auto& [store, process] : processes_) world_.Start(store);
    world_.network().Isolate(4);
    for (const uint64_t store : {1, 2, 3, 4}) {
      world_.RunFor(std::chrono::seconds(3));
      const Led led = Leaders().at(raftstore::kFirstRegion);
      if (store != led.store->id())
        Ask(led, MoveOf(led.peer->region(), led.peer->self().id(), store));
    }
    world_.RunFor(std::chrono::seconds(3));
    EXPECT_EQ(changes(), 3U);
    clients_->Start();
    return world_.RunUntil([this] { return clients_->HaveAllProgressed(); },
                           std::chrono::seconds(30));
  }

  // Returns the fewest entries that the leader's log has during some seconds.
  uint64_t ShortestLog() {
    world_.RunFor(std::chrono::seconds(5));
    uint64_t shortest = UINT64_MAX;
    world_.RunUntil(
        [&] {
          const raft::RaftLog& log = Leaders().at(raftstore::kFirstRegion).peer->core().log();
          shortest = std::min(shortest, log.last_index() - log.last_included().index);
          return false;
        },
        std::chrono::seconds(5));
    return shortest;
  }

  size_t ingested() const { return ingested_.size(); }

 private:
  std::unique_ptr<sim::Process> StartStore(sim::Machine& machine,
                                           const StoreSetup& setup) override {
    StoreSetup extended = setup;
    control::AddLearners(extended.extensions, [this] { return has_learners_; });
    extended.extensions.handlers[raft_cmdpb::Ingest] =
        control::IngestHandler(machine.disk(), kSnapshotFolder);
    return RegionsWorld::StartStore(machine, extended);
  }

  Result RunFaultyTime() override {
    Ingest();
    return RegionsWorld::RunFaultyTime();
  }

  // Proposes a put and a table for the same new key. They often share a batch of the applier.
  void Ingest() {
    if (is_repaired_) return;
    world_.After(std::chrono::milliseconds(300), [this] { Ingest(); });
    const std::string key = Concat(clients_->AnyBound(random_), "/", ++keys_);
    for (const auto& [id, led] : Leaders()) {
      if (!raftstore::Contains(led.peer->region(), key)) continue;
      raft_cmdpb::RaftCmdRequest put;
      put.mutable_header()->set_region_id(id);
      WriteSet writes;
      writes.Put(ColumnFamily::kDefault, key, "put");
      raftstore::AddRequests(writes, put);
      led.store->store().Propose(std::move(put), [](const absl::Status&) {});
      led.store->store().Propose(*control::IngestCommand(TableWith(id, key, "ingested")),
                                 [this, key](const absl::Status& status) {
                                   if (status.ok()) ingested_.push_back(key);
                                 });
      return;
    }
  }

  Result CheckClients() override {
    for (const auto& [id, led] : Leaders()) {
      for (const std::string& key : ingested_) {
        if (!raftstore::Contains(led.peer->region(), key)) continue;
        const auto value = led.store->kv_engine().Get({}, /*column_family=*/0, key);
        if (!value.ok() || *value != "ingested") return Wrong("the table with " + key + " is lost");
      }
    }
    return RegionsWorld::CheckClients();
  }

  const bool has_learners_;
  uint64_t keys_ = 0;
  std::vector<std::string> ingested_;  // the keys of acknowledged tables
};

class LevelTwoTest : public testing::Test {
 protected:
  void SetUp() override { log::SetLevel(log::Level::kOff); }
  void TearDown() override { log::SetLevel(log::Level::kInfo); }
};

TEST_F(LevelTwoTest, AnUnreachablePeerStopsARegionOnlyIfItVotes) {
  EXPECT_TRUE(LevelTwoWorld({.seed = 1}, /*has_learners=*/true).SurvivesAnUnreachablePeer());
  EXPECT_FALSE(LevelTwoWorld({.seed = 1}, /*has_learners=*/false).SurvivesAnUnreachablePeer());
}

TEST_F(LevelTwoTest, ALeaderKeepsAPartOfItsLogForALearner) {
  LevelTwoWorld world({.seed = 1, .log_entries_max = 40}, /*has_learners=*/true);
  ASSERT_TRUE(world.SurvivesAnUnreachablePeer());
  const uint64_t shortest = world.ShortestLog();
  EXPECT_GE(shortest, 25U);
  EXPECT_LE(shortest, 40U);
}

TEST_F(LevelTwoTest, LearnersAndTablesSurviveAllFaults) {
  const auto plans =
      AnyRegionsPlan({.faults = {.crashes = true, .kills = true, .partitions = true, .disks = true},
                      .bad_links = true,
                      .compaction = true});
  size_t ingested = 0;
  for (uint64_t seed = FirstSeed(); seed <= TestSeeds(30); ++seed) {
    const RegionsPlan plan = plans(rc::Random(seed), SizeOf(seed)).value();
    LevelTwoWorld world(plan, /*has_learners=*/true);
    const Result finding = Guarded([&] { return world.Run(); });
    EXPECT_FALSE(finding.has_value()) << "seed " << seed << ": " << finding->sentence << "\n"
                                      << plan;
    ingested += world.ingested();
  }
  EXPECT_GT(ingested, TestSeeds(30) - FirstSeed());
}

TEST(Ingest, RefusesEveryDamagedTableBeforeItIsProposed) {
  const carepb::IngestRequest good = TableWith(1, "key", "value");
  ASSERT_EQ(control::IngestCommand(good)->admin_request().ingest().last_key(), "key");
  for (size_t at = 0; at < good.tables(0).data().size(); ++at) {
    carepb::IngestRequest flipped = good;
    (*flipped.mutable_tables(0)->mutable_data())[at] ^= 1;
    EXPECT_TRUE(absl::IsInvalidArgument(control::IngestCommand(flipped).status())) << at;
    carepb::IngestRequest cut = good;
    cut.mutable_tables(0)->mutable_data()->resize(at);
    EXPECT_TRUE(absl::IsInvalidArgument(control::IngestCommand(cut).status())) << at;
  }
  carepb::IngestRequest twice = good;
  *twice.add_tables() = good.tables(0);
  EXPECT_FALSE(control::IngestCommand(twice).ok());
  twice.mutable_tables(1)->set_cf("meta");
  EXPECT_FALSE(control::IngestCommand(twice).ok());
  EXPECT_FALSE(control::IngestCommand({}).ok());
}

TEST(Ingest, ChangesOnlyKeysOfItsRegion) {
  const auto command = control::IngestCommand(TableWith(1, "key", "value"));
  metapb::Region region;
  lsm::WriteBatch batch;
  region.set_end_key("key");
  EXPECT_FALSE(control::AddIngested(command->admin_request().ingest(), region, batch).ok());
  EXPECT_TRUE(batch.empty());
  region.clear_end_key();
  EXPECT_TRUE(control::AddIngested(command->admin_request().ingest(), region, batch).ok());
  EXPECT_FALSE(batch.empty());
}

}  // namespace
}  // namespace tinykv::grading
