#include <utility>

#include "benchmarks/lsm/engine.h"
#include "benchmarks/lsm/records.h"
#include "common/base/strings.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"
#include "database/compaction/tiered_planner.h"
#include "lsm/db.h"

namespace tinykv::bench {
namespace {

class TinyKvWriter final : public Writer {
 public:
  explicit TinyKvWriter(lsm::DB& db) : db_(db) {}

  void Put(size_t column_family, std::string_view key, std::string_view value) override {
    batch_.Put(static_cast<lsm::ColumnFamilyId>(column_family), key, value);
  }
  void Delete(size_t column_family, std::string_view key) override {
    batch_.Delete(static_cast<lsm::ColumnFamilyId>(column_family), key);
  }
  void DeleteRecords(uint64_t begin, uint64_t end) override {
    batch_.DeleteRange(0, Key(begin).view(), Key(end).view());
  }
  void Commit(bool sync) override {
    FailOnError(db_.Write({.sync = sync}, batch_));
    batch_.Clear();
  }

 private:
  lsm::DB& db_;
  lsm::WriteBatch batch_;
};

class TinyKvCursor final : public Cursor {
 public:
  explicit TinyKvCursor(std::unique_ptr<lsm::Iterator> iterator) : iterator_(std::move(iterator)) {}

  bool Valid() override { return iterator_->Valid(); }
  void SeekToFirst() override { iterator_->SeekToFirst(); }
  void SeekToLast() override { iterator_->SeekToLast(); }
  void Seek(std::string_view key) override { iterator_->Seek(key); }
  void Next() override { iterator_->Next(); }
  void Prev() override { iterator_->Prev(); }
  size_t RecordBytes() override { return iterator_->key().size() + iterator_->value().size(); }

 private:
  const std::unique_ptr<lsm::Iterator> iterator_;
};

class TinyKvEngine final : public Engine {
 public:
  TinyKvEngine(const std::string& folder, size_t column_families)
      : background_(MakeThreadExecutor({.threads = 2, .name = "lsm"})) {
    lsm::Options options;
    options.file_system = &PosixFileSystem();
    options.background = background_.get();
    for (size_t i = 1; i < column_families; ++i) options.column_families.push_back(Concat("cf", i));
    options.memtable_bytes = kMemtableBytes;
    options.block_cache_bytes = kBlockCacheBytes;
    options.block_bytes = kBlockBytes;
    options.bloom_bits_per_key = kBloomBitsPerKey;

    lsm::UseTieredPlanner(options, [this](lsm::TieredPlanner& planner) { planner_ = &planner; });
    auto db = lsm::DB::Open(options, folder);
    FailOnError(db.status());
    db_ = *std::move(db);
  }

  std::unique_ptr<Writer> NewWriter() override { return std::make_unique<TinyKvWriter>(*db_); }
  std::unique_ptr<Cursor> NewCursor() override {
    return std::make_unique<TinyKvCursor>(db_->NewIterator({}, 0));
  }
  bool Get(std::string_view key) override { return Find({}, key); }
  bool GetAtNewSnapshot(std::string_view key) override {
    const auto snapshot = db_->NewSnapshot();
    return Find({.snapshot = snapshot.get()}, key);
  }
  void Flush() override {
    FailOnError(db_->Flush());
    // An idle engine would begin this work only later, and the measurement would miss its cost.
    planner_->Settle();
  }
  void CompactAll() override { FailOnError(db_->Compact(0, {})); }

 private:
  bool Find(const lsm::ReadOptions& options, std::string_view key) {
    const auto value = db_->Get(options, 0, key);
    FailOnError(value.status());
    return value->has_value();
  }

  const std::unique_ptr<Executor> background_;
  std::unique_ptr<lsm::DB> db_;            // must be destroyed before background_
  lsm::TieredPlanner* planner_ = nullptr;  // belongs to db_
};

}  // namespace

std::unique_ptr<Engine> OpenTinyKv(const std::string& folder, size_t column_families) {
  return std::make_unique<TinyKvEngine>(folder, column_families);
}

}  // namespace tinykv::bench
