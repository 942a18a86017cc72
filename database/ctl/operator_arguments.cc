#include <chrono>

#include <CLI/CLI.hpp>

#include "clients/ctl/commands.h"
#include "database/backup/continuous_commands.h"
#include "database/backup/job_hold.h"
#include "database/ctl/additions.h"
#include "database/ctl/dump_check.h"
#include "database/ctl/dump_sums.h"
#include "database/ctl/lock_waits.h"
#include "database/ctl/operator_commands.h"
#include "database/ctl/sorted_load.h"

namespace tinykv::ctl {
namespace {

void AddHealthCommands(CLI::App& app, Arguments& arguments) {
  // These commands find the stores by themselves, even while no scheduler leads.
  AddCommand(app, "doctor", "Name each problem of the cluster, and what solves it", arguments,
             &Checked<RunDoctor>)
      ->footer("Exit status: 0 if there is no problem, else 1; 2 an error.");
  AddCommand(app, "can-stop", "Say whether servers can stop now without an outage", arguments,
             &Checked<RunCanStop>)
      ->footer(
          "The answer is no if a region or the scheduler would lack a healthy majority, or if\n"
          "that is unknown. Name all servers that stop together, such as those of a machine.\n"
          "Exit status: 0 for yes, 1 for no; 2 an error.")
      ->add_option("SERVER", arguments.servers,
                   "The number or the HOST:PORT of a server, or a HOST for all on it")
      ->required()
      ->type_name("");
}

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
        ->check(RefuseUrl)
        ->required()
        ->type_name("");
    command->footer("The directory is not changed. The command needs some space in TMPDIR.");
    return command;
  };
  add("show", "Show the store and its regions", &RunDirectoryShow);
  add("verify", "Verify all checksums and Raft logs", &RunDirectoryVerify);
  CLI::App* dump =
      add("dump", "Write the keys and values to a file that load reads", &RunDirectoryDump);
  dump->add_option("FILE", arguments.file, "Is overwritten; - for standard output")
      ->check(RefuseUrl)
      ->type_name("");
  dump->add_option("--start", arguments.start, "The first key")->type_name("KEY");
  AddRange(*dump, "--start", arguments);
  AddColumnFamily(*dump, arguments);
  AddWithout(*dump, arguments);
}

CLI::Option* AddFolder(CLI::App& command, const char* name, std::string& folder, const char* help) {
  return command.add_option(name, folder, help)->check([](const std::string& text) {
    return text.empty() ? "the name of the folder is empty" : RefuseUrl(text);
  });
}

CLI::Option* AddBases(CLI::App& command, Arguments& arguments, const char* help) {
  return command.add_option("--base", arguments.bases, help)
      ->check(RefuseUrl)
      ->type_name("FOLDER")
      ->allow_extra_args(false);
}

void AddFollowOptions(CLI::App& command, Arguments& arguments) {
  constexpr Config::Range<Duration> kLong = {std::chrono::seconds(1), std::chrono::days(3650)};
  constexpr Config::Range<Duration> kShort = {std::chrono::milliseconds(100),
                                              std::chrono::seconds(30)};
  CLI::Option* follow = command
                            .add_flag("--follow", arguments.is_continuous,
                                      "Keep running, and add all later commits to the folder")
                            ->needs("--to")
                            ->excludes("--base", "--at");
  for (CLI::Option* option : {
           AddDuration(command, "--keep", arguments.keep,
                       "Keep the moments up to this age; the folder remembers it [7d]", kLong),
           command.add_flag("--yes", arguments.is_confirmed, "Allow a shorter --keep than before"),
           AddDuration(command, "--full-every", arguments.full_interval,
                       "Make a full backup at least this often [1d]", kLong),
           AddDuration(command, "--interval", arguments.interval,
                       "Write a file of changes this often; at most 30s [2s]", kShort),
           AddDuration(command, "--hold", arguments.hold,
                       "The cluster keeps its versions this long for a stopped backup [1d]", kLong),
       }) {
    option->needs(follow);
  }
}

// Adds the backup in a folder to the command, which so far copies the files of a single region.
void ExtendBackupCommand(CLI::App& command, Arguments& arguments) {
  command.description("Back up all data to a folder");
  const std::string of_name = command.get_footer();
  command.footer(
      "backup --to FOLDER writes the data of one moment while the cluster goes on working. If it\n"
      "is interrupted, the same command continues. The command restore reads the folder.\n"
      "With --follow, the folder can be restored to any moment "
      "(docs/operate/continuous-backup.md).");
  CLI::Option* name = command.get_option("NAME")->required(false)->description(
      "Instead of --to: copy the files of the only region; letters, digits, - _ and .");
  CLI::Option* to = AddFolder(command, "--to", arguments.directory, "A new folder on this machine")
                        ->type_name("FOLDER")
                        ->excludes(name);
  AddBases(command, arguments,
           "Store only the changes since this backup; repeat it for its bases that were moved")
      ->needs(to);
  AddMoment(command, "--at", "Back up the data as it was at this time", arguments);
  command.get_option("--at")->needs(to);
  AddWithout(command, arguments);
  AddFollowOptions(command, arguments);
  command.footer(Concat(command.get_footer(),
                        "\n\nbackup NAME is for a single region without a scheduler.\n", of_name));
  command.callback([&arguments, name, to] {
    arguments.uses_data = !to->empty();
    arguments.run = arguments.is_continuous ? &RunFollow : &RunAnyBackup;
    if (!name->empty() || !to->empty()) return;
    arguments.run = [](Session& session, const Arguments&) {
      return session.Fail(InvalidArgument("backup needs --to FOLDER; see backup --help"));
    };
  });
}

void AddRestoreCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* restore = AddDataCommand(app, "restore", "Write a backup into an empty cluster",
                                     arguments, &RunRestore);
  CLI::App* verify = AddCommand(app, "verify-backup", "Read a whole backup, and report any damage",
                                arguments, &RunVerifyBackup);
  for (CLI::App* command : {restore, verify}) {
    AddFolder(*command, "FOLDER", arguments.directory, "The folder of backup --to")
        ->required()
        ->type_name("");
    AddBases(*command, arguments, "A base of the backup that was moved; may be repeated");
    AddWithout(*command, arguments);
  }
  restore->add_flag("--resume", arguments.resumes,
                    "Continue an interrupted restore; the cluster must have no other data");
  restore->footer(
      "The command verifies the backup and its bases before it writes anything. The cluster may\n"
      "have any number of stores. Start its clients when the command has ended.");
  AddMoment(*restore, "--at", "The moment of a continuous backup, or latest", arguments);
  verify->footer(
      "The command needs no cluster. It also verifies the bases of an incremental backup, and\n"
      "prints the moments that a continuous one covers.\n"
      "Exit status: 0 if the whole backup can be restored, else 1; 2 an error.");
}

void ExtendDumpCommand(CLI::App& command, Arguments& arguments) {
  CLI::Option* backup = AddFolder(command, "--backup", arguments.directory,
                                  "Read this backup, and no cluster; --at may then be latest")
                            ->type_name("FOLDER")
                            ->excludes("--cf");
  AddBases(command, arguments, "A base of the backup that was moved; may be repeated")
      ->needs(backup);
  command.footer(
      Concat("The command fails if the file would lack raw keys, column families or times to\n"
             "live, unless --cf chooses the keys, or --without names what may be left out.\n",
             command.get_footer()));
  command.callback([&arguments, backup] {
    arguments.uses_data = backup->empty();
    arguments.run = backup->empty() ? &RunDump : &RunDumpOfBackup;
  });
}

void ExtendWatchCommand(CLI::App& command, Arguments& arguments) {
  CLI::Option* backup =
      AddFolder(command, "--backup", arguments.directory,
                "List the changes in this continuous backup, by default all; needs no cluster")
          ->type_name("FOLDER");
  command.add_flag("--summary", arguments.summarizes, "Only show when the range has changed most")
      ->needs(backup);
  command.callback([&arguments, backup] {
    arguments.uses_data = backup->empty();
    arguments.run = backup->empty() ? &Checked<RunWatch> : &Checked<RunWatchBackup>;
  });
}

void AddUndoCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* undo = AddDataCommand(app, "undo", "Revert the commits of a range between two moments",
                                  arguments, &RunUndo);
  undo->add_option("KEY", arguments.key, "The key, or the first one; '' --prefix means all keys")
      ->required()
      ->type_name("");
  AddRange(*undo, "KEY", arguments);
  undo->footer(
      "Without --to, the command only shows when the range has changed most. With --from and "
      "--to,\n"
      "it shows what it would do, and asks. A key that was written again after --to is left "
      "alone.\n"
      "If the command is interrupted, repeat it. Raw keys have no past, and cannot be undone.\n"
      "Exit status: 0 success, 1 you have not said yes, 2 an error.");
  AddMoment(*undo, "--from", "The first moment of the mistake", arguments);
  CLI::Option* to = undo->add_option("--to", arguments.last_moment, "Its last moment, or now")
                        ->type_name("TIME")
                        ->needs("--from");
  for (CLI::Option* moment : {undo->get_option("--from"), to}) {
    moment->check([](const std::string& text) { return text.empty() ? "the time is empty" : ""; });
  }
  AddFolder(*undo, "--backup", arguments.directory,
            "Read from this continuous backup what the cluster no longer has")
      ->type_name("FOLDER");
  undo->add_flag("--only-deletions", arguments.only_deletions,
                 "Only bring deleted keys back, each with its last value");
  undo->add_flag("--overwrite", arguments.overwrites, "Also revert keys that were written again")
      ->needs(to);
  undo->add_flag("--all", arguments.lists_all, "List all keys, and not only examples")->needs(to);
  CLI::Option* yes = undo->add_flag("--yes", arguments.is_confirmed, "Do not ask")->needs(to);
  undo->add_flag("--dry-run", arguments.is_dry_run, "Only show what would be done")->excludes(yes);
  undo->add_flag("--raw", arguments.literal, "Read the keys in KEY and --end without escapes");
}

void AddGcCommands(CLI::App& app, Arguments& arguments) {
  AddDataCommand(app, "show", "Show the safe point, and the holds that keep old versions",
                 arguments, &Checked<RunGcShow>);
  CLI::App* hold =
      AddDataCommand(app, "hold", "Keep the data of a moment readable, or renew a hold", arguments,
                     &Checked<RunGcHold>);
  AddMoment(*hold, "--at", "The moment; now by default", arguments);
  AddTtl(*hold, arguments);
  hold->get_option("--ttl")->required()->description(
      "The hold expires after this time, such as 30s, 5m, 2h or 7d");
  CLI::App* release =
      AddDataCommand(app, "release", "End a hold", arguments, &Checked<RunGcRelease>);
  for (CLI::App* command : {hold, release}) {
    command->add_option("NAME", arguments.key, "The name of the hold")->required()->type_name("");
  }
  CLI::App* run = AddDataCommand(app, "run", "Delete old versions now, as far as the holds allow",
                                 arguments, &Checked<RunGcRun>);
  AddMoment(*run, "--before", "The new safe point; older transactions and reads fail", arguments);
  run->get_option("--before")->required()->check([](const std::string& text) {
    return text.empty() ? "the time is empty" : "";
  });
}

absl::StatusOr<std::shared_ptr<void>> HoldForDump(Database& database, const Session& session,
                                                  uint64_t timestamp) {
  const auto note = [&session](const std::string& text) {
    session.err << "tinykv-ctl: " << text << '\n';
  };
  TKV_ASSIGN_OR_RETURN(std::shared_ptr<void> hold,
                       JobHold::Take(database, session.options, {"dump", timestamp, note}));
  return hold;
}

// Adds doctor, recover, directory, restore, verify-backup, undo and completion. Extends backup,
// dump and load.
void AddOperatorCommands(CLI::App& app, Arguments& arguments) {
  arguments.explain = &ExplainOutage;
  arguments.publish_dump = &PublishDump;
  arguments.verify_dump = &VerifyDump;
  ExtendBackupCommand(*app.get_subcommand("backup"), arguments);
  ExtendDumpCommand(*app.get_subcommand("dump"), arguments);
  ExtendWatchCommand(*app.get_subcommand("watch"), arguments);
  AddRestoreCommands(app, arguments);
  AddUndoCommand(app, arguments);
  AddHealthCommands(app, arguments);
  AddDataCommand(app, "compact", "Return the disk space of deleted data on all stores now",
                 arguments, &Checked<RunCompact>)
      ->footer(
          "The stores keep serving. Versions within txn.keep_versions stay.\n"
          "Exit status: 0 if all stores were compacted, else 1; 2 an error.");
  AddGcCommands(*app.add_subcommand("gc", "Show, hold or delete old versions"), arguments);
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

}  // namespace

const Additions kDatabaseAdditions = {
    .add_commands = AddOperatorCommands,
    .backup_example =
        "tinykv-ctl backup --to monday && tinykv-ctl --address 10.0.0.7:20161 restore monday",
    .has_locks = true,
    .read_lock_waits = ReadLockWaits,
    .check_dump = CheckDumpOfCluster,
    .hold_for_dump = HoldForDump,
    .hold_attempts = JobHold::kTimestampsMax,
    .load_sorted = LoadSorted};

}  // namespace tinykv::ctl
