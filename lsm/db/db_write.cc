// This file implements the write path of DBImpl: group commit and the switch to a new memtable and
// log.
#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "lsm/db/db_impl.h"

namespace tinykv::lsm {
namespace {

// If a large group of writes makes group_batch_ larger than this, its memory is freed afterwards.
constexpr size_t kIdleBatchBytesMax = 4 << 20;

absl::Status CheckKey(std::string_view key) {
  if (key.size() <= kKeyBytesMax) return absl::OkStatus();
  return InvalidArgument("a key of ", key.size(), " bytes; the limit is ", kKeyBytesMax, ": ",
                         Quote(key));
}

}  // namespace

absl::Status DBImpl::Write(const WriteOptions& options, const WriteBatch& batch) {
  TKV_RETURN_IF_ERROR(CheckBatch(batch));
  WriteQueue::Writer writer{.batch = &batch, .sync = options.sync, .no_wait = options.no_wait};
  if (queue_.Enter(writer)) Lead(writer);
  if (absl::IsUnavailable(writer.status)) AddTo(context_->counters.write_stalls);
  return writer.status;
}

absl::Status DBImpl::SyncLog() {
  // Submit a write without a batch.
  WriteQueue::Writer writer{.sync = true};
  if (queue_.Enter(writer)) Lead(writer);
  return writer.status;
}

absl::Status DBImpl::Flush() {
  WriteQueue::Writer writer{.alone = true};
  const bool leads = queue_.Enter(writer);
  TKV_CHECK(leads && "a writer that is alone always leads");
  const absl::Status status = MakeRoom({.switch_memtable = true});
  const FileNumber log_number = memtable_->log_number();
  queue_.Leave({&writer}, status);
  TKV_RETURN_IF_ERROR(status);

  MutexLock lock(mutex_);
  WaitWhile([this, log_number]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto state = read_state_.Load();
    return error_.ok() && !state->immutables.empty() &&
           state->immutables.back()->log_number() < log_number;
  });
  return error_;
}

absl::Status DBImpl::CheckBatch(const WriteBatch& batch) const {
  if (batch.size_bytes() > kBatchBytesMax) {
    return InvalidArgument("a batch of ", batch.size_bytes(), " bytes; the limit is ",
                           kBatchBytesMax);
  }
  absl::Status status;
  batch.ForEach([this, &status](const WriteBatch::Record& record) {
    if (!status.ok()) return;
    status = CheckColumnFamily(record.column_family);
    if (status.ok()) status = CheckKey(record.key);
    if (status.ok() && record.type == ValueType::kDeleteRange) status = CheckKey(record.value);
  });
  return status;
}

void DBImpl::Lead(WriteQueue::Writer& leader) {
  absl::Status status = MakeRoom({.no_wait = leader.no_wait});
  if (!status.ok()) {
    // Only the leader fails here, because the next writer may be willing to wait.
    queue_.Leave({&leader}, status);
    return;
  }
  queue_.FormGroup(leader, &group_);
  status = CommitGroup(leader.sync);
  queue_.Leave(group_, status);
}

absl::Status DBImpl::CommitGroup(bool sync) {
  group_batch_.Clear();
  uint64_t batches = 0;
  uint64_t bytes = 0;
  for (const WriteQueue::Writer* writer : group_) {
    if (writer->batch == nullptr) continue;
    group_batch_.Append(*writer->batch);
    ++batches;
    bytes += writer->batch->size_bytes();
  }
  // A relaxed load is sufficient, because only the leader changes the number.
  const SequenceNumber last = last_sequence_.load(std::memory_order_relaxed);
  group_batch_.set_sequence(last + 1);
  if (absl::Status status = AppendToLog(sync); !status.ok()) {
    MutexLock lock(mutex_);
    SetError(status);
    return status;
  }
  memtable_->Add(group_batch_);
  last_sequence_.store(last + group_batch_.count(), std::memory_order_release);
  AddTo(context_->counters.writes, batches);
  AddTo(context_->counters.write_bytes, bytes);
  if (group_batch_.size_bytes() > kIdleBatchBytesMax) group_batch_ = WriteBatch();
  return absl::OkStatus();
}

absl::Status DBImpl::AppendToLog(bool sync) {
  if (!group_batch_.empty()) {
    LogWriter& writer = log_->writer;
    const uint64_t size_before = writer.size();
    // Write the whole group as one record, so that a torn log contains each batch completely or not
    // at all.
    TKV_RETURN_IF_ERROR(writer.AddRecord(group_batch_.encoded()));
    AddTo(context_->counters.wal_bytes, writer.size() - size_before);
  }
  if (!sync) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(SyncOldLogs());
  TKV_RETURN_IF_ERROR(Sync(*log_));
  durable_sequence_ = last_sequence_.load(std::memory_order_relaxed) + group_batch_.count();
  return ProveSync();
}

// Without these two records, a later loss of the synced writes would look like a crash before the
// sync (docs/formats/wal.md).
absl::Status DBImpl::ProveSync() {
  if (!log_->is_in_manifest) {
    MutexLock install(install_mutex_);
    TKV_RETURN_IF_ERROR(log_->AddTo(*manifest_));
  }
  if (log_->writer.size() == log_->proven_size) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(log_->AddMark({.last = durable_sequence_, .durable = durable_sequence_}));
  log_->proven_size = log_->writer.size();
  return absl::OkStatus();
}

absl::Status DBImpl::MakeRoom(const RoomRequest& request) {
  MutexLock lock(mutex_);
  bool must_switch = request.switch_memtable && !memtable_->empty();
  bool slowed_down = request.no_wait;  // Writes with no_wait are never slowed down.
  while (true) {
    if (closing_) return FailedPrecondition("the database is closed");
    TKV_RETURN_IF_ERROR(error_);
    if (!must_switch && memtable_->memory_bytes() < context_->options.memtable_bytes) {
      return absl::OkStatus();
    }
    const Pressure pressure = WritePressure();
    if (pressure == Pressure::kStop) {
      if (request.no_wait) return Unavailable("the write would wait for a flush or a compaction");
      AddTo(context_->counters.write_stalls);
      WaitWhileStopped();
    } else if (pressure == Pressure::kSlow && !slowed_down) {
      AddTo(context_->counters.write_stalls);
      slowed_down = true;
      WaitForProgress();
    } else {
      TKV_RETURN_IF_ERROR(SwitchMemTable());
      must_switch = false;
    }
  }
}

DBImpl::Pressure DBImpl::WritePressure() const {
  const Options& options = context_->options;
  const auto state = read_state_.Load();
  size_t level0 = 0;
  for (ColumnFamilyId id = 0; id < state->version->column_families(); ++id) {
    // A repair is a write, so writes must not wait for a compaction that waits for the repair.
    if (IsPaused(*state->version, id)) continue;
    const Levels& levels = state->version->levels(id);
    level0 = std::max(level0, planner_ ? planner_->Level0Load(levels) : levels.front().size());
  }
  if (state->immutables.size() >= static_cast<size_t>(options.immutable_memtables_max) ||
      level0 >= static_cast<size_t>(options.l0_stop_tables)) {
    return Pressure::kStop;
  }
  return level0 >= static_cast<size_t>(options.l0_slowdown_tables) ? Pressure::kSlow
                                                                   : Pressure::kNone;
}

void DBImpl::WaitWhileStopped() {
  queue_.SetStalled(true);
  WaitWhile([this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return error_.ok() && !closing_ && WritePressure() == Pressure::kStop;
  });
  queue_.SetStalled(false);
}

// Slows writers down without using a clock: when the memtable is full, they wait until a compaction
// has written one more table.
void DBImpl::WaitForProgress() {
  queue_.SetStalled(true);
  const uint64_t before = progress_;
  WaitWhile([this, before]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return error_.ok() && !closing_ && progress_ == before && compaction_scheduled_ &&
           WritePressure() == Pressure::kSlow;
  });
  queue_.SetStalled(false);
}

// Starts a new log without waiting for the disk. Until the old log is synced or its memtable is
// flushed, power loss may remove the end of the old log, but not the new log. Recovery notices
// this, and ignores the new log (log_replay.h).
absl::Status DBImpl::SwitchMemTable() {
  mutex_.Unlock();
  auto next =
      WriteAheadLog::Create(context_->options, context_->directory, context_->NewFileNumber(),
                            {.last = last_sequence_.load(),
                             .durable = durable_sequence_,
                             .stamp = context_->options.log_stamp});
  mutex_.Lock();
  if (!next.ok()) {
    log_is_newest_ = false;
    SetError(next.status());
    return next.status();
  }
  old_logs_.push_back(std::exchange(log_, *std::move(next)));
  const auto before = read_state_.Load();
  ReadState state = *before;
  state.immutables.insert(state.immutables.begin(), memtable_);
  memtable_ = std::make_shared<MemTable>(memtable_->column_families(), log_->number);
  state.memtable = memtable_;
  const auto replaced = Publish(std::move(state));
  ScheduleWork();
  return absl::OkStatus();
}

absl::Status DBImpl::SyncOldLogs() {
  std::vector<std::shared_ptr<WriteAheadLog>> old;
  {
    MutexLock lock(mutex_);
    old = old_logs_;
  }
  if (old.empty()) return absl::OkStatus();
  for (const auto& log : old) TKV_RETURN_IF_ERROR(Sync(*log));
  TKV_RETURN_IF_ERROR(context_->file_system().SyncDirectory(context_->directory));
  durable_sequence_ = log_->last_before;
  {
    MutexLock lock(mutex_);
    old_logs_.clear();
  }
  // The mark at the beginning of the log does not say yet that all earlier writes are durable.
  return log_->AddMark({.last = log_->last_before, .durable = durable_sequence_});
}

absl::Status DBImpl::Sync(WriteAheadLog& log) {
  const Clock* clock = context_->options.clock;
  const Duration start = clock != nullptr ? clock->Now() : Duration::zero();
  TKV_RETURN_IF_ERROR(log.writer.Sync());
  Counters& counters = context_->counters;
  AddTo(counters.wal_syncs);
  if (clock == nullptr) return absl::OkStatus();
  const auto nanoseconds = static_cast<uint64_t>((clock->Now() - start).count());
  AddTo(counters.wal_sync_nanoseconds, nanoseconds);
  // No other thread can write between the load and the store, because only the leader of the write
  // queue calls this function.
  if (nanoseconds > counters.wal_sync_nanoseconds_max.load(std::memory_order_relaxed)) {
    counters.wal_sync_nanoseconds_max.store(nanoseconds, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

}  // namespace tinykv::lsm
