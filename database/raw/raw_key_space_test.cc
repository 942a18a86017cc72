#include "database/raw/raw_key_space.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "common/storage/txn_records.h"
#include "database/raw/raw_page.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/model_storage.h"
#include "graders/sim/sim_file_system.h"
#include "stage3-multiraft/extras/raw/expiry_sweeper.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv {
namespace {

using enum ColumnFamily;

struct SharedScene {
  explicit SharedScene(uint64_t seed = 1) : random(seed) {}

  template <typename T>
  T Run(asio::awaitable<T> coroutine) {
    const auto pending = sim::Spawn(executor, std::move(coroutine));
    executor.RunUntilIdle();
    return pending->Take();
  }

  void Put(Storage& storage, ColumnFamily family, const std::string& key,
           const std::string& value) {
    WriteSet put;
    put.Put(family, key, value);
    EXPECT_TRUE(Run(storage.Write(context, put)).ok());
  }

  // Returns keys that are prefixes of each other, around the length at which the encoding changes.
  std::string Key() {
    std::string key(random.Uniform(2) * 6, '\0');
    for (uint64_t left = 1 + random.Uniform(3); left > 0; --left)
      key += "\0a\xff"[random.Uniform(3)];
    return key;
  }
  ColumnFamily Family() { return static_cast<ColumnFamily>(random.Uniform(3)); }

  // Writes the same raw keys to `space` and `alone`, and values of transactions between them.
  void Fill() {
    for (int i = 0; i < 60; ++i) {
      Put(shared, kDefault, txn::Encode(txn::VersionKey{Key(), random.Uniform(3) - 1}), "long");
      WriteSet writes;
      writes.Put(Family(), Key(), Concat(i));
      writes.Delete(Family(), Key());
      EXPECT_TRUE(Run(space.Write(context, writes)).ok());
      EXPECT_TRUE(Run(alone.Write(context, writes)).ok());
    }
  }

  // Returns the pairs of all pages.
  std::string Pages(kvrpcpb::RawScanRequest request, const RawPageOptions& options) {
    const auto reader = Run(shared.Reader(context)).value();
    std::string text;
    do {
      const kvrpcpb::RawScanResponse page = ReadRawPage(*reader, request, options).value();
      ++pages;
      for (const auto& pair : page.kvs()) text += Concat(pair.key(), '=', pair.value(), ' ');
      request.set_start_key(page.kvs().empty() ? page.next_key()
                                               : page.kvs().rbegin()->key() + '\0');
    } while (!request.start_key().empty());
    return text;
  }

  Random random;
  int pages = 0;
  const kvrpcpb::Context context;
  sim::SimClock clock;
  sim::SimExecutor executor{clock, Random(1)};
  grading::ModelStorage shared{executor};
  grading::ModelStorage alone{executor};
  RawKeySpace space{shared};
};

std::string Walk(StorageIterator& at, bool is_forward) {
  std::string text;
  for (; at.Valid(); is_forward ? at.Next() : at.Prev())
    text += Concat(at.key(), '=', at.value(), ' ');
  return text;
}

kvrpcpb::RawScanRequest ScanOfKeys(uint32_t limit) {
  kvrpcpb::RawScanRequest request;
  request.mutable_context()->set_raw_mode(kvrpcpb::RawEncodedBounds);
  request.set_limit(limit);
  return request;
}

TEST(RawRecords, HaveTheDocumentedKeys) {
  const std::string key("ab\0\0\0\0\0\0\xf9\x02\0\0\0\0\0\0\0\0", 18);
  EXPECT_EQ(RawRecordKey(kWrite, "ab"), key);
  EXPECT_EQ(DecodeRawRecordKey(key).value().key, "ab");
  EXPECT_FALSE(IsRawRecord(key + '\0'));
  EXPECT_FALSE(IsRawRecord(txn::Encode(txn::VersionKey{"ab", UINT64_MAX})));
  EXPECT_FALSE(IsRawRecord("timestamp_bound_ms"));
}

TEST(RawKeySpace, ReadsLikeAStorageWithoutTransactions) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SharedScene scene(seed);
    scene.Fill();
    const ColumnFamily family = scene.Family();
    const std::string key = scene.Key();
    IterateOptions options;
    for (auto* bound : {&options.lower_bound, &options.upper_bound, &options.prefix}) {
      if (scene.random.Uniform(3) == 0) *bound = scene.Key();
    }
    const auto read = [&](Storage& storage) {
      const auto reader = scene.Run(storage.Reader(scene.context)).value();
      std::string text = reader->Get(family, key)->value_or("none");
      const auto at = reader->NewIterator(family, options);
      for (const bool is_forward : {true, false}) {
        is_forward ? at->SeekToFirst() : at->SeekToLast();
        text += Walk(*at, is_forward);
        is_forward ? at->Seek(key) : at->SeekForPrev(key);
        text += Walk(*at, is_forward);
      }
      return text;
    };
    ASSERT_EQ(read(scene.space), read(scene.alone)) << "seed " << seed;
  }
}

TEST(RawPages, HaveEachKeyOnceWhateverTheirSize) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SharedScene scene(seed);
    scene.Fill();
    const ColumnFamily family = scene.Family();
    kvrpcpb::RawScanRequest request = ScanOfKeys(1 + seed % 5);
    request.set_cf(std::string(NameOf(family)));
    request.set_end_key(scene.Key());
    const auto reader = scene.Run(scene.alone.Reader(scene.context)).value();
    const auto at = reader->NewIterator(family, {.upper_bound = request.end_key()});
    at->SeekToFirst();
    ASSERT_EQ(scene.Pages(request, {.bytes_max = 2 * seed}), Walk(*at, true)) << "seed " << seed;
  }
}

TEST(RawPages, EndAmongOtherRecordsAndLeaveOutExpiredKeys) {
  SharedScene scene;
  for (int i = 0; i < 100; ++i) {
    scene.Put(scene.shared, kDefault, txn::Encode(txn::VersionKey{Concat(i), 5}),
              std::string(1000, 'v'));
  }
  scene.Put(scene.space, kDefault, "x", EncodeValue({"1", 10}));
  scene.Put(scene.space, kDefault, "y", EncodeValue({"2", 11}));
  scene.Put(scene.space, kLock, "y", "3");
  const RawPageOptions options = {.now_ms = 10, .bytes_max = 10'000};
  kvrpcpb::RawScanRequest request = ScanOfKeys(100);
  EXPECT_EQ(scene.Pages(request, options), "y=2 ");
  EXPECT_GT(scene.pages, 10);
  request.clear_context();
  EXPECT_EQ(scene.Pages(request, options),
            Concat(RawRecordKey(kDefault, "y"), '=', EncodeValue({"2", 11}), ' ',
                   RawRecordKey(kLock, "y"), "=3 "));
}

TEST(RawKeySpace, LosesOnlyExpiredRawKeysToTheSweeper) {
  SharedScene scene;
  const std::string expiring = EncodeValue({"1", scene.clock.UnixMillis() + 1000});
  scene.Put(scene.shared, kDefault, txn::Encode(txn::VersionKey{"k", 5}), expiring);
  scene.Put(scene.space, kWrite, "k", "forever");
  const auto lasting = scene.shared.content();
  for (const ColumnFamily family : {kDefault, kLock}) scene.Put(scene.space, family, "k", expiring);
  sim::SimFileSystem disk;
  const auto kv =
      lsm::DB::Open({.file_system = &disk, .background = &scene.executor, .clock = &scene.clock},
                    "kv")
          .value();
  lsm::WriteBatch copy;
  for (const auto& [place, value] : scene.shared.content()) copy.Put(0, place.second, value);
  ASSERT_TRUE(kv->Write({}, copy).ok());
  scene.clock.Advance(std::chrono::seconds(1));

  RawStorage raw(scene.space, scene.clock, scene.executor);
  metapb::Region region;
  region.set_id(1);
  const auto after = [&](uint64_t id) { return id == 0 ? std::optional(region) : std::nullopt; };
  ExpirySweeper sweeper(raw, *kv, after, /*has_transactions=*/true);
  scene.Run(sweeper.Step());
  EXPECT_EQ(scene.shared.content(), lasting);
}

}  // namespace
}  // namespace tinykv
