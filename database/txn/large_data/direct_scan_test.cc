#include "database/txn/large_data/direct_scan.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/base/coding.h"
#include "common/base/key_codec.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/env/wait_for.h"
#include "graders/sim/model_storage.h"
#include "graders/sim/sim_clock.h"
#include "stage4-txn/txn/scan.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kTimestampMax = 100;

// Many of these keys begin with each other, and some fill a group of their encoding.
std::string AnyKey(Random& random) {
  std::string key(random.OneIn(2) ? 7 : 1, 'k');
  for (uint64_t left = random.Uniform(4); left > 0; --left) key += "\0a\xff"[random.Uniform(3)];
  return key;
}

void AddRecords(grading::ModelStorage& storage, Random& random, bool has_locks) {
  const std::string key = AnyKey(random);
  for (uint64_t left = random.Uniform(random.OneIn(8) ? 90 : 4); left > 0; --left) {
    const uint64_t commit = 2 + random.Uniform(kTimestampMax);
    const std::vector kinds = {RecordKind::kPut, RecordKind::kPut, RecordKind::kDelete,
                               RecordKind::kRollback, RecordKind::kLock};
    WriteRecord write = {.kind = kinds[random.Uniform(kinds.size())], .start = commit - 1};
    const std::string value = random.OneIn(8) ? "" : Concat(key, commit);
    if (write.kind == RecordKind::kPut && random.OneIn(2)) write.short_value = value;
    storage.content()[{ColumnFamily::kDefault, Encode(VersionKey{key, write.start})}] = value;
    storage.content()[{ColumnFamily::kWrite, Encode(VersionKey{key, commit})}] = Encode(write);
  }
  if (!has_locks || !random.OneIn(6)) return;
  LockRecord lock;
  lock.kind = random.OneIn(4) ? RecordKind::kLock : RecordKind::kPut;
  lock.start = 1 + random.Uniform(kTimestampMax);
  lock.primary = key;
  storage.content()[{ColumnFamily::kLock, EncodeBytes(key)}] = Encode(lock);
}

void AppendPairs(const kvrpcpb::ScanResponse& page, kvrpcpb::ScanResponse& all) {
  for (std::string_view rest = page.packed_pairs(); !rest.empty();) {
    std::string_view key;
    std::string_view value;
    ASSERT_TRUE(GetLengthPrefixed(&rest, &key) && GetLengthPrefixed(&rest, &value));
    kvrpcpb::KvPair& pair = *all.add_pairs();
    pair.set_key(std::string(key));
    pair.set_value(std::string(value));
  }
  all.mutable_pairs()->MergeFrom(page.pairs());
}

// Continues like a client until it has `limit` pairs. With partial_ok, pages end at random.
kvrpcpb::ScanResponse ScanInPages(StorageReader& reader, kvrpcpb::ScanRequest rest,
                                  Random& random) {
  const uint32_t limit = rest.limit();
  kvrpcpb::ScanResponse all;
  while (true) {
    const auto is_full = [&](size_t) { return rest.partial_ok() && random.OneIn(3); };
    const kvrpcpb::ScanResponse page = ScanDirectly(reader, rest, is_full).value();
    AppendPairs(page, all);
    if (!rest.partial_ok() || page.resume_key().empty()) return all;
    rest.reverse() ? rest.set_end_key(page.resume_key()) : rest.set_start_key(page.resume_key());
    rest.set_limit(limit - all.pairs_size());
  }
}

TEST(DirectScan, ReturnsWhatScanReturns) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Random random(seed);
    sim::SimClock clock;
    sim::SimExecutor executor(clock);
    grading::ModelStorage storage(executor);
    storage.SetPause([](auto, const auto&) -> asio::awaitable<void> { co_return; });
    for (int keys = 0; keys < 30; ++keys) AddRecords(storage, random, seed % 2 == 0);
    const kvrpcpb::Context context;
    const auto reader = WaitFor(InlineExecutor(), storage.Reader(context)).value();
    for (int scans = 0; scans < 20; ++scans) {
      kvrpcpb::ScanRequest request;
      if (random.OneIn(2)) request.set_start_key(AnyKey(random));
      if (random.OneIn(2)) request.set_end_key(request.start_key() + AnyKey(random));
      request.set_limit(static_cast<uint32_t>(random.Uniform(random.OneIn(2) ? 6 : 60)));
      request.set_version(random.Uniform(kTimestampMax + 10));
      request.set_reverse(random.OneIn(2));
      kvrpcpb::ScanResponse expected = Scan(*reader, request).value();
      request.set_partial_ok(random.OneIn(2));
      request.set_accepts_packed(random.OneIn(2));
      request.set_key_only(random.OneIn(3));
      for (kvrpcpb::KvPair& pair : *expected.mutable_pairs()) {
        if (request.key_only()) pair.clear_value();
      }
      ASSERT_EQ(ScanInPages(*reader, request, random).DebugString(), expected.DebugString())
          << "seed " << seed << ": " << request.ShortDebugString();
    }
  }
}

}  // namespace
}  // namespace tinykv::txn
