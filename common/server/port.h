// A Port serves rpcs on one address. Each port has its own limits for connections and for arriving
// requests, so clients cannot use up those of the stores.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/server/rpc.h"

namespace tinykv {

class ConnectionWatch;
struct ServerOptions;

// A connection may have this many calls at a time. Its client holds back further ones.
inline constexpr int kCallsPerConnectionMax = 1024;

class Port {
 public:
  virtual ~Port() = default;

  // Returns HOST:PORT with the actual port.
  virtual const std::string& address() const = 0;

  // Begins to serve. `rules` and `watch` must outlive the port's connections.
  virtual void Serve(std::vector<Rpc> rpcs, const ServerOptions& options, CallRules& rules,
                     ConnectionWatch& watch) = 0;

  // The next three methods need a port that serves.

  // Sets the answer to health checks.
  virtual void SetServing(bool serving) = 0;
  virtual void StopAccepting() = 0;
  // Waits until `deadline`, cancels the remaining calls, and returns when no handler is running.
  virtual void Shutdown(std::chrono::system_clock::time_point deadline) = 0;
};

// Returns a port of gRPC. Errors: same as Server::Start().
absl::StatusOr<std::unique_ptr<Port>> OpenPort(const std::string& address);

// Returns OK if the port could be opened now. Accepts no connection. Errors: kNotFound if the name
// does not resolve or the machine lacks the address, which may both change; those of OpenPort().
absl::Status CheckPort(const std::string& address);

}  // namespace tinykv
