// RunningStores has the raftstore::Store of each running server, also of the schedulers. It
// replaces the functions of stage2-raftkv/server/served_store.h, and shrinks the limits in the
// options.
//
// Thread-safety: none. A real process can have only one such object.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raftstore/store.h"
#include "tests/simulation/system/process.h"

namespace tinykv::simulation {

// A RunningStore is never destroyed. A server that opens its store again gets a new one.
struct RunningStore {
  Process& process;  // Its machine has the clock.
  // Only threads of the process may read the engines, and only until the store is closed.
  const raftstore::StoreEnvironment environment;
  raftstore::Store* store = nullptr;  // null while it opens, and after it is closed
  bool has_served = false;

  // The stores and the schedulers are two clusters, which use the same ids.
  bool is_scheduler() const { return process.name().starts_with("scheduler"); }
  // Returns whether an event of the world may call the store, and may read its views. A thread that
  // has lost its processor may hold a mutex.
  bool has_no_locks() const { return process.held_mutexes == 0; }
  // Returns whether an event of the world may also read the peers.
  bool is_at_rest() const { return has_no_locks() && IsBetweenTasks(environment.raft); }
};

class RunningStores {
 public:
  RunningStores();
  // Returns the only object, for functions that replace those of the servers.
  static RunningStores& Get();

  // Returns the open stores of the living processes.
  std::vector<const RunningStore*> All();

  // This function sees each Raft message on the thread that sends it, before the transport gets
  // it. It may be null.
  std::function<void(const RunningStore&, const raft_serverpb::RaftMessage&)> on_send;

  // These two methods implement the replaced functions.
  absl::StatusOr<std::unique_ptr<raftstore::Store>> Open(
      raftstore::StoreOptions options, const raftstore::StoreEnvironment& environment,
      raftstore::Extensions extensions);
  void Close(raftstore::Store& store);

 private:
  std::deque<RunningStore> stores_;
  std::vector<std::unique_ptr<Transport>> transports_;
};

}  // namespace tinykv::simulation
