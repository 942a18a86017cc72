// These tests interrupt the threads of the engine at their sync points, and let others continue.
//
// Some tests use several threads, in an order that a seed determines. If such a run fails, the
// output contains its seed, and a line with `reproduce=`. To repeat the run, for example in a
// debugger, use
//     RC_PARAMS="reproduce=…" build/release/bin/engine_threads_test
// To run more or different seeds, use
//     RC_PARAMS="max_success=10000 seed=7" build/release/bin/engine_threads_test
#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "common/base/check.h"
#include "common/base/strings.h"
#include "common/base/thread_schedule.h"
#include "graders/lsm/threads/engine_run.h"
#include "graders/lsm/threads/seeded_schedule.h"
#include "graders/lsm/threads/seeds.h"
#include "graders/sim/sim_file_system.h"
#include "lsm/db.h"

namespace tinykv::lsm::grading {
namespace {

// Interruption interrupts the calling thread at one of its sync points, and runs `change` there, as
// another thread might. The thread must not hold a lock that `change` needs.
class Interruption final : public ThreadSchedule {
 public:
  // The first sync point has the number 1.
  Interruption(int point, std::function<void()> change)
      : points_left_(point), change_(std::move(change)) {
    Current() = this;
  }
  ~Interruption() override { Current() = nullptr; }

  bool happened() const { return points_left_ <= 0; }

  void Pass() override {
    if (--points_left_ != 0) return;
    Current() = nullptr;
    change_();
    Current() = this;
  }
  void Sleep(const void*) override { TKV_CHECK(false && "no other thread runs"); }
  void Wake(const void*, bool) override {}

 private:
  int points_left_;
  const std::function<void()> change_;
};

// Calls `read`, which returns the value of key "k", once for each of its sync points. At this
// point, the key gets a new value, and a flush drops the value that it had when the read began.
// Tables still contain older values, which the read must not return.
void CheckInterruptedReads(absl::FunctionRef<std::optional<std::string>(DB&)> read) {
  sim::SimFileSystem disk;
  tinykv::grading::SeededSchedule schedule(/*seed=*/1);
  // Compactions would drop the older values.
  const Options options{
      .file_system = &disk, .background = &schedule.executor(), .l0_compact_tables = 20};
  const auto db = DB::Open(options, "db");
  ASSERT_TRUE(db.ok());
  const auto put = [&db](const std::string& value) {
    WriteBatch batch;
    batch.Put(0, "k", value);
    EXPECT_TRUE((*db)->Write({}, batch).ok());
  };
  put("oldest");
  EXPECT_TRUE((*db)->Flush().ok());
  int point = 0;
  for (bool interrupted = true; interrupted;) {
    const std::string before = Concat("before ", ++point), after = Concat("after ", point);
    put(before);
    const Interruption interruption(point, [&] {
      put(after);
      EXPECT_TRUE((*db)->Flush().ok());
    });
    const std::optional<std::string> seen = read(**db);
    EXPECT_TRUE(seen == before || seen == after)
        << "at sync point " << point << ", a read finds " << seen.value_or("nothing");
    interrupted = interruption.happened();
  }
  EXPECT_GT(point, 3) << "a read has sync points";
}

TEST(EngineThreads, GetFindsAValueThatIsReplacedMeanwhile) {
  CheckInterruptedReads([](DB& db) { return db.Get({}, 0, "k").value(); });
}

TEST(EngineThreads, CursorFindsAValueThatIsReplacedMeanwhile) {
  CheckInterruptedReads([](DB& db) -> std::optional<std::string> {
    const auto cursor = db.NewIterator({}, 0);
    cursor->SeekToFirst();
    if (!cursor->Valid()) return std::nullopt;
    return std::string(cursor->value());
  });
}

TEST(EngineThreads, SeeCompleteBatchesInOrder) {
  tinykv::grading::CheckSeeds("EngineRun", [](uint64_t seed) { return EngineRun(seed).Run(); });
}

TEST(EngineThreads, TakeTheSameTurnsForTheSameSeed) {
  for (const uint64_t seed : {1, 2, 3}) {
    EngineRun first(seed), second(seed);
    EXPECT_EQ(first.Run(), "");
    EXPECT_EQ(second.Run(), "");
    EXPECT_EQ(first.trace_hash(), second.trace_hash());
  }
}

}  // namespace
}  // namespace tinykv::lsm::grading
