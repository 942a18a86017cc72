// Arguments is the parsed form of a command, which comes from the command line of tinykv-ctl or
// from a line of an interactive session.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "clients/ctl/session.h"
#include "clients/ctl/text_format.h"
#include "common/config/config.h"
#include "common/storage/column_family.h"

namespace CLI {  // NOLINT(readability-identifier-naming): it is CLI11's
class App;
class Option;
}  // namespace CLI

namespace tinykv::ctl {

class KeyAccess;

// KeySpan has the keys from `start` on and before `end`. An empty `end` means that there is none.
struct KeySpan {
  std::string start = {};
  std::string end = {};
};

// FileOptions say how to read a file of keys and values. What is empty, the content must show.
struct FileOptions {
  std::string format = {};
  std::string encoding = {};
  std::string separator = {};
  std::optional<bool> has_header = {};
  std::string key_column = "key";
  std::string value_column = "value";
  bool keeps_backslashes = false;
  bool drops_leases = false;  // of etcd's keys
};

// Without has the kinds of data that a copy may leave out, because --without names them.
struct Without {
  bool raw_keys = false;
  bool raw_changes = false;      // since the last full backup of a continuous one
  bool column_families = false;  // other than the default one
  bool ttl = false;              // The keys are copied, but never expire.
  bool missing_ranges = false;   // of which a stopped store has no replica
  bool last_writes = false;      // that a stopped store cannot read or decide
};

struct Arguments {
  // Access says how the commands for keys reach them.
  enum class Access {
    kAny,           // in transactions if the cluster stores them, and otherwise with raw requests
    kRaw,           // with raw requests
    kTransactions,  // in transactions
  };

  // This function runs the command. It is null if there was no command.
  ExitCode (*run)(Session& session, const Arguments& arguments) = nullptr;
  bool uses_data = false;  // whether the command is for stores, and never for a scheduler

  // Groups of commands set these functions. They are null if a hand-out lacks the group.
  absl::StatusOr<std::unique_ptr<KeyAccess>> (*open_transactions)(Session&,
                                                                  const Arguments&) = nullptr;
  std::string (*find_stores)(Session&) = nullptr;
  decltype(Session::explain) explain = nullptr;
  absl::Status (*publish_dump)(const std::string& written, const std::string& path,
                               uint64_t records,
                               absl::FunctionRef<absl::Status()> rename) = nullptr;
  absl::StatusOr<bool> (*verify_dump)(const std::string& path, std::ostream& notes) = nullptr;

  // These texts are as the user typed them. If form() is kEscaped, `key`, `value`, `start`,
  // `end` and `region_key` may contain escapes. Each command uses some of the texts.
  std::string key;
  std::optional<std::string> value;
  std::string value_file;
  std::string start;
  std::string end;
  std::string file = "-";
  std::string backup_name;
  std::string table;
  std::string index;
  std::optional<std::string> column_family_name;  // only for raw keys
  std::optional<uint64_t> limit;                  // for Session::LimitOf()
  uint64_t region_id = 0;
  std::optional<std::string> region_key;
  uint64_t store_id = 0;
  uint64_t from_store_id = 0;  // of a move
  std::string setting;         // of the cluster; empty or "replicas"
  std::optional<uint32_t> replicas;
  std::optional<uint64_t> timestamp;
  std::string moment;                         // for ParseMoment(); empty means now
  std::optional<std::string> expected_value;  // a text like `value`
  bool expects_missing = false;
  std::optional<Duration> ttl;
  bool follows = true;  // whether watch waits for further changes
  bool literal = false;
  bool is_prefix = false;
  bool reads_records = false;
  bool keys_only = false;
  bool counts = false;
  FileOptions file_options;
  Without without;
  bool checks_first = true;  // whether load reads the whole file before it writes
  std::string directory;
  std::vector<std::string> bases;  // folders of backups
  bool resumes = false;
  bool is_continuous = false;  // The next four times are for such a backup.
  std::optional<Duration> interval;
  std::optional<Duration> keep;
  std::optional<Duration> full_interval;
  std::optional<Duration> hold;
  std::string last_moment;  // of an undo; `moment` is its first one
  bool only_deletions = false;
  bool overwrites = false;
  bool lists_all = false;
  bool summarizes = false;
  std::vector<uint64_t> lost_stores;
  std::vector<std::string> servers;  // numbers or addresses
  bool is_confirmed = false;
  bool is_dry_run = false;
  std::string shell;
  std::vector<std::string> typed_words;  // for a completion
  const CLI::App* commands = nullptr;    // the same
  Access access = Access::kAny;
  std::optional<bool> is_serializable;  // nullopt for the default level

  TextForm form() const { return literal ? TextForm::kLiteral : TextForm::kEscaped; }
  // Returns `ttl` in whole seconds. Rounds up, because 0 means that a key never expires.
  std::chrono::seconds ttl_seconds() const {
    return std::chrono::ceil<std::chrono::seconds>(ttl.value_or(Duration::zero()));
  }
  // Returns the column family that the user has named, or the default one. Errors:
  // kInvalidArgument.
  absl::StatusOr<ColumnFamily> column_family() const;
  // Returns the range that begins with the text `first`. Errors: kInvalidArgument.
  absl::StatusOr<KeySpan> RangeFrom(const std::string& first) const;
};

// Adds all groups of commands below that this program has.
void AddAllCommands(CLI::App& app, Arguments& arguments, const Additions& additions);

// Runs a parsed command. If it needs stores, and the session has a scheduler's address, finds them.
ExitCode RunCommand(Session& session, const Arguments& arguments);

// Adds get, put, delete and scan to `app`, and the group raw with the same commands.
// Parsing then fills `arguments`, which must outlive `app`. A CLI::App keeps its results, so create
// a new one and new Arguments for each line.
void AddKeyCommands(CLI::App& app, Arguments& arguments);

// Adds all further groups in the same way. A hand-out of stage 1 has none; see only_keys.cc.
void AddCommandsOfClusters(CLI::App& app, Arguments& arguments);

// Adds the group txn in the same way.
void AddTxnCommands(CLI::App& app, Arguments& arguments);

// Adds load and dump in the same way.
void AddTransferCommands(CLI::App& app, Arguments& arguments);

// Adds cluster, check and backup in the same way.
void AddClusterCommands(CLI::App& app, Arguments& arguments);

// Adds list, show, split, transfer, move, add-peer and remove-peer in the same way.
void AddRegionCommands(CLI::App& app, Arguments& arguments);

// Adds store, operator, scheduler and tso in the same way.
void AddSchedulerCommands(CLI::App& app, Arguments& arguments);

// Adds mvcc, locks and table in the same way.
void AddRecordCommands(CLI::App& app, Arguments& arguments);

// Adds a command. Parsing it sets `arguments.run` to `run`.
CLI::App* AddCommand(CLI::App& app, const std::string& name, const std::string& description,
                     Arguments& arguments, decltype(Arguments::run) run);

// Does the same for a command that reads or writes the keys of clients.
CLI::App* AddDataCommand(CLI::App& app, const std::string& name, const std::string& description,
                         Arguments& arguments, decltype(Arguments::run) run);

// Adds get, put, delete and scan.
void AddFourCommands(CLI::App& app, Arguments& arguments, Arguments::Access access);

// Adds an option that is a length of time, such as 1m30s.
CLI::Option* AddDuration(CLI::App& command, const char* name, std::optional<Duration>& time,
                         const char* help,
                         Config::Range<Duration> range = {Duration::zero(), Duration::max()});

// Add --limit; --ttl; --cf; --raw; and --end and --prefix for a range that begins with the argument
// `first`.
void AddLimit(CLI::App& command, Arguments& arguments);
void AddTtl(CLI::App& command, Arguments& arguments);
void AddColumnFamily(CLI::App& command, Arguments& arguments);
void AddLiteral(CLI::App& command, Arguments& arguments);
void AddRange(CLI::App& command, const std::string& first, Arguments& arguments);

// Adds --without KIND[,KIND], which fills `arguments.without`.
void AddWithout(CLI::App& command, Arguments& arguments);

// Returns a text such as `; did you mean "get"?` for `words` that `app` has not expected, or "".
std::string SuggestionFor(const CLI::App& app, const std::vector<std::string>& words);

// Adds an option that is a moment in the past.
void AddMoment(CLI::App& command, const std::string& option, const std::string& description,
               Arguments& arguments);

// Returns the error message for a command that consists only of its first word, such as "raw" or
// "region". `app` has parsed it.
std::string MissingCommandText(const CLI::App& app);

}  // namespace tinykv::ctl
