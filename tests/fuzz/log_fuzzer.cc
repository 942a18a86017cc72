// This fuzzer reads write-ahead logs, and replays their batches into a memtable.
#include <string>

#include "common/base/check.h"
#include "common/env/memory_file_system.h"
#include "lsm/db/log_replay.h"
#include "lsm/log/log_reader.h"
#include "lsm/version/file_names.h"
#include "tests/fuzz/engine_files.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

// Further logs would reach no other code, and opening them would take most of the time.
constexpr size_t kLogsMax = 4;

// Checks that the reader returns only records that were written, in their order.
void CheckRecords(FileSystem& files, const std::string& path, uint64_t number, const LogFile& log) {
  const auto reader = lsm::LogReader::Open(files, path, {.log_number = number});
  if (!reader.ok()) return;
  for (const LogFile::Record& written : log.records()) {
    if (written.payload().empty()) continue;
    const auto record = (*reader)->ReadRecord();
    if (!record.ok() || !record->has_value()) return;
    TKV_CHECK(**record == written.payload() && "damage never changes a record");
  }
}

absl::Status RunLog(const LogInput& input) {
  MemoryFileSystem files(kDiskBytes);
  lsm::LogReplayRequest request{
      .file_system = files, .directory = "db", .column_families = {1, 0}, .column_families_now = 2};
  for (const LogFile& log : input.logs()) {
    if (request.logs.size() == kLogsMax) break;
    const uint64_t number = request.logs.emplace_back(request.logs.size() + 1);
    const std::string path = lsm::LogPath("db", number);
    PutFile(files, path, ContentOf(log, number));
    CheckRecords(files, path, number, log);
  }
  if (input.was_closed()) request.closed_log = request.logs.size();
  TKV_ASSIGN_OR_RETURN(const auto memtable, lsm::ReplayLogs(request));
  const auto entries = memtable->NewIterator(1);
  for (entries->SeekToFirst(); entries->Valid(); entries->Next()) {
    lsm::ParsedInternalKey key;
    TKV_CHECK(lsm::ParseInternalKey(entries->key(), &key));
  }
  return entries->status();
}

}  // namespace

Fuzzer LogFuzzer() { return MakeFuzzer(RunLog); }

}  // namespace tinykv::fuzz
