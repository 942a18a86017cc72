// TxnSession is the interactive session of tinykv-ctl txn. Its commands read and write within one
// transaction, until the user commits it. Two sessions side by side show how transactions conflict.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <iomanip>
#include <iostream>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "clients/ctl/additions.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/line_editor.h"
#include "clients/ctl/text_format.h"
#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "common/base/tuple.h"
#include "common/client/txn/database.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"

namespace tinykv::ctl {
namespace {

constexpr size_t kTxnPagePairs = 1000;

absl::StatusOr<std::string> Bytes(const std::string& text) {
  return BytesOfText(text, TextForm::kEscaped);
}

absl::StatusOr<std::string> KeyToWrite(const std::string& text) {
  TKV_ASSIGN_OR_RETURN(std::string key, Bytes(text));
  if (key.empty()) return InvalidArgument("the key is empty");
  return key;
}

// Returns the start and the end for the words [START [END]], or PREFIX --prefix.
absl::StatusOr<std::pair<std::string, std::string>> BoundsOfWords(std::vector<std::string> words) {
  words.resize(2);
  const bool is_prefix = words[1] == "--prefix";
  if (is_prefix) words[1].clear();
  for (const std::string& word : words) {
    if (!word.starts_with("--")) continue;
    return InvalidArgument("a range is START END, or PREFIX --prefix. If ", Quote(word),
                           " is a key, write \\x2d for its first character");
  }
  TKV_ASSIGN_OR_RETURN(const std::string start, is_prefix ? KeyToWrite(words[0]) : Bytes(words[0]));
  TKV_ASSIGN_OR_RETURN(const std::string end, Bytes(words[1]));
  return std::pair(start, is_prefix ? tuples::EndOfPrefix(start) : end);
}

absl::StatusOr<IsolationLevel> LevelOfName(const std::string& name) {
  if (name == "snapshot") return IsolationLevel::kSnapshot;
  if (name == "serializable") return IsolationLevel::kSerializable;
  return InvalidArgument("there is no level ", Quote(name), "; write snapshot or serializable");
}

// Thread-safety: none.
class TxnSession {
 public:
  using Args = std::vector<std::string>;

  // `database` must outlive the session. A script cannot react to an error. So there, a failed line
  // rolls its transaction back, and writes without a commit are an error.
  TxnSession(Session& session, Database& database, bool is_script)
      : session_(session), database_(database), is_script_(is_script) {}

  // Runs all lines until the input ends or a line says quit. Returns kError if a line failed.
  ExitCode Run(const LineSource& next_line) {
    ExitCode result = ExitCode::kOk;
    for (uint64_t number = 1; const auto line = next_line(); ++number) {
      const auto words = SplitLine(*line);
      if (words.ok() && (*words == Args{"quit"} || *words == Args{"exit"})) break;
      absl::Status status = words.ok() ? RunLine(*words) : words.status();
      if (!status.ok() && is_script_ && txn_ != nullptr) {
        txn_.reset();
        is_failed_ = true;
        status = WithMessage(status, Concat(MessageOf(status), " (line ", number,
                                            "); the transaction is rolled back"));
      }
      if (!status.ok()) result = session_.Fail(status);
      session_.out.flush();
    }
    if (txn_ == nullptr || txn_->writes()->empty()) return result;
    session_.err << "the transaction was not committed\n";
    return ExitCode::kError;
  }

  // Returns the words with which a line can begin.
  std::vector<std::string> Words() const {
    std::vector<std::string> words = {"quit"};
    for (const Command& command : Commands()) words.push_back(command.name);
    return words;
  }

 private:
  // Command is a word with the number of arguments that may follow it.
  struct Command {
    std::string name;
    std::string usage;
    std::string description;
    size_t args_min;
    size_t args_max;
    absl::Status (TxnSession::*run)(const Args& args);
    bool needs_locks = false;  // see Additions::has_locks
  };

  std::vector<Command> Commands() const {
    std::vector<Command> commands = {
        {"begin", "begin [LEVEL]", "Begin a transaction: serializable or snapshot", 0, 1,
         &TxnSession::Begin},
        {"get", "get KEY", "Print the value of a key", 1, 1, &TxnSession::Get},
        {"get-for-update", "get-for-update KEY",
         "Wait for a key, lock it, and print its newest value", 1, 1, &TxnSession::GetForUpdate,
         true},
        {"scan", "scan [START [END]]", "List keys and values", 0, 2, &TxnSession::Scan},
        {"put", "put KEY VALUE", "Set the value of a key", 2, 2, &TxnSession::Put},
        {"delete", "delete KEY", "Remove a key", 1, 1, &TxnSession::Delete},
        {"add", "add KEY N", "Wait for a counter, add to it, and print the sum", 2, 2,
         &TxnSession::Add, true},
        {"delete-range", "delete-range START END", "Remove the keys from START on and before END",
         2, 2, &TxnSession::DeleteRange, true},
        {"lock", "lock KEY", "Fail if another transaction writes the key", 1, 1, &TxnSession::Lock},
        {"commit", "commit", "Make the writes visible to all", 0, 0, &TxnSession::Commit},
        {"rollback", "rollback", "Forget the writes", 0, 0, &TxnSession::RollBack},
        {"help", "help", "Show this list", 0, 0, &TxnSession::Help},
    };
    if (!session_.additions.has_locks) std::erase_if(commands, std::mem_fn(&Command::needs_locks));
    return commands;
  }

  absl::Status RunLine(Args words) {
    if (words.empty()) return absl::OkStatus();
    if (is_failed_) {
      // Skip the rest of the transaction.
      const std::string& word = words.front();
      is_failed_ = word != "begin" && word != "commit" && word != "rollback";
      if (word != "begin") return absl::OkStatus();
    }
    for (const Command& command : Commands()) {
      if (command.name != words.front()) continue;
      words.erase(words.begin());
      if (words.size() < command.args_min || words.size() > command.args_max) {
        return InvalidArgument("write: ", command.usage);
      }
      if (txn_ == nullptr && command.name != "begin" && command.name != "help") {
        return FailedPrecondition("there is no transaction; write begin");
      }
      return (this->*command.run)(words);
    }
    return InvalidArgument("there is no command ", Quote(words.front()), "; try help");
  }

  // Returns the status of a command that takes a pessimistic lock. An error ends the transaction.
  absl::Status AfterLocking(const absl::Status& status) {
    if (status.ok() || is_script_) return status;
    txn_.reset();
    return WithMessage(status, Concat(MessageOf(status), "; the transaction is rolled back"));
  }

  absl::Status Begin(const Args& args) {
    if (txn_ != nullptr) return FailedPrecondition("first write commit or rollback");
    if (args.empty()) {
      TKV_ASSIGN_OR_RETURN(txn_, WaitFor(InlineExecutor(), database_.Begin()));
    } else {
      TKV_ASSIGN_OR_RETURN(const IsolationLevel level, LevelOfName(args[0]));
      TKV_ASSIGN_OR_RETURN(txn_, WaitFor(InlineExecutor(), database_.BeginWith(level)));
    }
    session_.out << "began at " << TimeOfDay(txn_->timestamp()) << " (" << txn_->timestamp()
                 << ")\n";
    return absl::OkStatus();
  }

  absl::Status Get(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, Bytes(args[0]));
    TKV_ASSIGN_OR_RETURN(const auto value, WaitFor(InlineExecutor(), txn_->Get(std::move(key))));
    session_.out << (value ? session_.Text(*value) : "(none)") << '\n';
    return absl::OkStatus();
  }

  absl::Status GetForUpdate(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, KeyToWrite(args[0]));
    const auto value = WaitFor(InlineExecutor(), txn_->GetForUpdate(std::move(key)));
    if (value.ok()) session_.out << (*value ? session_.Text(**value) : "(none)") << '\n';
    return AfterLocking(value.status());
  }

  absl::Status Scan(const Args& args) {
    TKV_ASSIGN_OR_RETURN(auto bounds, BoundsOfWords(args));
    auto& [start, end] = bounds;
    const uint64_t limit = is_script_ ? UINT64_MAX : session_.LimitOf(std::nullopt);
    // Read one more pair than the limit, to find out whether there are more.
    const size_t page_pairs = std::min<uint64_t>(limit, kTxnPagePairs - 1) + 1;
    for (uint64_t count = 0; session_.out;) {
      TKV_ASSIGN_OR_RETURN(const auto page,
                           WaitFor(InlineExecutor(), txn_->Scan(start, end, page_pairs)));
      for (const KeyValue& pair : page) {
        if (count++ == limit) {
          session_.out << "(the first " << limit << " pairs; the next key is " << Quote(pair.key)
                       << ")\n";
          return absl::OkStatus();
        }
        session_.out << session_.KeyText(pair.key) << '\t' << session_.Text(pair.value) << '\n';
      }
      if (page.size() < page_pairs) return absl::OkStatus();
      start = page.back().key + '\0';
    }
    return ErrnoStatus("write", "standard output", errno);
  }

  absl::Status Put(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, KeyToWrite(args[0]));
    TKV_ASSIGN_OR_RETURN(std::string value, Bytes(args[1]));
    txn_->Put(std::move(key), std::move(value));
    return absl::OkStatus();
  }

  absl::Status Delete(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, KeyToWrite(args[0]));
    txn_->Delete(std::move(key));
    return absl::OkStatus();
  }

  absl::Status Add(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, KeyToWrite(args[0]));
    int64_t amount = 0;
    if (!absl::SimpleAtoi(args[1], &amount)) {
      return InvalidArgument(Quote(args[1]), " is not a whole number of 64 bits");
    }
    const auto sum = WaitFor(InlineExecutor(), txn_->Add(std::move(key), amount));
    if (sum.ok()) session_.out << *sum << '\n';
    return AfterLocking(sum.status());
  }

  absl::Status DeleteRange(const Args& args) {
    TKV_ASSIGN_OR_RETURN(auto bounds, BoundsOfWords(args));
    auto& [start, end] = bounds;
    if (!end.empty() && end < start) return InvalidArgument("the range ends before its start");
    return WaitFor(InlineExecutor(), txn_->DeleteRange(std::move(start), std::move(end)));
  }

  absl::Status Lock(const Args& args) {
    TKV_ASSIGN_OR_RETURN(std::string key, KeyToWrite(args[0]));
    txn_->Lock(std::move(key));
    return absl::OkStatus();
  }

  absl::Status Commit(const Args& /*args*/) {
    const std::unique_ptr<Transaction> txn = std::move(txn_);
    const Duration began = session_.clock.Now();
    TKV_ASSIGN_OR_RETURN(const uint64_t committed,
                         WaitFor(InlineExecutor(), database_.Commit(*txn)));
    const std::chrono::duration<double, std::milli> time = session_.clock.Now() - began;
    session_.out << "committed at " << TimeOfDay(committed) << ", "
                 << Counted(txn->writes()->size(), "key") << ", "
                 << absl::StrFormat("%.1f ms\n", time.count());
    return absl::OkStatus();
  }

  absl::Status RollBack(const Args& /*args*/) {
    txn_.reset();
    session_.out << "rolled back\n";
    return absl::OkStatus();
  }

  absl::Status Help(const Args& /*args*/) {
    for (const Command& command : Commands()) {
      session_.out << "  " << std::left << std::setw(24) << command.usage << command.description
                   << '\n';
    }
    session_.out << "  " << std::left << std::setw(24) << "quit"
                 << "End the session; so does Ctrl-D\n";
    return absl::OkStatus();
  }

  Session& session_;
  Database& database_;
  const bool is_script_;
  bool is_failed_ = false;  // The script is in a transaction that was rolled back after an error.
  std::unique_ptr<Transaction> txn_;  // null before begin and after the end of the transaction
};

}  // namespace

ExitCode RunTxnSession(Session& session, const Arguments& arguments) {
  if (session.in == nullptr) {
    return session.Fail(FailedPrecondition(
        "this session has no transactions; run tinykv-ctl txn, or use txn get, put, delete, scan"));
  }
  session.deadline.ForEachCall();
  TransactionOptions options;
  if (arguments.is_serializable.has_value()) {
    options.isolation =
        *arguments.is_serializable ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
  }
  if (session.deadline.is_chosen()) options.deadline = session.options.deadline;
  const auto database = Database::Open(session.options, options);
  if (!database.ok()) return session.Fail(database.status());
  const bool is_script = session.in != &std::cin || isatty(STDIN_FILENO) == 0;
  TxnSession txn(session, **database, is_script);
  if (is_script) return txn.Run(LinesOf(*session.in));
  session.out << "Write begin to begin a transaction, help for the commands, Ctrl-D to end.\n";
  txn.Run(EditedLines("txn> ", txn.Words()));
  return ExitCode::kOk;  // The user has already seen the errors.
}

}  // namespace tinykv::ctl
