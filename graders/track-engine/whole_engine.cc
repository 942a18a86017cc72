#include "graders/track-engine/whole_engine.h"

#include <memory>
#include <utility>

#include "absl/strings/str_split.h"
#include "common/base/log.h"
#include "graders/lsm/session.h"
#include "graders/task/property.h"
#include "lsm/db/db_iterator.h"
#include "lsm/db/flush_job.h"
#include "lsm/db/garbage_filter.h"
#include "lsm/db/log_replay.h"
#include "lsm/log/log_reader.h"
#include "lsm/table/block_builder.h"
#include "lsm/table/block_iterator.h"
#include "lsm/table/block_writer.h"
#include "lsm/table/bloom_filter.h"
#include "lsm/table/merging_iterator.h"
#include "lsm/table/table_builder.h"
#include "lsm/version/compaction_picker.h"
#include "lsm/version/manifest.h"

namespace tinykv::lsm::track {
namespace {

using grading::Program;
using grading::Session;

constexpr size_t kShortProgramCommands = 20;

rc::Gen<Program> Programs(const grading::Hazards& hazards, Compactions compactions,
                          size_t commands_max) {
  return rc::gen::map(grading::AnyProgram(hazards), [=](Program program) {
    if (program.commands.size() > commands_max) program.commands.resize(commands_max);
    if (compactions == Compactions::kOn) return program;
    program.setup.l0_compact_tables = 100'000;
    std::erase_if(program.commands, [](const grading::Command& command) {
      return std::holds_alternative<grading::Compact>(command.action);
    });
    for (grading::Command& command : program.commands) {
      // The check of a damaged database includes a compaction.
      if (auto* crash = std::get_if<grading::Crash>(&command.action)) crash->damage.reset();
    }
    return program;
  });
}

// Runs a program, and sets `changes` to the number of its changes to the disk.
Result Run(const Program& program, uint64_t* changes) {
  // After an exception, the engine would wait forever for its background work. So it stays open.
  static auto& sessions = *new std::vector<std::unique_ptr<Session>>();
  Session& session = *sessions.emplace_back(std::make_unique<Session>(program.setup));
  const std::string failure = session.Run(program.commands);
  *changes = session.changes();
  sessions.pop_back();
  if (failure.empty()) {
    CountWork("commands", program.commands.size());
    return {};
  }
  const Lines lines = absl::StrSplit(failure, '\n', absl::SkipEmpty());
  Result finding = Wrong(lines.front());
  finding->events.assign(lines.begin() + 1, lines.end());
  return finding;
}

Result RunOnce(const Program& program) {
  uint64_t changes = 0;
  return Run(program, &changes);
}

Result RunWithEveryPowerLoss(const Program& program) {
  uint64_t changes = 0;
  TKV_RETURN_IF_FOUND(Run(program, &changes));
  Program crashing = program;
  crashing.commands.insert(crashing.commands.begin(), grading::Command());
  for (uint64_t at = 1; at <= changes; ++at) {
    crashing.commands.front() = {
        grading::Crash{.power_loss = true, .after_changes = at, .seed = program.setup.seed + at}};
    if (Result finding = RunOnce(crashing)) {
      finding->sentence = Concat("with power loss at change ", at, ": ", finding->sentence);
      return finding;
    }
    CountWork("power losses");
  }
  return {};
}

Task TaskOf(std::string id, Compactions compactions, rc::Gen<Program> programs,
            Result (*run)(const Program&)) {
  return {std::move(id), [compactions, programs = std::move(programs), run](uint64_t seed) {
            RequireExercises(compactions);
            return tinykv::grading::CheckProgram<Program>(seed, programs, run);
          }};
}

}  // namespace

void CreateFolder(sim::SimFileSystem& disk) {
  TKV_CHECK(disk.CreateDirectories(kFolder).ok() && disk.SyncDirectory(".").ok());
}

void RequireExercises(Compactions compactions) {
  log::SetLevel(log::Level::kOff);  // The engine warns of each fault of the disk.
  sim::SimFileSystem disk;
  Context context({.file_system = &disk}, ".");
  const auto file = disk.Create("file").value();
  MemTable memtable(1, 1);
  memtable.Add(WriteBatch());
  const LogWriter log_writer(*file, 1);
  LogReader::Open(disk, "file", {}).IgnoreError();
  const BlockBuilder block_builder(1);
  BlockIterator().Clear();
  BloomFilterBuilder().Add("key");
  const BlockWriter block_writer(*file, 0);
  const TableBuilder table_builder(context.options, *file);
  NewDBIterator(NewMergingIterator({}), {});
  const GarbageFilter filter({});
  ReadManifest(disk, ".").IgnoreError();
  ReplayLogs({.file_system = disk, .directory = ".", .column_families_now = 1}).IgnoreError();
  FlushMemTable(context, {.memtable = memtable}).IgnoreError();
  if (compactions == Compactions::kOn) PickCompaction(context.options, Levels(2), {"", ""});
}

Task ProgramTask(std::string id, grading::Hazards hazards, Compactions compactions) {
  return TaskOf(std::move(id), compactions, Programs(hazards, compactions, SIZE_MAX), RunOnce);
}

Task EveryWriteTask(std::string id, Compactions compactions) {
  return TaskOf(std::move(id), compactions,
                Programs({.restarts = true}, compactions, kShortProgramCommands),
                RunWithEveryPowerLoss);
}

}  // namespace tinykv::lsm::track
