// ConnectionWatch ends the connections of clients that have too many open calls, or make no calls.
// Its thread learns both from gRPC's statistics (channelz.h).
//
// Too many calls: a call needs memory as soon as its headers arrive. But gRPC neither counts this
// memory, nor passes the call on before its request is complete. So the watch checks the number of
// calls 20 times a second. While there are too many, the hosts with the most calls lose all their
// connections and get no new ones. Closing only their largest connections is not enough, because
// gRPC starts calls faster than it ends them. All servers of a process count towards the limit.
//
// No calls: gRPC can close idle connections itself, but this makes every call slower.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include <asio/ip/address.hpp>

#include "common/base/log_limit.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/server/channelz.h"

namespace tinykv {

class ConnectionWatch {
 public:
  struct Limits {
    int64_t open_calls_max = 0;
    // A connection ends when it has had no open call for this time, or for up to a quarter more.
    Duration idle_timeout = {};
  };

  explicit ConnectionWatch(const Limits& limits);

  // Begins to watch. Call this after the gRPC servers are built, because gRPC lists a server in its
  // statistics while it is still constructing the entry.
  void Start();

  // Returns whether the host of a new connection may connect. If so, this object may later end the
  // connection. It never closes the descriptor.
  bool Admits(int socket);

 private:
  using Hosts = std::set<asio::ip::address>;

  // Pause is a time in which a connection has no calls.
  struct Pause {
    int64_t started_calls;  // before the pause
    Duration since;
  };

  void Repeat(Duration interval, void (ConnectionWatch::*check)());
  void LimitCalls();
  // Returns the hosts without which the calls would be within the limit.
  Hosts FindWorstHosts();
  void CloseIdleConnections();

  const Limits limits_;
  // gRPC's totals may miss the end of a failed call. An exact count finds how many they have
  // missed.
  int64_t missed_ends_ = 0;
  Duration last_count_ = Duration::zero();
  std::map<int64_t, Pause> pauses_;  // by the id of the connection
  log::LogLimit warnings_;
  Mutex mutex_;
  Hosts locked_out_ ABSL_GUARDED_BY(mutex_);
  // An entry remains after its connection has ended, until the descriptor is used again.
  std::map<int, channelz::Ends> ends_by_socket_ ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<Executor> executor_;  // is last, so that its thread ends first
};

}  // namespace tinykv
