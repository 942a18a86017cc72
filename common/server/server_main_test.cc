// These tests use whole processes. Each test forks children that call RunServer(), and checks what
// users see: output, exit status and signals. This program starts no threads, so it can fork
// safely.
#include "common/server/server_main.h"

#include <gtest/gtest.h>
#include <httplib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"

namespace tinykv {
namespace {

// ToyParts print a line to standard output when they are closed.
class ToyParts : public StageParts {
 public:
  absl::Status Close() override {
    std::printf("closed\n");
    return absl::OkStatus();
  }
  nlohmann::json Status() override { return {{"engine", {{"keys", 3}}}}; }
};

// StuckParts never finish closing.
class StuckParts : public ToyParts {
 public:
  absl::Status Close() override {
    for (;;) pause();
  }
};

// FailingParts return an error when they are closed.
class FailingParts : public ToyParts {
 public:
  absl::Status Close() override { return Internal("the disk is gone"); }
};

// BrokenParts have stopped after an error of the disk.
class BrokenParts : public ToyParts {
 public:
  absl::Status Health() override { return ErrnoStatus("sync", "000001.log", EIO); }
};

template <typename Parts>
ServerProgram Toy() {
  return {.name = "toy-server",
          .stage = 1,
          .purpose = "A toy.",
          .open = [](const ServerConfig&, Server&, Metrics&) { return std::make_unique<Parts>(); }};
}

ServerProgram ToyThatDoesNotOpen() {
  ServerProgram program = Toy<ToyParts>();
  program.open = [](const ServerConfig& config, Server&,
                    Metrics&) -> absl::StatusOr<std::unique_ptr<StageParts>> {
    return DataLoss(config.data, "/000001.log: offset 4096: checksum mismatch");
  };
  return program;
}

// Returns the path of a file that simulates a full disk while it exists.
std::string FullMark(const ServerConfig& config) {
  return JoinPath(DirectoryOf(config.data), "full");
}
bool HasDiskSpace(const ServerConfig& config) {
  return !PosixFileSystem().Exists(FullMark(config));
}

// StoppableParts stop permanently after they have found a full disk.
class StoppableParts : public ToyParts {
 public:
  explicit StoppableParts(const ServerConfig& config) : config_(config) {}

  absl::Status Health() override {
    if (!HasDiskSpace(config_)) is_stopped_ = true;
    return is_stopped_ ? ResourceExhausted("no space left") : absl::OkStatus();
  }
  nlohmann::json Status() override { return {{"stopped", !Health().ok()}}; }

 private:
  const ServerConfig& config_;
  std::atomic<bool> is_stopped_ = false;
};

ServerProgram ToyOnADisk() {
  ServerProgram program = Toy<ToyParts>();
  program.open = [](const ServerConfig& config, Server&,
                    Metrics&) -> absl::StatusOr<std::unique_ptr<StageParts>> {
    if (!HasDiskSpace(config)) return ResourceExhausted("no space left");
    return std::make_unique<StoppableParts>(config);
  };
  program.has_disk_space = HasDiskSpace;
  return program;
}

// Returns a server that calls `function` on another thread while it opens, after a line of the log.
ServerProgram ToyThatCalls(void (*function)()) {
  ServerProgram program = Toy<ToyParts>();
  program.open = [function](const ServerConfig&, Server&, Metrics&) {
    const rlimit no_core = {};
    setrlimit(RLIMIT_CORE, &no_core);
    log::Info("last line");
    std::thread(function).join();
    return std::make_unique<ToyParts>();
  };
  return program;
}

[[gnu::noinline]] int Descend(int depth) {
  const volatile int here = depth;
  return here < 0 ? 0 : Descend(here + 1) + here;
}

void FailCheck() { TKV_CHECK(getpid() == 0); }

// Fills the pipe of standard error, and the queue before it.
void FloodLog() {
  for (int i = 0; i < 3000; ++i) log::Info("flood", {{"text", std::string(1000, 'x')}});
}

// Child is a process that runs a server.
class Child {
 public:
  // Starts the process. If `descriptors` is set, it limits the number of open files.
  Child(const ServerProgram& program, std::vector<std::string> arguments,
        const std::optional<rlimit>& descriptors = std::nullopt) {
    int output[2], errors[2];
    TKV_CHECK(pipe(output) == 0 && pipe(errors) == 0);
    std::fflush(nullptr);  // Otherwise the child would also print what gtest has buffered.
    pid_ = fork();
    TKV_CHECK(pid_ >= 0);
    if (pid_ == 0) {
      dup2(output[1], STDOUT_FILENO);
      dup2(errors[1], STDERR_FILENO);
      for (const int fd : {output[0], output[1], errors[0], errors[1]}) close(fd);
      if (descriptors) TKV_CHECK(setrlimit(RLIMIT_NOFILE, &*descriptors) == 0);
      arguments.insert(arguments.begin(), program.name);
      std::vector<char*> argv;
      argv.reserve(arguments.size());
      for (std::string& argument : arguments) argv.push_back(argument.data());
      const int exit_status = RunServer(program, static_cast<int>(argv.size()), argv.data());
      std::fflush(stdout);
      _exit(exit_status);
    }
    close(output[1]);
    close(errors[1]);
    output_ = fdopen(output[0], "r");
    errors_ = fdopen(errors[0], "r");
  }

  // Kills the process if it is still running.
  ~Child() {
    if (!waited_) {
      Signal(SIGKILL);
      Wait();
    }
    std::fclose(output_);
    std::fclose(errors_);
  }

  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Waits for the next line and returns it without its newline. Returns an empty line at the end of
  // the output.
  std::string OutputLine() { return Line(output_); }
  std::string ErrorLine() { return Line(errors_); }
  std::string Output() { return Rest(output_); }
  std::string Errors() { return Rest(errors_); }

  void Signal(int number) { kill(pid_, number); }

  // Waits until the process ends. Returns its exit status, or the negative number of the signal
  // that ended it.
  int Wait() {
    int status = 0;
    TKV_CHECK(waitpid(pid_, &status, 0) == pid_);
    waited_ = true;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
  }

 private:
  static std::string Line(FILE* file) {
    std::string line;
    for (int c; (c = std::fgetc(file)) != EOF && c != '\n';) line += static_cast<char>(c);
    return line;
  }
  static std::string Rest(FILE* file) {
    std::string rest;
    for (int c; (c = std::fgetc(file)) != EOF;) rest += static_cast<char>(c);
    return rest;
  }

  pid_t pid_;
  bool waited_ = false;
  FILE* output_;
  FILE* errors_;
};

class ServerMainTest : public testing::Test {
 protected:
  // Returns flags with which a server starts, followed by `more`, which override them.
  std::vector<std::string> Flags(const std::vector<std::string>& more = {}) const {
    std::vector<std::string> flags = {"--config=" + config_};
    flags.insert(flags.end(), more.begin(), more.end());
    return flags;
  }

  // Runs a server that cannot start, and returns its one line of error output.
  std::string Refusal(const ServerProgram& program, const std::vector<std::string>& flags,
                      int exit_status) {
    Child child(program, flags);
    const std::string line = child.ErrorLine();
    EXPECT_EQ(child.Errors(), "") << line;
    EXPECT_EQ(child.Wait(), exit_status);
    EXPECT_TRUE(StartsWith(line, "toy-server: "));
    return line.substr(std::min<size_t>(line.size(), 12));
  }

  void SetUp() override {
    ASSERT_TRUE(WriteFileAtomically(PosixFileSystem(), config_,
                                    Concat("listen = \"127.0.0.1:0\"\n"
                                           "status_listen = \"127.0.0.1:0\"\n"
                                           "data = \"",
                                           data_, "\"\n"))
                    .ok());
  }

  TemporaryDirectory directory_;
  const std::string config_ = JoinPath(directory_.path(), "server.toml");
  const std::string data_ = JoinPath(directory_.path(), "data");
};

// Returns the value after "KEY=" in a line of the log.
std::string FieldOf(const std::string& line, const std::string& key) {
  const size_t begin = line.find(" " + key + "=") + key.size() + 2;
  return line.substr(begin, line.find(' ', begin) - begin);
}

TEST_F(ServerMainTest, ServesUntilASignalAndClosesItsParts) {
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT}) {
    Child child(Toy<ToyParts>(), Flags());
    const std::string address = child.OutputLine();
    EXPECT_TRUE(StartsWith(address, "127.0.0.1:"));
    const std::string serving = child.ErrorLine();
    EXPECT_EQ(FieldOf(serving, "address"), address);

    const auto response =
        httplib::Client("http://" + FieldOf(serving, "status_address")).Get("/status");
    ASSERT_TRUE(response);
    const auto status = nlohmann::json::parse(response->body);
    EXPECT_EQ(status["serving"], true);
    EXPECT_EQ(status["stage"], 1);
    EXPECT_EQ(status["address"], address);
    EXPECT_EQ(status["data"], data_);
    EXPECT_EQ(status["requests_in_flight"], 0);
    EXPECT_EQ(status["engine"]["keys"], 3);

    child.Signal(signal);
    EXPECT_EQ(child.Wait(), 0);
    EXPECT_EQ(child.Output(), "closed\n");
    EXPECT_TRUE(Contains(child.Errors(), "stopped"));
  }
}

TEST_F(ServerMainTest, RaisesItsDescriptorLimitAndWarnsIfThatIsNotEnough) {
  Child child(Toy<ToyParts>(), Flags(), rlimit{.rlim_cur = 256, .rlim_max = 4096});
  EXPECT_TRUE(Contains(child.ErrorLine(), "serving"));
  EXPECT_TRUE(Contains(child.ErrorLine(), "limit=4096 wanted=10000"));
}

TEST_F(ServerMainTest, OpensAgainWhatAFullDiskHasStoppedOnceThereIsRoom) {
  const std::string mark = JoinPath(directory_.path(), "full");
  const auto fill = [&] { return WriteFileAtomically(PosixFileSystem(), mark, "").ok(); };
  ASSERT_TRUE(fill());
  Child child(ToyOnADisk(), Flags());
  EXPECT_TRUE(Contains(child.ErrorLine(), "the disk is full"));
  ASSERT_TRUE(PosixFileSystem().Remove(mark).ok());
  const std::string address = child.OutputLine();
  const std::string serving = child.ErrorLine();
  EXPECT_EQ(FieldOf(serving, "address"), address);

  const std::string status_address = FieldOf(serving, "status_address");
  const auto is_stopped = [&] {
    const auto answer = httplib::Client("http://" + status_address).Get("/status");
    return answer && nlohmann::json::parse(answer->body)["stopped"] == true;
  };
  EXPECT_FALSE(is_stopped());
  ASSERT_TRUE(fill());
  EXPECT_TRUE(is_stopped());
  ASSERT_TRUE(PosixFileSystem().Remove(mark).ok());
  while (child.ErrorLine().find("the disk is full") == std::string::npos) continue;
  EXPECT_EQ(FieldOf(child.ErrorLine(), "address"), address);
  EXPECT_FALSE(is_stopped());

  child.Signal(SIGTERM);
  EXPECT_EQ(child.Wait(), 0);
  EXPECT_EQ(child.Output(), "closed\nclosed\n");
}

TEST_F(ServerMainTest, EndsWhileItWaitsForRoomWhenItIsTold) {
  ASSERT_TRUE(WriteFileAtomically(PosixFileSystem(), JoinPath(directory_.path(), "full"), "").ok());
  Child child(ToyOnADisk(), Flags());
  EXPECT_TRUE(Contains(child.ErrorLine(), "the disk is full"));
  child.Signal(SIGTERM);
  EXPECT_EQ(child.Wait(), 0);

  ServerProgram program = ToyOnADisk();
  program.has_disk_space = nullptr;
  EXPECT_EQ(Refusal(program, Flags(), 1), "no space left");
}

TEST_F(ServerMainTest, EndsWithStatus1IfOnlyARestartHelps) {
  Child child(Toy<BrokenParts>(), Flags());
  EXPECT_EQ(child.Wait(), 1);
  EXPECT_TRUE(Contains(child.Errors(), "toy-server: 000001.log: sync: Input/output error"));
  EXPECT_TRUE(Contains(child.Output(), "closed"));
}

TEST_F(ServerMainTest, HidesItsDataFromOtherUsers) {
  namespace fs = std::filesystem;
  fs::create_directory(data_);
  fs::permissions(data_, fs::perms::all);
  Child child(Toy<ToyParts>(), Flags());
  ASSERT_NE(child.OutputLine(), "");
  EXPECT_EQ(fs::status(data_).permissions(), fs::perms::owner_all);
  EXPECT_EQ(fs::status(data_ + "/IDENTITY").permissions(),
            fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(ServerMainTest, EndsAfterASecondSignalIfItsStopHangs) {
  Child child(Toy<StuckParts>(), Flags());
  child.OutputLine();
  child.Signal(SIGTERM);
  while (child.ErrorLine().find("stopping") == std::string::npos) continue;
  child.Signal(SIGTERM);
  EXPECT_EQ(child.Wait(), -SIGTERM);
}

TEST_F(ServerMainTest, ReportsAStackOverflowOfAnyThread) {
  Child child(ToyThatCalls([] { Descend(0); }), Flags());
  const std::string errors = child.Errors();
  EXPECT_NE(child.Wait(), 0);
  EXPECT_TRUE(Contains(errors, "last line"));
  EXPECT_TRUE(Contains(errors, "Descend"));
#ifndef ABSL_HAVE_ADDRESS_SANITIZER
  EXPECT_TRUE(Contains(errors, "crashed with SIGSEGV"));
#endif
}

TEST_F(ServerMainTest, ReportsTheStackOfAFailedCheck) {
  Child child(ToyThatCalls(FailCheck), Flags());
  const std::string errors = child.Errors();
  EXPECT_EQ(child.Wait(), -SIGABRT);
  EXPECT_TRUE(Contains(errors, "check failed: getpid() == 0\n*** crashed with SIGABRT"));
  EXPECT_TRUE(Contains(errors, "FailCheck"));
}

TEST_F(ServerMainTest, EndsAfterACrashAlthoughItsLogIsBlocked) {
  const auto crash = [] {
    FloodLog();
    FailCheck();
  };
  EXPECT_EQ(Child(ToyThatCalls(crash), Flags()).Wait(), -SIGABRT);
}

TEST_F(ServerMainTest, DropsTheOldestLinesOfABlockedLogAndCountsThem) {
  Child child(ToyThatCalls(FloodLog), Flags());
  ASSERT_NE(child.OutputLine(), "");
  int lines = 0;
  int dropped = 0;
  for (std::string line; (line = child.ErrorLine()).find(" serving ") == std::string::npos;) {
    ASSERT_NE(line, "");
    if (line.find("dropped lines") == std::string::npos) {
      ++lines;
    } else {
      dropped += std::stoi(FieldOf(line, "lines"));
    }
  }
  EXPECT_GT(dropped, 1000);
  EXPECT_EQ(lines + dropped, 3001);
}

TEST_F(ServerMainTest, RefusesAWrongConfigurationWithStatus2) {
  EXPECT_EQ(Refusal(Toy<ToyParts>(), Flags({"--log-level=loud"}), 2),
            "--log-level: \"loud\" is not one of debug, info, warning, error, off");
  EXPECT_TRUE(StartsWith(Refusal(Toy<ToyParts>(), Flags({"--limits.value-bytes=64MiB"}), 2),
                         "limits.message_bytes is 16MiB, too little for"));
  EXPECT_TRUE(StartsWith(Refusal(Toy<ToyParts>(), {"--config=/none"}, 2), "/none: "));
  EXPECT_FALSE(PosixFileSystem().Exists(data_));
}

TEST_F(ServerMainTest, AcceptsTheLogLevelsOfOtherPrograms) {
  for (const std::string level : {"", "INFO", "trace", "warn", "FATAL", "loud"}) {
    SCOPED_TRACE(level);
    setenv("LOG_LEVEL", level.c_str(), 1);
    Child child(Toy<ToyParts>(), Flags({}));
    ASSERT_FALSE(child.OutputLine().empty());
    child.Signal(SIGTERM);
    EXPECT_EQ(child.Wait(), 0);
    const std::string log = child.Errors();
    EXPECT_EQ(Contains(log, "serving"), level != "warn" && level != "FATAL");
    EXPECT_EQ(Contains(log, "ignores LOG_LEVEL"), level == "loud");
  }
  unsetenv("LOG_LEVEL");
}

TEST_F(ServerMainTest, OnlyChecksAConfigurationWhenAskedTo) {
  Child child(Toy<ToyParts>(), Flags({"--check-config"}));
  EXPECT_EQ(child.Wait(), 0);
  EXPECT_EQ(child.Output(), "");
  EXPECT_EQ(child.Errors(), "");
  EXPECT_FALSE(PosixFileSystem().Exists(data_));
}

TEST_F(ServerMainTest, PrintsHelpAndVersion) {
  Child help(Toy<ToyParts>(), {"--help"});
  const std::string text = help.Output();
  EXPECT_TRUE(Contains(text, "A toy."));
  EXPECT_TRUE(Contains(text, "--status-listen"));
  EXPECT_EQ(help.Wait(), 0);
  Child version(Toy<ToyParts>(), {"--version"});
  EXPECT_TRUE(StartsWith(version.Output(), "toy-server "));
  EXPECT_EQ(version.Wait(), 0);
}

TEST_F(ServerMainTest, SaysInOneLineWhyItCannotStart) {
  Child other(Toy<ToyParts>(), Flags());
  const std::string taken = other.OutputLine();
  EXPECT_EQ(Refusal(Toy<ToyParts>(), Flags(), 1),
            Concat("data directory ", data_,
                   ": in use by another server; stop it, or choose another with --data"));
  const std::string elsewhere = Concat("--data=", directory_.path(), "/elsewhere");
  const std::string refusal = Concat("cannot listen on ", taken, ": Address already in use; ",
                                     "stop the program that uses the port, or choose another port");
  EXPECT_EQ(Refusal(Toy<ToyParts>(), Flags({elsewhere, "--listen=" + taken}), 1), refusal);
  EXPECT_EQ(Refusal(Toy<ToyParts>(), Flags({elsewhere, "--status-listen=" + taken}), 1), refusal);
  EXPECT_EQ(Refusal(ToyThatDoesNotOpen(), Flags({"--data=" + data_ + "2"}), 1),
            Concat(data_, "2/000001.log: offset 4096: checksum mismatch"));
}

TEST_F(ServerMainTest, ClosesItsPartsAlsoWhenItCannotServe) {
  ServerProgram program = Toy<ToyParts>();
  program.open = [](const ServerConfig&, Server& server, Metrics&) {
    server.AddPort(0, {});  // The server's first port has taken this one.
    return std::make_unique<ToyParts>();
  };
  Child child(program, Flags());
  EXPECT_EQ(child.Wait(), 1);
  EXPECT_EQ(child.Output(), "closed\n");
}

TEST_F(ServerMainTest, RefusesTheDataOfAnotherStage) {
  {
    Child child(Toy<ToyParts>(), Flags());
    child.OutputLine();
    child.Signal(SIGTERM);
    EXPECT_EQ(child.Wait(), 0);
  }
  ServerProgram stage2 = Toy<ToyParts>();
  stage2.stage = 2;
  std::vector<std::string> flags = Flags();
  flags.insert(flags.end(), {"--cluster.store-id", "1", "--cluster.stores", "1=127.0.0.1:20160"});
  EXPECT_TRUE(Contains(Refusal(stage2, flags, 1), "belongs to stage 1, and this is stage 2"));
}

TEST_F(ServerMainTest, RefusesSettingsOfAClusterForOneThatIsAlone) {
  std::vector<std::string> flags = Flags();
  flags.insert(flags.end(), {"--cluster.store-id", "1"});
  EXPECT_TRUE(Contains(Refusal(Toy<ToyParts>(), flags, 2), "settings of [cluster]"));
}

TEST_F(ServerMainTest, SaysThatItsPartsDidNotCloseWell) {
  Child child(Toy<FailingParts>(), Flags());
  child.OutputLine();
  child.Signal(SIGTERM);
  EXPECT_EQ(child.Wait(), 1);
  EXPECT_TRUE(Contains(child.Errors(), "toy-server: the disk is gone\n"));
}

}  // namespace
}  // namespace tinykv
