#include "tools/ctl/arguments.h"

#include <map>

#include <CLI/CLI.hpp>

#include "common/base/status.h"
#include "tools/ctl/commands.h"

namespace tinykv::ctl {
namespace {

constexpr char kEscapesHelp[] =
    "Keys and values may contain any bytes. Write them with the escapes \\n \\r \\t \\0 \\\"\n"
    "\\\\ and \\xNN, and quote them in a shell: 'a\\x00b'. The output has the same escapes.\n"
    "Write \"--\" before a key or value that begins with a dash.";

void AddColumnFamily(CLI::App& command, Arguments& arguments) {
  command
      .add_option("--cf", arguments.column_family_name,
                  "Use raw keys of this column family: default, lock or write")
      ->type_name("NAME");
}

void AddLiteral(CLI::App& command, Arguments& arguments) {
  command.add_flag("--raw", arguments.literal, "Read and print keys and values without escapes");
  command.footer(kEscapesHelp);
}

CLI::Option* AddExpectedValue(CLI::App& command, Arguments& arguments) {
  return command
      .add_option("--if-value", arguments.expected_value,
                  "Only if the key has this value; otherwise the exit status is 1")
      ->type_name("VALUE");
}

void AddTtl(CLI::App& command, Arguments& arguments) {
  const std::map<std::string, int64_t> units = {{"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86'400}};
  CLI::AsNumberWithUnit with_unit(
      units, CLI::AsNumberWithUnit::Options(CLI::AsNumberWithUnit::UNIT_REQUIRED));
  with_unit.description("");  // The help text below explains the units.
  command
      .add_option("--ttl", arguments.ttl_seconds,
                  "The raw key expires after this time, such as 30s, 5m, 2h or 7d")
      ->transform(with_unit)
      ->type_name("TIME");
}

// Adds get, put, delete and scan.
void AddFourCommands(CLI::App& app, Arguments& arguments, Arguments::Access access) {
  const auto add = [&](const char* name, const char* description, decltype(Arguments::run) run) {
    CLI::App* command = AddCommand(app, name, description, arguments, run);
    if (access != Arguments::Access::kTransactions) AddColumnFamily(*command, arguments);
    AddLiteral(*command, arguments);
    return command;
  };
  const auto add_past = [&](CLI::App& command) {
    if (access == Arguments::Access::kRaw) return;
    AddMoment(command, "--at", "Read the data as it was at this time", arguments);
  };

  CLI::App* get = add("get", "Print the value of a key", &RunGet);
  get->add_option("KEY", arguments.key)->required()->type_name("");
  get->add_option("--value-file", arguments.value_file,
                  "Write the value there, byte by byte; - for standard output")
      ->type_name("FILE");
  add_past(*get);

  CLI::App* put = add("put", "Set the value of a key", &RunPut);
  put->add_option("KEY", arguments.key)->required()->type_name("");
  CLI::Option* value =
      put->add_option("VALUE", arguments.value,
                      "- reads it from standard input, byte by byte (not with --raw)")
          ->type_name("");
  put->add_option("--value-file", arguments.value_file,
                  "Read the value from there, byte by byte; - for standard input")
      ->type_name("FILE")
      ->excludes(value);
  put->add_flag("--if-missing", arguments.expects_missing,
                "Only if the key does not exist; otherwise the exit status is 1")
      ->excludes(AddExpectedValue(*put, arguments));
  if (access != Arguments::Access::kTransactions) AddTtl(*put, arguments);

  CLI::App* del = add("delete", "Remove a key, if it is there", &RunDelete);
  del->add_option("KEY", arguments.key)->required()->type_name("");
  AddExpectedValue(*del, arguments);

  CLI::App* scan = add("scan", "List keys and values in order", &RunScan);
  scan->add_option("START", arguments.start, "The first key; without it, the first of all")
      ->type_name("");
  scan->add_option("--end", arguments.end, "Stop before this key")->type_name("KEY");
  scan->add_option("--limit", arguments.limit, "Stop after so many; 0 means never")
      ->type_name("N")
      ->capture_default_str();
  add_past(*scan);
}

// Adds a command that changes a region.
CLI::App* AddRegionCommand(CLI::App& app, const std::string& name, const std::string& description,
                           Arguments& arguments, decltype(Arguments::run) run) {
  CLI::App* command = AddCommand(app, name, description, arguments, run);
  command->add_option("ID", arguments.region_id, "The region; region list shows all")
      ->required()
      ->type_name("");
  return command;
}

void AddMoveCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* move = AddRegionCommand(app, "move", "Let the scheduler move a region to another store",
                                    arguments, &RunRegionMove);
  move->add_option("FROM", arguments.from_store_id, "This store loses its peer")
      ->required()
      ->type_name("");
  move->add_option("TO", arguments.store_id, "This store gets the new peer")
      ->required()
      ->type_name("");
  move->footer(
      "The command returns at once. The move usually begins within 10 s; the commands\n"
      "operator list and region list show its progress.");
}

}  // namespace

CLI::App* AddCommand(CLI::App& app, const std::string& name, const std::string& description,
                     Arguments& arguments, decltype(Arguments::run) run) {
  CLI::App* command = app.add_subcommand(name, description);
  command->callback([&arguments, run] { arguments.run = run; });
  return command;
}

absl::StatusOr<ColumnFamily> Arguments::column_family() const {
  return column_family_name ? ParseColumnFamily(*column_family_name) : ColumnFamily::kDefault;
}

void AddMoment(CLI::App& command, const std::string& option, const std::string& description,
               Arguments& arguments) {
  command.add_option(option, arguments.moment, description)->type_name("TIME");
  command.footer(Concat(command.get_footer(),
                        "\nTIME is 18:03:15 (UTC), or 5m for five minutes ago (s, m, h), or a "
                        "timestamp."));
}

void AddKeyCommands(CLI::App& app, Arguments& arguments) {
  using Access = Arguments::Access;
  AddFourCommands(app, arguments, Access::kAny);

  CLI::App* ttl =
      AddCommand(app, "ttl", "Print the seconds until a raw key expires", arguments, &RunTtl);
  ttl->add_option("KEY", arguments.key)->required()->type_name("");
  AddColumnFamily(*ttl, arguments);
  AddLiteral(*ttl, arguments);

  CLI::App* raw = app.add_subcommand("raw", "get, put, delete and scan with raw requests");
  AddFourCommands(*raw, arguments, Access::kRaw);
  // The callback of a group runs after that of its command.
  raw->callback([&arguments] { arguments.access = Access::kRaw; });

  CLI::App* txn = app.add_subcommand(
      "txn", "get, put, delete and scan in transactions; alone, it starts a session");
  AddFourCommands(*txn, arguments, Access::kTransactions);
  txn->callback([&arguments] {
    arguments.access = Access::kTransactions;
    if (arguments.run == nullptr) arguments.run = &RunTxnSession;
  });
}

void AddTransferCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* load = AddCommand(app, "load", "Put every line of a TSV file", arguments, &RunLoad);
  AddColumnFamily(*load, arguments);
  load->add_option("FILE", arguments.file, "- for standard input")->required()->type_name("");
  load->footer(
      "Each line has a key, a tab and a value, with the escapes \\t \\n \\\\ \\xNN. The load\n"
      "stops at the first malformed line. Loading a file again does no harm.");

  CLI::App* dump = AddCommand(app, "dump", "Write keys and values to a TSV file that load reads",
                              arguments, &RunDump);
  AddColumnFamily(*dump, arguments);
  dump->add_option("FILE", arguments.file, "Is overwritten; - for standard output")
      ->type_name("")
      ->capture_default_str();
  dump->add_option("--start", arguments.start, "The first key")->type_name("KEY");
  dump->add_option("--end", arguments.end, "Stop before this key")->type_name("KEY");
  dump->add_flag("--raw", arguments.literal, "Read the keys in --start and --end without escapes");
  dump->footer(
      "In a cluster with transactions, the file has the data of one moment. Otherwise, writes\n"
      "during the dump may be in the file or not.");
  AddMoment(*dump, "--at", "Write the data as it was at this time", arguments);
}

void AddClusterCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* cluster =
      AddCommand(app, "cluster", "Show the state of each store", arguments, &RunCluster);
  cluster->footer(
      "Asks the given stores, and those that they name. The columns for each region of a store:\n"
      "  role     leader, follower or candidate (in an election)\n"
      "  term     grows with each election\n"
      "  first    the first entry of its log that is not compacted; last: the last one\n"
      "  commit   the last entry that the store knows to be committed\n"
      "  applied  the last entry that the store has applied to its data\n"
      "  lag      the number of committed entries that the store has not applied\n"
      "  epoch    the number of changes of the region's members and bounds, starting at 1/1\n"
      "  keys     the bounds of the region\n"
      "Exit status: 0 if all stores answer and every region has a leader, else 1; 2 an error.");

  CLI::App* check = AddCommand(app, "check", "Verify the checksums of all tables on all stores",
                               arguments, &RunCheck);
  check->footer(
      "All stores read their tables at full speed, and the command waits for them. A store "
      "repairs\n"
      "the damage that it finds by itself, so run the command again to see the result.\n"
      "Exit status: 0 if all stores answer and find no damage, else 1; 2 an error.");

  CLI::App* backup = AddCommand(app, "backup", "Make a backup of all data on the leader's disk",
                                arguments, &RunBackup);
  backup
      ->add_option("NAME", arguments.backup_name,
                   "Name of its folder; may contain letters, digits, - _ and .")
      ->required()
      ->type_name("");
  backup->footer(
      "The backup has all writes that were acknowledged before. It is on the leader's machine, in\n"
      "backups/NAME in the data directory. Copy it to another place, and delete it when you no\n"
      "longer need it. To restore it, start the stores of a new cluster with --cluster.restore.\n"
      "It may take up to 3 minutes, or --deadline if that is more.");
}

void AddRegionCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* list = AddCommand(app, "list", "Draw the key space, one line for each region",
                              arguments, &RunRegionList);
  list->footer(
      "The columns:\n"
      "  keys     the first key of the region, and the first key after it\n"
      "  peers    the number of stores that should have the region\n"
      "  leader   the store that answers requests for it, or - during an election\n"
      "  s1, s2…  the state of the region on each store\n"
      "A peer lags if it has not applied more than 1000 entries that are committed. It is missing\n"
      "if its store does not answer, or has not received the region yet.\n"
      "Exit status: 0 if every key has a region with a leader and all peers, else 1; 2 an error.");

  CLI::App* show = AddCommand(app, "show", "Show a region and the state of each of its peers",
                              arguments, &RunRegionShow);
  CLI::Option_group* which = show->add_option_group("which region");
  which->require_option(1);
  which->add_option("ID", arguments.region_id, "The region; region list shows all")->type_name("");
  which->add_option("--key", arguments.region_key, "Show the region that has this key")
      ->type_name("KEY");
  show->add_flag("--raw", arguments.literal, "Read the key without escapes");
  show->footer(
      "The columns are those of the command cluster. A peer with a lag of more than 1000 entries\n"
      "cannot become the leader.\n"
      "Exit status: 0 if the region has a leader and all peers, else 1; 2 an error.");

  CLI::App* split =
      AddRegionCommand(app, "split", "Split a region into two", arguments, &RunRegionSplit);
  split->add_option("KEY", arguments.key, "First key of the new region; default: in the middle")
      ->type_name("");
  AddLiteral(*split, arguments);

  const auto add = [&](const char* name, const char* description, const char* store_help,
                       decltype(Arguments::run) run) {
    CLI::App* command = AddRegionCommand(app, name, description, arguments, run);
    command->add_option("STORE", arguments.store_id, store_help)->required()->type_name("");
    return command;
  };
  add("transfer", "Make another store the leader of a region", "Must have a peer of the region",
      &RunRegionTransfer);
  AddMoveCommand(app, arguments);
  add("add-peer", "Copy a region to another store", "Gets the new peer", &RunRegionAddPeer)
      ->footer("A scheduler removes surplus peers. If the cluster has one, use the command move.");
  add("remove-peer", "Remove a region from a store", "Must not be the leader",
      &RunRegionRemovePeer);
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
