// This is tinykv-ctl, the command-line client.
#include <grpc/grpc.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "common/base/status.h"
#include "common/client/ctl/arguments.h"
#include "common/client/ctl/line_editor.h"
#include "common/client/ctl/repl.h"
#include "common/client/ctl/session.h"
#include "common/client/raw_client.h"
#include "common/env/clock.h"
#include "common/env/file_system.h"
#include "common/env/prepare_threads.h"

namespace tinykv::ctl {
namespace {

constexpr char kDescription[] =
    "tinykv-ctl: read and write the keys of a TinyKV store or cluster.\n"
    "Without a command it starts a session that reads commands, with a history.\n";

constexpr char kFooter[] =
    "Examples:\n"
    "  tinykv-ctl put hello world\n"
    "  tinykv-ctl get hello\n"
    "  tinykv-ctl --json scan a --end b --limit 10\n"
    "  tinykv-ctl put photo --value-file photo.jpg\n"
    "  tinykv-ctl dump all.tsv && tinykv-ctl --address 10.0.0.7:20160 load all.tsv\n"
    "  tinykv-ctl cluster\n"
    "  tinykv-ctl backup monday\n"
    "  tinykv-ctl region list\n"
    "  tinykv-ctl region show --key hello\n"
    "  tinykv-ctl region split 1 m\n"
    "  tinykv-ctl store list\n"
    "  tinykv-ctl get hello --at 5m\n"
    "  tinykv-ctl locks --older 3s\n"
    "  tinykv-ctl table shop.orders --limit 5\n"
    "\n"
    "Without --address it uses the cluster that ./tinykv up has started in this folder or a\n"
    "parent, or else 127.0.0.1:20160. For a cluster, the address of one running store is enough,\n"
    "because that names the others. If a store does not answer, the next address is tried.\n"
    "The commands store, operator, scheduler and tso ask the scheduler. Stores know where it is,\n"
    "but its own address works, too.\n"
    "\n"
    "The commands get, put, delete, scan, load and dump use transactions if the cluster stores\n"
    "them, and raw requests otherwise.\n"
    "\n"
    "With --json each result is one object per line, in which keys and values are\n"
    "escaped as on the command line (\\xNN for the byte NN), before JSON's own escapes:\n"
    "  get          {\"key\":\"a\",\"found\":true,\"value\":\"1\"}\n"
    "  put, delete  {\"key\":\"a\",\"committed\":\"466857811845120001\"}\n"
    "  the same with raw keys  {\"key\":\"a\",\"cf\":\"default\",\"ok\":true}\n"
    "  scan         {\"key\":\"a\",\"value\":\"1\"}\n"
    "  load, dump   {\"records\":3,\"bytes\":30,\"seconds\":0.1}\n"
    "  cluster      {\"store\":1,\"address\":\"…\",\"answers\":true,…}, "
    "{\"region\":1,\"leader\":2,…}\n"
    "  check        {\"store\":1,…,\"checked\":true,\"bytes\":30,\"damaged\":[…]}\n"
    "  backup       {\"store\":1,\"directory\":\"…\",\"applied\":9,\"bytes\":30}\n"
    "  region list  {\"region\":1,\"start\":\"\",\"end\":\"m\",\"leader\":2,…}\n"
    "  region show  {\"region\":1,…,\"peers\":[{\"store\":2,\"role\":\"leader\",…},…]}\n"
    "  region …     {\"region\":1,\"ok\":true}\n"
    "  store list   {\"store\":1000,\"address\":\"…\",\"state\":\"up\",\"regions\":3,…}\n"
    "  errors       {\"error\":\"what happened\",\"code\":\"UNAVAILABLE\"}\n"
    "\n"
    "Exit status: 0 success, 1 the key does not exist or the cluster has a problem, 2 an error.\n"
    "A session that reads its commands from a file or pipe ends with 2 if one has failed.\n"
    "\"tinykv-ctl get --help\" says more about a command.";

struct GlobalOptions {
  std::optional<std::string> address;
  double deadline_seconds = 5;
  bool json = false;
};

void AddGlobalOptions(CLI::App& app, GlobalOptions& options) {
  app.add_option("--address", options.address,
                 "Address of a store, or of several stores in a cluster; default: $TINYKV_ADDRESS")
      ->type_name("HOST:PORT,…")
      ->envname("TINYKV_ADDRESS");
  const std::map<std::string, double> units = {{"ms", 0.001}, {"s", 1}, {"m", 60}};
  CLI::AsNumberWithUnit with_unit(
      units, CLI::AsNumberWithUnit::Options(CLI::AsNumberWithUnit::UNIT_REQUIRED));
  with_unit.description("");  // The help text below explains the units.
  app.add_option("--deadline", options.deadline_seconds,
                 "Time limit for a call with its retries, such as 500ms, 5s or 1m [5s]")
      ->transform(with_unit)
      ->type_name("TIME");
  app.add_flag("--json", options.json, "Print one JSON object per line, also for errors");
}

int Exit(ExitCode code) { return static_cast<int>(code); }

// Returns the addresses of the stores, separated by commas, or nullopt if no store has an address
// yet. `text` is the content of the cluster.json at `path`.
absl::StatusOr<std::optional<std::string>> AddressesIn(const std::string& path,
                                                       const std::string& text) {
  const nlohmann::json cluster = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!cluster.is_object() || !cluster.contains("members") || !cluster["members"].is_array()) {
    return DataLoss(path, " is not what ./tinykv up writes; name the store with --address");
  }
  std::string addresses;
  for (const nlohmann::json& member : cluster["members"]) {
    const auto text_of = [&](const char* key) {
      return member.is_object() && member.contains(key) && member[key].is_string()
                 ? member[key].get<std::string>()
                 : "";
    };
    const std::string address = text_of("address");
    if (address.empty()) continue;  // The store is still starting.
    if (text_of("name").starts_with("scheduler-")) continue;
    addresses += Concat(addresses.empty() ? "" : ",", address);
  }
  if (addresses.empty()) return std::nullopt;
  return addresses;
}

// Returns the addresses in .tinykv/cluster.json, which ./tinykv up writes. Looks for this file in
// `folder` and its parents. Returns nullopt if there is no such file, or no address in it.
// Errors: kDataLoss if the file does not have the format of ./tinykv up; those of ReadFile().
absl::StatusOr<std::optional<std::string>> AddressesOfRunningCluster(const std::string& folder) {
  std::filesystem::path place = folder;
  while (true) {
    const std::string path = place / ".tinykv" / "cluster.json";
    const auto text = ReadFile(PosixFileSystem(), path);
    if (text.ok()) return AddressesIn(path, *text);
    if (!absl::IsNotFound(text.status())) return text.status();
    if (!place.has_relative_path()) return std::nullopt;
    place = place.parent_path();
  }
}

// Returns the addresses of the stores to use.
absl::StatusOr<std::string> AddressOf(const GlobalOptions& options) {
  if (options.address) return *options.address;
  std::error_code error;
  const std::string folder = std::filesystem::current_path(error);
  if (error) return ClientOptions().address;  // The current folder was deleted.
  TKV_ASSIGN_OR_RETURN(const auto running, AddressesOfRunningCluster(folder));
  return running.value_or(ClientOptions().address);
}

ExitCode RunSession(Session& session, const std::string& address) {
  if (!isatty(STDIN_FILENO)) {
    session.in = nullptr;
    return RunRepl(session, []() -> std::optional<std::string> {
      std::string line;
      if (!std::getline(std::cin, line)) return std::nullopt;
      return line;
    });
  }
  const bool is_cluster = address.find(',') != std::string::npos;
  std::cout << (is_cluster ? "Stores " : "Store ") << address
            << ". Type help for the commands, Ctrl-D to end.\n";
  session.in = nullptr;
  LineEditor editor({.prompt = is_cluster ? "tinykv> " : Concat(address, "> "),
                     .words = ReplWords(),
                     .history_path = DefaultHistoryPath()});
  RunRepl(session, [&] { return editor.Next(); });
  return ExitCode::kOk;  // The user has already seen the errors.
}

ExitCode Run(const GlobalOptions& options, const Arguments& arguments) {
  const std::chrono::duration<double> deadline(options.deadline_seconds);
  const auto address = AddressOf(options);
  const ClientOptions client_options = {.address = address.ok() ? *address : "",
                                        .deadline = std::chrono::duration_cast<Duration>(deadline),
                                        .seed = std::random_device()()};
  const auto client = address.ok() ? RawClient::Open(client_options) : address.status();
  if (!client.ok()) {
    std::cerr << "tinykv-ctl: " << MessageOf(client.status()) << '\n';
    return ExitCode::kError;
  }
  Session session{.client = **client,
                  .options = client_options,
                  .clock = SystemClock(),
                  .out = std::cout,
                  .err = std::cerr,
                  .json = options.json,
                  .in = &std::cin,
                  .show_progress = isatty(STDERR_FILENO) == 1};
  const ExitCode code =
      arguments.run != nullptr ? arguments.run(session, arguments) : RunSession(session, *address);
  if (!std::cout.flush()) {
    std::cerr << "tinykv-ctl: " << MessageOf(ErrnoStatus("write", "standard output", errno))
              << '\n';
    return ExitCode::kError;
  }
  return code;
}

int Main(int argc, char** argv) {
  CLI::App app(kDescription);
  // Allow --json after the command, too.
  app.fallthrough();
  app.require_subcommand(0, 1);  // A key or a value may be equal to the name of a command.
  GlobalOptions options;
  AddGlobalOptions(app, options);
  Arguments arguments;
  AddKeyCommands(app, arguments);
  AddTransferCommands(app, arguments);
  AddClusterCommands(app, arguments);
  AddRegionCommands(
      *app.add_subcommand("region", "list, show, split, transfer, add-peer, remove-peer"),
      arguments);
  AddSchedulerCommands(app, arguments);
  AddRecordCommands(app, arguments);
  const CLI::App* const help = app.add_subcommand("help", "the same as --help");
  app.footer(kFooter);                        // Set this last, because later commands inherit it.
  const std::string whole_help = app.help();  // app.parse() changes the result of help().
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    std::cout << app.help();
    return Exit(ExitCode::kOk);
  } catch (const CLI::ParseError& error) {
    std::cerr << "tinykv-ctl: " << error.what() << "; see tinykv-ctl --help\n";
    return Exit(ExitCode::kError);
  }
  if (help->parsed()) {
    std::cout << whole_help;
    return Exit(ExitCode::kOk);
  }
  if (!app.get_subcommands().empty() && arguments.run == nullptr) {
    std::cerr << "tinykv-ctl: " << MissingCommandText(app) << "; see tinykv-ctl --help\n";
    return Exit(ExitCode::kError);
  }
  return Exit(Run(options, arguments));
}

}  // namespace
}  // namespace tinykv::ctl

int main(int argc, char** argv) {
  tinykv::PrepareThreads();
  // Keep gRPC running until the process ends. After a large request, its shutdown can take 10 s.
  grpc_init();
  return tinykv::ctl::Main(argc, argv);
}
