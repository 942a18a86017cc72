// WorldClients are the clients of a RegionsWorld. They send requests while faults occur, and check
// what they have seen.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <string>

#include "common/base/random.h"
#include "graders/cluster/regions_plan.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/world.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class WorldClients {
 public:
  // Returns the store with this number, or null while it does not work.
  using FindStore = std::function<StoreProcess*(uint64_t)>;

  virtual ~WorldClients() = default;

  // Makes the clients send requests until Stop(). Pending requests are still answered after that.
  virtual void Start() = 0;
  virtual void Stop() = 0;
  virtual bool IsIdle() const = 0;

  // Says that all faults are repaired. HaveAllProgressed() is then false until the clients have
  // made progress again.
  virtual void ExpectProgress() = 0;
  virtual bool HaveAllProgressed() const = 0;

  // Reads everything once more. REQUIRES: the clients are stopped.
  virtual void ReadAll() = 0;

  // Checks everything that the clients have seen. REQUIRES: ReadAll() was called, and they are
  // idle.
  virtual Result Check() const = 0;
  // Returns what the clients have seen so far, in Jepsen's format.
  virtual std::string JepsenHistory() const = 0;
  // Returns the exception that a handler has thrown, or null.
  virtual std::exception_ptr exception() const = 0;
  // Describes what the clients wait for.
  virtual std::string Describe() const = 0;

  // Returns a key at which a region can be split.
  virtual std::string AnyBound(Random& random) const = 0;
  // Returns the service that these clients need on a store, or null.
  virtual std::unique_ptr<StoreService> NewService(StoreProcess&) { return nullptr; }
};

// Creates the clients of a world. The world and the plan outlive them. The world runs no events
// after they are destroyed.
using MakeClients = std::function<std::unique_ptr<WorldClients>(
    sim::World& world, const RegionsPlan& plan, WorldClients::FindStore find_store)>;

}  // namespace tinykv::grading
