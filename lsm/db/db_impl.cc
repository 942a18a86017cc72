#include "lsm/db/db_impl.h"

#include <utility>

#include "common/base/check.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "lsm/db/db_iterator.h"
#include "lsm/table/merging_iterator.h"

namespace tinykv::lsm {
namespace {

absl::Status Closed() { return FailedPrecondition("the database is closed"); }

struct Bounds {
  std::optional<std::string> lower;
  std::optional<std::string> upper;
};

// Returns the smallest key after all keys with `prefix`, or nullopt if there is none.
std::optional<std::string> EndOfPrefix(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (prefix.empty()) return std::nullopt;
  ++prefix.back();
  return prefix;
}

Bounds BoundsOf(const ReadOptions& options) {
  Bounds bounds = {options.lower_bound, options.upper_bound};
  if (!options.prefix) return bounds;
  if (!bounds.lower || *bounds.lower < *options.prefix) bounds.lower = options.prefix;
  const std::optional<std::string> end = EndOfPrefix(*options.prefix);
  if (end && (!bounds.upper || *end < *bounds.upper)) bounds.upper = end;
  return bounds;
}

// BudgetedIterator fails when its budget does. It lies below the DBIterator, of which one step can
// pass any number of deleted keys.
//
// Thread-safety: none.
class BudgetedIterator final : public Iterator {
 public:
  BudgetedIterator(std::unique_ptr<Iterator> versions, ReadBudget& budget)
      : versions_(std::move(versions)), budget_(budget) {}

  bool Valid() const override { return is_valid_; }
  void SeekToFirst() override {
    versions_->SeekToFirst();
    Spend(ReadBudget::kStepsOfSeek);
  }
  void SeekToLast() override {
    versions_->SeekToLast();
    Spend(ReadBudget::kStepsOfSeek);
  }
  void Seek(std::string_view target) override {
    versions_->Seek(target);
    Spend(ReadBudget::kStepsOfSeek);
  }
  void SeekForPrev(std::string_view target) override {
    versions_->SeekForPrev(target);
    Spend(ReadBudget::kStepsOfSeek);
  }
  void Next() override {
    versions_->Next();
    Spend(1);
  }
  void Prev() override {
    versions_->Prev();
    Spend(1);
  }
  std::string_view key() const override { return versions_->key(); }
  std::string_view value() const override { return versions_->value(); }
  absl::Status status() const override {
    return budget_.status().ok() ? versions_->status() : budget_.status();
  }

 private:
  void Spend(uint64_t steps) {
    const bool has_record = versions_->Valid();
    is_valid_ = budget_.Spend(steps, has_record ? value().size() : 0) && has_record;
  }

  const std::unique_ptr<Iterator> versions_;
  ReadBudget& budget_;
  bool is_valid_ = false;
};

}  // namespace

DBImpl::DBImpl(std::unique_ptr<FileLock> file_lock, std::unique_ptr<Context> context,
               Recovered recovered)
    : file_lock_(std::move(file_lock)),
      context_(std::move(context)),
      log_(std::move(recovered.log)),
      durable_sequence_(recovered.last_sequence),
      last_sequence_(recovered.last_sequence),
      manifest_(std::move(recovered.manifest)) {
  const size_t column_families = context_->options.column_families.size();
  memtable_ = std::make_shared<MemTable>(column_families, log_->number);
  if (const auto& new_planner = context_->options.new_planner) {
    const auto wake = [this] {
      MutexLock lock(mutex_);
      ScheduleWork();
    };
    planner_ = new_planner({*this, *context_, read_state_, snapshots_, wake});
  }
  MutexLock lock(mutex_);
  cursors_.assign(column_families, CompactionCursors(context_->options.levels));
  const auto before = Publish({memtable_, {}, std::move(recovered.version)});
  ScheduleWork();
  if (planner_ != nullptr) planner_->Start();
}

DBImpl::~DBImpl() { Close().IgnoreError(); }

absl::Status DBImpl::Close() {
  if (planner_ != nullptr) planner_->Stop();
  std::shared_ptr<const ReadState> state;
  absl::Status error;
  {
    MutexLock lock(mutex_);
    if (closing_) return Closed();
    closing_ = true;
    WaitWhile([this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return flush_scheduled_ || compaction_scheduled_;
    });
    state = read_state_.Exchange(nullptr);
    error = error_;
  }
  // Finish the log even after an error. The error may have affected only a compaction, and then the
  // log is intact.
  const absl::Status finished = FinishLog(/*with_mark=*/error.ok());
  absl::Status recorded;
  {
    MutexLock install(install_mutex_);
    // Without Manifest::Close(), the next Open() recovers as after a crash. That is always safe.
    if (finished.ok()) recorded = log_->AddTo(*manifest_);
    if (finished.ok() && log_is_newest_) recorded = manifest_->Close(log_->number);
    manifest_.reset();
  }
  log_.reset();
  file_lock_.reset();
  TKV_RETURN_IF_ERROR(error);
  TKV_RETURN_IF_ERROR(finished);
  return recorded;
}

// Ends the log. If `with_mark` is true, first adds a mark, with which Open() notices a lost
// ingestion. Pass false after an error, when the manifest may lack edits.
absl::Status DBImpl::FinishLog(bool with_mark) {
  TKV_RETURN_IF_ERROR(SyncOldLogs());
  if (with_mark) {
    TKV_RETURN_IF_ERROR(
        log_->AddMark({.last = last_sequence_.load(), .durable = durable_sequence_}));
  }
  return log_->writer.Finish();
}

SequenceNumber DBImpl::ReadSequence(const ReadOptions& options) const {
  return options.snapshot != nullptr ? options.snapshot->sequence()
                                     : last_sequence_.load(std::memory_order_acquire);
}

absl::Status DBImpl::CheckColumnFamily(ColumnFamilyId column_family) const {
  const size_t count = context_->options.column_families.size();
  if (column_family < count) return absl::OkStatus();
  return InvalidArgument("column family ", column_family, " is unknown: there are ", count);
}

absl::StatusOr<std::optional<std::string>> DBImpl::Get(const ReadOptions& options,
                                                       ColumnFamilyId column_family,
                                                       std::string_view key) {
  TKV_RETURN_IF_ERROR(CheckColumnFamily(column_family));
  const std::shared_ptr<const ReadState> state = read_state_.Load();
  if (state == nullptr) return Closed();
  const LookupKey lookup(key, ReadSequence(options));

  // Search from new to old, so that the first version found is the newest.
  LookupResult result;
  state->memtable->Get(column_family, lookup, &result);
  for (const auto& memtable : state->immutables) {
    if (result.kind != LookupResult::Kind::kAbsent) break;
    memtable->Get(column_family, lookup, &result);
  }
  if (result.kind == LookupResult::Kind::kAbsent) {
    uint64_t filter_skips = 0;
    const absl::Status status =
        state->version->Get(column_family, lookup, options.fill_cache, &result, &filter_skips);
    if (filter_skips > 0) AddTo(context_->counters.bloom_filter_skips, filter_skips);
    TKV_RETURN_IF_ERROR(status);
  }
  if (result.kind != LookupResult::Kind::kFound) return std::nullopt;
  return std::move(result.value);
}

std::unique_ptr<Iterator> DBImpl::NewIterator(const ReadOptions& options,
                                              ColumnFamilyId column_family) {
  if (absl::Status status = CheckColumnFamily(column_family); !status.ok()) {
    return NewEmptyIterator(std::move(status));
  }
  std::shared_ptr<const ReadState> state = read_state_.Load();
  if (state == nullptr) return NewEmptyIterator(Closed());
  const SequenceNumber sequence = ReadSequence(options);

  std::vector<std::unique_ptr<Iterator>> iterators;
  iterators.push_back(state->memtable->NewIterator(column_family));
  TombstoneLists tombstones = state->memtable->Tombstones(column_family);
  for (const auto& memtable : state->immutables) {
    if (!memtable->empty(column_family)) iterators.push_back(memtable->NewIterator(column_family));
    const TombstoneLists more = memtable->Tombstones(column_family);
    tombstones.insert(tombstones.end(), more.begin(), more.end());
  }
  const Bounds bounds = BoundsOf(options);
  const KeyRange range = {bounds.lower, bounds.upper};
  state->version->AddIterators(column_family, range, options.prefix, options.fill_cache,
                               &iterators);
  state->version->AddTombstones(column_family, range, &tombstones);
  std::unique_ptr<Iterator> versions = NewMergingIterator(std::move(iterators));
  if (planner_ != nullptr && !options.prefix) {
    versions = planner_->Watch(column_family, std::move(versions), tombstones);
  }
  if (options.budget != nullptr) {
    versions = std::make_unique<BudgetedIterator>(std::move(versions), *options.budget);
  }
  return NewDBIterator(std::move(versions), {.sequence = sequence,
                                             .lower_bound = bounds.lower,
                                             .upper_bound = bounds.upper,
                                             .tombstones = std::move(tombstones),
                                             .pinned = std::move(state)});
}

std::unique_ptr<const Snapshot> DBImpl::NewSnapshot() { return snapshots_.Create(last_sequence_); }

Statistics DBImpl::GetStatistics() {
  Statistics result;
  result.is_reclaiming = planner_ != nullptr && planner_->IsReclaiming();
  if (const auto state = read_state_.Load()) {
    for (ColumnFamilyId id = 0; id < state->version->column_families(); ++id) {
      auto& levels = result.levels.emplace_back();
      for (const TableList& tables : state->version->levels(id)) {
        levels.push_back({static_cast<int>(tables.size()), TotalBytes(tables)});
      }
      result.pending_compaction_bytes +=
          planner_ != nullptr
              ? planner_->PendingBytes(state->version->levels(id))
              : PendingCompactionBytes(context_->options, state->version->levels(id));
    }
    result.memtable_bytes = state->memtable->memory_bytes();
    for (const auto& memtable : state->immutables) {
      result.memtable_bytes += memtable->memory_bytes();
    }
    result.immutable_memtables = state->immutables.size();
  }
  const Counters& counters = context_->counters;
  result.live_snapshots = snapshots_.size();
  result.block_cache_bytes = context_->block_cache.size_bytes();
  result.block_cache_hits = context_->block_cache.hits();
  result.block_cache_misses = context_->block_cache.misses();
  result.bloom_filter_skips = counters.bloom_filter_skips.load();
  result.writes = counters.writes.load();
  result.write_bytes = counters.write_bytes.load();
  result.wal_bytes = counters.wal_bytes.load();
  result.wal_syncs = counters.wal_syncs.load();
  result.wal_sync_time = Duration(counters.wal_sync_nanoseconds.load());
  result.wal_sync_time_max = Duration(counters.wal_sync_nanoseconds_max.load());
  result.flushes = counters.flushes.load();
  result.flush_bytes = counters.flush_bytes.load();
  result.compactions = counters.compactions.load();
  result.compaction_bytes_read = counters.compaction_bytes_read.load();
  result.compaction_bytes_written = counters.compaction_bytes_written.load();
  result.write_stalls = counters.write_stalls.load();
  result.ingested_bytes = counters.ingested_bytes.load();
  result.index_bytes = context_->block_cache.index_bytes();

  MutexLock lock(mutex_);
  const ObsoleteTables::Sum obsolete = obsolete_tables_.InUse();
  result.obsolete_tables = obsolete.tables;
  result.obsolete_table_bytes = obsolete.bytes;
  result.writes_stalled = !closing_ && WritePressure() == Pressure::kStop;
  result.write_error = error_;
  return result;
}

void DBImpl::Reclaim() {
  if (planner_ != nullptr) planner_->Reclaim();
}

}  // namespace tinykv::lsm
