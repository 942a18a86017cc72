#include "common/server/call_limit.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <grpc/grpc.h>
#include <grpc/support/alloc.h>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "common/env/clock.h"

namespace tinykv {
namespace {

using Endpoint = asio::ip::tcp::endpoint;

constexpr std::chrono::milliseconds kCallCheckInterval{50};

// Calls that end during an exact count make its result too low, so do not rely on it for longer.
constexpr std::chrono::seconds kCallCountLifetime{1};

// Parses and frees an answer of channelz. It is null if the server or the socket no longer exists.
nlohmann::json ParseChannelz(char* answer) {
  const std::unique_ptr<char, decltype(&gpr_free)> text(answer, gpr_free);
  if (text == nullptr) return nullptr;
  return nlohmann::json::parse(text.get(), nullptr, /*allow_exceptions=*/false);
}

// Channelz writes large numbers as strings, and omits those that are 0.
int64_t ChannelzNumber(const nlohmann::json& number) {
  return number.is_string() ? std::stoll(number.get<std::string>()) : 0;
}

// Returns how many "calls" or "streams" have started and not ended.
int64_t OpenIn(nlohmann::json& data, const std::string& kind) {
  return ChannelzNumber(data[kind + "Started"]) - ChannelzNumber(data[kind + "Succeeded"]) -
         ChannelzNumber(data[kind + "Failed"]);
}

nlohmann::json ChannelzServers() { return ParseChannelz(grpc_channelz_get_servers(0))["server"]; }

// Returns the open calls according to the totals of the servers. This is fast, but may be too high.
int64_t EstimateCalls() {
  int64_t calls = 0;
  for (nlohmann::json& server : ChannelzServers()) calls += OpenIn(server["data"], "calls");
  return calls;
}

// Gives an IPv4 address the same form, whether it was seen by an IPv4 or by an IPv6 socket.
asio::ip::address PlainHost(const asio::ip::address& host) {
  if (host.is_v4()) return host;
  if (host.to_v6().is_v4_mapped()) return make_address_v4(asio::ip::v4_mapped, host.to_v6());
  return asio::ip::address_v6(host.to_v6().to_bytes());  // Channelz omits the interface.
}

// Decodes the 4 or 16 bytes of an IP address.
asio::ip::address ChannelzHost(const std::string& base64) {
  std::string bytes;
  absl::Base64Unescape(base64, &bytes);
  asio::ip::address_v6::bytes_type ipv6 = asio::ip::make_address_v6("::ffff:0.0.0.0").to_bytes();
  if (bytes.size() <= ipv6.size()) std::ranges::copy(bytes, ipv6.end() - bytes.size());
  return PlainHost(asio::ip::address_v6(ipv6));
}

// Returns the exact number of open calls of each host.
std::map<asio::ip::address, int64_t> CountCalls() {
  constexpr intptr_t kAll = INT32_MAX;
  std::map<asio::ip::address, int64_t> calls;
  for (nlohmann::json& server : ChannelzServers()) {
    const int64_t id = ChannelzNumber(server["ref"]["serverId"]);
    nlohmann::json list = ParseChannelz(grpc_channelz_get_server_sockets(id, 0, kAll));
    for (nlohmann::json& entry : list["socketRef"]) {
      nlohmann::json socket =
          ParseChannelz(grpc_channelz_get_socket(ChannelzNumber(entry["socketId"])))["socket"];
      const nlohmann::json& host = socket["remote"]["tcpip_address"]["ip_address"];
      if (host.is_string()) calls[ChannelzHost(host)] += OpenIn(socket["data"], "streams");
    }
  }
  return calls;
}

// Returns the client of a socket, or an empty endpoint if the descriptor is no connection.
Endpoint ClientOfSocket(int socket) {
  Endpoint client;
  auto size = static_cast<socklen_t>(client.capacity());
  if (getpeername(socket, client.data(), &size) != 0) return {};
  return {PlainHost(client.address()), client.port()};
}

// Ends the connection of `socket`, if it is still the one with `client`.
void Disconnect(int socket, const Endpoint& client) {
  // gRPC may close the descriptor at any time, and another connection may get it. A copy cannot
  // change after the comparison.
  const int copy = fcntl(socket, F_DUPFD_CLOEXEC, 0);
  if (copy < 0) return;
  // Unlike shutdown(), connecting to no address also drops the calls that wait in the kernel.
  const sockaddr nowhere = {.sa_family = AF_UNSPEC, .sa_data = {}};
  if (ClientOfSocket(copy) == client && connect(copy, &nowhere, sizeof(nowhere)) != 0) {
    shutdown(copy, SHUT_RDWR);
  }
  close(copy);
}

}  // namespace

CallLimit::CallLimit(int64_t calls_max)
    : calls_max_(calls_max), executor_(MakeThreadExecutor({.name = "call-limit"})) {
  CheckLater();
}

bool CallLimit::Admits(int socket) {
  const Endpoint client = ClientOfSocket(socket);
  MutexLock lock(mutex_);
  client_by_socket_[socket] = client;
  return !locked_out_.contains(client.address());
}

void CallLimit::CheckLater() {
  executor_->PostAfter(kCallCheckInterval, [this] {
    LockOut(FindWorstHosts());
    CheckLater();
  });
}

CallLimit::Hosts CallLimit::FindWorstHosts() {
  const Duration now = SystemClock().Now();
  if (now - last_count_ > kCallCountLifetime) missed_ends_ = 0;
  const int64_t estimate = EstimateCalls();
  if (estimate - missed_ends_ <= calls_max_) return {};
  std::vector<std::pair<int64_t, asio::ip::address>> hosts;
  int64_t total = 0;
  for (const auto& [host, calls] : CountCalls()) {
    hosts.emplace_back(calls, host);
    total += calls;
  }
  last_count_ = now;
  missed_ends_ = std::max<int64_t>(0, std::min(estimate, EstimateCalls()) - total);
  std::ranges::sort(hosts, std::greater());
  Hosts worst;
  for (const auto& [calls, host] : hosts) {
    if (total > calls_max_) worst.insert(host);
    total -= calls;
  }
  return worst;
}

void CallLimit::LockOut(Hosts hosts) {
  MutexLock lock(mutex_);
  std::swap(hosts, locked_out_);
  if (locked_out_.empty()) return;
  for (const asio::ip::address& host : locked_out_) {
    if (hosts.contains(host)) continue;
    warnings_.Warning(SystemClock().Now(), "disconnects a host, because too many calls are open",
                      {{"host", host.to_string()}, {"limit", calls_max_}});
  }
  for (const auto& [socket, client] : client_by_socket_) {
    if (locked_out_.contains(client.address())) Disconnect(socket, client);
  }
}

}  // namespace tinykv
