// A small request must not make a store read more than fits into its memory.
#include <gtest/gtest.h>

#include <string>

#include "common/base/status.h"
#include "graders/sim/model_storage.h"
#include "graders/sim/sim_clock.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

TEST(ReadSize, IsLimitedForScansAndBatches) {
  sim::SimClock clock;
  sim::SimExecutor executor(clock);
  grading::ModelStorage storage(executor);
  TxnHandlers handlers(storage, executor, {});
  kvrpcpb::BatchGetRequest batch;
  batch.set_version(9);
  for (int i = 0; i < 33; ++i) {
    const std::string key = Concat("key ", i);
    batch.add_keys(key);
    storage.content()[{ColumnFamily::kDefault, Encode(VersionKey{key, 1})}].resize(8 << 20);
    storage.content()[{ColumnFamily::kWrite, Encode(VersionKey{key, 2})}] =
        Encode(WriteRecord{.kind = RecordKind::kPut, .start = 1});
  }
  const auto status_of = [&](auto handler) {
    const auto pending = sim::Spawn(executor, std::move(handler));
    executor.RunUntilIdle();
    return pending->Take().status();
  };
  EXPECT_TRUE(absl::IsResourceExhausted(status_of(handlers.KvBatchGet(batch))));
  kvrpcpb::ScanRequest scan;
  scan.set_version(9);
  scan.set_limit(1000);
  EXPECT_TRUE(absl::IsResourceExhausted(status_of(handlers.KvScan(scan))));
  scan.set_limit(3);
  EXPECT_TRUE(status_of(handlers.KvScan(scan)).ok());
}

}  // namespace
}  // namespace tinykv::txn
