#include "common/server/connection_watch.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "common/base/replaceable.h"

namespace tinykv {
namespace {

constexpr std::chrono::milliseconds kCallCheckInterval{50};

// Calls that end during an exact count make its result too low, so do not rely on it for longer.
constexpr std::chrono::seconds kCallCountLifetime{1};

// The watch lists the connections this often within one idle timeout.
constexpr int kIdleChecksPerTimeout = 8;

// Ends the connection of `socket`, if it is still the one between `ends`.
void Disconnect(int socket, const channelz::Ends& ends) {
  // gRPC may close the descriptor at any time, and another connection may get it. A copy cannot
  // change after the comparison.
  const int copy = fcntl(socket, F_DUPFD_CLOEXEC, 0);
  if (copy < 0) return;
  // Unlike shutdown(), connecting to no address also drops the calls that wait in the kernel.
  const sockaddr nowhere = {.sa_family = AF_UNSPEC, .sa_data = {}};
  if (channelz::EndsOf(copy) == ends && connect(copy, &nowhere, sizeof(nowhere)) != 0) {
    shutdown(copy, SHUT_RDWR);
  }
  close(copy);
}

}  // namespace

ConnectionWatch::ConnectionWatch(const Limits& limits)
    : limits_(limits), executor_(MakeThreadExecutor({.name = "connections"})) {}

TKV_REPLACEABLE void ConnectionWatch::Start() {
  Repeat(kCallCheckInterval, &ConnectionWatch::LimitCalls);
  Repeat(std::max<Duration>(limits_.idle_timeout / kIdleChecksPerTimeout, kCallCheckInterval),
         &ConnectionWatch::CloseIdleConnections);
}

bool ConnectionWatch::Admits(int socket) {
  const channelz::Ends ends = channelz::EndsOf(socket);
  MutexLock lock(mutex_);
  ends_by_socket_[socket] = ends;
  return !locked_out_.contains(ends.client.address());
}

void ConnectionWatch::Repeat(Duration interval, void (ConnectionWatch::*check)()) {
  executor_->PostAfter(interval, [this, interval, check] {
    (this->*check)();
    Repeat(interval, check);
  });
}

void ConnectionWatch::LimitCalls() {
  Hosts hosts = FindWorstHosts();
  MutexLock lock(mutex_);
  std::swap(hosts, locked_out_);
  if (locked_out_.empty()) return;
  for (const asio::ip::address& host : locked_out_) {
    if (hosts.contains(host)) continue;
    warnings_.Warning(SystemClock().Now(), "disconnects a host, because too many calls are open",
                      {{"host", host.to_string()}, {"limit", limits_.open_calls_max}});
  }
  for (const auto& [socket, ends] : ends_by_socket_) {
    if (locked_out_.contains(ends.client.address())) Disconnect(socket, ends);
  }
}

ConnectionWatch::Hosts ConnectionWatch::FindWorstHosts() {
  const Duration now = SystemClock().Now();
  if (now - last_count_ > kCallCountLifetime) missed_ends_ = 0;
  const int64_t estimate = channelz::EstimateOpenCalls();
  if (estimate - missed_ends_ <= limits_.open_calls_max) return {};
  std::map<asio::ip::address, int64_t> calls_by_host;
  int64_t total = 0;
  for (const channelz::Connection& connection : channelz::ListConnections()) {
    calls_by_host[connection.ends.client.address()] += connection.open_calls;
    total += connection.open_calls;
  }
  last_count_ = now;
  missed_ends_ = std::max<int64_t>(0, std::min(estimate, channelz::EstimateOpenCalls()) - total);
  std::vector<std::pair<int64_t, asio::ip::address>> hosts;
  hosts.reserve(calls_by_host.size());
  for (const auto& [host, calls] : calls_by_host) hosts.emplace_back(calls, host);
  std::ranges::sort(hosts, std::greater());
  Hosts worst;
  for (const auto& [calls, host] : hosts) {
    if (total > limits_.open_calls_max) worst.insert(host);
    total -= calls;
  }
  return worst;
}

void ConnectionWatch::CloseIdleConnections() {
  const Duration now = SystemClock().Now();
  const std::map<int64_t, Pause> earlier = std::exchange(pauses_, {});
  std::set<channelz::Ends> expired;
  for (const channelz::Connection& connection : channelz::ListConnections()) {
    if (connection.open_calls > 0) continue;
    const auto known = earlier.find(connection.id);
    const bool continues =
        known != earlier.end() && known->second.started_calls == connection.started_calls;
    const Pause pause = continues ? known->second : Pause{connection.started_calls, now};
    pauses_[connection.id] = pause;
    if (now - pause.since >= limits_.idle_timeout) expired.insert(connection.ends);
  }
  MutexLock lock(mutex_);
  for (const auto& [socket, ends] : ends_by_socket_) {
    if (expired.contains(ends)) Disconnect(socket, ends);
  }
}

}  // namespace tinykv
