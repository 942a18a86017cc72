// This program has the tasks of part e5. This file has the one for flushes.
#include <algorithm>
#include <cerrno>
#include <map>
#include <set>

#include "common/base/log.h"
#include "graders/track-engine/memtable_check.h"
#include "graders/track-engine/rewrite.h"
#include "graders/track-engine/scenarios.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/db/flush_job.h"

namespace tinykv::lsm::track {
namespace {

// The counters have this value before a flush.
constexpr uint64_t kCountedBefore = 5;

History EventsOf(const Table& table) {
  History events;
  const auto it = table.NewIterator(/*fill_cache=*/false);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    ParsedInternalKey key;
    TKV_CHECK(ParseInternalKey(it->key(), &key));
    events.events.push_back(
        {key.sequence, key.type, std::string(key.user_key), std::string(it->value())});
  }
  if (table.tombstones() == nullptr) return events;
  for (const auto& [begin, end, sequence] : table.tombstones()->ToTombstones()) {
    events.events.push_back(
        {sequence, ValueType::kDeleteRange, std::string(begin), std::string(end)});
  }
  return events;
}

// Flush is one memtable, which is flushed to several disks.
class Flush {
 public:
  Flush(const Script& script, Lines& done)
      : random_(script.setup),
        shape_(random_, /*burst_max=*/40),
        memtable_(DrawFamilies(random_, shape_), 1 + DrawOrigin(random_, 2, kNumberMax - 100)),
        done_(done) {
    const bool only_deletes = random_.OneIn(5);  // Such a flush often needs no table.
    const auto numbers = AtMost(random_.Between(1, only_deletes ? 4 : 40), script.data);
    History history = History::Of(shape_, numbers, {}, done);
    if (only_deletes) done.push_back("each put is a deletion instead");
    for (History::Event& event : history.events) {
      if (only_deletes && event.type == ValueType::kPut) event.type = ValueType::kDelete;
    }
    for (std::span<const History::Event> rest = history.events; !rest.empty();) {
      memtable_.Add(BatchOf(WithoutGap(rest)));
      rest = rest.subspan(WithoutGap(rest).size());
    }
    if (!only_deletes) request_.snapshots = DrawSnapshots(random_, history, done);
    const bool knows_below = !random_.OneIn(4);
    std::vector<Levels> older(memtable_.column_families(), Levels(3));
    for (const ColumnFamilyId family : std::set(shape_.families.begin(), shape_.families.end())) {
      Rewrite& rewrite =
          rewrites_[family] = {history.In(family), {}, request_.snapshots, knows_below};
      done.push_back(Concat("in column family ", family, ':'));
      rewrite.DrawBelow(random_, shape_, done);
      // The older tables have one key each, and only their bounds exist.
      for (const std::string& key : knows_below ? rewrite.below : std::set<std::string>()) {
        const TableMeta meta{++older_tables_, 1, EncodeInternalKey({key}),
                             EncodeInternalKey({key})};
        older[family][random_.Uniform(3)].push_back(
            std::make_shared<const TableFile>(PosixFileSystem(), "", meta, nullptr));
      }
    }
    older_ = Version::Create(std::move(older)).value();
    if (knows_below) request_.older = older_.get();
    options_.column_families.resize(memtable_.column_families());
    options_.table_bytes = options_.block_bytes = random_.OneIn(2) ? 1 : 4096;
  }

  // Flushes without faults, with an error at some changes, and with one at a read.
  Result Run() {
    TKV_RETURN_IF_FOUND(Attempt({}));
    const uint64_t changes = changes_;
    const uint64_t reads = reads_;
    for (const uint64_t at :
         {changes, 1 + random_.Uniform(changes + 1), 1 + random_.Uniform(changes + 1)}) {
      TKV_RETURN_IF_FOUND(Attempt({.failed_change = {{.at = at, .error_number = ENOSPC}}}));
    }
    return Attempt({.failed_read = {{.at = 1 + random_.Uniform(reads + 1)}}});
  }

 private:
  Result Attempt(const sim::FaultPlan& faults) {
    sim::SimFileSystem disk;
    CreateFolder(disk);
    options_.file_system = &disk;
    Context context(options_, kFolder);
    context.next_file_number = memtable_.log_number() + 1;
    context.counters.flushes = context.counters.flush_bytes = kCountedBefore;
    disk.SetFaults(faults);
    done_.push_back(
        Concat(is_whole_ ? "FlushMemTable()" : "WriteTables()", ", ", ToString(faults)));
    FlushResult result;
    const absl::Status status = Call(context, &result);
    changes_ = disk.changes();
    reads_ = disk.reads();
    if (faults.failed_change && 0 < faults.failed_change->at &&
        faults.failed_change->at <= changes_) {
      TKV_RETURN_IF_FOUND(ExpectError(status, absl::StatusCode::kResourceExhausted,
                                      "a change of the disk has failed because it is full"));
    } else if (!faults.failed_read) {
      TKV_RETURN_IF_FOUND(ExpectOk(status, "a flush"));
    }
    disk.SetFaults({});
    if (status.ok()) {
      TKV_RETURN_IF_FOUND(CheckEdit(context, result, disk.files().size()));
      const bool is_first = !faults.failed_change && !faults.failed_read;
      return is_first ? CheckTables(disk, result.edit) : Result();
    }
    for (const auto& table : result.tables) table->MarkObsolete();
    result = {};
    CountWork("reported errors");
    if (disk.files().empty()) return {};
    return Wrong(Concat("the flush has failed, but ", disk.files().front(), " remains",
                        is_whole_ ? "" : ", and is not in the result"));
  }

  // WriteTables() gets a result that has an earlier table, which is taken out again here.
  absl::Status Call(Context& context, FlushResult* result) const {
    if (is_whole_) {
      TKV_ASSIGN_OR_RETURN(*result, FlushMemTable(context, request_));
      return absl::OkStatus();
    }
    const std::string key = EncodeInternalKey({"earlier"});
    const auto earlier = std::make_shared<const TableFile>(context.file_system(), "earlier",
                                                           TableMeta{0, 1, key, key}, nullptr);
    result->tables = {earlier};
    result->edit.added = {{0, 0, earlier->meta()}};
    const absl::Status status = WriteTables(context, request_, result);
    const bool has_table = std::erase(result->tables, earlier) == 1;
    const bool has_edit = std::erase(result->edit.added, AddedTable{0, 0, earlier->meta()}) == 1;
    return has_table && has_edit ? status : Internal("a result without its earlier tables");
  }

  Result CheckEdit(const Context& context, const FlushResult& result, size_t files) const {
    const VersionEdit& edit = result.edit;
    VersionEdit expected;
    expected.added = edit.added;
    if (is_whole_) {
      expected.oldest_log_number = memtable_.log_number() + 1;
      expected.last_sequence =
          memtable_.empty() ? edit.last_sequence : memtable_.largest_sequence();
      expected.next_file_number = edit.next_file_number;
    }
    if (edit != expected) {
      return Wrong(is_whole_ ? Concat("the edit must add tables, set oldest_log_number to ",
                                      *expected.oldest_log_number, " and last_sequence to ",
                                      memtable_.largest_sequence(), ", and change nothing else")
                             : "WriteTables() must only add tables to the edit");
    }
    std::set<ColumnFamilyId> families;
    for (const AddedTable& added : edit.added) {
      if (added.level == 0 && rewrites_.contains(added.column_family) &&
          families.insert(added.column_family).second &&
          std::ranges::count(result.tables, added.table, &TableFile::meta) == 1) {
        continue;
      }
      return Wrong(Concat("table ", added.table.number, " of the edit must be in `tables`, in ",
                          "level 0, and the only one of a column family that has writes"));
    }
    if (result.tables.size() != edit.added.size() || files != edit.added.size()) {
      return Wrong(Concat("the edit adds ", Counted(edit.added.size(), "table"),
                          ", but `tables` has ", result.tables.size(), ", and the disk has ",
                          files));
    }
    if (!is_whole_ ||
        (context.counters.flushes == kCountedBefore + 1 &&
         context.counters.flush_bytes == kCountedBefore + TotalBytes(result.tables))) {
      return {};
    }
    return Wrong("a flush must add itself to the counters `flushes` and `flush_bytes`");
  }

  // Reads the tables after power loss.
  Result CheckTables(sim::SimFileSystem& disk, const VersionEdit& edit) {
    if (!is_whole_) TKV_CHECK(disk.SyncDirectory(kFolder).ok());
    disk.Crash({.survive_percent = 0}, random_);
    for (const AddedTable& added : edit.added) {
      const auto file = TableFile::Open(disk, kFolder, added.table, nullptr);
      TKV_RETURN_IF_FOUND(ExpectOk(file.status(), "opening a table of the edit after power loss"));
      rewrites_[added.column_family].after = EventsOf((*file)->table());
      CountWork("tables");
    }
    for (const auto& [family, rewrite] : rewrites_) {
      done_.push_back(Concat("a check of column family ", family));
      TKV_RETURN_IF_FOUND(rewrite.CheckReaders(shape_));
      for (const History::Event& kept : rewrite.after.events) {
        if (kept.sequence == 0 && !rewrite.IsAtBottom(kept)) {
          return Wrong(Concat('"', kept.Text(), "\" needs its sequence number; see rule 5"));
        }
        if (kept.sequence != 0) TKV_RETURN_IF_FOUND(rewrite.CheckIsSeen(kept));
        if (const Result found = rewrite.CheckHidesSomething(kept)) return Remark(found->sentence);
      }
    }
    return {};
  }

  Random random_;
  Shape shape_;
  MemTable memtable_;
  Lines& done_;
  const bool is_whole_ = !random_.OneIn(3);  // otherwise, only WriteTables() is called
  std::map<ColumnFamilyId, Rewrite> rewrites_;
  FileNumber older_tables_ = 0;
  std::shared_ptr<const Version> older_;
  FlushRequest request_{.memtable = memtable_};
  Options options_;
  uint64_t changes_ = 0;  // of the disk, in the last attempt
  uint64_t reads_ = 0;
};

Result CheckFlush(const Script& script, Lines& done) { return Flush(script, done).Run(); }

std::vector<Task> Tasks() {
  log::SetLevel(log::Level::kOff);
  constexpr auto kOff = Compactions::kOff;
  return {ScriptedTask("e5-manifest", CheckManifestAfterFaults),
          ScriptedTask("e5-manifest-damage", CheckDamagedManifests),
          ScriptedTask("e5-replay", CheckReplay),
          ScriptedTask("e5-flush", CheckFlush),
          ProgramTask("e5-map", {.restarts = true}, kOff),
          EveryWriteTask("e5-power", kOff),
          ProgramTask("e5-faults", {.restarts = true, .crashes = true, .faults = true}, kOff)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
