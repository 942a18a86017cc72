#include <CLI/CLI.hpp>

#include "clients/ctl/arguments.h"
#include "clients/ctl/commands.h"

namespace tinykv::ctl {
namespace {

void AddStoreCommands(CLI::App& app, Arguments& arguments) {
  AddCommand(app, "list", "Show all stores", arguments, &Checked<RunStoreList>)
      ->footer(
          "The columns:\n"
          "  state    up, offline (its regions move to other stores), dead (its regions are "
          "copied\n"
          "           to other stores), or busy (it gets no more regions at the moment)\n"
          "  regions  the number of regions on the store; leaders: those that it leads\n"
          "  data     the size of its data; free: the free space of its disk\n"
          "  silent   the time since its last report\n"
          "Stores that were removed are not listed, but the command store show knows them.");
  const auto add = [&](const char* name, const char* description, decltype(Arguments::run) run) {
    CLI::App* command = AddCommand(app, name, description, arguments, run);
    command->add_option("ID", arguments.store_id, "The store; store list shows all")
        ->required()
        ->type_name("");
    return command;
  };
  add("show", "Show everything that the scheduler knows about a store", &Checked<RunStoreShow>);
  add("offline", "Move all regions of a store to other stores, and then remove it",
      &RunStoreOffline)
      ->footer(
          "The store continues to serve its regions until they have moved. When it has none left, "
          "the\n"
          "scheduler removes it from the cluster forever, and you can stop it.");
  add("online", "Keep a store that was to go offline", &RunStoreOnline);
  add("remove", "Remove a store forever", &RunStoreRemove)
      ->footer("The store must be offline, and must have no regions left.");
}

void AddOwnCommands(CLI::App& app, Arguments& arguments) {
  AddCommand(app, "members", "Show the state of each member of the scheduler", arguments,
             &Checked<RunSchedulerMembers>)
      ->footer("Exit status: 0 if all members answer and one of them leads, else 1; 2 an error.");
  CLI::App* config = AddCommand(app, "config", "Show or change the settings of the cluster",
                                arguments, &Checked<RunSchedulerConfig>);
  CLI::Option* setting = config->add_option("SETTING", arguments.setting, "The setting to change")
                             ->check(CLI::IsMember({"replicas"}))
                             ->type_name("");
  CLI::Option* value =
      config->add_option("N", arguments.replicas, "The number of stores that have each region")
          ->type_name("");
  setting->needs(value);
  value->needs(setting);
}

}  // namespace

void AddSchedulerCommands(CLI::App& app, Arguments& arguments) {
  AddStoreCommands(*app.add_subcommand("store", "List, drain and remove the stores of a cluster"),
                   arguments);
  AddCommand(*app.add_subcommand("operator", "List what the scheduler is changing"), "list",
             "Show which regions the scheduler is changing, and how", arguments,
             &Checked<RunOperatorList>);
  AddOwnCommands(*app.add_subcommand("scheduler", "Show the scheduler, and change its settings"),
                 arguments);
  AddCommand(app, "tso", "Explain a timestamp, by default a new one", arguments, &Checked<RunTso>)
      ->add_option("TIMESTAMP", arguments.timestamp, "Explain this one")
      ->type_name("");
}

}  // namespace tinykv::ctl
