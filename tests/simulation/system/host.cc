#include "tests/simulation/system/host.h"

#include <memory>
#include <utility>

namespace tinykv::simulation {

Host::Host(Network& network, Options options)
    : network_(network),
      options_(std::move(options)),
      node_(network.world().AddNode(options_.machine,
                                    [this](sim::Machine&) { return NewProcess(); })),
      disk_(machine()) {}

void Host::Crash(sim::CrashKind kind) {
  process().End();
  network_.OnEnd(process(), /*has_lost_power=*/kind != sim::CrashKind::kProcess);
  network_.world().Crash(node_, kind);
}

std::unique_ptr<sim::Process> Host::NewProcess() {
  has_returned_ = false;
  Process& started = processes_.emplace_back(
      options_.name,
      Process::Parts{machine(), disk_, network_, options_.locks_per_preemption, date_error});
  Thread::Start(started, "main", [this, &started] {
    options_.program(*this);
    has_returned_ = true;
    network_.world().After({}, [this, &started] {
      if (started.has_ended()) return;
      Crash(sim::CrashKind::kProcess);
      if (on_exit) std::exchange(on_exit, nullptr)();
    });
  });
  return std::make_unique<sim::Process>();
}

}  // namespace tinykv::simulation
