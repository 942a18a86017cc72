// CallLimit limits the open calls of a server. A call needs memory as soon as its headers arrive,
// but gRPC neither counts this memory, nor passes the call on before its request is complete.
//
// So a thread reads gRPC's statistics (channelz) 20 times a second. While there are too many calls,
// the hosts with the most calls lose all their connections and get no new ones. Closing only their
// largest connections is not enough, because gRPC starts calls faster than it ends them.
// The statistics cover the whole process, so all servers of a process count towards the limit.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include <asio/ip/tcp.hpp>

#include "common/base/log_limit.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"

namespace tinykv {

class CallLimit {
 public:
  explicit CallLimit(int64_t calls_max);

  // Returns whether the host of a new connection may connect. If so, this object may later end the
  // connection. It never closes the descriptor.
  bool Admits(int socket);

 private:
  using Hosts = std::set<asio::ip::address>;

  void CheckLater();
  // Returns the hosts without which the calls would be within the limit.
  Hosts FindWorstHosts();
  void LockOut(Hosts hosts);

  const int64_t calls_max_;
  // gRPC's totals may miss the end of a failed call. An exact count finds how many they have
  // missed.
  int64_t missed_ends_ = 0;
  Duration last_count_ = Duration::zero();
  log::LogLimit warnings_;
  Mutex mutex_;
  Hosts locked_out_ ABSL_GUARDED_BY(mutex_);
  // An entry remains after its connection has ended, until the descriptor is used again.
  std::map<int, asio::ip::tcp::endpoint> client_by_socket_ ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<Executor> executor_;  // is last, so that its thread ends first
};

}  // namespace tinykv
