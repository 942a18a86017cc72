#include "graders/process/child_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>

#include "common/base/check.h"
#include "common/base/status.h"

extern char** environ;

namespace tinykv {
namespace {

// Makes the child start with no blocked signals and with the default action for each signal,
// whatever this process has set.
void UseDefaultSignals(posix_spawnattr_t* attributes) {
  sigset_t none;
  sigset_t all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(attributes, &none);
  posix_spawnattr_setsigdefault(attributes, &all);
  posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
}

// Returns the array for execve(). `words` must outlive it.
std::vector<char*> PointersTo(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ChildProcess>> ChildProcess::Start(
    const std::vector<std::string>& arguments, const std::string& error_file) {
  return StartWith({.error_file = error_file}, arguments);
}

absl::StatusOr<std::unique_ptr<ChildProcess>> ChildProcess::StartWith(
    const Options& options, const std::vector<std::string>& arguments) {
  int pipe_ends[2];
  if (pipe2(pipe_ends, O_CLOEXEC) != 0) return ErrnoStatus("pipe", arguments[0], errno);

  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, pipe_ends[1], STDOUT_FILENO);
  const auto redirect = [&actions](int stream, const std::string& file, int flags) {
    if (!file.empty())
      posix_spawn_file_actions_addopen(&actions, stream, file.c_str(), flags, 0644);
  };
  redirect(STDIN_FILENO, options.input_file, O_RDONLY);
  redirect(STDOUT_FILENO, options.output_file, O_WRONLY | O_CREAT | O_TRUNC);
  redirect(STDERR_FILENO, options.error_file, O_WRONLY | O_CREAT | O_APPEND);
  if (!options.folder.empty())
    posix_spawn_file_actions_addchdir_np(&actions, options.folder.c_str());
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  UseDefaultSignals(&attributes);

  std::vector<char*> argv = PointersTo(arguments);
  std::vector<char*> variables;
  if (options.environment) variables = PointersTo(*options.environment);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, argv[0], &actions, &attributes, argv.data(),
                                variables.empty() ? environ : variables.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  close(pipe_ends[1]);
  if (error != 0) {
    close(pipe_ends[0]);
    return ErrnoStatus("start", arguments[0], error);
  }
  return std::unique_ptr<ChildProcess>(new ChildProcess(pid, pipe_ends[0]));
}

ChildProcess::~ChildProcess() {
  Kill();
  close(output_);
}

absl::StatusOr<std::string> ChildProcess::ReadLine() {
  for (;;) {
    const size_t end = buffered_.find('\n');
    if (end != std::string::npos) {
      std::string line = buffered_.substr(0, end);
      buffered_.erase(0, end + 1);
      return line;
    }
    char bytes[4096];
    const ssize_t count = read(output_, bytes, sizeof(bytes));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return Unavailable("the program's output has ended");
    buffered_.append(bytes, static_cast<size_t>(count));
  }
}

void ChildProcess::Signal(int signal) {
  if (!waited_) kill(pid_, signal);
}

int ChildProcess::Wait() {
  if (waited_) return exit_status_;
  int status = 0;
  pid_t result = 0;
  do {
    result = waitpid(pid_, &status, 0);
  } while (result < 0 && errno == EINTR);
  TKV_CHECK(result == pid_);
  waited_ = true;
  exit_status_ = WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
  return exit_status_;
}

void ChildProcess::Kill() {
  Signal(SIGKILL);
  Wait();
}

std::string ProgramPath(const std::string& name) {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path() / name;
}

}  // namespace tinykv
