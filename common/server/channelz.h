// These functions read gRPC's statistics (channelz). They cover all servers of the process.
#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include <asio/ip/tcp.hpp>

namespace tinykv::channelz {

// Ends identifies a TCP connection.
struct Ends {
  asio::ip::tcp::endpoint client;
  asio::ip::tcp::endpoint server;

  std::weak_ordering operator<=>(const Ends&) const = default;
};

// Returns the ends of an accepted socket, in the form that channelz has. They are empty if the
// descriptor is no connection.
Ends EndsOf(int socket);

struct Connection {
  int64_t id = 0;  // It is never used again.
  Ends ends;
  int64_t started_calls = 0;
  int64_t open_calls = 0;
};

// Returns all connections of clients, with exact numbers. This is slow if there are many.
std::vector<Connection> ListConnections();

// Returns the open calls according to the totals of the servers. This is fast, but may be too high.
int64_t EstimateOpenCalls();

}  // namespace tinykv::channelz
