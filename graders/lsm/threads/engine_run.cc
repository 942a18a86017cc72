#include "graders/lsm/threads/engine_run.h"

#include <utility>
#include <vector>

#include "common/base/check.h"
#include "graders/task/weighted.h"

namespace tinykv::lsm::grading {

using tinykv::grading::DrawWeighted;

namespace {

constexpr int kKeys = 3;  // of one writer, in each column family
constexpr ColumnFamilyId kFamilies[] = {0, 1};

std::string KeyOf(size_t writer, int key) { return Concat(writer, '-', key); }
size_t WriterOf(std::string_view key) { return key.front() - '0'; }

uint64_t NumberIn(std::string_view value) {
  return std::stoull(std::string(value.substr(0, value.find(':'))));
}

// Returns batch `number` of a writer, which sets or deletes the writer's keys. Some batches delete
// keys and then set them.
WriteBatch BatchOf(size_t writer, uint64_t number, Random& random) {
  WriteBatch batch;
  const std::string value = Concat(number, ':', std::string(random.Uniform(100), '.'));
  const bool deletes_range = random.Percent(50);
  for (const ColumnFamilyId column_family : kFamilies) {
    const bool clears = column_family == kFamilies[0] && ClearsFirstFamily(number);
    const bool deletes = clears || random.OneIn(3);
    if (deletes && deletes_range) {
      batch.DeleteRange(column_family, KeyOf(writer, 0), KeyOf(writer, kKeys));
    }
    for (int key = 0; key < kKeys; ++key) {
      if (deletes && !deletes_range) batch.Delete(column_family, KeyOf(writer, key));
      if (!clears) batch.Put(column_family, KeyOf(writer, key), value);
    }
  }
  return batch;
}

}  // namespace

EngineRun::EngineRun(uint64_t seed)
    : random_(seed), schedule_(random_.Next()), options_(DrawOptions()) {}

Options EngineRun::DrawOptions() {
  Options options{.file_system = &disk_,
                  .background = &schedule_.executor(),
                  .column_families = {"default", "lock"}};
  options.memtable_bytes = 400 << random_.Uniform(5);
  options.immutable_memtables_max = static_cast<int>(random_.Between(1, 2));
  options.block_bytes = 128;
  options.table_bytes = 512 << random_.Uniform(3);
  options.level_bytes_base = 1 << 10;
  options.level_multiplier = 2;
  options.levels = 4;
  options.l0_compact_tables = static_cast<int>(random_.Between(1, 3));
  options.l0_slowdown_tables = options.l0_compact_tables + static_cast<int>(random_.Uniform(3));
  options.l0_stop_tables = options.l0_slowdown_tables + static_cast<int>(random_.Uniform(3));
  options.block_cache_bytes = random_.Percent(50) ? 0 : 4 << 10;
  return options;
}

std::string EngineRun::Run() {
  Open();
  if (random_.OneIn(4)) disk_.SetFaults({.halt_at_change = random_.Between(1, 200)});
  StartThreads();
  schedule_.Run();
  if (!disk_.halted()) CheckStatistics();
  if (random_.OneIn(4)) disk_.Halt();
  const bool crashed = disk_.halted();
  db_.reset();
  if (crashed) disk_.Crash(random_);
  Open();
  if (db_ == nullptr) return history_.error();
  const Numbers at_least = crashed ? history_.durable() : history_.visible();
  if (const auto seen = ReadAll("the next process", *db_, nullptr)) {
    history_.CheckView("the next process", *seen, at_least);
  }
  db_.reset();
  return history_.error();
}

void EngineRun::Open() {
  auto opened = DB::Open(options_, "db");
  if (Succeeded("Open", opened.status())) db_ = *std::move(opened);
}

void EngineRun::StartThreads() {
  const uint64_t writers = random_.Between(1, kWritersMax);
  const uint64_t readers = random_.Between(1, 3);
  readers_ = readers;
  const uint64_t others = random_.Between(0, 2);
  for (uint64_t i = 0; i < writers; ++i) {
    schedule_.Start(Concat("writer ", i), [this, i, random = random_.Fork()] { Write(i, random); });
  }
  for (uint64_t i = 0; i < readers; ++i) {
    schedule_.Start(Concat("reader ", i), [this, random = random_.Fork()] { Read(random); });
  }
  for (uint64_t i = 0; i < others; ++i) {
    schedule_.Start(Concat("maintenance ", i),
                    [this, random = random_.Fork()] { Maintain(random); });
  }
}

void EngineRun::Write(size_t writer, Random random) {
  const uint64_t batches = random.Between(1, 20);
  // Write as long as there are readers, so that the data changes while the schedule holds a reader.
  for (uint64_t i = 0; i < batches || (readers_ > 0 && i < kBatchesMax); ++i) {
    schedule_.HoldSoon();
    if (!WriteBatchOf(writer, random)) return;
  }
}

bool EngineRun::WriteBatchOf(size_t writer, Random& random) {
  Numbers after = history_.visible();
  const uint64_t number = after[writer] = history_.Begin(writer);
  const WriteBatch batch = BatchOf(writer, number, random);
  const WriteOptions options{.sync = random.OneIn(3), .no_wait = random.OneIn(4)};
  const bool ingest = random.OneIn(12);
  const absl::Status status = ingest ? db_->Ingest({.batch = batch}) : db_->Write(options, batch);
  if (!ingest && options.no_wait && absl::IsUnavailable(status)) {
    history_.Refuse(writer, number);
    return true;
  }
  if (!Succeeded("Write", status)) return false;
  history_.SetVisible(after);
  if (ingest || options.sync) history_.SetDurable(after);
  if (!ingest) {
    writes_.fetch_add(1, std::memory_order_relaxed);
    write_bytes_.fetch_add(batch.size_bytes(), std::memory_order_relaxed);
  }
  return true;
}

void EngineRun::Read(Random random) {
  const uint64_t reads = random.Between(1, 15);
  for (uint64_t i = 0; i < reads && !history_.failed(); ++i) {
    schedule_.HoldSoon();
    enum Action { kGet, kSnapshot, kCursor, kCheckpoint };
    const Action action =
        DrawWeighted<Action>(random, {{kGet, 9}, {kSnapshot, 5}, {kCursor, 5}, {kCheckpoint, 1}});
    switch (action) {
      case kGet:
        GetOne(random);
        break;
      case kSnapshot:
        ReadSnapshot();
        break;
      case kCursor:
        ReadCursor(random);
        break;
      case kCheckpoint:
        ReadCheckpoint(Concat("copy", random.Next()));
        break;
    }
  }
  readers_.fetch_sub(1, std::memory_order_relaxed);
}

void EngineRun::GetOne(Random& random) {
  const Numbers at_least = history_.visible();
  const size_t writer = random.Uniform(kWritersMax);
  const ColumnFamilyId column_family = kFamilies[random.Uniform(2)];
  const std::string key = KeyOf(writer, static_cast<int>(random.Uniform(kKeys)));
  auto seen = NumberOf(*db_, nullptr, column_family, key);
  if (!seen) return;
  if (*seen == 0 && column_family == kFamilies[0]) {
    seen = history_.OldestClearing(writer, at_least[writer]);
  }
  history_.CheckOne("a get", writer, *seen, at_least);
}

void EngineRun::ReadSnapshot() {
  const Numbers at_least = history_.visible();
  const auto snapshot = db_->NewSnapshot();
  const auto seen = ReadAll("a snapshot", *db_, snapshot.get());
  if (seen) history_.CheckView("a snapshot", *seen, at_least);
  const auto again = ReadAll("a snapshot", *db_, snapshot.get());
  if (seen && again && *seen != *again) history_.Fail("a snapshot changes");
}

void EngineRun::ReadCursor(Random& random) {
  const Numbers at_least = history_.visible();
  const ColumnFamilyId column_family = kFamilies[random.Uniform(2)];
  const auto cursor = db_->NewIterator({}, column_family);
  const bool forward = random.Percent(50);
  std::array<std::vector<uint64_t>, kWritersMax> found;
  for (forward ? cursor->SeekToFirst() : cursor->SeekToLast(); cursor->Valid();
       forward ? cursor->Next() : cursor->Prev()) {
    found[WriterOf(cursor->key())].push_back(NumberIn(cursor->value()));
  }
  if (!Succeeded("a cursor", cursor->status())) return;
  Numbers seen = {};
  for (size_t writer = 0; writer < kWritersMax; ++writer) {
    if (found[writer].empty()) {
      if (column_family == kFamilies[0]) {
        seen[writer] = history_.OldestClearing(writer, at_least[writer]);
      }
      continue;
    }
    seen[writer] = found[writer].front();
    if (found[writer] != std::vector<uint64_t>(kKeys, seen[writer])) {
      return history_.Fail("a cursor sees a part of a batch of writer ", writer);
    }
  }
  if (column_family == kFamilies[1]) return history_.CheckView("a cursor", seen, at_least);
  // Do not use CheckView() here: it needs exact numbers, but for deleted keys, `seen` is a guess.
  for (size_t writer = 0; writer < kWritersMax; ++writer) {
    history_.CheckOne("a cursor", writer, seen[writer], at_least);
  }
}

void EngineRun::ReadCheckpoint(const std::string& directory) {
  const Numbers at_least = history_.visible();
  if (!Succeeded("Checkpoint", db_->Checkpoint(directory))) return;
  const auto copy = DB::Open(options_, directory);
  if (!Succeeded("Open", copy.status())) return;
  const auto seen = ReadAll("a checkpoint", **copy, nullptr);
  if (seen) history_.CheckView("a checkpoint", *seen, at_least);
}

void EngineRun::Maintain(Random random) {
  const uint64_t calls = random.Between(1, 10);
  for (uint64_t i = 0; i < calls && !history_.failed(); ++i) {
    schedule_.HoldSoon();
    enum Action { kFlush, kCompact, kSyncLog, kInspect };
    const Action action =
        DrawWeighted<Action>(random, {{kFlush, 2}, {kCompact, 1}, {kSyncLog, 2}, {kInspect, 1}});
    if (action == kFlush) {
      Succeeded("Flush", db_->Flush());
    } else if (action == kCompact) {
      Succeeded("Compact", db_->Compact(kFamilies[random.Uniform(2)], {}));
    } else if (action == kSyncLog) {
      const Numbers before = history_.visible();
      if (Succeeded("SyncLog", db_->SyncLog())) history_.SetDurable(before);
    } else {
      db_->GetStatistics();
      Succeeded("MiddleKey", db_->MiddleKey(0, {}).status());
    }
  }
}

std::optional<uint64_t> EngineRun::NumberOf(DB& db, const Snapshot* snapshot,
                                            ColumnFamilyId column_family, const std::string& key) {
  const auto value = db.Get({.snapshot = snapshot}, column_family, key);
  if (!Succeeded("Get", value.status())) return std::nullopt;
  return *value ? NumberIn(**value) : 0;
}

std::optional<Numbers> EngineRun::ReadAll(const char* reader, DB& db, const Snapshot* snapshot) {
  Numbers seen = {};
  for (size_t writer = 0; writer < kWritersMax; ++writer) {
    const auto last = NumberOf(db, snapshot, kFamilies[1], KeyOf(writer, 0));
    if (!last) return std::nullopt;
    seen[writer] = *last;
    for (const ColumnFamilyId column_family : kFamilies) {
      const bool cleared = column_family == kFamilies[0] && ClearsFirstFamily(*last);
      for (int key = 0; key < kKeys; ++key) {
        const auto number = NumberOf(db, snapshot, column_family, KeyOf(writer, key));
        if (!number) return std::nullopt;
        if (*number == (cleared ? 0 : *last)) continue;
        history_.Fail(reader, " sees only a part of batch ", *last, " of writer ", writer);
        return std::nullopt;
      }
    }
  }
  return seen;
}

bool EngineRun::Succeeded(const char* what, const absl::Status& status) {
  if (!status.ok() && !disk_.halted()) history_.Fail(what, " returns ", status.ToString());
  return status.ok();
}

void EngineRun::CheckStatistics() {
  const Statistics statistics = db_->GetStatistics();
  if (statistics.writes != writes_ || statistics.write_bytes != write_bytes_) {
    history_.Fail("the statistics count ", statistics.writes, " writes with ",
                  statistics.write_bytes, " bytes instead of ", writes_.load(), " with ",
                  write_bytes_.load());
  }
  if (statistics.live_snapshots > 0) history_.Fail("a snapshot outlives its owner");
}

}  // namespace tinykv::lsm::grading
