#include "common/server/connection_acceptor.h"

#include <algorithm>
#include <string>
#include <utility>

#include <netinet/tcp.h>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/server/descriptor_limit.h"

namespace tinykv {
namespace {

using asio::ip::tcp;

// After accept() has failed, the acceptor waits this long before it tries again. Meanwhile, other
// parts of the process may release file descriptors.
constexpr std::chrono::milliseconds kRetryInterval{100};

// Limit the warnings, so that a client that connects again and again does not fill the log.
constexpr Duration kWarningInterval = std::chrono::seconds(10);

asio::error_code OpenListener(const tcp::endpoint& endpoint, bool listens,
                              tcp::acceptor& listener) {
  asio::error_code error;
  listener.open(endpoint.protocol(), error);
  // Without this option, bind() fails while old connections are in the state TIME_WAIT.
  if (!error) listener.set_option(tcp::acceptor::reuse_address(true), error);
  // Accepted sockets inherit this option. Without it, the kernel could delay a response until the
  // client has acknowledged the previous one.
  if (!error) listener.set_option(tcp::no_delay(true), error);
  if (!error) listener.bind(endpoint, error);
  if (!error && listens) listener.listen(tcp::acceptor::max_listen_connections, error);
  return error;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ConnectionAcceptor>> ConnectionAcceptor::Open(const Address& address,
                                                                             bool listens) {
  std::unique_ptr<ConnectionAcceptor> acceptor(new ConnectionAcceptor);
  auto& listeners = acceptor->listeners_;
  asio::error_code error;
  const auto found =
      tcp::resolver(acceptor->context_)
          .resolve(address.host, std::to_string(address.port), tcp::resolver::passive, error);
  for (const auto& entry : found) {
    tcp::endpoint endpoint = entry.endpoint();
    if (!listeners.empty()) endpoint.port(acceptor->port());
    const bool is_repeated =
        std::any_of(listeners.begin(), listeners.end(),
                    [&](const auto& listener) { return listener.local_endpoint() == endpoint; });
    if (is_repeated) continue;  // The hosts file may have an address twice.
    tcp::acceptor listener(acceptor->context_);
    const asio::error_code failure = OpenListener(endpoint, listens, listener);
    if (!failure) {
      listeners.push_back(std::move(listener));
    } else if (failure != asio::error::address_in_use) {
      // "localhost" may have an IPv6 address on a machine without IPv6. One working address is
      // enough.
      error = failure;
    } else if (address.port == 0 && !listeners.empty()) {
      return Open(address, listens);  // Try another port.
    } else {
      // Clients that use this IP address would reach another process.
      const Address taken{.host = endpoint.address().to_string(), .port = endpoint.port()};
      return Unavailable("cannot listen on ", taken.ToString(), ": ", failure.message(),
                         "; stop the program that uses the port, or choose another port");
    }
  }
  if (!listeners.empty()) return acceptor;
  const bool may_come = !listens && (found.empty() || error.value() == EADDRNOTAVAIL);
  return MakeStatus(may_come ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
                    Concat("cannot listen on ", address.ToString(), ": ", error.message(),
                           "; choose an address of this machine"));
}

ConnectionAcceptor::~ConnectionAcceptor() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

void ConnectionAcceptor::Start(const ConnectionLimits& limits, Consumer consumer) {
  limits_ = limits;
  consumer_ = std::move(consumer);
  for (tcp::acceptor& listener : listeners_) {
    StartCoroutine(context_.get_executor(), AcceptFrom(listener));
  }
  thread_ = std::thread([this] { context_.run(); });
}

std::vector<int> ConnectionAcceptor::ReleaseSockets() {
  std::vector<int> sockets;
  for (tcp::acceptor& listener : listeners_) sockets.push_back(listener.release());
  return sockets;
}

asio::awaitable<void> ConnectionAcceptor::AcceptFrom(tcp::acceptor& listener) {
  asio::steady_timer pause(context_);
  for (;;) {
    asio::error_code error;
    tcp::socket connection =
        co_await listener.async_accept(asio::redirect_error(asio::use_awaitable, error));
    if (error) {
      WarnOfRefusal(error.message());
      pause.expires_after(kRetryInterval);
      co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, error));
    } else if (const absl::Status admitted = Admit(connection); !admitted.ok()) {
      WarnOfRefusal(MessageOf(admitted));
    } else {
      connection.non_blocking(true, error);
      const int socket = connection.release(error);
      if (!error) consumer_(socket);
    }
  }
}

absl::Status ConnectionAcceptor::Admit(tcp::socket& connection) {
  const int socket = connection.native_handle();
  if (!IsForConnections(socket)) return ResourceExhausted("Too many open files");
  // Pings would not help here, because they wait behind the data that the client does not take.
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(limits_.send_timeout);
  const auto millis = static_cast<unsigned>(timeout.count());
  setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &millis, sizeof(millis));
  asio::error_code ignored;  // A client that has left already counts as the host 0.0.0.0.
  const std::string host = connection.remote_endpoint(ignored).address().to_string();
  return open_.Add(socket, host, limits_.connections_max);
}

void ConnectionAcceptor::WarnOfRefusal(std::string_view reason) {
  const Duration now = SystemClock().Now();
  if (now < next_warning_) return;
  next_warning_ = now + kWarningInterval;
  log::Warning("refuses connections", {{"error", reason}});
}

}  // namespace tinykv
