// This file implements DBImpl::Ingest(), which applies deleted ranges, external tables and a batch
// as one change.
//
// An ingestion waits until it is at the front of the write queue, and stays there until it is done,
// so that no other thread writes meanwhile. Before the new tables are added, all earlier writes
// must be in tables, because reads search the memtables first. The ingestion is not written to the
// log, which is empty at this time. The next batch continues after the last sequence number of the
// ingestion, so recovery finds no gap in the log (docs/formats/manifest.md).
#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "lsm/db/db_impl.h"
#include "lsm/db/ingest_job.h"

namespace tinykv::lsm {

absl::Status DBImpl::Ingest(Ingestion ingestion) {
  TKV_RETURN_IF_ERROR(CheckIngestion(ingestion));
  std::vector<CheckedFile> files;
  for (const Ingestion::File& file : ingestion.files) {
    TKV_ASSIGN_OR_RETURN(CheckedFile checked, CheckFile(context_->file_system(), file));
    files.push_back(std::move(checked));
  }
  // Flush once while other threads can still write. Then little unflushed data remains when the
  // ingestion is at the front of the queue.
  TKV_RETURN_IF_ERROR(Flush());

  WriteQueue::Writer writer{.alone = true};
  const bool leads = queue_.Enter(writer);
  TKV_CHECK(leads && "a writer that is alone always leads");
  absl::Status status = MakeRoom({.switch_memtable = true});
  if (status.ok()) status = WaitUntilAllIsInTables();
  if (status.ok()) status = InstallIngestion(ingestion, files);
  queue_.Leave({&writer}, status);
  return status;
}

absl::Status DBImpl::CheckIngestion(const Ingestion& ingestion) const {
  WriteBatch cleared;
  for (const Ingestion::Range& range : ingestion.cleared) {
    cleared.DeleteRange(range.column_family, range.begin, range.end);
  }
  TKV_RETURN_IF_ERROR(CheckBatch(cleared));
  TKV_RETURN_IF_ERROR(CheckBatch(ingestion.batch));
  for (const Ingestion::File& file : ingestion.files) {
    TKV_RETURN_IF_ERROR(CheckColumnFamily(file.column_family));
  }
  return absl::OkStatus();
}

absl::Status DBImpl::WaitUntilAllIsInTables() {
  MutexLock lock(mutex_);
  queue_.SetStalled(true);
  WaitWhile([this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const bool flushed = read_state_.Load()->immutables.empty();
    return error_.ok() && (!flushed || WritePressure() == Pressure::kStop);
  });
  queue_.SetStalled(false);
  return error_;
}

absl::Status DBImpl::InstallIngestion(const Ingestion& ingestion,
                                      const std::vector<CheckedFile>& files) {
  TKV_CHECK(memtable_->empty());
  // If MakeIngestedTables() fails, nothing has changed, and only this call returns the error. If
  // Install() fails, all writes stop, because it is unknown what the next Open() will find.
  TKV_ASSIGN_OR_RETURN(const FlushResult made,
                       MakeIngestedTables(*context_, {.ingestion = ingestion,
                                                      .files = files,
                                                      .last_sequence = last_sequence_.load()}));
  absl::Status status = Install(made.edit, made.tables, nullptr);
  if (status.ok()) AddTo(context_->counters.ingested_bytes, TotalBytes(made.tables));
  MutexLock lock(mutex_);
  SetError(status);
  ScheduleWork();
  return status;
}

// Switches to a new memtable, so that the old one receives no more writes. Readers load the read
// state before the sequence number. With the old state, they could otherwise see writes that follow
// the ingestion without the ingestion itself. Both memtables use the same log, which is empty.
//
// The sequence number is raised while mutex_ is held, and compactions choose their tables under the
// same lock. So no compaction can choose the new tables before the number is raised. Otherwise, a
// snapshot with the old number could be created after such a compaction had collected the
// snapshots, and the compaction would drop versions that this snapshot needs.
void DBImpl::PublishIngestion(ReadState state, SequenceNumber last_sequence,
                              std::shared_ptr<const ReadState>* before) {
  memtable_ = std::make_shared<MemTable>(memtable_->column_families(), memtable_->log_number());
  state.memtable = memtable_;
  *before = Publish(std::move(state));
  last_sequence_.store(last_sequence, std::memory_order_release);
}

}  // namespace tinykv::lsm
