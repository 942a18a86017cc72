// StatusServer shows the state of a server over HTTP, for people and for monitoring.
//
//   /         a page for a browser, which reads /status every second
//   /status   JSON
//   /metrics  the text format of Prometheus
//   /livez    always 200
//   /readyz   200 while the server can serve requests, else 503
//
// A program can add other pages.
//
// It uses TLS if the gRPC server does, and its callers need the role read. A browser sends a token
// as the password. A caller without credentials also needs an account and a host name that the
// guard admits. The last two pages are probes for a supervisor, and everyone may read them.
//
// It has its own threads, so it also answers when the gRPC server is overloaded.
//
// Thread-safety: call the methods that are not const from one thread; the others are safe.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "common/base/metrics.h"

namespace tinykv {

class Guard;

struct StatusPage {
  std::string path = {};  // for example "/status"
  std::string content_type = {};
  std::function<std::string()> content = {};  // called from several threads concurrently
};

class StatusServer {
 public:
  // Creates a server that is not started. `status` returns the object for /status and is called
  // from several threads concurrently. `metrics` must outlive the server. If `guard` is null,
  // there is no TLS and no check of roles.
  StatusServer(const std::function<nlohmann::json()>& status, const Metrics& metrics,
               std::shared_ptr<const Guard> guard = {});
  // Creates a server that has only the probes until ShowPages().
  explicit StatusServer(std::shared_ptr<const Guard> guard);
  ~StatusServer();  // same as Stop()

  StatusServer(const StatusServer&) = delete;
  StatusServer& operator=(const StatusServer&) = delete;

  // Adds pages, or replaces those with the same path.
  void AddPages(std::vector<StatusPage> pages);

  // Serves the usual pages, as the first constructor does, and `more`.
  void ShowPages(const std::function<nlohmann::json()>& status, const Metrics& metrics,
                 std::vector<StatusPage> more);
  // Removes all pages, and answers with 503 and `reason` instead. Returns when no page is running.
  void HidePages(std::string reason);

  void SetReady(bool is_ready);
  bool is_ready() const;

  // Starts to serve on `listen`, which is HOST:PORT. Port 0 selects a free port.
  // Errors: kUnavailable if the address is taken or does not belong to this machine;
  // kInvalidArgument if it is malformed.
  absl::Status Start(const std::string& listen);

  // Ends all connections, and continues with the guard's current certificates.
  // Errors: kUnavailable if the server has stopped, because it cannot use them.
  absl::Status Restart();

  // Returns HOST:PORT with the actual port, or "" before the start.
  const std::string& address() const;

  // Stops the server. Returns when no request is running.
  void Stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tinykv
