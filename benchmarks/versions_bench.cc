#include "benchmarks/versions_bench.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "benchmarks/calls.h"
#include "benchmarks/series.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/config/server_config.h"
#include "lsm/db.h"
#include "stage1-standalone/engine_access.h"
#include "stage1-standalone/server_engine.h"
#include "stage1-standalone/standalone_storage.h"
#include "stage4-txn/mvcc/mvcc_writer.h"
#include "stage4-txn/txn/get.h"
#include "stage4-txn/txn/scan.h"

namespace tinykv::bench {
namespace {

constexpr uint32_t kTransactionsPerKey = 5;
constexpr uint32_t kManyVersions = 10000;
constexpr uint32_t kHistoryRows = 256;
constexpr uint64_t kNewest = std::numeric_limits<uint64_t>::max();

// VersionedData is the data of a store with transactions.
class VersionedData {
 public:
  static absl::StatusOr<std::unique_ptr<VersionedData>> Open(const std::string& folder) {
    auto background = MakeThreadExecutor({.threads = 2, .name = "background"});
    lsm::Options options = EngineOptions(ServerConfig::Engine(), *background);
    options.column_families = {kColumnFamilyNames.begin(), kColumnFamilyNames.end()};
    options.versioned_column_families = {std::string(NameOf(ColumnFamily::kDefault)),
                                         std::string(NameOf(ColumnFamily::kWrite))};
    TKV_ASSIGN_OR_RETURN(auto db, lsm::DB::Open(options, folder));
    return std::unique_ptr<VersionedData>(new VersionedData(std::move(background), std::move(db)));
  }

  // Writes the records of a transaction that puts `value`, one phase after the other.
  absl::Status Commit(const std::string& key, const std::string& value) {
    txn::LockRecord lock{.start = ++timestamp_, .ttl_ms = 3000, .primary = key};
    txn::MvccWriter prewrite;
    prewrite.Lock(key, lock, value);
    TKV_RETURN_IF_ERROR(Write(std::move(prewrite).Take()));
    lock.short_value = value;
    txn::MvccWriter commit;
    commit.Commit(key, lock, ++timestamp_);
    return Write(std::move(commit).Take());
  }

  std::unique_ptr<StorageReader> Reader() const {
    return std::make_unique<SnapshotReader>(*db_, db_->NewSnapshot());
  }

  absl::Status Compact() {
    for (lsm::ColumnFamilyId id = 0; id < kColumnFamilyNames.size(); ++id) {
      TKV_RETURN_IF_ERROR(db_->Compact(id, {}));
    }
    return absl::OkStatus();
  }

 private:
  VersionedData(std::unique_ptr<Executor> background, std::unique_ptr<lsm::DB> db)
      : background_(std::move(background)), db_(std::move(db)) {}

  absl::Status Write(const WriteSet& writes) {
    lsm::WriteBatch batch;
    for (const Modify& modify : writes.modifies()) {
      const lsm::ColumnFamilyId id = EngineId(modify.column_family);
      if (modify.type == Modify::Type::kPut) {
        batch.Put(id, modify.key, modify.value);
      } else {
        batch.Delete(id, modify.key);
      }
    }
    return db_->Write({.sync = false}, batch);
  }

  const std::unique_ptr<Executor> background_;
  const std::unique_ptr<lsm::DB> db_;
  uint64_t timestamp_ = 0;
};

// Calls `read` again and again on this thread, and adds a row with the results. A warm-up
// comes first, which takes half of the time.
absl::Status MeasureReads(const std::string& workload, const std::string& subject,
                          Duration duration, const std::function<absl::Status()>& read,
                          std::vector<Row>& rows) {
  const Clock& clock = SystemClock();
  LoadResult result;
  const Duration warm_up_end = clock.Now() + duration / 2;
  while (clock.Now() < warm_up_end) TKV_RETURN_IF_ERROR(read());
  const Duration begin = clock.Now();
  Duration now = begin;
  while (now - begin < duration) {
    TKV_RETURN_IF_ERROR(read());
    const Duration end = clock.Now();
    const auto latency = std::chrono::duration_cast<std::chrono::microseconds>(end - now);
    result.latencies_us.push_back(static_cast<uint32_t>(latency.count()));
    now = end;
  }
  std::sort(result.latencies_us.begin(), result.latencies_us.end());
  result.operations = result.latencies_us.size();
  result.seconds = std::chrono::duration<double>(now - begin).count();
  Row row;
  row.workload = workload;
  row.subject = subject;
  row.in_flight = 1;
  Series series(std::move(row));
  series.Add(result);
  rows.push_back(series.Finish());
  return absl::OkStatus();
}

absl::Status ReadKey(const VersionedData& data, const std::string& key) {
  const auto reader = data.Reader();
  TKV_ASSIGN_OR_RETURN(const auto found, txn::Get(txn::MvccReader(*reader), key, kNewest));
  return found.not_found() ? Internal("key ", key, " was written, but is not found")
                           : absl::OkStatus();
}

absl::Status ScanFrom(const VersionedData& data, const std::string& key) {
  kvrpcpb::ScanRequest request;
  request.set_start_key(key);
  request.set_limit(kHistoryRows);
  request.set_version(kNewest);
  const auto reader = data.Reader();
  TKV_ASSIGN_OR_RETURN(const auto found, txn::Scan(*reader, request));
  return found.pairs_size() == kHistoryRows ? absl::OkStatus()
                                            : Internal("rows after ", key, " are missing");
}

}  // namespace

absl::Status MeasureVersions(const VersionsBenchOptions& options, std::vector<Row>& rows) {
  TKV_ASSIGN_OR_RETURN(const auto data, VersionedData::Open(options.folder));
  const uint32_t keys = std::max(options.transactions / kTransactionsPerKey, kHistoryRows);
  const CallOptions calls = {.keys = keys};
  const std::string value(calls.value_bytes, 'v');
  Random random(1);
  for (uint32_t i = 0; i < keys; ++i) TKV_RETURN_IF_ERROR(data->Commit(KeyOf(calls, i), value));
  for (uint32_t i = keys; i < options.transactions; ++i) {
    TKV_RETURN_IF_ERROR(data->Commit(KeyOf(calls, random.Uniform(keys)), value));
  }
  TKV_RETURN_IF_ERROR(data->Commit("one", value));
  for (uint32_t i = 0; i < kManyVersions; ++i) TKV_RETURN_IF_ERROR(data->Commit("many", value));

  const auto read_one = [&] { return ReadKey(*data, "one"); };
  const auto read_many = [&] { return ReadKey(*data, "many"); };
  const auto scan = [&] {
    return ScanFrom(*data, KeyOf(calls, random.Uniform(keys - kHistoryRows + 1)));
  };
  TKV_RETURN_IF_ERROR(MeasureReads("versions", "1", options.duration, read_one, rows));
  TKV_RETURN_IF_ERROR(MeasureReads("versions", "10000", options.duration, read_many, rows));
  TKV_RETURN_IF_ERROR(MeasureReads("history", "at once", options.duration, scan, rows));
  TKV_RETURN_IF_ERROR(data->Compact());
  return MeasureReads("history", "compacted", options.duration, scan, rows);
}

}  // namespace tinykv::bench
