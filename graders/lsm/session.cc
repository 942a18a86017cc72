#include "graders/lsm/session.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <utility>

#include "common/base/status.h"

namespace tinykv::lsm::grading {
namespace {

bool IsAboutTheDisk(const Command& command) {
  return std::holds_alternative<Crash>(command.action) ||
         std::holds_alternative<Fault>(command.action);
}

}  // namespace

Session::Session(const Setup& setup)
    : setup_(setup), keys_(KeysOf(setup)), background_(clock_, Random(setup.seed)) {
  // Background work may run at any time, also while a checkpoint or an ingestion links files.
  disk_.SetLinkHook([this] { Do(RunBackground{.tasks = 1}); });
}

Session::~Session() {
  ReleaseReaders();
  db_.reset();
}

std::string Session::Run(const std::vector<Command>& commands) {
  // An engine that waits forever cannot be stopped from here. Print the program that led to this
  // state, and abort.
  background_.SetStuckHook([this, &commands] {
    std::cerr << "the engine waits for background work, but there is none\n"
              << Program{setup_, commands};
    std::abort();
  });
  size_t i = 0;
  for (; i < commands.size() && IsAboutTheDisk(commands[i]); ++i) Run(commands[i]);
  Recover(Loss::kProcess);
  AfterCommand(i);
  for (; i < commands.size() && failure_.empty(); ++i) {
    Run(commands[i]);
    AfterCommand(i);
  }
  if (failure_.empty()) Finish();
  if (failure_.empty()) return "";
  std::string text = failure_ + "\nthe last operations on files:\n";
  for (const std::string& operation : disk_.recent_operations()) text += "  " + operation + "\n";
  return text;
}

void Session::Run(const Command& command) {
  if (extension_.tick && std::holds_alternative<RunBackground>(command.action)) extension_.tick();
  std::visit([this](const auto& action) { Do(action); }, command.action);
}

void Session::AfterCommand(size_t number) {
  if (disk_.halted() && failure_.empty()) CrashNow(Crash(*crash_));
  if (failure_.empty()) CheckStatistics();
  if (!failure_.empty()) Fail(Concat("command ", number));
}

void Session::Do(const Write& write) {
  ++writes_;
  WriteBatch batch;
  ModelBatch records;
  Modify(write.modifications, &batch, &records);
  const bool must_wait = write.no_wait && db_->GetStatistics().writes_stalled;
  const uint64_t tasks = background_.run_count();
  const absl::Status status = db_->Write({.sync = write.sync, .no_wait = write.no_wait}, batch);
  if (write.no_wait && background_.run_count() != tasks) {
    Fail("a write with no_wait has waited for background work");
  }
  if (must_wait && absl::IsUnavailable(status)) return;
  if (!WriteSucceeded("Write()", status)) {
    model_.AddDoubtful(std::move(records));
    return;
  }
  for (const ModelRecord& record : records) {
    const uint64_t bytes = record.key.size() + record.value.value_or("").size();
    if (!record.range) written_bytes_[record.column_family] += bytes;
  }
  if (!batch.empty()) model_.Add(std::move(records));
  if (write.sync) model_.MarkDurable();
}

std::string Session::ValueOf(size_t index, int bytes) const {
  std::string value = Concat('v', writes_, '.', index, ' ');
  value.resize(std::max(value.size(), static_cast<size_t>(bytes)), '.');
  return value;
}

ModelRecord Session::RecordOf(ColumnFamilyId column_family, const KeySpan& deleted) const {
  ModelRecord record = {.column_family = column_family, .key = KeyOf(deleted.begin), .range = true};
  if (deleted.end) record.end = KeyOf(*deleted.end);
  return record;
}

void Session::Modify(const std::vector<Modification>& modifications, WriteBatch* batch,
                     ModelBatch* records) {
  for (const Modification& modification : modifications) {
    const ColumnFamilyId id = modification.column_family;
    ModelRecord record = {.column_family = id, .key = KeyOf(modification.key)};
    if (modification.deleted) {
      record = RecordOf(id, *modification.deleted);
      batch->DeleteRange(id, record.key, record.end);
    } else if (modification.value_bytes) {
      record.value = ValueOf(records->size(), *modification.value_bytes);
      batch->Put(id, record.key, *record.value);
    } else {
      batch->Delete(id, record.key);
    }
    records->push_back(std::move(record));
  }
}

void Session::Do(const Flush&) {
  if (!WriteSucceeded("Flush()", db_->Flush())) return;
  if (const uint64_t count = db_->GetStatistics().immutable_memtables; count > 0) {
    Fail(Concat(count, " immutable memtables are left after Flush()"));
  }
}

void Session::Do(const Compact& compact) {
  KeyRange range;
  if (compact.lower_bound) range.lower = KeyOf(*compact.lower_bound);
  if (compact.upper_bound) range.upper = KeyOf(*compact.upper_bound);
  if (!WriteSucceeded("Compact()", db_->Compact(compact.column_family, range))) return;
  if (range.lower || range.upper) return;
  const Statistics statistics = db_->GetStatistics();
  int levels = 0;
  for (const LevelStatistics& level : statistics.levels[compact.column_family]) {
    levels += level.tables > 0;
  }
  if (levels > 1) Fail(Concat(levels, " levels hold tables after Compact()"));
  // If all keys are deleted, Compact() must also remove the tombstones.
  const bool all_is_deleted = snapshots_.empty() && model_.now()[compact.column_family].empty();
  if (levels > 0 && all_is_deleted) Fail("a column family without keys still has tables");
}

void Session::Do(const SyncLog&) {
  if (WriteSucceeded("SyncLog()", db_->SyncLog())) model_.MarkDurable();
}

void Session::Do(const MakeCheckpoint&) {
  Checkpoint checkpoint = {Concat("checkpoint", checkpoints_.size()), model_.now()};
  const bool writes_work = db_->GetStatistics().write_error.ok();
  const absl::Status status = db_->Checkpoint(checkpoint.directory);
  checkpoint.acknowledged = status.ok();
  checkpoints_.push_back(std::move(checkpoint));
  if (writes_work) {
    Succeeded("Checkpoint()", status);
  } else {
    WriteSucceeded("Checkpoint()", status);
  }
}

void Session::Do(const RunBackground& run) {
  for (int i = 0; i < run.tasks && background_.ready_count() > 0; ++i) background_.RunOne();
}

void Session::Do(const Reopen&) {
  ReleaseReaders();
  const bool closed = Succeeded("Close()", db_->Close());
  db_.reset();
  if (closed) model_.MarkClosed();
  if (disk_.halted()) return;
  if (closed && inspector_) inspector_(disk_.contents(), model_);
  Recover(Loss::kProcess);
}

void Session::Do(const Crash& crash) {
  crash_ = crash;
  disk_was_bad_ |= fault_.has_value();
  fault_.reset();
  disk_.SetFaults({.halt_at_change = crash.after_changes});
  if (crash.after_changes == 0) disk_.Halt();
}

void Session::Do(const Fault& fault) {
  crash_.reset();
  disk_was_bad_ |= fault_.has_value();
  fault_ = fault;
  sim::FaultPlan plan;
  const sim::FaultPlan::Failure failure = {.at = fault.at, .sticky = fault.sticky};
  switch (fault.kind) {
    case Fault::Kind::kNone:
      fault_.reset();
      break;
    case Fault::Kind::kFailedChange:
      plan.failed_change = failure;
      break;
    case Fault::Kind::kFailedRead:
      plan.failed_read = failure;
      break;
    case Fault::Kind::kFullDisk:
      plan.capacity_bytes = disk_.used_bytes() + fault.at;
      break;
  }
  disk_.SetFaults(plan);
}

Options Session::DiskOptions() {
  Options options = OptionsOf(setup_);
  options.file_system = &disk_;
  options.background = &background_;
  return options;
}

absl::Status Session::Open() {
  Options options = DiskOptions();
  if (extension_.adjust) extension_.adjust(options);
  TKV_ASSIGN_OR_RETURN(db_, DB::Open(options, kDirectory));
  return absl::OkStatus();
}

void Session::Recover(Loss loss) {
  ++starts_;
  poison_ = absl::OkStatus();
  disk_was_bad_ = false;
  memtables_ = {};
  written_bytes_ = {};
  absl::Status status = Open();
  if (disk_.halted()) return;  // The restart crashed too.
  if (!status.ok() && IsExplained(status)) {
    // On a healthy disk, the database must open without any loss.
    disk_.KillProcess();
    RepairDisk();
    status = Open();
  }
  if (!Succeeded("Open()", status)) return;
  const uint64_t reads = disk_.reads();
  auto found = ReadForward();
  if (!found.ok() && ReadHasFailed(reads)) {
    RepairDisk();
    found = ReadForward();
  }
  if (!Succeeded("a scan after Open()", found.status())) return;
  if (auto wrong = model_.Recover(*found, loss)) Fail(Concat("after a restart: ", *wrong));
}

void Session::RepairDisk() {
  fault_.reset();
  disk_.SetFaults({});
}

void Session::CrashNow(const Crash& crash) {
  crash_.reset();
  Random random(crash.seed);
  const Loss loss = crash.power_loss ? Loss::kPower : Loss::kProcess;
  uint64_t halt_at_change = crash.recovery_changes;
  do {
    disk_.Halt();
    ReleaseReaders();
    db_.reset();
    background_.Clear();
    if (crash.power_loss) {
      disk_.Crash(random);
    } else {
      disk_.KillProcess();
    }
    if (inspector_) inspector_(disk_.contents(), model_);
    if (crash.damage) {
      const std::string wrong = CheckDamage(*crash.damage, disk_.contents(), setup_, model_);
      if (!wrong.empty()) return Fail(wrong);
    }
    disk_.SetFaults({.halt_at_change = std::exchange(halt_at_change, 0)});
    Recover(loss);
    restart_was_cut_short_ |= disk_.halted();
  } while (disk_.halted());
  disk_.SetFaults({});
}

void Session::Finish() {
  changes_ = disk_.changes();
  if (crash_) CrashNow(Crash(*crash_));
  if (failure_.empty()) CheckEverything();
  if (!failure_.empty()) return;
  statistics_ = db_->GetStatistics();
  if (fault_) Do(Reopen());
  RepairDisk();
  if (failure_.empty()) Do(Reopen());
  if (failure_.empty()) CheckEverything();
  if (failure_.empty()) CheckNoFileIsLeft();
  if (failure_.empty()) CheckCheckpoints();
}

void Session::ReleaseReaders() {
  cursors_.clear();
  snapshots_.clear();
}

bool Session::Succeeded(std::string_view call, const absl::Status& status) {
  if (!status.ok() && !IsExplained(status)) Fail(Concat(call, ": ", status.ToString()));
  return status.ok();
}

bool Session::WriteSucceeded(std::string_view call, const absl::Status& status) {
  if (!poison_.ok() && status != poison_) {
    Fail(Concat(call, " returned ", status.ToString(), " after a call had failed with ",
                poison_.ToString()));
  }
  if (poison_.ok()) poison_ = status;
  return Succeeded(call, status);
}

bool Session::IsExplained(const absl::Status& status) const {
  if (disk_.halted() || disk_was_bad_) return true;
  if (!poison_.ok() && status == poison_) return true;
  if (!fault_) return false;
  switch (fault_->kind) {
    case Fault::Kind::kNone:
      return false;
    case Fault::Kind::kFailedChange:
      return disk_.changes() >= fault_->at;
    case Fault::Kind::kFailedRead:
      return disk_.reads() >= fault_->at;
    case Fault::Kind::kFullDisk:
      return absl::IsResourceExhausted(status);
  }
  return false;
}

void Session::Fail(std::string what) {
  if (failure_.empty()) {
    failure_ = std::move(what);
  } else {
    failure_ += Concat(" (", what, ")");
  }
}

std::string RunProgram(const Program& program) {
  return Session(program.setup).Run(program.commands);
}

}  // namespace tinykv::lsm::grading
