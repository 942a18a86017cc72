#include "clients/ctl/arguments.h"

#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "clients/ctl/additions.h"
#include "clients/ctl/commands.h"
#include "common/base/status.h"
#include "common/base/tuple.h"
#include "common/config/config.h"

namespace tinykv::ctl {
namespace {

constexpr char kEscapesHelp[] =
    "Keys and values may contain any bytes. Write them with the escapes \\n \\r \\t \\0 \\\"\n"
    "\\\\ and \\xNN, and quote them in a shell: 'a\\x00b'. The output has the same escapes.\n"
    "Write \"--\" before a key or value that begins with a dash. A tuple is '\\(\"acme\", 7)'.";

CLI::Option* AddExpectedValue(CLI::App& command, Arguments& arguments) {
  return command
      .add_option("--if-value", arguments.expected_value,
                  "Only if the key has this value; otherwise the exit status is 1")
      ->type_name("VALUE");
}

// Reorders a list of addresses. Otherwise, each client of a command would wait for the same server.
std::string WithSilentLast(const std::string& addresses, const std::vector<std::string>& silent) {
  std::vector<std::string> all = absl::StrSplit(addresses, ',');
  std::ranges::stable_partition(
      all, [&](const std::string& address) { return std::ranges::count(silent, address) == 0; });
  return absl::StrJoin(all, ",");
}

// Redirection owns what a session with other addresses refers to.
struct Redirection {
  Redirection(const Session& first, ClientOptions other_options, std::unique_ptr<RawClient> other)
      : options(std::move(other_options)),
        client(std::move(other)),
        session(first.With(*client, options)) {}

  ClientOptions options;
  std::unique_ptr<RawClient> client;
  Session session;
};

// Runs a command with the clients that earlier ones have left. Drops them after an error, because
// the stores may have other addresses by now.
ExitCode RunWithKeptClients(Session& session, const Arguments& arguments) {
  const bool is_redirected = arguments.uses_data && session.redirected != nullptr;
  const ExitCode code = arguments.run(is_redirected ? *session.redirected : session, arguments);
  if (code == ExitCode::kError) {
    session.redirected = nullptr;
    session.database = nullptr;
  }
  return code;
}

}  // namespace

CLI::Option* AddDuration(CLI::App& command, const char* name, std::optional<Duration>& time,
                         const char* help, Config::Range<Duration> range) {
  // CLI11 runs the check first.
  const auto set = [&time](const std::string& text) { time = ParseDuration(text).value(); };
  return command.add_option_function<std::string>(name, set, help)
      ->check([range](const std::string& text) {
        return std::string(ParseDuration(text, range).status().message());
      })
      ->type_name("TIME");
}

void AddLimit(CLI::App& command, Arguments& arguments) {
  command
      .add_option("--limit", arguments.limit,
                  "Stop after so many; 0 means never [0; 100 for text on a terminal]")
      ->type_name("N");
}

void AddTtl(CLI::App& command, Arguments& arguments) {
  AddDuration(command, "--ttl", arguments.ttl,
              "The raw key expires after this time, such as 30s, 5m, 2h or 7d");
}

CLI::App* AddCommand(CLI::App& app, const std::string& name, const std::string& description,
                     Arguments& arguments, decltype(Arguments::run) run) {
  CLI::App* command = app.add_subcommand(name, description);
  command->callback([&arguments, run] { arguments.run = run; });
  return command;
}

CLI::App* AddDataCommand(CLI::App& app, const std::string& name, const std::string& description,
                         Arguments& arguments, decltype(Arguments::run) run) {
  return AddCommand(app, name, description, arguments, run)
      ->preparse_callback([&arguments](size_t) { arguments.uses_data = true; });
}

void AddRange(CLI::App& command, const std::string& first, Arguments& arguments) {
  CLI::Option* end =
      command.add_option("--end", arguments.end, "Stop before this key")->type_name("KEY");
  command.add_flag("--prefix", arguments.is_prefix, "Take all keys that begin with " + first)
      ->excludes(end);
}

absl::StatusOr<KeySpan> Arguments::RangeFrom(const std::string& first) const {
  KeySpan range;
  TKV_ASSIGN_OR_RETURN(range.start, BytesOfText(first, form()));
  TKV_ASSIGN_OR_RETURN(range.end, BytesOfText(end, form()));
  if (is_prefix) range.end = tuples::EndOfPrefix(range.start);
  return range;
}

void AddColumnFamily(CLI::App& command, Arguments& arguments) {
  command
      .add_option("--cf", arguments.column_family_name,
                  "Use raw keys of this column family: default, lock or write")
      ->type_name("NAME");
}

void AddWithout(CLI::App& command, Arguments& arguments) {
  Without& without = arguments.without;
  const std::map<std::string, bool*> kinds = {{"raw-keys", &without.raw_keys},
                                              {"raw-changes", &without.raw_changes},
                                              {"column-families", &without.column_families},
                                              {"ttl", &without.ttl},
                                              {"missing-ranges", &without.missing_ranges},
                                              {"last-writes", &without.last_writes}};
  const auto set = [kinds](const std::vector<std::string>& names) {
    for (const std::string& name : names) *kinds.at(name) = true;
  };
  command
      .add_option_function<std::vector<std::string>>(
          "--without", set, "Leave out this kind of data instead of failing; the error names it")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember(kinds).description(""))
      ->type_name("KIND,…");
}

void AddLiteral(CLI::App& command, Arguments& arguments) {
  command.add_flag("--raw", arguments.literal, "Read and print keys and values without escapes");
  command.footer(kEscapesHelp);
}

void AddFourCommands(CLI::App& app, Arguments& arguments, Arguments::Access access) {
  const auto add = [&](const char* name, const char* description, decltype(Arguments::run) run) {
    CLI::App* command = AddDataCommand(app, name, description, arguments, run);
    if (access != Arguments::Access::kTransactions) AddColumnFamily(*command, arguments);
    AddLiteral(*command, arguments);
    return command;
  };
  const auto add_read_options = [&](CLI::App& command) {
    if (access == Arguments::Access::kRaw) {
      command.add_flag("--records", arguments.reads_records,
                       "Read the stored records of a cluster with transactions");
      return;
    }
    AddMoment(command, "--at", "Read the data as it was at this time", arguments);
  };

  CLI::App* get = add("get", "Print the value of a key", &Checked<RunGet>);
  get->add_option("KEY", arguments.key)->required()->type_name("");
  get->add_option("--value-file", arguments.value_file,
                  "Write the value there, byte by byte; - for standard output")
      ->check(RefuseUrl)
      ->type_name("FILE");
  add_read_options(*get);

  CLI::App* put = add("put", "Set the value of a key", &Checked<RunPut>);
  put->add_option("KEY", arguments.key)->required()->type_name("");
  CLI::Option* value =
      put->add_option("VALUE", arguments.value,
                      "- reads it from standard input, byte by byte (not with --raw)")
          ->type_name("");
  put->add_option("--value-file", arguments.value_file,
                  "Read the value from there, byte by byte; - for standard input")
      ->check(RefuseUrl)
      ->type_name("FILE")
      ->excludes(value);
  put->add_flag("--if-missing", arguments.expects_missing,
                "Only if the key does not exist; otherwise the exit status is 1")
      ->excludes(AddExpectedValue(*put, arguments));
  if (access != Arguments::Access::kTransactions) AddTtl(*put, arguments);

  CLI::App* del = add("delete", "Remove a key, or a range of keys", &Checked<RunDelete>);
  del->add_option("KEY", arguments.key)->required()->type_name("");
  AddRange(*del, "KEY", arguments);
  AddExpectedValue(*del, arguments)->excludes("--end", "--prefix");
  del->get_option("--end")->check(
      [](const std::string& end) { return end.empty() ? "the key is empty" : ""; });

  CLI::App* scan = add("scan", "List keys and values in order", &Checked<RunScan>);
  scan->add_option("START", arguments.start, "The first key; without it, the first of all")
      ->type_name("");
  AddRange(*scan, "START", arguments);
  scan->add_flag("--keys-only", arguments.keys_only, "Leave out the values");
  scan->add_flag("--count", arguments.counts, "Print only the number of all keys in the range");
  AddLimit(*scan, arguments);
  add_read_options(*scan);
}

absl::StatusOr<ColumnFamily> Arguments::column_family() const {
  return column_family_name ? ParseColumnFamily(*column_family_name) : ColumnFamily::kDefault;
}

void AddMoment(CLI::App& command, const std::string& option, const std::string& description,
               Arguments& arguments) {
  command.add_option(option, arguments.moment, description)->type_name("TIME");
  command.footer(Concat(command.get_footer(),
                        "\nTIME is '18:03 local', '18:03:15 UTC', 18:03+01:00, "
                        "2026-12-27T18:03:15Z,\n5m for five minutes ago (ms, s, m, h, d), or a "
                        "timestamp."));
}

void AddKeyCommands(CLI::App& app, Arguments& arguments) {
  using Access = Arguments::Access;
  AddFourCommands(app, arguments, Access::kAny);

  CLI::App* ttl = AddDataCommand(app, "ttl", "Print the seconds until a raw key expires", arguments,
                                 &Checked<RunTtl>);
  ttl->add_option("KEY", arguments.key)->required()->type_name("");
  AddColumnFamily(*ttl, arguments);
  AddLiteral(*ttl, arguments);

  CLI::App* raw = app.add_subcommand("raw", "get, put, delete and scan with raw requests");
  AddFourCommands(*raw, arguments, Access::kRaw);
  // The callback of a group runs after that of its command.
  raw->callback([&arguments] { arguments.access = Access::kRaw; });
}

void AddAllCommands(CLI::App& app, Arguments& arguments, const Additions& additions) {
  AddKeyCommands(app, arguments);
  AddCommandsOfClusters(app, arguments);
  if (additions.add_commands != nullptr) additions.add_commands(app, arguments);
}

ExitCode RunCommand(Session& session, const Arguments& arguments) {
  session.deadline.Begin();
  session.explain = arguments.uses_data ? arguments.explain : nullptr;
  const bool may_redirect =
      arguments.uses_data && arguments.find_stores != nullptr && session.redirected == nullptr;
  session.first_error = absl::OkStatus();
  const std::string stores = may_redirect ? arguments.find_stores(session) : "";
  const absl::Status error = std::exchange(session.first_error, {});
  // After other errors, the command may still succeed in the time that is left.
  if (absl::IsFailedPrecondition(error)) return session.Fail(error);
  if (!error.ok() && session.deadline.IsOver()) return session.Fail(error);
  const std::vector<std::string> silent = std::exchange(session.silent_addresses, {});
  if (!may_redirect || (stores.empty() && silent.empty()))
    return RunWithKeptClients(session, arguments);
  ClientOptions options = session.options;
  options.address = WithSilentLast(stores.empty() ? options.address : stores, silent);
  auto client = RawClient::Open(options);
  if (!client.ok()) return session.Fail(client.status());
  const auto owner = std::make_shared<Redirection>(session, std::move(options), *std::move(client));
  session.redirected = std::shared_ptr<Session>(owner, &owner->session);
  if (stores.empty()) owner->session.has_transactions = session.has_transactions;
  return RunWithKeptClients(session, arguments);
}

std::string SuggestionFor(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* group = &app;
  while (!group->get_subcommands().empty()) group = group->get_subcommands().front();
  if (words.empty()) return "";
  const std::string& wrong = words.front();
  std::vector<std::string> names;
  for (const CLI::App* command : group->get_subcommands({})) names.push_back(command->get_name());
  for (; group != nullptr && wrong.starts_with("--"); group = group->get_parent()) {
    for (const CLI::Option* option : group->get_options()) names.push_back(option->get_name());
  }
  for (const std::string& name : names) {
    const bool is_cut = wrong.size() >= 3 && name.starts_with(wrong);
    if (is_cut || std::ranges::is_permutation(name, wrong)) return DidYouMean(name, {name});
  }
  return DidYouMean(wrong, names);
}

std::string MissingCommandText(const CLI::App& app) {
  const CLI::App* group = app.get_subcommands().front();
  const auto commands = group->get_subcommands([](const CLI::App*) { return true; });
  std::string names;
  for (const CLI::App* command : commands) {
    const bool is_last = command == commands.back();
    names += Concat(names.empty() ? "" : is_last ? " or " : ", ", command->get_name());
  }
  return Concat(group->get_name(), " is followed by ", names);
}

}  // namespace tinykv::ctl
