#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <tuple>

#include <nlohmann/json.hpp>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/temporary_directory.h"
#include "database/placement/load_board.h"
#include "database/placement/load_meter.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::load {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Counts a request like HandlerRunner. A conflict has the outcome "ok", but is not accepted.
void CountAnswer(Metrics& metrics, const char* method, const char* outcome,
                 std::optional<Duration> accepted_in = std::nullopt) {
  metrics.AddCounter("tinykv_requests_total", "", {{"method", method}, {"outcome", outcome}}).Add();
  metrics.AddLatency("tinykv_request_seconds", "", {{"method", method}})
      .Observe(accepted_in.value_or(milliseconds(1)));
  if (!accepted_in) return;
  metrics.AddLatency("tinykv_accepted_request_seconds", "", {{"method", method}})
      .Observe(*accepted_in);
}

TEST(LoadMeter, CountsTheRequestsOfApplicationsInTheLastTwoPeriods) {
  Metrics metrics;
  double syncs = 0;
  const auto collector = metrics.AddCollector([&](MetricSink& sink) {
    EXPECT_FALSE(sink.wants_details());
    sink.Counter("tinykv_engine_wal_syncs_total", "", syncs);
    sink.Counter("tinykv_engine_wal_sync_seconds_total", "", syncs / 4);
  });
  LoadMeter meter(metrics, {.processor_time = seconds(100)}, seconds(0));
  CountAnswer(metrics, "KvGet", "ok", milliseconds(1));
  CountAnswer(metrics, "KvGC", "error");
  EXPECT_EQ(meter.Measure({}, seconds(5)).requests(), 1u);
  CountAnswer(metrics, "KvPrewrite", "region_error");
  CountAnswer(metrics, "KvLock", "error");
  syncs = 8;
  const loadpb::Load load = meter.Measure({.processor_time = seconds(103)}, seconds(10));
  EXPECT_EQ(load.period_micros(), 10'000'000u);
  EXPECT_EQ(load.requests(), 3u);
  EXPECT_EQ(load.errors(), 1u);
  EXPECT_EQ(load.retries(), 1u);
  EXPECT_EQ(load.reads(10), 1u);
  EXPECT_FALSE(load.has_commits());
  EXPECT_EQ(load.sync_micros(), 250'000u);
  EXPECT_EQ(load.processor_micros(), 3'000'000u);
  EXPECT_EQ(meter.Measure({}, seconds(15)).requests(), 2u);
  EXPECT_EQ(meter.Measure({}, seconds(20)).requests(), 0u);
}

TEST(LoadMeter, SeesEveryCallOfApplications) {
  const auto requests_reads_writes = [](const char* method) {
    Metrics metrics;
    LoadMeter meter(metrics, {}, seconds(0));
    CountAnswer(metrics, method, "ok", milliseconds(1));
    const loadpb::Load load = meter.Measure({}, seconds(5));
    return Concat(load.requests(), " ", load.reads(10), " ", load.writes(10));
  };
  for (const char* method : {"KvCheckReads", "KvChanges", "RawBatchScan", "RawGetKeyTTL"}) {
    EXPECT_EQ(requests_reads_writes(method), "1 1 0") << method;
  }
  for (const char* method : {"KvCommit", "RawCompareAndSwap", "NotYetInvented"}) {
    EXPECT_EQ(requests_reads_writes(method), "1 0 1") << method;
  }
  for (const char* method : {"KvLock", "KvPessimisticLock", "KvReserve", "RawDeleteRange"}) {
    EXPECT_EQ(requests_reads_writes(method), "1 0 0") << method;
  }
  EXPECT_EQ(requests_reads_writes("KvScanLock"), "0 0 0");
}

TEST(LoadMeter, CountsCommitsAndDoesNotTimeRefusedAttempts) {
  Metrics metrics;
  LoadMeter meter(metrics, {}, seconds(0));
  CountAnswer(metrics, "KvPrewrite", "ok");
  CountAnswer(metrics, "KvCommit", "ok", milliseconds(2));
  metrics.AddCounter("tinykv_txn_commits_total", "", {}).Add();
  const loadpb::Load load = meter.Measure({}, seconds(5));
  EXPECT_EQ(load.requests(), 2u);
  EXPECT_EQ(load.commits(), 1u);
  EXPECT_EQ(load.writes(10), 0u);
  EXPECT_EQ(load.writes(11), 1u);
}

TEST(ProcessUsage, HasTheLowestLimitsOfAllGroups) {
  const TemporaryDirectory root;
  std::filesystem::create_directories(root.path() + "/a/b");
  std::ofstream(root.path() + "/a/cpu.max") << "150000 100000\n";
  std::ofstream(root.path() + "/a/memory.max") << "max\n";
  std::ofstream(root.path() + "/a/b/cpu.max") << "max 100000\n";
  std::ofstream(root.path() + "/a/b/memory.max") << "4096\n";
  ProcessUsage usage = {.processors = 8, .memory_bytes_max = 1 << 30};
  ApplyGroupLimits(root.path(), "/a/b", usage);
  EXPECT_EQ(usage.processors, 1.5);
  EXPECT_EQ(usage.memory_bytes_max, 4096u);
}

TEST(ProcessUsage, ReadsGroupsOfVersion1ThatAContainerSeesAsTheRoot) {
  const TemporaryDirectory root;
  const auto read = [&root](const char* quota, const char* bytes) {
    std::ofstream(root.path() + "/cpu.cfs_quota_us") << quota;
    std::ofstream(root.path() + "/cpu.cfs_period_us") << "100000\n";
    std::ofstream(root.path() + "/memory.limit_in_bytes") << bytes;
    ProcessUsage usage = {.processors = 8, .memory_bytes_max = 1 << 30};
    ApplyGroupLimits(root.path(), "/docker/1f", usage);
    return std::tuple(usage.processors, usage.memory_bytes_max, usage.has_memory_limit);
  };
  EXPECT_EQ(read("50000\n", "4096\n"), std::tuple(0.5, 4096u, true));
  EXPECT_EQ(read("-1\n", "9223372036854771712\n"), std::tuple(8.0, 1u << 30, false));
}

class LoadBoardTest : public testing::Test {
 protected:
  static constexpr StoreId kStores = 120;

  LoadBoardTest() {
    for (StoreId id = 1; id <= kStores; ++id) core_.SetStore(scheduler::RecordOf(id), now_);
  }

  // Returns a load with writes that all belong to one bucket.
  static loadpb::Load Writes(int bucket, uint64_t count) {
    loadpb::Load load;
    load.set_period_micros(10'000'000);
    load.mutable_writes()->Resize(bucket, 0);
    load.add_writes(count);
    load.set_has_transactions(true);
    return load;
  }
  void Note(StoreId store, const loadpb::Load& load) {
    EXPECT_TRUE(board_.Note(core_, store, load, now_).ok());
  }
  void Report(scheduler::RegionId id, uint64_t requests, const std::string& prefix = "k") {
    const auto key = [&](uint64_t i) {
      return EncodeBytes(prefix + std::to_string(1'000'000 + i));
    };
    const scheduler::RegionReport report =
        scheduler::ReportOf({.id = id, .start = key(id), .end = key(id + 1), .requests = requests});
    EXPECT_TRUE(core_.OnRegionReport(report, now_).ok());
  }
  void AddPoint() {
    board_.AddPoint(core_, now_);
    now_ += LoadBoard::kPointInterval;
  }

  Duration now_{0};
  scheduler::IdRange ids_{1'000'000};
  scheduler::SchedulerCore core_{{}, ids_};
  LoadBoard board_;
};

TEST_F(LoadBoardTest, JoinsTheHistogramsOfTheStores) {
  Note(1, Writes(10, 980));
  loadpb::Load slow = Writes(18, 20);
  slow.set_hot_key("a");
  slow.set_hot_key_accesses_per_second(30);
  slow.set_accesses_per_second(40);
  Note(2, slow);
  const nlohmann::json now = board_.Present(now_);
  EXPECT_EQ(now["cluster"]["writes"], 100);
  EXPECT_NEAR(now["cluster"]["write_p50_ms"], 0.77, 0.01);
  EXPECT_NEAR(now["cluster"]["write_p99_ms"], 196.6, 0.1);
  EXPECT_EQ(now["cluster"]["read_p50_ms"].dump(), "null");
  EXPECT_EQ(now["stores"][1]["writes"], 2);
  EXPECT_EQ(now["hot_key"].dump(), R"({"key":"a","per_second":30,"share":0.75,"store":2})");
  EXPECT_EQ(board_.Present(seconds(16)).dump(),
            R"({"cluster":{},"contended_key":null,"hot_key":null,"stores":[]})");
}

TEST_F(LoadBoardTest, AddsUpTheCommitsIfAllStoresCountThem) {
  loadpb::Load load = Writes(10, 1);
  load.set_commits(30);
  Note(1, load);
  Note(2, load);
  EXPECT_EQ(board_.Present(now_)["cluster"]["commits"], 6);
  Note(3, Writes(10, 1));
  EXPECT_EQ(board_.Present(now_)["cluster"]["commits"].dump(), "null");
  EXPECT_EQ(board_.Present(now_)["stores"][0]["commits"], 3);
}

TEST_F(LoadBoardTest, NamesTheKeyWithTheMostContention) {
  for (const auto& [store, key, weight] : {std::tuple(1, "a", 10), std::tuple(2, "b", 60)}) {
    loadpb::Load load = Writes(10, 1);
    load.set_contended_key(key);
    load.set_contended_key_weight(weight);
    load.set_contention_weight(weight + 15);
    Note(store, load);
  }
  EXPECT_EQ(board_.Present(now_)["contended_key"].dump(), R"({"key":"b","share":0.6,"store":2})");
}

TEST_F(LoadBoardTest, RefusesBadReports) {
  const auto note = [&](StoreId store, const loadpb::Load& load) {
    return board_.Note(core_, store, load, now_).code();
  };
  EXPECT_EQ(note(kStores + 1, Writes(1, 1)), absl::StatusCode::kNotFound);
  EXPECT_EQ(note(1, {}), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(note(1, Writes(27, 1)), absl::StatusCode::kInvalidArgument);
  loadpb::Load large = Writes(1, 1);
  large.set_hot_key(std::string(1 << 20, 'k'));
  EXPECT_EQ(note(1, large), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(board_.Present(now_)["stores"].size(), 0u);
}

TEST_F(LoadBoardTest, RemembersRangesAndStoresThatHaveGoneQuiet) {
  Note(2, Writes(1, 1));
  Report(7, 900);
  for (int i = 0; i < 4; ++i) {
    Note(1, Writes(1, 1));
    if (i == 3) Report(8, 5);
    AddPoint();
  }
  const nlohmann::json past = board_.Past(now_);
  EXPECT_EQ(past["ages"].dump(), "[40,30,20,10]");
  EXPECT_EQ(past["stores"][1]["sync_ms"].dump(), "[0.0,0.0,null,null]");
  EXPECT_EQ(past["ranges"][0]["start"], "k1000008");
  EXPECT_EQ(past["ranges"][0]["requests"].dump(), "[null,null,null,5]");
  EXPECT_EQ(past["ranges"][1]["requests"].dump(), "[900,900,900,null]");
}

TEST_F(LoadBoardTest, HasALimitedSize) {
  const std::string prefix(100, '\0');
  for (scheduler::RegionId id = 1; id <= 100'000; ++id) Report(id, id % 50'000 + 1, prefix);
  for (StoreId id = 1; id <= kStores; ++id) Note(id, Writes(10, 1000));
  AddPoint();
  EXPECT_EQ(board_.Past(now_)["ranges"].size(), 5u);
  EXPECT_EQ(board_.Past(now_)["ranges"][0]["requests"][0], 50'000);
  EXPECT_EQ(board_.Past(now_)["stores"].size(), 100u);
  EXPECT_LT(board_.Past(now_).dump().size(), 15'000u);
  EXPECT_LT(board_.Present(now_).dump().size(), 60'000u);
}

TEST_F(LoadBoardTest, ForgetsAfterAnHour) {
  for (scheduler::RegionId id = 1; id <= 400; ++id) {
    Note(1, Writes(1, 1));
    Report(id, id);
    AddPoint();
  }
  const nlohmann::json past = board_.Past(now_);
  EXPECT_EQ(past["ages"].size(), 360u);
  EXPECT_EQ(past["ranges"].size(), 8u);
  board_.Clear();
  EXPECT_EQ(board_.Past(now_).dump(), R"({"ages":[],"cluster":{},"ranges":[],"stores":[]})");
}

}  // namespace
}  // namespace tinykv::load
