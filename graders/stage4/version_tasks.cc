// Tasks 4a-value, 4a-history and 4a-scan read keys with many versions from a ModelStorage.
#include <algorithm>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/your_code_here.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/stage1/model_storage.h"
#include "graders/stage4/planned_versions.h"
#include "graders/stage4/record_text.h"
#include "graders/stage4/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::grading {
namespace version_tasks {

namespace gen = rc::gen;

// Read is a question about a key at a timestamp. A scan begins at the key.
struct Read {
  int key = 0;
  uint64_t timestamp = 0;
  std::optional<int> end_key = std::nullopt;
};

struct Program {
  PlannedVersions content = {};
  std::vector<Read> reads = {};
  // If this is set, iterators fail after so many records.
  std::optional<int> good_records = std::nullopt;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << program.content;
  if (program.good_records) {
    out << "the disk fails after " << Counted(*program.good_records, "record") << '\n';
  }
  for (const Read& read : program.reads) {
    out << "read key " << Quote(KeyOf(read.key));
    if (read.end_key) out << " to " << Quote(KeyOf(*read.end_key));
    out << " at " << TimeText(read.timestamp) << '\n';
  }
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto end = gen::weightedOneOf<std::optional<int>>(
      {{1, gen::just(std::optional<int>())},
       {1, gen::map(AnyVersionedKey(), [](int key) { return std::optional(key); })}});
  const auto read = Build<Read>(Set(&Read::key, AnyVersionedKey()),
                                Set(&Read::timestamp, AnyTimestamp()), Set(&Read::end_key, end));
  const auto good_records = gen::weightedOneOf<std::optional<int>>(
      {{4, gen::just(std::optional<int>())},
       {1, gen::map(InRange(0, 5), [](int records) { return std::optional(records); })}});
  return Build<Program>(Set(&Program::content, AnyVersions()),
                        Set(&Program::reads, gen::container<std::vector<Read>>(read)),
                        Set(&Program::good_records, good_records));
}

// ReadStage provides a reader of a ModelStorage.
class ReadStage {
 public:
  explicit ReadStage(Content content) {
    storage_.content() = std::move(content);
    const kvrpcpb::Context context;
    const auto opened = sim::Spawn(executor_, storage_.Reader(context));
    executor_.RunUntilIdle();
    reader_ = *opened->Take();
  }

  ModelStorage& storage() { return storage_; }
  StorageReader& reader() { return *reader_; }

 private:
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  ModelStorage storage_{executor_};
  std::unique_ptr<StorageReader> reader_;
};

const absl::Status& DiskFailure() {
  static const absl::Status failure = Internal("the disk failed: input/output error");
  return failure;
}

// Runs all reads of a program. `check` runs one of them and compares the result with the model. It
// returns the status of the student's code, or a finding.
using Checked = std::pair<absl::Status, Result>;
template <typename Check>
Result RunReads(const Program& program, Check check) {
  const TxnModel model = ModelOf(program.content);
  ReadStage stage(model.ToContent());
  if (program.good_records) {
    stage.storage().Fail(ModelStorage::Call::kIterator, DiskFailure(), *program.good_records);
  }
  for (const Read& read : program.reads) {
    auto [status, finding] = check(stage.reader(), model, read);
    if (finding) return finding;
    if (status.ok() || (program.good_records && status == DiskFailure())) continue;
    return Wrong(Concat("the read of key ", Quote(KeyOf(read.key)), " at ",
                        TimeText(read.timestamp), " returned ", status.ToString(),
                        program.good_records ? "; it must return the error of the disk unchanged"
                                             : "; the storage has returned no error"));
  }
  return std::nullopt;
}

txn::KeyRange RangeOf(const Read& read) {
  return {.start = KeyOf(read.key), .end = read.end_key ? KeyOf(*read.end_key) : ""};
}

bool IsInside(const std::string& key, const txn::KeyRange& range) {
  return key >= range.start && (range.end.empty() || key < range.end);
}

// Checks GetLock(), BlocksRead() and GetRecord() at the key, and ValueOf() of the record.
Checked CheckRecords(StorageReader& storage, const TxnModel& model, const Read& read) {
  const txn::MvccReader reader(storage);
  const std::string& name = KeyOf(read.key);
  const TxnModel::Key& key = model.Of(name);
  const auto wrong = [&](std::string_view function) -> Checked {
    return {absl::OkStatus(), Wrong(Concat(function, " is wrong about key ", Quote(name), " at ",
                                           TimeText(read.timestamp)))};
  };
  const auto lock = reader.GetLock(name);
  if (!lock.ok()) return {lock.status(), std::nullopt};
  const std::optional<txn::LockRecord>& found = *lock;
  if (found ? !key.IsLockedBy(found->start) : key.lock.has_value()) return wrong("GetLock()");
  if (found && BlocksRead(txn::LockedKey{name, *found}, read.timestamp) !=
                   key.BlocksReadAt(read.timestamp, name)) {
    return wrong(key.BlocksReadAt(read.timestamp, name)
                     ? "the lock may hide a commit before the read, so BlocksRead()"
                     : "the lock cannot change what the read returns, so BlocksRead()");
  }
  const auto record = reader.GetRecord({name, read.timestamp});
  if (!record.ok()) return {record.status(), std::nullopt};
  const auto end = std::ranges::find_if(
      key.ends, [&](const auto& entry) { return entry.second.timestamp == read.timestamp; });
  const std::optional<txn::WriteRecord>& write = *record;
  if ((write ? write->start : 0) != (end == key.ends.end() ? 0 : end->first)) {
    return wrong("GetRecord()");
  }
  if (!write || write->kind != txn::RecordKind::kPut) return {};
  const auto value = txn::ValueOf(storage, name, *write);
  return value.ok() && *value == end->second.value ? Checked() : wrong("ValueOf()");
}

// Asks for the locks of the range that are older than the read.
Checked CheckLocks(StorageReader& reader, const TxnModel& model, const Read& read) {
  const txn::MvccReader::LockOptions options = {
      .limit = static_cast<size_t>(read.key % 4),
      .is_reverse = MillisecondsOf(read.timestamp) % 2 == 1};
  const auto locks = txn::MvccReader(reader).GetLocks(
      RangeOf(read), options, [&](const auto& one) { return one.lock.start < read.timestamp; });
  if (!locks.ok()) return {locks.status(), std::nullopt};
  std::vector<std::string> wanted;
  for (const auto& [name, key] : model.keys) {
    const bool is_older = key.lock && key.lock->start < read.timestamp;
    if (is_older && IsInside(name, RangeOf(read))) wanted.push_back(name);
  }
  if (options.is_reverse) std::ranges::reverse(wanted);
  wanted.resize(std::min(wanted.size(), options.limit));
  if (std::ranges::equal(*locks, wanted, {}, &txn::LockedKey::key)) return {};
  return {absl::OkStatus(),
          Wrong(Concat("GetLocks() from ", Quote(KeyOf(read.key)), " with the limit ",
                       options.limit, options.is_reverse ? ", in reverse," : "", " returns ",
                       Counted(locks->size(), "lock"), " from before ", TimeText(read.timestamp),
                       ", but not the right ", wanted.size()))};
}

std::string ValueText(const std::optional<std::string>& value) {
  return value ? Shown(*value) : "nothing";
}

Checked CheckValue(StorageReader& reader, const TxnModel& model, const Read& read) {
  const auto value = txn::MvccReader(reader).GetValue(KeyOf(read.key), read.timestamp);
  if (!value.ok()) return {value.status(), std::nullopt};
  const TxnModel::Key& key = model.Of(KeyOf(read.key));
  const TxnModel::End* visible = key.VisibleAt(read.timestamp);
  const auto right = visible == nullptr ? std::nullopt : std::optional(visible->value);
  if (*value == right) {
    Checked records = CheckRecords(reader, model, read);
    return records.first.ok() && !records.second ? CheckLocks(reader, model, read) : records;
  }
  return {absl::OkStatus(), Wrong(Concat("the value of key ", Quote(KeyOf(read.key)), " at ",
                                         TimeText(read.timestamp), " is ", ValueText(right),
                                         ", but GetValue() returned ", ValueText(*value)))};
}

std::string HistoryText(const txn::History& history) {
  constexpr std::string_view kEnds[] = {"", "a put", "a deletion", "a rollback", "a lock"};
  const std::string own =
      !history.own ? "no end of its own"
                   : Concat("as its own end ", kEnds[static_cast<size_t>(history.own->kind)],
                            " at ", TimeText(history.own->timestamp));
  return Concat(own, history.conflict == 0
                         ? " and no conflict"
                         : Concat(" and a conflict at ", TimeText(history.conflict)));
}

Checked CheckHistory(StorageReader& reader, const TxnModel& model, const Read& read) {
  const TxnModel::Key& key = model.Of(KeyOf(read.key));
  for (const auto& [start, end] : key.ends) {
    // The contract leaves open whether a commit at the start timestamp counts.
    if (start != read.timestamp && end.timestamp == read.timestamp) return {};
  }
  const auto history = txn::MvccReader(reader).GetHistory(KeyOf(read.key), read.timestamp);
  if (!history.ok()) return {history.status(), std::nullopt};
  txn::History right{.conflict = key.ConflictOf(read.timestamp)};
  if (const auto own = key.ends.find(read.timestamp); own != key.ends.end()) {
    right.own = {.kind = own->second.kind, .timestamp = own->second.timestamp};
  }
  const std::string text = HistoryText(*history);
  if (text == HistoryText(right)) return {};
  return {absl::OkStatus(),
          Wrong(Concat("the history of key ", Quote(KeyOf(read.key)), " for transaction ",
                       TimeText(read.timestamp), " has ", HistoryText(right),
                       ", but GetHistory() returned ", text))};
}

template <typename Scanner>
Checked CheckScanner(StorageReader& reader, const TxnModel& model, const Read& read) {
  constexpr bool kIsReverse = std::is_same_v<Scanner, txn::ReverseScanner>;
  const txn::KeyRange range = RangeOf(read);
  Scanner scanner(reader, range, read.timestamp);
  const std::string what =
      Concat(kIsReverse ? "the reverse scan of " : "the scan from ", Quote(range.start), " to ",
             Quote(range.end), " at ", TimeText(read.timestamp));
  std::vector<std::string> names;
  for (const auto& [name, key] : model.keys) names.push_back(name);
  if (kIsReverse) std::ranges::reverse(names);
  for (const std::string& name : names) {
    const TxnModel::End* visible = model.Of(name).VisibleAt(read.timestamp);
    if (!IsInside(name, range) || visible == nullptr) continue;
    const auto pair = scanner.Next();
    if (!pair.ok()) return {pair.status(), std::nullopt};
    if (*pair == txn::Pair{name, visible->value}) continue;
    const std::string found =
        *pair ? Concat(Quote((*pair)->key), " = ", Shown((*pair)->value)) : "the end";
    return {absl::OkStatus(), Wrong(Concat(what, " returned ", found, ", and the next pair is ",
                                           Quote(name), " = ", Shown(visible->value)))};
  }
  const auto end = scanner.Next();
  if (!end.ok()) return {end.status(), std::nullopt};
  if (!*end) return {};
  return {absl::OkStatus(),
          Wrong(Concat(what, " returned ", Quote((*end)->key), " after the last pair"))};
}

Checked CheckScan(StorageReader& reader, const TxnModel& model, const Read& read) {
  Checked forward = CheckScanner<txn::MvccScanner>(reader, model, read);
  if (!forward.first.ok() || forward.second) return forward;
  try {
    return CheckScanner<txn::ReverseScanner>(reader, model, read);
  } catch (const NotStarted& missing) {
    // The given ReverseScanner needs this hole, which has its own task.
    if (missing.hole() != "4A-value") throw;
    return {};
  }
}

constexpr uint64_t kVersions = 10'000;

// Returns how often GetValue() moves an iterator for all keys. Its contract has no limit for this.
int64_t StepsOfGetValue(ReadStage& stage) {
  const int64_t before = stage.storage().seen().iterator_steps;
  try {
    for (const char* key : {"a", "new", "o", "old", "z"}) {
      txn::MvccReader(stage.reader()).GetValue(key, At(5)).IgnoreError();
    }
  } catch (const NotStarted&) {
    return 0;
  }
  return stage.storage().seen().iterator_steps - before;
}

template <typename Scanner>
Result CheckStepsOf(ReadStage& stage) {
  constexpr bool kIsReverse = std::is_same_v<Scanner, txn::ReverseScanner>;
  constexpr int64_t kStepsMax = 1000;
  const char* what = kIsReverse ? "a reverse scan" : "a scan";
  std::vector<std::string> keys = {"a", "o", "old", "z"};
  if (kIsReverse) std::ranges::reverse(keys);
  const int64_t before = stage.storage().seen().iterator_steps;
  Scanner scanner(stage.reader(), {}, At(5));
  for (const std::string& key : keys) {
    const auto pair = scanner.Next();
    if (!pair.ok()) return Wrong(Concat(what, " returned ", pair.status().ToString()));
    if (*pair != txn::Pair{key, "v"}) {
      return Wrong(Concat(what, " over keys with ", kVersions, " versions has missed key ", key));
    }
  }
  const int64_t steps = stage.storage().seen().iterator_steps - before;
  if (steps <= kStepsMax) return std::nullopt;
  // The given ReverseScanner calls GetValue() for each key.
  if (kIsReverse && steps <= kStepsMax + StepsOfGetValue(stage)) return std::nullopt;
  return Wrong(Concat(what, " over five keys has moved its iterator ", steps,
                      " times, because two of them have ", kVersions, " versions; the limit is ",
                      kStepsMax));
}

// One key has 10,000 old versions, and another one has 10,000 versions that are too new.
Result CheckSteps() {
  TxnModel model;
  for (uint64_t i = 1; i <= kVersions; ++i) {
    model.keys["old"].Finish({txn::RecordKind::kPut, At(1, 2 * i), At(1, 2 * i + 1), "v"});
    model.keys["new"].Finish({txn::RecordKind::kPut, At(9, 2 * i), At(9, 2 * i + 1), "v"});
  }
  for (const char* key : {"a", "o", "z"}) {
    model.keys[key].Finish({txn::RecordKind::kPut, At(2), At(3), "v"});
  }
  ReadStage stage(model.ToContent());
  if (Result finding = CheckStepsOf<txn::MvccScanner>(stage)) return finding;
  try {
    return CheckStepsOf<txn::ReverseScanner>(stage);
  } catch (const NotStarted& missing) {
    if (missing.hole() != "4A-value") throw;  // as in CheckScan()
    return std::nullopt;
  }
}

// Asks for three of many locks.
Result CheckLockSteps() {
  constexpr int kLocks = 2000;
  constexpr int64_t kStepsMax = 300;
  TxnModel model;
  for (int i = 0; i < kLocks; ++i)
    model.keys[Concat(i)].lock = {txn::RecordKind::kDelete, At(2), 5, "0"};
  ReadStage stage(model.ToContent());
  for (const bool is_reverse : {false, true}) {
    const int64_t before = stage.storage().seen().iterator_steps;
    txn::MvccReader(stage.reader())
        .GetLocks({}, {.limit = 3, .is_reverse = is_reverse}, [](const auto&) { return true; })
        .IgnoreError();
    const int64_t steps = stage.storage().seen().iterator_steps - before;
    if (steps <= kStepsMax) continue;
    return Wrong(Concat("GetLocks() has moved its iterator ", steps, " times to return the ",
                        is_reverse ? "last" : "first", " three of ", kLocks,
                        " locks; the limit is ", kStepsMax));
  }
  return std::nullopt;
}

// Returns the records of key "k", which has a lock and a long value that was committed at 3 ms. The
// records of the column family `damaged` are cut off, or missing if they are values.
Content DamagedContent(ColumnFamily damaged) {
  TxnModel model;
  model.keys["k"].Finish({txn::RecordKind::kPut, At(2), At(3), std::string(900, 'v')});
  model.keys["k"].lock = {txn::RecordKind::kDelete, At(4), 5, "k"};
  Content content;
  for (const auto& [place, bytes] : model.ToContent()) {
    if (place.first != damaged) {
      content[place] = bytes;
    } else if (damaged != ColumnFamily::kDefault) {
      content[place] = bytes.substr(0, 2);
    }
  }
  return content;
}

Result Unnoticed(std::string_view function, std::string_view damage) {
  return Wrong(Concat(function, " must return an error if ", damage, ", but it succeeds"));
}

Result CheckDamagedValue() {
  ReadStage writes(DamagedContent(ColumnFamily::kWrite));
  if (txn::MvccReader(writes.reader()).GetValue("k", At(5)).ok()) {
    return Unnoticed("GetValue()", "the write record is damaged");
  }
  if (txn::MvccReader(writes.reader()).GetRecord({"k", At(3)}).ok()) {
    return Unnoticed("GetRecord()", "the write record is damaged");
  }
  ReadStage locks(DamagedContent(ColumnFamily::kLock));
  if (txn::MvccReader(locks.reader()).GetLock("k").ok()) {
    return Unnoticed("GetLock()", "the lock is damaged");
  }
  const auto any = [](const txn::LockedKey&) { return true; };
  if (txn::MvccReader(locks.reader()).GetLocks({}, {.limit = 1}, any).ok()) {
    return Unnoticed("GetLocks()", "a lock is damaged");
  }
  ReadStage values(DamagedContent(ColumnFamily::kDefault));
  if (txn::MvccReader(values.reader()).GetValue("k", At(5)).ok()) {
    return Unnoticed("GetValue()", "the long value of the version is missing");
  }
  const absl::Status status =
      txn::ValueOf(values.reader(), "k", {.kind = txn::RecordKind::kPut, .start = At(2)}).status();
  if (absl::IsDataLoss(status)) return std::nullopt;
  return Wrong(Concat("ValueOf() must return kDataLoss if a long value is missing, not ",
                      status.ToString()));
}

Result CheckDamagedHistory() {
  ReadStage stage(DamagedContent(ColumnFamily::kWrite));
  if (!txn::MvccReader(stage.reader()).GetHistory("k", At(1)).ok()) return std::nullopt;
  return Unnoticed("GetHistory()", "a write record after the start is damaged");
}

// Runs a random program with `check`. For a few seeds, also runs the checks that have no seed.
template <typename Check>
std::function<Result(uint64_t)> RunWith(Check check, std::vector<Result (*)()> fixed_checks) {
  return [check, fixed_checks](uint64_t seed) {
    constexpr uint64_t kSeedsPerFixedCheck = 100;
    Result finding = CheckProgram<Program>(
        seed, AnyProgram(), [check](const Program& program) { return RunReads(program, check); });
    if (seed % kSeedsPerFixedCheck != 1) return finding;
    for (const auto fixed : fixed_checks) {
      if (!finding) finding = Guarded(fixed);
    }
    return finding;
  };
}

}  // namespace version_tasks

Task VersionValue() {
  return {
      .id = "4a-value",
      .run = version_tasks::RunWith(version_tasks::CheckValue, {version_tasks::CheckDamagedValue,
                                                                version_tasks::CheckLockSteps})};
}
Task VersionHistory() {
  return {.id = "4a-history",
          .run = version_tasks::RunWith(version_tasks::CheckHistory,
                                        {version_tasks::CheckDamagedHistory})};
}
Task VersionScan() {
  return {.id = "4a-scan",
          .run = version_tasks::RunWith(version_tasks::CheckScan, {version_tasks::CheckSteps})};
}

}  // namespace tinykv::grading
