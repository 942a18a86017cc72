#include <CLI/CLI.hpp>

#include "tools/ctl/extras/operator_commands.h"

namespace tinykv::ctl {
namespace {

void AddRecoverCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* scheduler = AddDataCommand(app, "scheduler", "Let a new scheduler take over the stores",
                                       arguments, &RunRecoverScheduler);
  CLI::App* stores =
      AddDataCommand(app, "stores", "Give up lost stores, and continue with the surviving copies",
                     arguments, &RunRecoverStores);
  stores->add_option("ID", arguments.lost_stores, "The stores whose data is lost for good")
      ->required()
      ->type_name("");
  for (CLI::App* command : {scheduler, stores}) {
    CLI::Option* yes = command->add_flag("--yes", arguments.is_confirmed, "Do not ask");
    command->add_flag("--dry-run", arguments.is_dry_run, "Only show what would be lost")
        ->excludes(yes);
    command->footer("The command first shows what may be lost, and asks. It may be repeated.");
  }
}

void AddDirectoryCommands(CLI::App& app, Arguments& arguments) {
  const auto add = [&](const char* name, const char* description, decltype(Arguments::run) run) {
    CLI::App* command = AddCommand(app, name, description, arguments, run);
    command->add_option("DIRECTORY", arguments.directory, "The --data of the store")
        ->required()
        ->type_name("");
    command->footer("The directory is not changed. The command needs some space in TMPDIR.");
    return command;
  };
  add("show", "Show the store and its regions", &RunDirectoryShow);
  add("verify", "Verify all checksums and Raft logs", &RunDirectoryVerify);
  CLI::App* dump =
      add("dump", "Write the keys and values to a file that load reads", &RunDirectoryDump);
  dump->add_option("FILE", arguments.file, "Is overwritten; - for standard output")->type_name("");
  dump->add_option("--start", arguments.start, "The first key")->type_name("KEY");
  AddRange(*dump, "--start", arguments);
  AddColumnFamily(*dump, arguments);
}

}  // namespace

void AddOperatorCommands(CLI::App& app, Arguments& arguments) {
  arguments.explain = &ExplainOutage;
  AddDataCommand(app, "doctor", "Name each problem of the cluster, and what solves it", arguments,
                 &RunDoctor)
      ->footer("Exit status: 0 if there is no problem, else 1; 2 an error.");
  AddRecoverCommands(
      *app.add_subcommand("recover", "Continue after the loss of the scheduler, or of most copies"),
      arguments);
  AddDirectoryCommands(
      *app.add_subcommand("directory", "Show, verify or dump the data of a stopped store"),
      arguments);

  CLI::App* completion =
      AddCommand(app, "completion", "Print a script that lets a shell complete commands", arguments,
                 &RunCompletion);
  completion->add_option("SHELL", arguments.shell)
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  completion->add_option("TYPED", arguments.typed_words)->group("");  // The scripts use it.
  completion->footer("For example, add this to ~/.bashrc: source <(tinykv-ctl completion bash)");
  arguments.commands = &app;
}

}  // namespace tinykv::ctl
