// WriteAheadLog is the log file of one memtable, open for writing.
//
// Thread-safety: none. Only the leader of the write queue uses it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/coding.h"
#include "common/base/status.h"
#include "common/env/file_system.h"
#include "lsm/format/internal_key.h"
#include "lsm/log/log_writer.h"
#include "lsm/options.h"
#include "lsm/version/file_names.h"
#include "lsm/version/manifest.h"

namespace tinykv::lsm {

// LogMark is a record that contains no writes. With it, recovery notices that earlier writes are
// missing, and whether power loss explains this (log_replay.h). Each log begins with a mark, and
// another one follows each sync.
struct LogMark {
  SequenceNumber last = 0;                       // of all writes before the mark
  SequenceNumber durable = 0;                    // of those that power loss cannot remove
  std::optional<uint64_t> stamp = std::nullopt;  // Options::log_stamp; only in the first mark

  // The encoding looks like a batch without writes, followed by one or two more numbers.
  std::string Encode() const {
    std::string record;
    PutFixed64(&record, last + 1);
    PutFixed32(&record, 0);
    PutFixed64(&record, durable);
    if (stamp) PutFixed64(&record, *stamp);
    return record;
  }
  // Returns nullopt if `record` is not a mark.
  static std::optional<LogMark> Decode(std::string_view record) {
    const bool has_stamp = record.size() == 28;
    if (record.size() != 20 && !has_stamp) return std::nullopt;
    if (DecodeFixed32(record.data() + 8) != 0) return std::nullopt;
    LogMark mark{DecodeFixed64(record.data()) - 1, DecodeFixed64(record.data() + 12)};
    if (has_stamp) mark.stamp = DecodeFixed64(record.data() + 20);
    return mark;
  }
};

struct WriteAheadLog {
  static constexpr uint64_t kZerosAhead = 256 << 10;

  // Creates a log that contains only `mark`. Syncs nothing, so power loss may remove the log.
  // REQUIRES: `mark` has a stamp.
  static absl::StatusOr<std::unique_ptr<WriteAheadLog>> Create(const Options& options,
                                                               const std::string& directory,
                                                               FileNumber number,
                                                               const LogMark& mark) {
    TKV_ASSIGN_OR_RETURN(auto file, options.file_system->Create(LogPath(directory, number)));
    file->KeepZerosAhead(kZerosAhead);
    if (!options.write_back_log) file->DelayWriteBack();
    auto log = std::make_unique<WriteAheadLog>(number, mark, std::move(file));
    TKV_RETURN_IF_ERROR(log->writer.WriteHeader());
    TKV_RETURN_IF_ERROR(log->AddMark(mark));
    return log;
  }

  WriteAheadLog(FileNumber log_number, const LogMark& first, std::unique_ptr<WritableFile> log_file)
      : number(log_number),
        last_before(first.last),
        stamp(first.stamp.value()),
        file(std::move(log_file)),
        writer(*file, log_number) {}

  absl::Status AddMark(const LogMark& mark) { return writer.AddRecord(mark.Encode()); }

  // Records in `manifest` that this log must exist from now on, unless this was done before.
  // REQUIRES: the log and its name are synced.
  absl::Status AddTo(Manifest& manifest) {
    if (std::exchange(is_in_manifest, true)) return absl::OkStatus();
    VersionEdit edit;
    edit.synced_log = SyncedLog{.number = number, .stamp = stamp};
    return manifest.Append(edit);
  }

  const FileNumber number;
  const SequenceNumber last_before;  // of the last write before this log
  const uint64_t stamp;
  const std::unique_ptr<WritableFile> file;
  LogWriter writer;
  bool is_in_manifest = false;  // whether the manifest names it as the newest synced log
  uint64_t proven_size = 0;     // the size after the mark that followed the last sync
};

}  // namespace tinykv::lsm
