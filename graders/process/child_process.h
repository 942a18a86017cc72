// ChildProcess is a program that runs next to a test or a benchmark.
//
// Its standard output is a pipe to this process. Its standard error is inherited or goes to a file.
// The destructor kills the program, so that no test leaves a server behind.
//
// Thread-safety: none.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv {

class ChildProcess {
 public:
  // Starts the program arguments[0], a path, with `arguments`. Standard error is appended to
  // `error_file`, or inherited if `error_file` is empty. Errors: those of the system calls.
  static absl::StatusOr<std::unique_ptr<ChildProcess>> Start(
      const std::vector<std::string>& arguments, const std::string& error_file = "");

  struct Options {
    std::string input_file = {};   // inherited if empty
    std::string output_file = {};  // is replaced; ReadLine() reads the output if this is empty
    std::string error_file = {};   // is appended to; inherited if empty
    std::string folder = {};       // the working directory; inherited if empty
    std::optional<std::vector<std::string>> environment = {};  // NAME=VALUE; inherited if not set
  };
  static absl::StatusOr<std::unique_ptr<ChildProcess>> StartWith(
      const Options& options, const std::vector<std::string>& arguments);

  ~ChildProcess();

  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Blocks until there is another line of standard output, and returns it without the newline.
  // Errors: kUnavailable if the output has ended, because the program has exited or closed it.
  absl::StatusOr<std::string> ReadLine();

  void Signal(int signal);

  // Blocks until the program ends. Returns its exit status, or the negated number of the signal
  // that ended it.
  int Wait();

  // Sends SIGKILL and waits for the program's end.
  void Kill();

  pid_t pid() const { return pid_; }

 private:
  ChildProcess(pid_t pid, int output) : pid_(pid), output_(output) {}

  const pid_t pid_;
  const int output_;      // the read end of the program's standard output
  std::string buffered_;  // was read from `output_`, but not returned yet
  bool waited_ = false;
  int exit_status_ = 0;
};

// Returns the path of a program of this build, such as "stage1-server". All programs are in the
// folder of the running one.
std::string ProgramPath(const std::string& name);

}  // namespace tinykv
