// A Shift is a group of clients that work on their own keys until they are told to stop. A run has
// one shift, or two if the operator restores a backup in between.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/client/txn/database.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

class Faults;

// A Workload checks the answers that its clients get. They may crash in the middle of any call, so
// it records each request before it is sent.
class Workload {
 public:
  virtual ~Workload() = default;

  // Does the checks that need all answers. Its clients have ended.
  virtual void Check() = 0;
  // See Shift::ExcuseLoss(). Only the workloads of a plan with mistakes need this.
  virtual void ExcuseLoss(const std::string& /*start*/, const std::string& /*end*/) {}
};

class Shift {
 public:
  // Starts the clients that the plan has. Their keys begin with `prefix`.
  Shift(Cluster& cluster, Faults& faults, std::string prefix, bool follows_restore = false);

  // Stops the clients, and waits for them. Blocks the calling thread.
  void Stop();
  // Calls Stop(), and checks the answers of the clients.
  void End();
  // Allows the loss of all writes so far from `start` to `end`. An empty `end` is no limit.
  void ExcuseLoss(const std::string& start, const std::string& end);

  // The rest is for workloads.

  // Starts a client. `connect` returns its step, which is repeated until the shift ends.
  using Step = std::function<void()>;
  void AddClient(const std::string& name, std::function<Step()> connect);

  Cluster& cluster() const { return cluster_; }
  const std::string& prefix() const { return prefix_; }
  // Returns one of the keys that the transactions share.
  std::string AnySharedKey() const;
  // Returns whether a restore of other keys has begun before the shift. It may still be running.
  bool follows_restore() const { return follows_restore_; }
  // Returns whether the clients have been told to stop.
  bool is_over() const { return is_over_; }

 private:
  Cluster& cluster_;
  Faults& faults_;
  const std::string prefix_;
  const bool follows_restore_;
  bool is_over_ = false;
  std::vector<Host*> clients_;
  std::vector<std::unique_ptr<Workload>> workloads_;
};

// Short transactions fight over a few keys. Their history must have their isolation levels.
std::unique_ptr<Workload> StartSharedKeys(Shift& shift);
// Large transactions write and delete whole tables, of which readers must never see a part.
std::unique_ptr<Workload> StartTables(Shift& shift);
// Transactions must see all that has ended before they began.
std::unique_ptr<Workload> StartCounters(Shift& shift);
// A written or locked key must also protect what a body reads through a snapshot of its own.
std::unique_ptr<Workload> StartTickets(Shift& shift);
// Raw keys must be linearizable.
std::unique_ptr<Workload> StartRawKeys(Shift& shift);
// One client sends all raw calls of both protocols, and compares each answer with a model.
std::unique_ptr<Workload> StartRawModel(Shift& shift);
// Serializable transactions book the places of a room at the same time, and must not overfill it.
void StartBookings(Shift& shift);
// Queries of the coprocessor must return what a scan finds.
void StartQueries(Shift& shift);
// Splits, scatters and moves regions, and transfers their leaders.
void StartPlacement(Shift& shift);
// Sends the lookups of the scheduler and of PD, and checks the answers.
void StartLookups(Shift& shift);
// Holds old versions, and tries to raise the safe point above them.
void StartHolds(Shift& shift);

// Returns a client of the library, with options that the seed has drawn. Most clients use
// snapshot isolation, because a plan may lack the serializable level.
std::shared_ptr<Database> OpenDatabase(Cluster& cluster,
                                       TransactionOptions options = {
                                           .isolation = IsolationLevel::kSnapshot});

// Returns a function for the calling client. It tries once to move the leader of a key's region.
using MoveLeader = std::function<void(const std::string& key)>;
MoveLeader NewLeaderMover(Shift& shift);

// Blocks the calling thread for a random time up to `longest`.
void Rest(Cluster& cluster, Duration longest);

}  // namespace tinykv::simulation
