// RunServer is the main function of all servers of the project:
//
//   int main(int argc, char** argv) {
//     return tinykv::RunServer({.name = "stage1-server", .stage = 1, .purpose = "…", .open = Open},
//                              argc, argv);
//   }
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/config/config_flags.h"
#include "common/config/server_config.h"
#include "common/server/server.h"
#include "common/server/status_server.h"

namespace tinykv {

// StageParts is what a stage adds to the server: storage, handlers and engines.
//
// Thread-safety: Status() and Health() are called from several threads concurrently, but never at
// the same time as Close().
class StageParts {
 public:
  virtual ~StageParts() = default;

  // Returns an error if the parts can no longer serve requests.
  virtual absl::Status Health() { return absl::OkStatus(); }

  // Returns whether healthy parts also have what they need from other servers, such as a leader.
  // One thread calls this about once a second, for /readyz. It must not block.
  virtual bool IsReady() { return true; }

  // Lets other servers take over the work of this one, before an orderly stop. Requests are still
  // served meanwhile. Returns after `timeout` at the latest, and soon if no server can take over.
  virtual void HandOver(Duration /*timeout*/) {}

  // Answers the requests that wait for other servers with an error, now and from now on. An orderly
  // stop calls this if requests outlast its patience. It must not block.
  virtual void GiveUp() {}

  // Closes the parts so that their data is safe. REQUIRES: no request is running.
  virtual absl::Status Close() = 0;

  // Returns an object whose members are added to /status, for example {"engine": {…}}.
  virtual nlohmann::json Status() = 0;

  // Returns pages for the status server. They are served until Close().
  virtual std::vector<StatusPage> Pages() { return {}; }
};

struct ServerProgram {
  std::string name;  // the beginning of all error messages
  int stage = 0;     // the stage whose data directories the server accepts
  std::string purpose;

  // Opens the parts in config.data, and installs their handlers in `server`, which is not started
  // yet. `config` and `metrics` outlive the parts, and the parts outlive `server`. Returns
  // kCancelled if a stop signal has ended its wait for another server.
  std::function<absl::StatusOr<std::unique_ptr<StageParts>>(const ServerConfig& config,
                                                            Server& server, Metrics& metrics)>
      open;

  // Returns whether the disk has enough free space again. It is called after a full disk has
  // stopped the parts, that is, after Health() or `open` has returned kResourceExhausted. If the
  // function is empty or raft.disk_reserve is 0, the server treats a full disk like any other
  // error.
  std::function<bool(const ServerConfig& config)> has_disk_space = {};

  // The settings if neither the configuration file nor a flag changes them.
  ServerConfig defaults = {};

  bool is_scheduler = false;  // selects the flags of common/config/original_flags.h
};

// Reads the settings, waits for its address, locks the data directory, opens the parts, and serves
// until a stop signal arrives (signals.h). Then it hands its work over, and closes everything in
// the opposite order. When the server is ready, it prints HOST:PORT in one line to standard output,
// because the caller may have selected port 0.
//
// If a full disk stops the parts, RunServer calls program.has_disk_space once a second. As soon as
// that returns true, it closes everything and opens it again, as a restart of the process would.
// Until then, the parts answer the requests that they can still serve. A lack of file descriptors
// is handled in the same way. After kDataLoss or kFailedPrecondition, a restart would not help, so
// the server stays and reports the error. After kAborted, it opens again at once. Any other error
// of Health() ends it.
//
// Returns the exit status: 0 for success; 1 if a part has stopped, or failed to start or to close;
// 2 for an invalid flag or setting. After an error, one line on standard error gives the reason,
// and everything that was started is closed.
int RunServer(const ServerProgram& program, int argc, char** argv);

// The following are parts of RunServer(), for a process with several servers.

// Prepares threads, signals, the log and crash reports. REQUIRES: no other thread runs yet.
void PrepareProcess();

// Does the same as LoadConfig(), and also prints the help or the version if a flag asks for it.
absl::StatusOr<ProgramAction> ReadCommandLine(const ProgramDescription& program, int argc,
                                              char** argv, const Config& config);

// Waits up to `timeout` for a stop signal (signals.h), and returns whether one has arrived, now or
// earlier. REQUIRES: PrepareProcess() was called.
bool WaitForStopSignal(Duration timeout);

// A start that needs another server calls this between its attempts. It reports `event` and `why`
// to the operator, and pauses. Errors: the start must end; kCancelled after a stop signal.
absl::Status WaitForOthers(const Server& server, std::string_view event, const absl::Status& why);

// RunningServer is a server with its parts and its status page.
//
// Thread-safety: none.
class RunningServer {
 public:
  // Starts a server that runs until the process ends. `program` and `config` must live as long.
  // Errors: the reason why it cannot start, with what to do.
  static absl::StatusOr<RunningServer*> Start(const ServerProgram& program,
                                              const ServerConfig& config);
  virtual ~RunningServer() = default;

  // Returns HOST:PORT of the status page, with the actual port.
  virtual const std::string& status_address() const = 0;

  // See StageParts. This also updates /readyz, so call it about once a second.
  virtual absl::Status Health() = 0;
};

}  // namespace tinykv
