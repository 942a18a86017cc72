// These tests repeat the property and crash tests with the planner and the options of the servers.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "common/base/strings.h"
#include "common/env/memory_file_system.h"
#include "database/compaction/tiered_picker.h"
#include "database/compaction/tiered_planner.h"
#include "graders/lsm/fixed_program.h"
#include "graders/lsm/program_generator.h"
#include "graders/lsm/session.h"
#include "graders/task/finding.h"

namespace tinykv::lsm::grading {
namespace {

// PlannedSession is a session in which each RunBackground also starts sweeps.
class PlannedSession : public Session {
 public:
  explicit PlannedSession(const Setup& setup)
      : Session(setup), random_(setup.seed), keys_(KeysOf(setup)), table_bytes_(setup.table_bytes) {
    Extend({.adjust = [this](Options& options) { Adjust(options); },
            .tick = [this] { Tick(); },
            .level0_width = kLevel0Width});
  }

 private:
  void Adjust(Options& options) {
    options.uncompressed_column_families = {"lock"};
    options.cache_includes_indexes = true;
    options.new_planner = [this](const PlannerHost& host) {
      // With little free space, merges are small, and divide their seeds.
      const auto free_bytes = [this] { return table_bytes_ << random_.Between(2, 7); };
      auto planner = std::make_unique<TieredPlanner>(
          host, TieredPlanner::Environment{.free_bytes = free_bytes, .idle_ticks = 1});
      planner_ = planner.get();
      return planner;
    };
  }

  void Tick() {
    if (random_.OneIn(8)) planner_->Reclaim();
    if (random_.OneIn(8)) planner_->Settle();
    const std::string& one = keys_[random_.Uniform(kKeys)];
    const std::string& other = keys_[random_.Uniform(kKeys)];
    planner_->Begin(static_cast<ColumnFamilyId>(random_.Uniform(kColumnFamilies)),
                    {Sweep::Goal::kClearRange, std::min(one, other), std::max(one, other) + '\0'});
    planner_->Tick();
  }

  Random random_;
  const Keys keys_;
  const uint64_t table_bytes_;
  TieredPlanner* planner_ = nullptr;
};

void CheckPlannedPrograms(const Hazards& hazards) {
  const tinykv::grading::GraderChecks checks;
  rc::detail::checkGTest([&] {
    const Program program = *AnyProgram(hazards);
    const std::string failure = PlannedSession(program.setup).Run(program.commands);
    if (!failure.empty()) RC_FAIL(failure);
  });
}

TEST(PlannedEngine, BehavesLikeAMap) { CheckPlannedPrograms({}); }

TEST(PlannedEngine, LosesNothingDurableOnABadDisk) {
  CheckPlannedPrograms({.restarts = true, .crashes = true, .faults = true});
}

TEST(PlannedEngine, SurvivesACrashAtEveryChange) {
  Program program = FixedProgram();
  PlannedSession whole(program.setup);
  ASSERT_EQ(whole.Run(program.commands), "");
  ASSERT_GT(whole.statistics().compactions, 1u);
  program.commands.insert(program.commands.begin(), Command());
  for (uint64_t at = 1; at <= whole.changes(); at += PlaceStep()) {
    program.commands.front() = {Crash{.power_loss = at % 3 > 0, .after_changes = at, .seed = at}};
    ASSERT_EQ(PlannedSession(program.setup).Run(program.commands), "") << program.commands.front();
  }
}

TEST(PlannedEngine, ServesAQueueWhileOtherThreadsSweep) {
  MemoryFileSystem disk(1 << 30);
  const auto background = MakeThreadExecutor({.threads = 2});
  Options options = OptionsOf({});
  options.file_system = &disk;
  options.background = background.get();
  TieredPlanner* planner = nullptr;
  options.new_planner = [&planner](const PlannerHost& host) {
    auto made = std::make_unique<TieredPlanner>(host, TieredPlanner::Environment{.idle_ticks = 1});
    planner = made.get();
    return made;
  };
  const auto db = DB::Open(options, "/db").value();
  const auto ticker = MakeThreadExecutor({});
  constexpr int kFirst = 10'000;
  constexpr int kLength = 500;
  for (int i = kFirst; i < kFirst + 5000; ++i) {
    WriteBatch batch;
    batch.Put(0, Concat(i), "job");
    batch.Delete(0, Concat(i - kLength));
    ASSERT_TRUE(db->Write({}, batch).ok());
    if (i % 50 == 0) ticker->Post([planner] { planner->Tick(); });
    if (i % 700 == 0) db->Reclaim();
    const auto front = db->NewIterator({}, 0);
    front->SeekToFirst();
    ASSERT_TRUE(front->Valid());
    ASSERT_EQ(front->key(), Concat(std::max(kFirst, i - kLength + 1)));
  }
}

}  // namespace
}  // namespace tinykv::lsm::grading
