// A Host is a simulated machine with one program. It starts the program as a new Process each time.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <string>

#include "tests/simulation/system/network.h"

namespace tinykv::simulation {

class Host {
 public:
  struct Options {
    std::string name = {};
    sim::MachineOptions machine = {};
    uint64_t locks_per_preemption = 0;
    // This is the main thread. The process ends when it returns.
    std::function<void(Host&)> program = {};
  };

  // Adds a machine to the world of `network`, which must outlive the host. It is down at first.
  Host(Network& network, Options options);

  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // The next two methods are for events of the world, and not for threads.
  void Start() { network_.world().Start(node_); }
  void Crash(sim::CrashKind kind);

  bool is_up() const { return network_.world().IsUp(node_); }
  // Returns whether the program has returned in its last process.
  bool has_returned() const { return has_returned_; }

  const std::string& name() const { return options_.name; }
  sim::NodeId node() const { return node_; }
  std::string address() const { return Network::AddressOf(node_, port_offset_); }
  // Gives the next process another address. The port above each address is that for raw keys.
  void ChangeAddress() { port_offset_ += 2; }
  sim::Machine& machine() const { return network_.world().machine(node_); }
  Disk& disk() { return disk_; }
  // Returns the number of starts so far.
  size_t starts() const { return processes_.size(); }
  // Returns the last process. REQUIRES: starts() > 0.
  Process& process() { return processes_.back(); }

  // This function is called once, when a process has ended by itself. It may be null.
  std::function<void()> on_exit;
  // The date of the next processes is ahead by this time.
  std::chrono::milliseconds date_error = {};
  // The data of this store is out of date, so it must not take part in Raft, and may end.
  bool is_stale = false;

 private:
  std::unique_ptr<sim::Process> NewProcess();

  Network& network_;
  const Options options_;
  const sim::NodeId node_;
  Disk disk_;
  std::deque<Process> processes_;
  int port_offset_ = 0;
  bool has_returned_ = false;
};

}  // namespace tinykv::simulation
