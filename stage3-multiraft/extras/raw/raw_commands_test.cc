#include "stage3-multiraft/extras/raw/raw_commands.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/model_storage.h"
#include "graders/sim/sim_file_system.h"
#include "stage3-multiraft/extras/raw/expiry_sweeper.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv {
namespace {

using grading::ModelStorage;
using std::chrono::milliseconds;
using std::chrono::seconds;

// RawScene has the raw commands on a storage in memory. The seed determines the order of all steps.
class RawScene {
 public:
  explicit RawScene(uint64_t seed = 1) : executor(clock, Random(seed)) {}

  template <typename T>
  T Run(asio::awaitable<T> coroutine) {
    const auto pending = sim::Spawn(executor, std::move(coroutine));
    executor.RunUntilIdle();
    return pending->Take();
  }

  absl::Status Put(const std::string& key, const std::string& value, uint64_t ttl = 0) {
    kvextpb::RawPutWithTTLRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_ttl(ttl);
    return Run(commands.Put(request)).status();
  }
  asio::awaitable<absl::Status> PlainPut(std::string key, std::string value) {
    WriteSet put;
    put.Put(ColumnFamily::kDefault, std::move(key), std::move(value));
    co_return co_await raw.Write(context, std::move(put));
  }
  std::string Get(const std::string& key) {
    return Run(raw.Reader(context)).value()->Get(ColumnFamily::kDefault, key)->value_or("none");
  }
  kvextpb::RawGetKeyTTLResponse Ttl(const std::string& key) {
    kvextpb::RawGetKeyTTLRequest request;
    request.set_key(key);
    return Run(commands.GetKeyTtl(request)).value();
  }
  RawCommands::Answer<kvextpb::RawCASResponse> Swap(std::optional<std::string> expected,
                                                    std::optional<std::string> next) {
    kvextpb::RawCASRequest request;
    request.set_key("k");
    expected ? request.set_previous_value(*expected) : request.set_previous_not_exist(true);
    next ? request.set_value(*next) : request.set_delete_(true);
    co_return co_await commands.CompareAndSwap(request);
  }
  // Returns the pairs like "a=1 b=2 ".
  std::string Scan(const std::string& start, const std::string& end, bool is_reverse = false,
                   uint32_t limit = 100) {
    tikvpb::RawScanRequest request;
    request.set_start_key(start);
    request.set_end_key(end);
    request.set_reverse(is_reverse);
    request.set_limit(limit);
    const auto response = Run(commands.Scan(request));
    if (!response.ok()) return std::string(MessageOf(response.status()));
    std::string text;
    for (const kvrpcpb::KvPair& pair : response->pairs()) {
      text += Concat(pair.key(), '=', pair.value(), ' ');
    }
    return text;
  }

  const kvrpcpb::Context context;
  sim::SimClock clock;
  sim::SimExecutor executor;
  ModelStorage stored{executor};
  RawStorage raw{stored, clock, executor};
  RawCommands commands{raw, {.value_bytes_max = 1000, .tikv_pairs_bytes_max = 2000}, executor};
};

TEST(RawCommands, HideAValueAsSoonAsItExpires) {
  RawScene scene;
  for (const char* key : {"a", "c", "e"}) ASSERT_TRUE(scene.Put(key, "1", 10).ok());
  ASSERT_TRUE(scene.Put("b", "2").ok());
  ASSERT_TRUE(scene.Put("d", "3", 20).ok());
  scene.clock.Advance(milliseconds(9999));
  EXPECT_EQ(scene.Scan("", ""), "a=1 b=2 c=1 d=3 e=1 ");
  EXPECT_EQ(scene.Ttl("a").ttl(), 1u);
  scene.clock.Advance(milliseconds(1));
  EXPECT_EQ(scene.Get("a"), "none");
  EXPECT_EQ(scene.Get("d"), "3");
  EXPECT_EQ(scene.Scan("", "", false, 2), "b=2 d=3 ");
  EXPECT_EQ(scene.Scan("", "", true), "d=3 b=2 ");
  EXPECT_TRUE(scene.Ttl("a").not_found());
  EXPECT_EQ(ProtoText(scene.Ttl("b")), "");
  EXPECT_EQ(scene.Ttl("d").ttl(), 10u);
  EXPECT_TRUE(absl::IsInvalidArgument(scene.Put("a", "1", ~uint64_t{0})));
}

TEST(RawCommands, DoubtAboutTheDateShortensNoLife) {
  RawScene scene;
  DateRange date = {.earliest_ms = 1000, .latest_ms = 50'000};
  RawStorage doubting(
      scene.stored, [&date] { return date; }, scene.executor);
  RawCommands commands(doubting, {}, scene.executor);
  kvextpb::RawCASRequest take;
  take.set_key("lease");
  take.set_previous_not_exist(true);
  take.set_ttl(10);
  EXPECT_TRUE(scene.Run(commands.CompareAndSwap(take)).value().succeed());
  date = {.earliest_ms = 59'999, .latest_ms = 900'000};
  EXPECT_FALSE(scene.Run(commands.CompareAndSwap(take)).value().succeed());
  date.earliest_ms = 60'000;
  EXPECT_TRUE(scene.Run(commands.CompareAndSwap(take)).value().succeed());
}

TEST(RawCommands, RefuseOnlyToPutAKeyThatAnotherStoreHasAccepted) {
  RawScene scene;
  RawCommands strict(scene.raw, RawLimitsOf({.key_bytes = 3, .value_bytes = 1}), scene.executor);
  const auto with_key = [](auto request) {
    request.set_key("long");
    return request;
  };
  const auto refusal = [&](auto call) {
    return std::string(MessageOf(scene.Run(std::move(call)).status()));
  };
  const std::string too_long = "key \"long\" has 4 bytes; the limit is 3";
  ASSERT_TRUE(scene.Put("long", "value").ok());
  EXPECT_EQ(refusal(strict.handlers().CheckAndRawPut(with_key(kvrpcpb::RawPutRequest()))),
            too_long);
  EXPECT_EQ(refusal(strict.Put(with_key(kvextpb::RawPutWithTTLRequest()))), too_long);
  auto swap = with_key(kvextpb::RawCASRequest());
  swap.set_previous_value("value");
  EXPECT_EQ(refusal(strict.CompareAndSwap(swap)), too_long);
  tikvpb::RawBatchPutRequest puts;
  puts.add_pairs()->set_key("long");
  EXPECT_EQ(refusal(strict.BatchPut(puts)), too_long);

  EXPECT_EQ(scene.Run(strict.handlers().RawGet(with_key(kvrpcpb::RawGetRequest()))).value().value(),
            "value");
  EXPECT_EQ(refusal(strict.GetKeyTtl(with_key(kvextpb::RawGetKeyTTLRequest()))), "");
  tikvpb::RawKeysRequest keys;
  keys.add_keys("long");
  EXPECT_EQ(scene.Run(strict.BatchGet(keys)).value().pairs_size(), 1);
  swap.set_delete_(true);
  EXPECT_TRUE(scene.Run(strict.CompareAndSwap(swap)).value().succeed());
  EXPECT_EQ(scene.Get("long"), "none");
  EXPECT_EQ(refusal(strict.handlers().RawDelete(with_key(kvrpcpb::RawDeleteRequest()))), "");
  EXPECT_EQ(refusal(strict.BatchDelete(keys)), "");
  keys.add_keys(std::string(kKeyBytesMaxOfAnyServer + 1, 'k'));
  EXPECT_TRUE(absl::IsInvalidArgument(scene.Run(strict.BatchDelete(keys)).status()));
}

TEST(RawCommands, ForgetTheTtlWhenAKeyIsWrittenAgain) {
  RawScene scene;
  ASSERT_TRUE(scene.Put("k", "1", 10).ok());
  ASSERT_TRUE(scene.Run(scene.PlainPut("k", "2")).ok());
  scene.clock.Advance(seconds(20));
  EXPECT_EQ(scene.Get("k"), "2");
}

TEST(RawCommands, KeepValuesThatLookLikeExpiredOnes) {
  RawScene scene;
  const std::string value = EncodeValue({.value = "inside", .expires_ms = 1});
  EXPECT_EQ(value,
            std::string("\xf9\x5c\x1e\xa7\x83\xd2\x4b\xe6\x90\x37\xc8\x6d\1\0\0\0\0\0\0\0", 20) +
                "inside");
  ASSERT_TRUE(scene.Run(scene.PlainPut("a", value)).ok());
  ASSERT_TRUE(scene.Put("b", value).ok());
  EXPECT_EQ(scene.Get("a"), value);
  EXPECT_EQ(scene.Scan("b", ""), "b=" + value + ' ');
}

TEST(RawCommands, SwapOnlyTheExpectedValue) {
  RawScene scene;
  EXPECT_EQ(ProtoText(*scene.Run(scene.Swap("", "1"))), "previous_not_exist: true");
  EXPECT_TRUE(scene.Run(scene.Swap(std::nullopt, "1"))->succeed());
  EXPECT_EQ(ProtoText(*scene.Run(scene.Swap(std::nullopt, "2"))), "previous_value: \"1\"");
  EXPECT_FALSE(scene.Run(scene.Swap("3", "2"))->succeed());
  EXPECT_TRUE(scene.Run(scene.Swap("1", std::nullopt))->succeed());
  EXPECT_EQ(scene.Get("k"), "none");
  ASSERT_TRUE(scene.Put("k", "lease", 5).ok());
  EXPECT_FALSE(scene.Run(scene.Swap(std::nullopt, "mine"))->succeed());
  scene.clock.Advance(seconds(5));
  EXPECT_TRUE(scene.Run(scene.Swap(std::nullopt, "mine"))->succeed());
}

// Each value is unique. So a swap is atomic if the write before its own had the expected value.
TEST(RawCommands, LetNoWriteComeBetweenTheStepsOfASwap) {
  size_t swaps = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    RawScene scene(seed);
    ASSERT_TRUE(scene.Put("k", "first").ok());
    std::map<std::string, std::string> replaced;  // by the value of a successful swap
    const auto client = [&](int id) -> asio::awaitable<bool> {
      std::string seen = "first";
      for (int i = 0; i < 6; ++i) {
        const std::string next = Concat(id, '-', i);
        if (id == 0) {
          EXPECT_TRUE((co_await scene.PlainPut("k", next)).ok());
          continue;
        }
        const auto response = co_await scene.Swap(seen, next);
        if (response->succeed()) replaced[next] = seen;
        seen = response->succeed() ? next : response->previous_value();
      }
      co_return true;
    };
    std::vector<std::shared_ptr<sim::Pending<bool>>> clients;
    for (const int id : {0, 1, 2, 3}) clients.push_back(sim::Spawn(scene.executor, client(id)));
    scene.executor.RunUntilIdle();
    for (const auto& running : clients) ASSERT_TRUE(running->done()) << "seed " << seed;
    std::string last;
    for (const WriteSet& writes : scene.stored.seen().writes) {
      const std::string& value = writes.modifies().at(0).value;
      if (replaced.contains(value)) {
        ASSERT_EQ(replaced[value], last) << "seed " << seed;
      }
      last = value;
    }
    swaps += replaced.size();
  }
  EXPECT_GT(swaps, 100u);
}

TEST(RawCommands, DoNotSwapIfAnotherStoreHasLedSinceTheRead) {
  RawScene scene;
  scene.stored.SetPause([&](ModelStorage::Moment moment, const kvrpcpb::Context&) {
    if (moment == ModelStorage::Moment::kBeforeWrite) scene.stored.ChangeLeaderTwice();
    return SwitchTo(scene.executor);
  });
  EXPECT_TRUE(RegionErrorOf(scene.Run(scene.Swap(std::nullopt, "1")).status()).has_value());
  EXPECT_EQ(scene.Get("k"), "none");
}

TEST(RawCommands, PutAllPairsOfABatchOrNone) {
  RawScene scene;
  tikvpb::RawBatchPutRequest batch;
  for (const char* key : {"a", "b", "c"}) batch.add_pairs()->set_key(key);
  batch.add_ttls(0);
  batch.add_ttls(7);
  EXPECT_TRUE(absl::IsInvalidArgument(scene.Run(scene.commands.BatchPut(batch)).status()));
  batch.add_ttls(0);
  batch.mutable_pairs(2)->set_value(std::string(1001, 'v'));
  EXPECT_TRUE(absl::IsInvalidArgument(scene.Run(scene.commands.BatchPut(batch)).status()));
  EXPECT_EQ(scene.Scan("", ""), "");
  batch.mutable_pairs(2)->set_value("3");
  ASSERT_TRUE(scene.Run(scene.commands.BatchPut(batch)).ok());
  EXPECT_EQ(scene.Ttl("b").ttl(), 7u);

  tikvpb::RawKeysRequest keys;
  for (const char* key : {"x", "c", "a"}) keys.add_keys(key);
  EXPECT_EQ(ProtoText(*scene.Run(scene.commands.BatchGet(keys))),
            R"(pairs { key: "c" value: "3" } pairs { key: "a" })");
  ASSERT_TRUE(scene.Run(scene.commands.BatchDelete(keys)).ok());
  EXPECT_EQ(scene.Scan("", ""), "b= ");
}

TEST(RawCommands, ScanAndDeleteWithinTheirBounds) {
  RawScene scene;
  for (const char* key : {"a", "b", "c", "d"}) ASSERT_TRUE(scene.Put(key, "1").ok());
  EXPECT_EQ(scene.Scan("b", "d"), "b=1 c=1 ");
  EXPECT_EQ(scene.Scan("d", "b", true), "c=1 b=1 ");
  tikvpb::RawBatchScanRequest ranges;
  ranges.set_each_limit(2);
  ranges.set_key_only(true);
  for (const char* start : {"a", "b"}) ranges.add_ranges()->set_start_key(start);
  EXPECT_EQ(ProtoText(*scene.Run(scene.commands.BatchScan(ranges))),
            R"(pairs { key: "a" } pairs { key: "b" } pairs { key: "c" })");

  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(scene.Put(Concat('b', i, std::string(1500, '.')), "").ok());
  }
  EXPECT_TRUE(scene.Scan("", "").ends_with("request at most 3 pairs"));
  tikvpb::RawDeleteRangeRequest range;
  range.set_start_key("b");
  range.set_end_key("d");
  ASSERT_TRUE(scene.Run(scene.commands.DeleteRange(range)).ok());
  EXPECT_EQ(scene.Scan("", ""), "a=1 d=1 ");
}

TEST(RawCommands, ReturnMoreThanOneMessageOfTinyKvHolds) {
  RawScene scene;
  RawCommands commands(scene.raw, {}, scene.executor);
  tikvpb::RawKeysRequest keys;
  kvextpb::RawPutWithTTLRequest put;
  put.set_value(std::string(1 << 20, 'v'));
  for (int i = 0; i < 20; ++i) {
    put.set_key(Concat('k', i));
    keys.add_keys(put.key());
    ASSERT_TRUE(scene.Run(commands.Put(put)).ok());
  }
  tikvpb::RawScanRequest scan;
  scan.set_limit(10'240);
  EXPECT_EQ(scene.Run(commands.Scan(scan)).value().pairs_size(), 20);
  EXPECT_EQ(scene.Run(commands.BatchGet(keys)).value().pairs_size(), 20);
}

TEST(RawCommands, ComputeTheChecksumThatTikvDefines) {
  RawScene scene;
  ASSERT_TRUE(scene.Put("1234", "56789", 10).ok());
  tikvpb::RawChecksumRequest request;
  request.add_ranges();
  const tikvpb::RawChecksumResponse sum = scene.Run(scene.commands.Checksum(request)).value();
  EXPECT_EQ(sum.checksum(), 0x995dc9bbdf1939fa);  // the check value of CRC-64/XZ
  EXPECT_EQ(sum.total_bytes(), 9u);
  request.add_ranges();
  EXPECT_TRUE(absl::IsInvalidArgument(scene.Run(scene.commands.Checksum(request)).status()));
}

// The engine has the data of an earlier moment, as if a client wrote during the sweeper's search.
TEST(ExpirySweeper, DeletesOnlyWhatHasStillExpired) {
  RawScene scene;
  for (int i = 0; i < 2000; ++i) ASSERT_TRUE(scene.Put(Concat(i), "old", 5).ok());
  ASSERT_TRUE(scene.Put("forever", "1").ok());
  ASSERT_TRUE(scene.Put("later", "2", 500).ok());
  sim::SimFileSystem disk;
  lsm::Options options = {
      .file_system = &disk, .background = &scene.executor, .clock = &scene.clock};
  options.column_families.assign(kColumnFamilyNames.begin(), kColumnFamilyNames.end());
  const auto kv = lsm::DB::Open(options, "kv").value();
  lsm::WriteBatch copy;
  for (const auto& [place, value] : scene.stored.content()) copy.Put(0, place.second, value);
  ASSERT_TRUE(kv->Write({}, copy).ok());
  scene.clock.Advance(seconds(5));
  ASSERT_TRUE(scene.Put("1500", "new").ok());

  ExpirySweeper sweeper(scene.raw, *kv, [](uint64_t after) -> std::optional<metapb::Region> {
    metapb::Region region;
    region.set_id(after < 7 ? 7 : 9);
    after < 7 ? region.set_end_key("5") : region.set_start_key("5");
    return after < 9 ? std::optional(region) : std::nullopt;
  });
  for (Duration time = {}; time < seconds(1);) time += scene.Run(sweeper.Step());
  EXPECT_EQ(scene.Scan("", ""), "1500=new forever=1 later=2 ");
  EXPECT_EQ(scene.stored.content().size(), 3u);
}

}  // namespace
}  // namespace tinykv
