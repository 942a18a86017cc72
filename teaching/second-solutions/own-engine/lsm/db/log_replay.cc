#include "lsm/db/log_replay.h"

#include "common/base/status.h"
#include "lsm/db/write_ahead_log.h"
#include "lsm/log/log_reader.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm {
namespace {

// LogReplayer applies records until it finds that power loss has removed writes. From then on, it
// only looks for marks that contradict this explanation.
class LogReplayer {
 public:
  LogReplayer(const LogReplayRequest& request, MemTable& memtable)
      : request_(request), memtable_(memtable), last_(request.last_sequence) {}

  absl::Status ReplayLog(FileNumber number) {
    const std::string path = LogPath(request_.directory, number);
    const auto opened =
        LogReader::Open(request_.file_system, path,
                        {.log_number = number, .torn_end_allowed = request_.closed_log != number});
    if (absl::IsNotFound(opened.status())) return DataLoss(path, ": is missing");
    TKV_RETURN_IF_ERROR(opened.status());
    LogReader& reader = **opened;
    for (bool is_first = true;; is_first = false) {
      const uint64_t offset = reader.offset();
      TKV_ASSIGN_OR_RETURN(const auto record, reader.ReadRecord());
      if (!record) return absl::OkStatus();
      const auto mark = LogMark::Decode(*record);
      const bool between_logs = is_first && number != request_.logs.front();
      const absl::Status status = mark ? CheckMark(*mark, between_logs) : ApplyBatch(*record);
      if (!status.ok()) return Annotate(status, Concat(path, ": offset ", offset));
    }
  }

 private:
  absl::Status CheckMark(const LogMark& mark, bool between_logs) {
    if (mark.durable > last_) {
      return DataLoss("write ", mark.durable, " was durable, but the writes end with ", last_);
    }
    if (mark.last <= last_ || after_gap_) return absl::OkStatus();
    // Power loss can only explain a gap between two logs, and only if the database was open.
    // A gap before the oldest log is damage, even if no missing write was durable.
    if (!between_logs || request_.closed_log) {
      return DataLoss("a mark follows write ", mark.last, ", but the writes end with ", last_);
    }
    after_gap_ = true;
    return absl::OkStatus();
  }

  absl::Status ApplyBatch(std::string_view record) {
    if (after_gap_) return absl::OkStatus();
    TKV_ASSIGN_OR_RETURN(const WriteBatch logged, WriteBatch::Decode(std::string(record)));
    if (logged.sequence() != last_ + 1) {
      return DataLoss("a batch begins with write ", logged.sequence(), " instead of ", last_ + 1);
    }
    TKV_ASSIGN_OR_RETURN(const WriteBatch batch, WithCurrentFamilies(logged));
    memtable_.Add(batch);
    last_ += batch.count();
    return absl::OkStatus();
  }

  absl::StatusOr<WriteBatch> WithCurrentFamilies(const WriteBatch& logged) const {
    WriteBatch batch;
    batch.set_sequence(logged.sequence());
    absl::Status status;
    logged.ForEach([&](const WriteBatch::Record& record) {
      if (record.column_family >= request_.column_families.size()) {
        status = DataLoss("a batch writes to the unknown column family ", record.column_family);
        return;
      }
      const ColumnFamilyId family = request_.column_families[record.column_family];
      switch (record.type) {
        case ValueType::kPut:
          return batch.Put(family, record.key, record.value);
        case ValueType::kDelete:
          return batch.Delete(family, record.key);
        case ValueType::kDeleteRange:
          return batch.DeleteRange(
              family, record.key,
              record.value.empty() ? std::nullopt : std::make_optional(record.value));
      }
    });
    TKV_RETURN_IF_ERROR(status);
    return batch;
  }

  const LogReplayRequest& request_;
  MemTable& memtable_;
  SequenceNumber last_;  // of the last write that was found
  bool after_gap_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<MemTable>> ReplayLogs(const LogReplayRequest& request) {
  const FileNumber newest = request.logs.empty() ? 0 : request.logs.back();
  if (request.closed_log && (request.logs.empty() || newest != *request.closed_log)) {
    return DataLoss(LogPath(request.directory, *request.closed_log),
                    ": was the newest log when the database was closed, but ",
                    newest > *request.closed_log
                        ? Concat(LogPath(request.directory, newest), " exists")
                        : std::string("is missing"));
  }
  auto memtable = std::make_unique<MemTable>(request.column_families_now, newest);
  LogReplayer replayer(request, *memtable);
  for (const FileNumber number : request.logs) TKV_RETURN_IF_ERROR(replayer.ReplayLog(number));
  return memtable;
}

}  // namespace tinykv::lsm
