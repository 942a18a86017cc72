#include "clients/ctl/program.h"

#include <grpc/grpc.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <optional>
#include <random>
#include <set>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "clients/ctl/additions.h"
#include "clients/ctl/arguments.h"
#include "clients/ctl/line_editor.h"
#include "clients/ctl/repl.h"
#include "clients/ctl/session.h"
#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/base/version.h"
#include "common/client/cluster_binding.h"
#include "common/client/raw_client.h"
#include "common/env/clock.h"
#include "common/env/file_system.h"
#include "common/env/prepare_threads.h"
#include "common/env/small_file.h"
#include "common/security/certificates.h"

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
    "  {backup}\n"
    "  tinykv-ctl region list\n"
    "  tinykv-ctl region show --key hello\n"
    "  tinykv-ctl region split 1 m\n"
    "  tinykv-ctl store list\n"
    "  tinykv-ctl get hello --at 5m\n"
    "  tinykv-ctl put lock me --if-missing\n"
    "  tinykv-ctl watch order/ --end order0\n"
    "  tinykv-ctl locks --older 3s\n"
    "  tinykv-ctl table shop.orders --limit 5\n"
    "\n"
    "Without --address it uses the cluster that tinykv up has started in this folder or a\n"
    "parent, or else 127.0.0.1:20160. For a cluster, the address of one running store is enough,\n"
    "because that names the others. If a store does not answer, the next address is tried.\n"
    "The commands store, operator, scheduler and tso ask the scheduler. Stores know where it is,\n"
    "but its own address works, too. In a cluster of tinykv up --tls, the user is admin unless\n"
    "you name other files.\n"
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
    "\"tinykv-ctl get --help\" says more about a command, and \"tinykv-ctl help --all\" about all.";

struct GlobalOptions {
  std::optional<std::string> address;
  std::optional<Duration> deadline;
  bool json = false;
  bool utf8 = false;
  TlsFiles tls;
  std::string token_file;
};

void AddGlobalOptions(CLI::App& app, GlobalOptions& options) {
  app.add_option("--address", options.address,
                 "Addresses of stores, or of schedulers; default: $TINYKV_ADDRESS")
      ->type_name("HOST:PORT,…")
      ->envname("TINYKV_ADDRESS");
  AddDuration(app, "--deadline", options.deadline,
              "Time limit for a command, or for each step of a long job such as load; for "
              "example 500ms or 1m [5s; 2m for a step]");
  const auto add_file = [&](const char* flag, const char* variable, std::string& path,
                            const char* help) {
    app.add_option(flag, path, help)->check(RefuseUrl)->type_name("FILE")->envname(variable);
  };
  add_file("--tls-ca", "TINYKV_TLS_CA", options.tls.ca, "Use TLS, and trust this authority");
  add_file("--tls-certificate", "TINYKV_TLS_CERTIFICATE", options.tls.certificate,
           "Show this certificate to the servers");
  add_file("--tls-key", "TINYKV_TLS_KEY", options.tls.key, "The private key of the certificate");
  add_file("--token-file", "TINYKV_TOKEN_FILE", options.token_file, "Send the token in this file");
  app.add_flag("--json", options.json, "Print one JSON object per line, also for errors");
  app.add_flag("--utf8", options.utf8, "Print readable UTF-8 as it is, as on a terminal");
}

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

// Returns the folder .tinykv in which ./tinykv up has written cluster.json. Looks for it in the
// current folder and its parents.
std::optional<std::filesystem::path> FolderOfRunningCluster() {
  std::error_code error;  // The current folder may have been deleted.
  for (std::filesystem::path place = std::filesystem::current_path(error); !error;
       place = place.parent_path()) {
    // A folder that the user may not enter has no cluster of this user. The caller reports other
    // errors, because the next folder may have another cluster.
    const auto found = PathExists(PosixFileSystem(), place / ".tinykv" / "cluster.json");
    if (found.value_or(!absl::IsPermissionDenied(found.status()))) return place / ".tinykv";
    if (!place.has_relative_path()) break;
  }
  return std::nullopt;
}

// Fills in the address and the files for TLS of the cluster that ./tinykv up has started, if any.
// Errors: kDataLoss if cluster.json does not have the format of ./tinykv up; those of
// ReadSmallFile().
absl::Status UseRunningCluster(GlobalOptions& options) {
  const auto folder = FolderOfRunningCluster();
  if (!folder) return absl::OkStatus();
  const std::string path = *folder / "cluster.json";
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(PosixFileSystem(), path));
  TKV_ASSIGN_OR_RETURN(options.address, AddressesIn(path, text));
  const std::filesystem::path tls = *folder / "tls";
  if (!options.tls.ca.empty() || !PosixFileSystem().Exists(tls)) return absl::OkStatus();
  options.tls.ca = tls / "ca.crt";
  if (options.tls.certificate.empty()) options.tls.certificate = tls / "admin.crt";
  if (options.tls.key.empty()) options.tls.key = tls / "admin.key";
  return absl::OkStatus();
}

absl::StatusOr<ClientOptions> ClientOptionsOf(GlobalOptions options) {
  if (!options.address) TKV_RETURN_IF_ERROR(UseRunningCluster(options));
  if (options.address) {
    if (absl::StrContains(*options.address, "https://") && options.tls.ca.empty()) {
      return InvalidArgument("an address with https:// needs --tls-ca");
    }
    options.address = absl::StrReplaceAll(
        *options.address, {{"http://", ""}, {"https://", ""}, {"/,", ","}, {", ", ","}});
    if (options.address->ends_with('/')) options.address->pop_back();
  }
  TKV_ASSIGN_OR_RETURN(auto credentials, Credentials::Load(options.tls, options.token_file));
  return ClientOptions{.address = options.address.value_or("127.0.0.1:20160"),
                       .credentials = std::move(credentials),
                       .deadline = options.deadline.value_or(std::chrono::seconds(5)),
                       .seed = std::random_device()()};
}

bool IsUtf8Terminal() {
  for (const char* variable : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const char* locale = std::getenv(variable);
    if (locale == nullptr || *locale == 0) continue;
    const bool is_utf8 =
        absl::EndsWithIgnoreCase(locale, "UTF-8") || absl::EndsWithIgnoreCase(locale, "utf8");
    return is_utf8 && isatty(STDOUT_FILENO) == 1;
  }
  return false;
}

ExitCode RunSession(Session& session) {
  session.in = nullptr;
  if (!isatty(STDIN_FILENO)) return RunRepl(session, LinesOf(std::cin));
  const std::string& address = session.options.address;
  const bool is_cluster = address.find(',') != std::string::npos;
  std::cout << (is_cluster ? "Stores " : "Store ") << address
            << ". Type help for the commands, Ctrl-D to end.\n";
  const std::string prompt = is_cluster ? "tinykv> " : Concat(address, "> ");
  RunRepl(session, EditedLines(prompt, ReplWords(session.additions)));
  return ExitCode::kOk;  // The user has already seen the errors.
}

absl::StatusOr<ExitCode> Run(const GlobalOptions& options, const Arguments& arguments,
                             const Additions& additions) {
  TKV_ASSIGN_OR_RETURN(ClientOptions client_options, ClientOptionsOf(options));
  CommandDeadline deadline(SystemClock(), client_options.deadline, options.deadline.has_value(),
                           std::cerr);
  // A command chooses between raw keys and transactions by what its address answers.
  client_options.accepts_scheduler = false;
  client_options.cluster = std::make_shared<ClusterBinding>();
  client_options.time_limit = &deadline.limit();
  client_options.on_attempt = [&deadline](const std::string&, const absl::Status& status) {
    deadline.NoteAttempt(status);
  };
  TKV_ASSIGN_OR_RETURN(const auto client, RawClient::Open(client_options));
  Session session{.additions = additions,
                  .client = *client,
                  .options = client_options,
                  .clock = SystemClock(),
                  .deadline = deadline,
                  .out = std::cout,
                  .err = std::cerr,
                  .json = options.json,
                  .in = &std::cin,
                  .show_progress = isatty(STDERR_FILENO) == 1,
                  .prints_utf8 = options.utf8 || (!options.json && IsUtf8Terminal()),
                  .shortens_lists = !options.json && isatty(STDOUT_FILENO) == 1};
  return arguments.run != nullptr ? RunCommand(session, arguments) : RunSession(session);
}

// Prints the help of each command of `group`, and of their commands. `words` select the group.
void PrintHelpOfCommands(const CLI::App& group, const std::string& words) {
  for (const CLI::App* command : group.get_subcommands({})) {
    const std::string name = Concat(words, ' ', command->get_name());
    std::cout << "\n== " << name << " ==\n" << command->help(words);
    PrintHelpOfCommands(*command, name);
  }
}

absl::StatusOr<ExitCode> Main(int argc, char** argv, const Additions& additions) {
  CLI::App app(kDescription);
  // Allow --json after the command, too.
  app.fallthrough();
  app.require_subcommand(0, 1);  // A key or a value may be equal to the name of a command.
  app.set_version_flag("--version", VersionLine("tinykv-ctl"), "Print the version and exit");
  GlobalOptions options;
  AddGlobalOptions(app, options);
  Arguments arguments;
  AddAllCommands(app, arguments, additions);
  CLI::App* const help = app.add_subcommand("help", "the same as --help");
  bool wants_all_help = false;
  help->add_flag("--all", wants_all_help, "Add the help of every command");
  // Set this last, because later commands inherit it.
  app.footer(absl::StrReplaceAll(kFooter, {{"{backup}", additions.backup_example}}));
  const std::string whole_help = app.help();  // app.parse() changes the result of help().
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    std::cout << app.help();
    return ExitCode::kOk;
  } catch (const CLI::CallForVersion& version) {
    std::cout << version.what() << '\n';
    return ExitCode::kOk;
  } catch (const CLI::ParseError& error) {
    const std::string guess = SuggestionFor(app, app.remaining(/*recurse=*/true));
    return InvalidArgument(error.what(), guess.empty() ? "; see tinykv-ctl --help" : guess);
  }
  if (help->parsed()) {
    std::cout << whole_help;
    if (wants_all_help) PrintHelpOfCommands(app, "tinykv-ctl");
    return ExitCode::kOk;
  }
  if (!app.get_subcommands().empty() && arguments.run == nullptr) {
    return InvalidArgument(MissingCommandText(app), "; see tinykv-ctl --help");
  }
  return Run(options, arguments, additions);
}

// Each attempt of a call fails for the same reason, so this prints a reason only once.
void PrintRefusal(const std::string& reason) {
  constexpr size_t kReasonsMax = 16;
  struct Printed {
    Mutex mutex;
    std::set<std::string> reasons ABSL_GUARDED_BY(mutex);
  };
  // This is never destroyed, because gRPC's threads run until the process ends.
  static Printed* const printed = std::make_unique<Printed>().release();
  MutexLock lock(printed->mutex);
  if (printed->reasons.size() == kReasonsMax || !printed->reasons.insert(reason).second) return;
  std::fprintf(stderr, "tinykv-ctl: %s\n", reason.c_str());
}

}  // namespace

int RunProgram(int argc, char** argv, const Additions& additions) {
  // gRPC would print a line for each failed attempt. The error of the command says the same.
  setenv("GRPC_VERBOSITY", "NONE", /*replace=*/0);
  ReportRefusedCertificates(PrintRefusal);
  PrepareThreads();
  // Keep gRPC running until the process ends. After a large request, its shutdown can take 10 s.
  grpc_init();
  const absl::StatusOr<ExitCode> code = Main(argc, argv, additions);
  if (!code.ok()) std::cerr << "tinykv-ctl: " << MessageOf(code.status()) << '\n';
  absl::Status status;
  if (!std::cout) status = DataLoss("standard output could not be written to its end");
  if (!std::cout.flush()) status.Update(ErrnoStatus("write", "standard output", errno));
  // std::cin takes an error for the end of the input.
  if (std::ferror(stdin) != 0) status = DataLoss("standard input could not be read to its end");
  if (!status.ok()) std::cerr << "tinykv-ctl: " << MessageOf(status) << '\n';
  return static_cast<int>(status.ok() && code.ok() ? *code : ExitCode::kError);
}

}  // namespace tinykv::ctl
