// This program has the tasks of part e5: the manifest, the replay of logs, flushes, and crashes.
#include <algorithm>
#include <map>

#include "absl/strings/match.h"
#include "common/base/log.h"
#include "graders/sim/sim_file_system.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/db/flush_job.h"
#include "lsm/db/log_replay.h"
#include "lsm/db/write_ahead_log.h"

namespace tinykv::lsm::track {
namespace {

using Code = absl::StatusCode;

const std::string kFolder = "db";

void CreateFolder(sim::SimFileSystem& disk) {
  TKV_CHECK(disk.CreateDirectories(kFolder).ok() && disk.SyncDirectory(".").ok());
}

std::string TextOf(const ManifestState& state) {
  std::string text =
      Concat(state.column_families.size(), " families, next file ", state.next_file_number,
             ", oldest log ", state.oldest_log_number, ", last sequence ", state.last_sequence);
  if (state.synced_log) text += Concat(", synced log ", state.synced_log->number);
  if (state.closed_log_number) text += Concat(", closed log ", *state.closed_log_number);
  for (const auto& [number, added] : state.tables) {
    text += Concat(", table ", number, " in level ", added.level);
  }
  return text;
}

ManifestState FirstState() {
  ManifestState state;
  state.column_families = {"default", "write"};
  state.next_file_number = 100;
  return state;
}

// Changes `state` at random, and returns the edit for this change.
VersionEdit DrawChange(Random& random, ManifestState& state) {
  VersionEdit edit;
  if (random.OneIn(2)) edit.last_sequence = state.last_sequence += random.Between(1, 9);
  if (random.OneIn(3)) edit.oldest_log_number = state.oldest_log_number = state.next_file_number;
  if (random.OneIn(4)) edit.synced_log = state.synced_log = SyncedLog{state.next_file_number, 5};
  if (!state.tables.empty() && random.OneIn(2)) {
    const auto first = state.tables.begin();
    edit.removed.push_back({1, first->second.level, first->first});
    if (++first->second.level < 3) {
      edit.added.push_back(first->second);
    } else {
      state.tables.erase(first);
    }
  }
  if (random.OneIn(2)) {
    const FileNumber number = state.next_file_number;
    const std::string key = EncodeInternalKey({"k", number});
    edit.added.push_back(state.tables[number] = {1, 0, {number, 100, key, key}});
  }
  edit.next_file_number = ++state.next_file_number;
  return edit;
}

// ManifestRun is what may be on the disk after some calls of a Manifest.
struct ManifestRun {
  std::string acknowledged = "no manifest";
  std::string doubtful = acknowledged;  // the state of the call that has failed
  Result finding;
};

// Calls a manifest until the first error.
ManifestRun UseManifest(sim::SimFileSystem& disk, const Script& script, Lines& done) {
  ManifestRun run;
  ManifestState state = FirstState();
  Manifest manifest(disk, kFolder, state);
  const auto call = [&](const std::string& text, const absl::Status& status) {
    done.push_back(Concat(text, status.ok() ? "" : ", which fails"));
    run.doubtful = TextOf(state);
    if (status.ok()) {
      run.acknowledged = run.doubtful;
    } else if (!state.closed_log_number &&
               (manifest.Rewrite(99) != status || manifest.Append({}) != status)) {
      run.finding = Wrong("after an error, all calls of the manifest must return this error");
    }
    return status.ok();
  };
  FileNumber number = 1;
  if (!call("Rewrite(1)", manifest.Rewrite(number))) return run;
  for (size_t i = 0; i < std::min<size_t>(script.data.size(), 8); ++i) {
    Random random(script.data[i]);
    const bool rewrites = random.OneIn(4);
    const absl::Status status =
        rewrites ? manifest.Rewrite(++number) : manifest.Append(DrawChange(random, state));
    if (!call(rewrites ? Concat("Rewrite(", number, ')') : "Append()", status)) return run;
    if (TextOf(manifest.state()) != TextOf(state) || (manifest.edit_bytes() == 0) != rewrites) {
      run.finding =
          Wrong(Concat("state() must be: ", TextOf(state), "; it is: ", TextOf(manifest.state()),
                       "; edit_bytes() is ", manifest.edit_bytes()));
      return run;
    }
  }
  if (Random(script.setup).OneIn(2)) {
    state.closed_log_number = 42;
    call("Close(42)", manifest.Close(42));
  }
  return run;
}

Result CheckManifestAfterFaults(const Script& script, Lines& done) {
  for (uint64_t attempt = 2;; ++attempt) {
    const uint64_t change = attempt / 2;
    const bool halts = attempt % 2 == 0;
    done = {Concat(halts ? "the power fails" : "the disk fails once", " at change ", change)};
    sim::SimFileSystem disk;
    CreateFolder(disk);
    disk.SetFaults(halts ? sim::FaultPlan{.halt_at_change = change}
                         : sim::FaultPlan{.failed_change = {{.at = change}}});
    const ManifestRun run = UseManifest(disk, script, done);
    TKV_RETURN_IF_FOUND(run.finding);
    const bool had_fault = disk.halted() || disk.changes() >= change;
    if (!had_fault && disk.files().size() != 2) {
      return Wrong(
          Concat("only CURRENT and one manifest may remain, not ", disk.files().size(), " files"));
    }
    done.push_back("power loss, and ReadManifest()");
    Random random(script.setup + attempt);
    disk.Crash(random);
    disk.SetFaults({});
    const auto found = ReadManifest(disk, kFolder);
    TKV_RETURN_IF_FOUND(ExpectOk(found.status(), "ReadManifest()"));
    const std::string text = *found ? TextOf(**found) : "no manifest";
    if (text != run.acknowledged && text != run.doubtful) {
      return Wrong(
          Concat("the acknowledged state is: ", run.acknowledged, "; but on the disk: ", text));
    }
    if (!had_fault) return {};
  }
}

Result CheckContradictions() {
  const std::string key = EncodeInternalKey({"k", 1});
  const AddedTable table{0, 1, {7, 100, key, key}};
  const std::map<std::string, std::pair<std::vector<RemovedTable>, std::vector<AddedTable>>> wrong =
      {{"removes a table that does not exist", {{{0, 1, 8}}, {}}},
       {"removes a table from the wrong level", {{{0, 2, 7}}, {}}},
       {"removes a table from the wrong column family", {{{1, 1, 7}}, {}}},
       {"adds a table a second time", {{}, {table}}},
       {"adds a table to an unknown column family", {{}, {{2, 1, {8, 100, key, key}}}}}};
  for (const auto& [what, tables] : wrong) {
    ManifestState state = FirstState();
    state.tables[7] = table;
    VersionEdit edit;
    std::tie(edit.removed, edit.added) = tables;
    TKV_RETURN_IF_FOUND(ExpectError(state.Apply(edit), Code::kDataLoss, "the edit " + what));
  }
  return {};
}

// Runs `damage` on the files of a process that was killed after one edit.
Result CheckDamagedManifest(std::string_view what,
                            const std::function<void(sim::SimFileSystem&, uint64_t)>& damage) {
  sim::SimFileSystem disk;
  CreateFolder(disk);
  Manifest manifest(disk, kFolder, FirstState());
  TKV_RETURN_IF_FOUND(ExpectOk(manifest.Rewrite(1), "Rewrite()"));
  const uint64_t snapshot_bytes = disk.contents()[ManifestPath(kFolder, 1)].size();
  VersionEdit edit;
  edit.last_sequence = 5;
  TKV_RETURN_IF_FOUND(ExpectOk(manifest.Append(edit), "Append()"));
  disk.KillProcess();
  damage(disk, snapshot_bytes);
  const absl::Status status = ReadManifest(disk, kFolder).status();
  TKV_RETURN_IF_FOUND(ExpectError(status, Code::kDataLoss, what));
  if (absl::StrContains(status.message(), kFolder + '/')) return {};
  return Wrong(Concat("the error must name the file: ", status.ToString()));
}

Result CheckDamagedManifests(uint64_t /*seed*/) {
  TKV_RETURN_IF_FOUND(CheckContradictions());
  const std::string path = ManifestPath(kFolder, 1);
  TKV_RETURN_IF_FOUND(CheckDamagedManifest(
      "the last edit was acknowledged, and now has two wrong bits", [&](auto& disk, uint64_t edit) {
        TKV_CHECK(disk.FlipBit(path, edit, 0).ok() && disk.FlipBit(path, edit, 1).ok());
      }));
  TKV_RETURN_IF_FOUND(CheckDamagedManifest(
      "the manifest is missing", [&](auto& disk, uint64_t) { TKV_CHECK(disk.Remove(path).ok()); }));
  TKV_RETURN_IF_FOUND(CheckDamagedManifest("the manifest is empty", [&](auto& disk, uint64_t) {
    TKV_CHECK(disk.Truncate(path, 0).ok());
  }));
  return CheckDamagedManifest("CURRENT names no manifest", [&](auto& disk, uint64_t) {
    TKV_CHECK(WriteFileAtomically(disk, CurrentPath(kFolder), "000001.log\n").ok());
  });
}

// PlannedLog is a log whose batches have one put each.
struct PlannedLog {
  SequenceNumber last_before = 0;
  SequenceNumber batches = 0;
  SequenceNumber durable_at_start = 0;
  std::optional<SequenceNumber> durable_at_end = {};
};

// Writes the logs 1, 2, … The last record of log `shortened` and its later marks are left out.
void WriteLogs(FileSystem& disk, const std::vector<PlannedLog>& logs, FileNumber shortened) {
  for (FileNumber number = 1; number <= logs.size(); ++number) {
    const PlannedLog& plan = logs[number - 1];
    const auto log = WriteAheadLog::Create({.file_system = &disk}, kFolder, number,
                                           {plan.last_before, plan.durable_at_start, 0})
                         .value();
    const SequenceNumber last = plan.last_before + plan.batches - (number == shortened);
    for (SequenceNumber sequence = plan.last_before + 1; sequence <= last; ++sequence) {
      WriteBatch batch;
      batch.Put(1, Concat("key", sequence), "value");
      batch.set_sequence(sequence);
      TKV_CHECK(log->writer.AddRecord(batch.encoded()).ok());
    }
    if (plan.durable_at_end && number != shortened) {
      TKV_CHECK(log->AddMark({last, *plan.durable_at_end}).ok());
    }
  }
}

// The writes after `first` up to `last` must be in column family 2, where the request maps them.
Result ExpectReplayed(const LogReplayRequest& request, SequenceNumber last) {
  const auto memtable = ReplayLogs(request);
  TKV_RETURN_IF_FOUND(ExpectOk(memtable.status(), "ReplayLogs()"));
  SequenceNumber count = 0;
  const auto it = (*memtable)->NewIterator(2);
  for (it->SeekToFirst(); it->Valid(); it->Next()) ++count;
  const SequenceNumber expected = last - request.last_sequence;
  if (count != expected || (*memtable)->largest_sequence() != (expected > 0 ? last : 0)) {
    return Wrong(Concat("column family 2 must get the ", expected, " writes up to ", last,
                        ", but has ", count, "; largest_sequence() is ",
                        (*memtable)->largest_sequence()));
  }
  if ((*memtable)->log_number() == request.logs.back()) return {};
  return Wrong("log_number() of the memtable must be that of the last log");
}

Result CheckReplay(const Script& script, Lines& done) {
  Random setup(script.setup);
  const SequenceNumber in_tables = setup.Uniform(3);
  SequenceNumber last = in_tables;
  SequenceNumber durable = in_tables;
  std::vector<PlannedLog> logs;
  do {
    PlannedLog& log = logs.emplace_back(PlannedLog{last, setup.Between(1, 3), durable});
    last += log.batches;
    if (setup.OneIn(4)) log.durable_at_end = durable = last;
    done.push_back(Concat("log ", logs.size(), " has the writes ", log.last_before + 1, " to ",
                          last, log.durable_at_end ? ", and a mark that they are durable" : ""));
  } while (logs.size() < 4 && !setup.OneIn(4));
  const FileNumber shortened = setup.Uniform(logs.size() + 1);
  sim::SimFileSystem disk;
  CreateFolder(disk);
  WriteLogs(disk, logs, shortened);
  disk.SetFaults({});
  LogReplayRequest request{.file_system = disk,
                           .directory = kFolder,
                           .last_sequence = in_tables,
                           .column_families = {0, 2},
                           .column_families_now = 3};
  for (FileNumber number = 1; number <= logs.size(); ++number) request.logs.push_back(number);
  const auto expect_damage = [](const LogReplayRequest& of, std::string_view what) {
    return ExpectError(ReplayLogs(of).status(), Code::kDataLoss, what);
  };
  if (shortened > 0) {
    last = logs[shortened - 1].last_before + logs[shortened - 1].batches - 1;
    done.push_back(Concat("log ", shortened, " has lost everything from write ", last + 1, " on"));
    if (shortened < logs.size() && durable > last) {
      return expect_damage(request, "a later log says that a missing write was durable");
    }
  }
  TKV_RETURN_IF_FOUND(ExpectReplayed(request, last));
  if (disk.changes() > 0) return Wrong("ReplayLogs() must not change files");
  if (shortened > 0) return {};
  for (const FileNumber closed : {logs.size(), logs.size() + 1}) {
    LogReplayRequest changed = request;
    changed.closed_log = closed;
    TKV_RETURN_IF_FOUND(expect_damage(changed, closed > logs.size()
                                                   ? "the closed log is missing"
                                                   : "the closed log has no end mark"));
  }
  LogReplayRequest changed = request;
  changed.column_families = {0};
  TKV_RETURN_IF_FOUND(expect_damage(changed, "a write is for an unknown column family"));
  ++request.last_sequence;
  TKV_RETURN_IF_FOUND(expect_damage(request, "the first batch does not follow the tables"));
  request.last_sequence = in_tables;
  request.logs.erase(request.logs.begin());
  done.push_back(Concat("the tables end with write ", in_tables, ", and log 1 is removed"));
  return request.logs.empty() ? Result() : expect_damage(request, "the oldest log is missing");
}

// Checks the result for the memtable of CheckFlush().
Result CheckFlushed(sim::SimFileSystem& disk, const Context& context, const FlushResult& flushed,
                    uint64_t entries) {
  const VersionEdit& edit = flushed.edit;
  if (edit.oldest_log_number != 8 || edit.last_sequence != 12 || edit.added.size() != 2 ||
      flushed.tables.size() != 2) {
    return Wrong(
        "the edit must add one table for each of the two column families that have data, "
        "and must say that logs before 8 and writes up to 12 are in tables");
  }
  if (context.counters.flushes != 1 || context.counters.flush_bytes != TotalBytes(flushed.tables)) {
    return Wrong("a flush must add itself to the counters `flushes` and `flush_bytes`");
  }
  uint64_t found = 0;
  for (const auto& table : flushed.tables) found += table->table().properties().entries;
  if (found != entries) return Wrong(Concat("readers need ", entries, " entries, not ", found));
  Random random(1);
  disk.Crash({.survive_percent = 0}, random);
  disk.SetFaults({});
  for (const AddedTable& added : edit.added) {
    TKV_RETURN_IF_FOUND(ExpectOk(TableFile::Open(disk, kFolder, added.table, nullptr).status(),
                                 "opening a table of the edit after power loss"));
  }
  return {};
}

// One key has eleven versions, and another one is deleted. Each change of the disk fails once.
Result CheckFlush(uint64_t seed) {
  MemTable memtable(3, /*log_number=*/7);
  WriteBatch batch;
  for (int i = 0; i < 11; ++i) batch.Put(0, "key", Concat(i));
  batch.Delete(2, "other");
  batch.set_sequence(1);
  memtable.Add(batch);
  std::vector<SequenceNumber> snapshots;
  for (SequenceNumber sequence = 1; sequence < 11; ++sequence) {
    if (Random(seed + sequence).OneIn(4)) snapshots.push_back(sequence);
  }
  for (uint64_t change = 1;; ++change) {
    sim::SimFileSystem disk;
    CreateFolder(disk);
    Context context({.file_system = &disk, .column_families = {"a", "b", "c"}}, kFolder);
    disk.SetFaults({.failed_change = {{.at = change}}});
    const auto flushed = FlushMemTable(context, {.memtable = memtable, .snapshots = snapshots});
    if (disk.changes() < change) {
      TKV_RETURN_IF_FOUND(ExpectOk(flushed.status(), "FlushMemTable()"));
      return CheckFlushed(disk, context, *flushed, snapshots.size() + 2);
    }
    if (flushed.ok() || !disk.files().empty()) {
      return Wrong(Concat("change ", change,
                          " of the disk fails, so the flush must fail and leave ",
                          "no file; the last operation was ", disk.recent_operations().back()));
    }
  }
}

std::vector<Task> Tasks() {
  log::SetLevel(log::Level::kOff);
  constexpr auto kOff = Compactions::kOff;
  return {ScriptedTask("e5-manifest", CheckManifestAfterFaults),
          {"e5-manifest-damage", CheckDamagedManifests},
          ScriptedTask("e5-replay", CheckReplay),
          {"e5-flush", CheckFlush},
          ProgramTask("e5-map", {.restarts = true}, kOff),
          EveryWriteTask("e5-power", kOff),
          ProgramTask("e5-faults", {.restarts = true, .crashes = true, .faults = true}, kOff)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
