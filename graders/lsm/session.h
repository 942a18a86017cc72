// Session runs a program on an engine with a simulated disk and on the model. It compares
// everything that can be observed.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "graders/lsm/damage.h"
#include "graders/lsm/model.h"
#include "graders/lsm/program.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "lsm/db.h"

namespace tinykv::lsm::grading {

class Session {
 public:
  explicit Session(const Setup& setup);
  ~Session();

  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Runs the commands on a new database. Then triggers a pending crash, restarts once more and
  // compares everything. Crashes and faults at the start of a program take effect before the
  // database is created. Returns a description of the error, or "" if there was none. A session
  // runs only one program.
  std::string Run(const std::vector<Command>& commands);

  // Calls `inspector` whenever the database is not open: after a clean shutdown, and after each
  // crash before the restart. It gets the files on the disk, and the model of their content.
  void SetInspector(std::function<void(const Files&, const Model&)> inspector) {
    inspector_ = std::move(inspector);
  }

  // Extension lets a session test a database with a planner.
  struct Extension {
    std::function<void(Options&)> adjust = {};  // called before each start
    std::function<void()> tick = {};            // called before each RunBackground command
    int level0_width = 1;                       // multiplies the limit for the tables of level 0
  };
  void Extend(Extension extension) { extension_ = std::move(extension); }

  // Returns the number of file changes by the commands, without the final restart. The count starts
  // after the last crash or fault.
  uint64_t changes() const { return changes_; }
  // Returns true if Crash::recovery_changes interrupted a restart.
  bool restart_was_cut_short() const { return restart_was_cut_short_; }
  uint64_t trace_hash() const { return disk_.trace_hash(); }
  // Returns the statistics of the database before the final restart.
  const Statistics& statistics() const { return statistics_; }

 private:
  struct HeldSnapshot {
    std::unique_ptr<const Snapshot> snapshot;
    State state;
  };
  // Cursor is an iterator of the engine. It must be at entry `at`, or invalid if `at` is the end.
  struct Cursor {
    std::unique_ptr<Iterator> iterator;
    std::optional<int> snapshot;
    ColumnFamilyState view;  // content within the bounds
    ColumnFamilyState::const_iterator at;
    absl::Status error;  // of the last move
  };

  // Checkpoint is a folder that was passed to DB::Checkpoint(). If the folder exists, its content
  // must be `state`.
  struct Checkpoint {
    std::string directory;
    State state;
    bool acknowledged = false;
  };

  void Run(const Command& command);
  void AfterCommand(size_t number);
  void Do(const Write& write);
  void Do(const Get& get);
  void Do(const OpenCursor& open);
  void Do(const MoveCursor& move);
  void Do(const TakeSnapshot& take);
  void Do(const DropSnapshot& drop);
  void Do(const Ingest& ingest);
  void Do(const Flush& flush);
  void Do(const Compact& compact);
  void Do(const SyncLog& sync);
  void Do(const MakeCheckpoint& make);
  void Do(const Measure& measure);
  void Do(const RunBackground& run);
  void Do(const Reopen& reopen);
  void Do(const Crash& crash);
  void Do(const Fault& fault);

  const std::string& KeyOf(int number) const { return keys_[static_cast<size_t>(number)]; }
  // Returns a value that is unique within the session, so that an outdated value is recognized.
  std::string ValueOf(size_t index, int bytes) const;
  ModelRecord RecordOf(ColumnFamilyId column_family, const KeySpan& deleted) const;
  // Adds the modifications to the engine's batch and to the model's batch.
  void Modify(const std::vector<Modification>& modifications, WriteBatch* batch,
              ModelBatch* records);
  // Returns the options for a database on the disk of this session.
  Options DiskOptions();
  // Creates the files of an ingestion and adds their entries to `records`.
  absl::StatusOr<std::vector<Ingestion::File>> MakeFiles(const std::vector<IngestedFile>& files,
                                                         ModelBatch* records);
  absl::Status Open();
  // Opens the database after a crash, and checks with the model that its state is allowed.
  void Recover(Loss loss);
  void RepairDisk();
  void CrashNow(const Crash& crash);
  // Ends the program. A pending crash happens now.
  void Finish();
  void ReleaseReaders();
  void Move(Cursor& cursor, const MoveCursor& move);

  void CheckEverything();
  // Compares a scan of all keys with `prefix` with the model.
  void CheckPrefix(ColumnFamilyId column_family, std::string_view prefix);
  void CheckCursor(const Cursor& cursor);
  void CheckStatistics();
  // Updates memtables_: adds the writes since the last call, and removes flushed memtables.
  void CountMemTables(const Statistics& statistics);
  // Compares the size of a whole column family with the statistics and with the unflushed writes.
  void CheckWholeSize(ColumnFamilyId column_family, uint64_t size);
  void CheckNoFileIsLeft();
  void CheckCheckpoints();
  // Checks the content of the database in `directory`, which must be closed.
  void CheckContent(const std::string& directory, const State& expected);
  absl::StatusOr<State> ReadForward() { return ReadForward(*db_); }
  absl::StatusOr<State> ReadForward(DB& db);
  absl::StatusOr<State> ReadBackward();

  // Checks the status of a call that only reads. `reads` is the number of disk reads before the
  // call. An error is a failure of the engine unless a disk read has failed during the call. Other
  // faults must not affect readers. Returns true if the call succeeded.
  bool ReadSucceeded(std::string_view call, const absl::Status& status, uint64_t reads);
  bool ReadHasFailed(uint64_t reads) const;
  // Checks the status of a call to the engine. Records a failure if `status` is an error that no
  // fault explains. Returns true if the call succeeded.
  bool Succeeded(std::string_view call, const absl::Status& status);
  // Does the same as Succeeded() for a write. After an error, all later writes must return it, too.
  bool WriteSucceeded(std::string_view call, const absl::Status& status);
  bool IsExplained(const absl::Status& status) const;
  // Returns the model state that readers with this snapshot see, or null if there is no such
  // snapshot.
  const State* StateSeenBy(std::optional<int> snapshot) const;
  // Records a failure. Later calls add details to the first failure, in parentheses.
  void Fail(std::string what);

  const Setup setup_;
  Extension extension_;
  const Keys keys_;
  sim::SimFileSystem disk_;
  sim::SimClock clock_;
  sim::SimExecutor background_;
  std::unique_ptr<DB> db_;
  Model model_{kColumnFamilies};
  std::map<int, HeldSnapshot> snapshots_;
  std::map<int, Cursor> cursors_;
  std::vector<Checkpoint> checkpoints_;
  std::function<void(const Files&, const Model&)> inspector_;
  std::optional<Crash> crash_;  // set until it happens
  std::optional<Fault> fault_;
  // True if there was another fault than fault_ since the start of the process. The engine may
  // still return an error that the earlier fault has caused.
  bool disk_was_bad_ = false;
  absl::Status poison_;  // first error of a write, which all later writes must return
  // BytesByFamily counts the bytes of keys and values, by column family.
  using BytesByFamily = std::array<uint64_t, kColumnFamilies>;
  BytesByFamily written_bytes_ = {};     // by the current command
  std::deque<BytesByFamily> memtables_;  // newest last
  uint64_t switches_ = 0;                // memtables that became immutable in this process
  uint64_t writes_ = 0;                  // makes every value unique
  int starts_ = 0;
  bool restart_was_cut_short_ = false;
  uint64_t changes_ = 0;
  Statistics statistics_;
  std::string failure_;
};

// Runs `program` in a new session.
std::string RunProgram(const Program& program);

}  // namespace tinykv::lsm::grading
