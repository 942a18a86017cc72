#include "common/server/channelz.h"

#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <string>

#include <grpc/grpc.h>
#include <grpc/support/alloc.h>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"

namespace tinykv::channelz {
namespace {

using asio::ip::tcp;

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

// Gives an IPv4 address the same form, whether it was seen by an IPv4 or by an IPv6 socket.
asio::ip::address PlainHost(const asio::ip::address& host) {
  if (host.is_v4()) return host;
  if (host.to_v6().is_v4_mapped()) return make_address_v4(asio::ip::v4_mapped, host.to_v6());
  return asio::ip::address_v6(host.to_v6().to_bytes());  // Channelz omits the interface.
}

// Decodes an address of channelz. Its IP address has 4 or 16 bytes.
tcp::endpoint ChannelzEndpoint(nlohmann::json& address) {
  nlohmann::json& fields = address["tcpip_address"];
  if (!fields["ip_address"].is_string() || !fields["port"].is_number()) return {};
  std::string bytes;
  absl::Base64Unescape(fields["ip_address"].get<std::string>(), &bytes);
  asio::ip::address_v6::bytes_type ipv6 = asio::ip::make_address_v6("::ffff:0.0.0.0").to_bytes();
  if (bytes.size() <= ipv6.size()) std::ranges::copy(bytes, ipv6.end() - bytes.size());
  return {PlainHost(asio::ip::address_v6(ipv6)), fields["port"].get<uint16_t>()};
}

// `get_name` is getpeername() or getsockname().
tcp::endpoint SocketEndpoint(int socket, int (*get_name)(int, sockaddr*, socklen_t*)) {
  tcp::endpoint end;
  auto size = static_cast<socklen_t>(end.capacity());
  if (get_name(socket, end.data(), &size) != 0) return {};
  return {PlainHost(end.address()), end.port()};
}

}  // namespace

Ends EndsOf(int socket) {
  const tcp::endpoint client = SocketEndpoint(socket, getpeername);
  return client.port() == 0 ? Ends() : Ends{client, SocketEndpoint(socket, getsockname)};
}

std::vector<Connection> ListConnections() {
  constexpr intptr_t kAll = INT32_MAX;
  std::vector<Connection> connections;
  for (nlohmann::json& server : ChannelzServers()) {
    const int64_t server_id = ChannelzNumber(server["ref"]["serverId"]);
    nlohmann::json list = ParseChannelz(grpc_channelz_get_server_sockets(server_id, 0, kAll));
    for (nlohmann::json& entry : list["socketRef"]) {
      const int64_t id = ChannelzNumber(entry["socketId"]);
      nlohmann::json socket = ParseChannelz(grpc_channelz_get_socket(id))["socket"];
      const Ends ends = {ChannelzEndpoint(socket["remote"]), ChannelzEndpoint(socket["local"])};
      if (ends.client.port() == 0) continue;  // The connection has just ended.
      connections.push_back({.id = id,
                             .ends = ends,
                             .started_calls = ChannelzNumber(socket["data"]["streamsStarted"]),
                             .open_calls = OpenIn(socket["data"], "streams")});
    }
  }
  return connections;
}

int64_t EstimateOpenCalls() {
  int64_t calls = 0;
  for (nlohmann::json& server : ChannelzServers()) calls += OpenIn(server["data"], "calls");
  return calls;
}

}  // namespace tinykv::channelz
