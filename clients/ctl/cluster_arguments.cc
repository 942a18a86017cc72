// This file defines the arguments of the commands for transactions, files, clusters and regions.
#include <CLI/CLI.hpp>

#include "clients/ctl/arguments.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/key_access.h"

namespace tinykv::ctl {
namespace {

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

void AddLoadCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* load = AddDataCommand(app, "load", "Put the records of a TSV, CSV or JSON file",
                                  arguments, &RunLoad);
  FileOptions& file = arguments.file_options;
  AddColumnFamily(*load, arguments);
  load->add_option("FILE", arguments.file, "- for standard input")
      ->check(RefuseUrl)
      ->required()
      ->type_name("");
  load->add_option("--format", file.format, "Needed if the content does not show it")
      ->check(CLI::IsMember({"dump", "tsv", "csv", "json", "scan"}));
  load->add_flag("--raw", file.keeps_backslashes, "Keep backslashes as they are");
  load->add_option("--encoding", file.encoding, "Convert the text from this, such as windows-1252")
      ->type_name("NAME");
  load->add_option("--separator", file.separator, "The character between columns")
      ->type_name("CHARACTER");
  load->add_flag_callback(
      "--header", [&file] { file.has_header = true; }, "The columns have titles");
  load->add_flag_callback(
      "--no-header", [&file] { file.has_header = false; }, "Every row is a record");
  load->add_option("--key-column", file.key_column, "The title or JSON member of keys")
      ->type_name("NAME")
      ->capture_default_str();
  load->add_option("--value-column", file.value_column, "The same for values")
      ->type_name("NAME")
      ->capture_default_str();
  AddWithout(*load, arguments);
  load->add_flag("!--no-check", arguments.checks_first,
                 "Write at once, without reading the whole file first");
  load->footer(
      "The formats:\n"
      "  dump      a key, a tab and a value in each line, with the escapes \\t \\n \\\\ \\xNN\n"
      "  tsv, csv  as spreadsheets save them, with quotes and without escapes\n"
      "  json      objects with a key and a value, in lines or a list; or from etcdctl -w json\n"
      "  scan      the output of --json scan\n"
      "If the file has a mistake, or can be read in two ways, nothing is written, and the error\n"
      "names the line and the flag that decides. Loading a file again does no harm.");
}

}  // namespace

void AddTxnCommands(CLI::App& app, Arguments& arguments) {
  using Access = Arguments::Access;
  arguments.open_transactions = &OpenTransactions;
  CLI::App* txn = app.add_subcommand(
      "txn", "get, put, delete and scan in transactions; alone, it starts a session");
  AddFourCommands(*txn, arguments, Access::kTransactions);
  const auto set_level = [&arguments](const std::string& level) {
    arguments.is_serializable = level == "serializable";
  };
  txn->add_option_function<std::string>("--isolation", set_level,
                                        "Default: serializable, or snapshot in a hand-out")
      ->check(CLI::IsMember({"snapshot", "serializable"}))
      ->type_name("LEVEL");
  txn->callback([&arguments] {
    arguments.access = Access::kTransactions;
    arguments.uses_data = true;
    if (arguments.run == nullptr) arguments.run = &RunTxnSession;
  });
}

void AddTransferCommands(CLI::App& app, Arguments& arguments) {
  AddLoadCommand(app, arguments);
  CLI::App* dump = AddDataCommand(
      app, "dump", "Write keys and values to a TSV file that load reads", arguments, &RunDump);
  AddColumnFamily(*dump, arguments);
  AddWithout(*dump, arguments);
  dump->add_option("FILE", arguments.file, "Is overwritten; - for standard output")
      ->check(RefuseUrl)
      ->type_name("")
      ->capture_default_str();
  dump->add_option("--start", arguments.start, "The first key")->type_name("KEY");
  AddRange(*dump, "--start", arguments);
  dump->add_flag("--raw", arguments.literal, "Read the keys in --start and --end without escapes");
  dump->footer(
      "In a cluster with transactions, the file has the data of one moment. Otherwise, writes\n"
      "during the dump may be in the file or not.");
  AddMoment(*dump, "--at", "Write the data as it was at this time", arguments);
}

void AddClusterCommands(CLI::App& app, Arguments& arguments) {
  arguments.find_stores = &FindStoresOfScheduler;
  CLI::App* cluster =
      AddCommand(app, "cluster", "Show the state of each store", arguments, &Checked<RunCluster>);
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
      "Exit status: 0 if all stores and the scheduler answer, and every region has a leader,\nelse "
      "1; 2 an error.");

  CLI::App* check = AddCommand(app, "check", "Verify the checksums of all tables on all stores",
                               arguments, &Checked<RunCheck>);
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
      "It may take up to 3 minutes, unless you set --deadline.");
}

void AddRegionCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* list = AddCommand(app, "list", "Draw the key space, one line for each region",
                              arguments, &Checked<RunRegionList>);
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
                              arguments, &Checked<RunRegionShow>);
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

void AddCommandsOfClusters(CLI::App& app, Arguments& arguments) {
  AddTxnCommands(app, arguments);
  AddTransferCommands(app, arguments);
  AddClusterCommands(app, arguments);
  AddRegionCommands(*app.add_subcommand("region", "List and change the regions of a cluster"),
                    arguments);
  AddSchedulerCommands(app, arguments);
  AddRecordCommands(app, arguments);
}

}  // namespace tinykv::ctl
