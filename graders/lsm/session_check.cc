// This file implements the checks of Session.
#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "graders/lsm/session.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm::grading {

void Session::CheckEverything() {
  for (const bool forward : {true, false}) {
    const uint64_t reads = disk_.reads();
    const auto found = forward ? ReadForward() : ReadBackward();
    if (!ReadSucceeded(forward ? "a scan" : "a backward scan", found.status(), reads)) continue;
    if (*found != model_.now()) {
      Fail(Concat(forward ? "a scan: " : "a backward scan: ", Difference(model_.now(), *found)));
    }
  }
  for (ColumnFamilyId id = 0; id < kColumnFamilies; ++id) {
    for (int key = 0; key < kKeys && failure_.empty(); ++key) {
      Do(Get{.column_family = id, .key = key, .snapshot = std::nullopt});
      if (!failure_.empty()) Fail(Concat("Get of ", id, ':', ShowKey(KeyOf(key))));
    }
  }
  for (int key = 0; key < kKeys && failure_.empty(); key += 3) {
    const std::string_view whole = KeyOf(key);
    const size_t bytes = whole.size() - std::min(whole.size(), kVersionBytes);
    CheckPrefix(key % kColumnFamilies, whole.substr(0, bytes));
    CheckPrefix(kVersionedColumnFamily, whole.substr(0, bytes));
  }
  for (const auto& [slot, held] : snapshots_) {
    for (const ColumnFamilyState& state : held.state) {
      const auto id = static_cast<ColumnFamilyId>(&state - held.state.data());
      for (int key = 0; key < kKeys && failure_.empty(); ++key) {
        Do(Get{.column_family = id, .key = key, .snapshot = slot});
        if (!failure_.empty()) Fail(Concat("in snapshot ", slot, ": ", ShowKey(KeyOf(key))));
      }
    }
  }
}

void Session::CheckPrefix(ColumnFamilyId column_family, std::string_view prefix) {
  const bool versioned = column_family == kVersionedColumnFamily;
  // In a versioned column family, keys of other lengths may be missing.
  const auto counts = [&](std::string_view key) {
    return key.starts_with(prefix) && (!versioned || key.size() == prefix.size() + kVersionBytes);
  };
  const uint64_t reads = disk_.reads();
  const auto it = db_->NewIterator({.prefix = std::string(prefix)}, column_family);
  std::vector<std::string> found;
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    if (!it->key().starts_with(prefix)) Fail(Concat("no prefix: ", ShowKey(it->key())));
    if (counts(it->key())) found.emplace_back(it->key());
  }
  if (!ReadSucceeded("a scan of a prefix", it->status(), reads)) return;
  std::vector<std::string> expected;
  for (const auto& [key, value] : model_.now()[column_family]) {
    if (counts(key)) expected.push_back(key);
  }
  if (found != expected) {
    Fail(Concat("a scan of the keys with prefix ", ShowKey(prefix), " in ", column_family,
                " returns ", found.size(), " keys instead of ", expected.size()));
  }
}

void Session::CheckCursor(const Cursor& cursor) {
  const Iterator& it = *cursor.iterator;
  const bool expected = cursor.at != cursor.view.end();
  if (it.Valid() && expected) {
    if (it.key() != cursor.at->first || it.value() != cursor.at->second) {
      Fail(Concat("the cursor must be at ", ShowKey(cursor.at->first), " = ",
                  Quote(cursor.at->second, 16), ", but it is at ", ShowKey(it.key()), " = ",
                  Quote(it.value(), 16)));
    }
  } else if (expected) {
    Fail(Concat("the cursor must be at ", ShowKey(cursor.at->first), ", but it is invalid"));
  } else if (it.Valid()) {
    Fail(Concat("the cursor must be invalid, but it is at ", ShowKey(it.key())));
  }
}

void Session::CheckStatistics() {
  const Options options = OptionsOf(setup_);
  const Statistics statistics = db_->GetStatistics();
  CountMemTables(statistics);
  if (statistics.live_snapshots != snapshots_.size()) {
    Fail(Concat(statistics.live_snapshots, " snapshots are alive, not ", snapshots_.size()));
  }
  if (!poison_.ok() && statistics.write_error != poison_) {
    Fail(Concat("statistics say that ", statistics.write_error.ToString(),
                " stopped writes, but it was ", poison_.ToString()));
  }
  if (cursors_.empty() && statistics.obsolete_tables > 0) {
    Fail(
        Concat(statistics.obsolete_tables, " obsolete tables are in use, but no iterator is open"));
  }
  // Writers wait when level 0 has l0_stop_tables tables. More tables may still come from the
  // memtables that already wait for a flush, from each restart, which turns the logs into tables,
  // and from one ingestion.
  const int tables_max = options.l0_stop_tables * extension_.level0_width +
                         options.immutable_memtables_max + starts_ + kIngestedFilesMax + 2;
  for (const auto& levels : statistics.levels) {
    if (levels[0].tables > tables_max) {
      Fail(Concat("level 0 has ", levels[0].tables, " tables, more than ", tables_max));
    }
  }
}

void Session::CountMemTables(const Statistics& statistics) {
  const uint64_t switches = statistics.flushes + statistics.immutable_memtables;
  if (memtables_.empty() || switches != switches_) memtables_.emplace_back();
  switches_ = switches;
  while (memtables_.size() > statistics.immutable_memtables + 1) memtables_.pop_front();
  for (ColumnFamilyId id = 0; id < kColumnFamilies; ++id) {
    memtables_.back()[id] += std::exchange(written_bytes_[id], 0);
  }
}

void Session::CheckWholeSize(ColumnFamilyId column_family, uint64_t size) {
  const Statistics statistics = db_->GetStatistics();
  uint64_t table_bytes = 0;
  for (const LevelStatistics& level : statistics.levels[column_family]) table_bytes += level.bytes;
  uint64_t unflushed_bytes = 0;
  for (const BytesByFamily& memtable : memtables_) unflushed_bytes += memtable[column_family];
  if (size < table_bytes + unflushed_bytes || size > table_bytes + statistics.memtable_bytes) {
    Fail(Concat("everything has ", size, " bytes, but tables have ", table_bytes,
                ", unflushed writes have ", unflushed_bytes, ", and memtables use ",
                statistics.memtable_bytes));
  }
}

void Session::CheckNoFileIsLeft() {
  background_.RunUntilIdle();
  const Statistics statistics = db_->GetStatistics();
  int expected = 0;
  for (const auto& levels : statistics.levels) {
    for (const LevelStatistics& level : levels) expected += level.tables;
  }
  int tables = 0, logs = 0, manifests = 0;
  for (const std::string& path : disk_.files()) {
    if (DirectoryOf(path) != kDirectory) continue;  // belongs to a checkpoint
    const auto file = ParseFileName(path.substr(DirectoryOf(path).size() + 1));
    if (!file) continue;
    tables += file->type == FileType::kTable;
    logs += file->type == FileType::kLog;
    manifests += file->type == FileType::kManifest;
  }
  if (tables != expected || logs != 1 || manifests != 1) {
    Fail(Concat("files are left over: there are ", tables, " tables, of which ", expected,
                " are in use, ", logs, " logs and ", manifests, " manifests"));
  }
}

// Checks all checkpoints. An acknowledged checkpoint must exist. If DB::Checkpoint() failed, either
// the checkpoint is complete, or a second call must succeed, whatever the first one left behind.
void Session::CheckCheckpoints() {
  for (const Checkpoint& checkpoint : checkpoints_) {
    const bool there = disk_.Exists(checkpoint.directory);
    if (!there && checkpoint.acknowledged) Fail(Concat(checkpoint.directory, " is gone"));
    if (!there && !Succeeded("Checkpoint()", db_->Checkpoint(checkpoint.directory))) return;
    CheckContent(checkpoint.directory, there ? checkpoint.state : model_.now());
    if (disk_.Exists(checkpoint.directory + ".tmp")) {
      Fail(Concat(checkpoint.directory, ".tmp is left over"));
    }
    if (!failure_.empty()) return;
  }
}

void Session::CheckContent(const std::string& directory, const State& expected) {
  Options options = DiskOptions();
  options.create_if_missing = false;
  const auto db = DB::Open(options, directory);
  if (!Succeeded("Open() of a checkpoint", db.status())) return;
  const auto found = ReadForward(**db);
  if (!Succeeded("a scan of a checkpoint", found.status())) return;
  if (*found != expected) Fail(Concat(directory, ": ", Difference(expected, *found)));
}

absl::StatusOr<State> Session::ReadForward(DB& db) {
  State state(kColumnFamilies);
  for (ColumnFamilyId id = 0; id < kColumnFamilies; ++id) {
    const auto it = db.NewIterator({}, id);
    std::optional<std::string> before;
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const std::string key(it->key());
      if (before && *before >= key) return DataLoss("the scan returns ", ShowKey(key), " twice");
      before = key;
      state[id].emplace(key, it->value());
    }
    TKV_RETURN_IF_ERROR(it->status());
  }
  return state;
}

absl::StatusOr<State> Session::ReadBackward() {
  State state(kColumnFamilies);
  for (ColumnFamilyId id = 0; id < kColumnFamilies; ++id) {
    const auto it = db_->NewIterator({}, id);
    std::optional<std::string> before;
    for (it->SeekToLast(); it->Valid(); it->Prev()) {
      const std::string key(it->key());
      if (before && *before <= key) return DataLoss("the scan returns ", ShowKey(key), " twice");
      before = key;
      state[id].emplace(key, it->value());
    }
    TKV_RETURN_IF_ERROR(it->status());
  }
  return state;
}

}  // namespace tinykv::lsm::grading
