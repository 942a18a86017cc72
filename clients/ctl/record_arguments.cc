#include <CLI/CLI.hpp>

#include "clients/ctl/arguments.h"
#include "clients/ctl/commands.h"

namespace tinykv::ctl {

void AddRecordCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* mvcc = AddDataCommand(app, "mvcc", "Show the versions and the lock of a key", arguments,
                                  &Checked<RunMvcc>);
  mvcc->add_option("KEY", arguments.key)->required()->type_name("");
  mvcc->add_flag("--raw", arguments.literal, "Read the key without escapes");
  AddLimit(*mvcc, arguments);

  CLI::App* locks =
      AddDataCommand(app, "locks", "Show the locks of transactions, and how these stand", arguments,
                     &Checked<RunLocks>);
  AddLimit(*locks, arguments);
  locks->footer(
      "The last column has the state of the transaction, according to its primary key:\n"
      "  running                    its client is committing it, or holds pessimistic locks\n"
      "  expired                    its client has probably died; the next reader rolls it back\n"
      "  committed at, rolled back  the next reader removes the lock\n"
      "The kind reservation is no lock: it makes younger writers wait for a slow transaction.\n"
      "If transactions wait for these locks, a second table lists them.");
  AddMoment(*locks, "--older", "Show only transactions that began at this time or before",
            arguments);

  CLI::App* watch =
      AddDataCommand(app, "watch", "Print the changes of a range as they are committed", arguments,
                     &Checked<RunWatch>);
  watch->add_option("START", arguments.start, "The first key; without it, the first of all")
      ->type_name("");
  AddRange(*watch, "START", arguments);
  watch->add_flag("!--no-follow", arguments.follows, "End after the changes up to now");
  watch->add_flag("--raw", arguments.literal, "Read and print keys and values without escapes");
  watch->footer(
      "Each line has a commit timestamp, put or delete, the key, and the value of a put. To\n"
      "continue without gaps, start again with --after and the timestamp of the last transaction\n"
      "that you have processed completely. Stores keep the changes for txn.keep_versions.");
  AddMoment(*watch, "--after", "Begin with the changes after this time; default: now", arguments);

  CLI::App* table = AddDataCommand(
      app, "table", "List the SQL tables, or show the indexes, regions and rows of one", arguments,
      &Checked<RunTable>);
  CLI::Option* name = table->add_option("NAME", arguments.table, "DATABASE.TABLE")->type_name("");
  table->add_option("--index", arguments.index, "Show the entries of this index")
      ->type_name("NAME")
      ->needs(name);
  AddLimit(*table, arguments);
  AddMoment(*table, "--at", "Show the table as it was at this time", arguments);
}

}  // namespace tinykv::ctl
