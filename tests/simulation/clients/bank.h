// In a Bank, tellers move money, and open and close accounts. Another client declares some seconds
// of this a mistake, and runs `tinykv-ctl undo` while the tellers go on. It then compares the
// commits of the undo with a model. Some undos read from the continuous backup, after a collection.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/clients/shift.h"
#include "tests/simulation/continuous_backup.h"

namespace tinykv::simulation {

class Bank {
 public:
  // All arguments must outlive the bank. The tellers end with the shift.
  Bank(Shift& shift, Faults& faults, ContinuousBackup& backup);

  // Waits for the last undo. Blocks the calling thread.
  void End();

 private:
  // A Round is one mistake and its undo. It outlasts the crashes of the client.
  struct Round {
    Duration began = {};
    uint64_t after = 0;
    uint64_t until = 0;
    bool only_deletions = false;
    bool overwrites = false;
    Pairs before = {};             // the accounts at `after`
    std::vector<Change> log = {};  // all changes of the branch after `after`
    uint64_t logged = 0;           // The log is complete up to this timestamp.
    std::string command = {};      // empty until the mistake has ended
    uint64_t asked = 0;            // a timestamp from before the first command
    int attempts = 0;
  };

  // Each round has its own branch of the bank, so that it meets no late commit of an earlier undo.
  std::string Branch() const { return Concat(prefix_, rounds_, '/'); }
  absl::Status Transfer(Database& database, uint64_t accounts);
  void Work();
  absl::Status MakeMistake(Database& database, Round& round);
  absl::Status Undo(Database& database, Round& round);
  absl::Status ReadLog(Database& database, Round& round) const;
  // Checks what the undo has done to one key. Returns the timestamp of its commit, if any.
  std::optional<uint64_t> CheckKey(const Round& round, const std::string& key) const;

  Cluster& cluster_;
  ContinuousBackup& backup_;
  const std::string prefix_;
  uint64_t rounds_ = 0;
  std::optional<Round> round_;
  bool is_over_ = false;
  Host& host_;
};

}  // namespace tinykv::simulation
