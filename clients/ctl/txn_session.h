// TxnSession is the interactive session of tinykv-ctl txn. Its commands read and write within one
// transaction, until the user commits it. Two sessions side by side show how transactions conflict.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "clients/ctl/repl.h"
#include "clients/ctl/session.h"
#include "common/client/txn/database.h"

namespace tinykv::ctl {

// Thread-safety: none.
class TxnSession {
 public:
  // `database` must outlive the session. A script cannot react to an error. So there, a failed line
  // rolls its transaction back, and writes without a commit are an error.
  TxnSession(Session& session, Database& database, bool is_script)
      : session_(session), database_(database), is_script_(is_script) {}

  // Runs all lines until the input ends or a line says quit. Returns kError if a line failed.
  ExitCode Run(const LineSource& next_line);

  // Returns the words with which a line can begin.
  std::vector<std::string> Words() const;

 private:
  using Args = std::vector<std::string>;
  // Command is a word with the number of arguments that may follow it.
  struct Command;
  std::vector<Command> Commands() const;

  absl::Status RunLine(Args words);

  absl::Status Begin(const Args& args);
  absl::Status Get(const Args& args);
  absl::Status GetForUpdate(const Args& args);
  absl::Status Scan(const Args& args);
  absl::Status Put(const Args& args);
  absl::Status Delete(const Args& args);
  absl::Status Add(const Args& args);
  absl::Status DeleteRange(const Args& args);
  absl::Status Lock(const Args& args);
  absl::Status Commit(const Args& args);
  absl::Status RollBack(const Args& args);
  absl::Status Help(const Args& args);

  // Returns an error if there is no transaction.
  absl::Status CheckBegun() const;
  // Returns the status of a command that takes a pessimistic lock. An error ends the transaction.
  absl::Status AfterLocking(const absl::Status& status);

  Session& session_;
  Database& database_;
  const bool is_script_;
  bool is_failed_ = false;  // The script is in a transaction that was rolled back after an error.
  std::unique_ptr<Transaction> txn_;  // null before begin and after the end of the transaction
};

}  // namespace tinykv::ctl
