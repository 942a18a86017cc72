// ConnectionAcceptor listens on an address and passes each arriving connection to a consumer.
//
// It replaces the listener of gRPC, which stops permanently after the first failure of accept(),
// for example when the process has no file descriptor left.
//
// Invariant: it accepts connections from Start() until its destructor runs, even after errors.
//
// When there are too many connections, or most descriptors are in use (descriptor_limit.h), a new
// connection is closed immediately. The client then does not wait and can ask another store.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <thread>
#include <vector>

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/base/address.h"
#include "common/env/clock.h"
#include "common/server/open_connections.h"

namespace tinykv {

struct ConnectionLimits {
  uint64_t connections_max = 0;  // One host may have half of them.
  // The kernel closes a connection whose client takes none of the waiting data for this time.
  Duration send_timeout = {};
};

class ConnectionAcceptor {
 public:
  // Listens on all IP addresses of the host in `address`. Skips an IP address that this machine
  // does not have if another one works. Port 0 selects a free port. Connections wait until Start().
  // Errors: kUnavailable if no IP address works, or if the port is taken on one of them.
  static absl::StatusOr<std::unique_ptr<ConnectionAcceptor>> Listen(const Address& address) {
    return Open(address, /*listens=*/true);
  }
  // See CheckPort() in port.h.
  static absl::Status Check(const Address& address) {
    return Open(address, /*listens=*/false).status();
  }

  // Closes the port. After this returns, the consumer is not called any more.
  ~ConnectionAcceptor();

  ConnectionAcceptor(const ConnectionAcceptor&) = delete;
  ConnectionAcceptor& operator=(const ConnectionAcceptor&) = delete;

  uint16_t port() const { return listeners_.front().local_endpoint().port(); }

  // A Consumer receives and owns the non-blocking socket of a connection. It runs on the accepting
  // thread, so it must return quickly.
  using Consumer = absl::AnyInvocable<void(int socket)>;

  // Starts to accept connections. REQUIRES: not started.
  void Start(const ConnectionLimits& limits, Consumer consumer);

  // Returns the listening sockets, for a caller that accepts connections itself and closes the
  // sockets. REQUIRES: not started. No other call may follow.
  std::vector<int> ReleaseSockets();

 private:
  ConnectionAcceptor() = default;

  static absl::StatusOr<std::unique_ptr<ConnectionAcceptor>> Open(const Address& address,
                                                                  bool listens);
  asio::awaitable<void> AcceptFrom(asio::ip::tcp::acceptor& listener);
  // Returns the reason if the connection must be refused.
  absl::Status Admit(asio::ip::tcp::socket& connection);
  void WarnOfRefusal(std::string_view reason);

  asio::io_context context_;
  std::vector<asio::ip::tcp::acceptor> listeners_;  // never empty
  ConnectionLimits limits_;
  OpenConnections open_;
  Consumer consumer_;
  Duration next_warning_ = Duration::zero();
  std::thread thread_;
};

}  // namespace tinykv
