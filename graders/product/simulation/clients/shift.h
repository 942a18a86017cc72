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
#include "graders/product/simulation/cluster.h"
#include "graders/product/simulation/faults.h"

namespace tinykv::simulation {

// A Workload checks the answers that its clients get. They may crash in the middle of any call, so
// it records each request before it is sent.
class Workload {
 public:
  virtual ~Workload() = default;

  // Does the checks that need all answers. Its clients have ended.
  virtual void Check() = 0;
};

class Shift {
 public:
  // Starts the clients that the plan has. Their keys begin with `prefix`.
  Shift(Cluster& cluster, Faults& faults, std::string prefix, bool is_beside_restore = false);

  // Stops the clients, waits for them, and checks their answers. Blocks the calling thread.
  void End();

  // The rest is for workloads.

  // Starts a client. `connect` returns its step, which is repeated until the shift ends.
  using Step = std::function<void()>;
  void AddClient(const std::string& name, std::function<Step()> connect);

  Cluster& cluster() const { return cluster_; }
  const std::string& prefix() const { return prefix_; }
  // Returns whether a restore of other keys was still running when the shift began.
  bool is_beside_restore() const { return is_beside_restore_; }
  // Returns whether the clients have been told to stop.
  bool is_over() const { return is_over_; }

 private:
  Cluster& cluster_;
  Faults& faults_;
  const std::string prefix_;
  const bool is_beside_restore_;
  bool is_over_ = false;
  std::vector<Host*> clients_;
  std::vector<std::unique_ptr<Workload>> workloads_;
};

// Short transactions fight over a few keys. Their history must have snapshot isolation.
std::unique_ptr<Workload> StartSharedKeys(Shift& shift);
// Large transactions write and delete whole tables, of which readers must never see a part.
std::unique_ptr<Workload> StartTables(Shift& shift);
// Raw keys must be linearizable.
std::unique_ptr<Workload> StartRawKeys(Shift& shift);
// Splits and scatters regions on request.
void StartPlacement(Shift& shift);

// Returns a client of the library, with options that the seed has drawn.
std::shared_ptr<Database> OpenDatabase(Cluster& cluster, TransactionOptions options = {});

// Blocks the calling thread for a random time up to `longest`.
void Rest(Cluster& cluster, Duration longest);

}  // namespace tinykv::simulation
