// A Sickness is a fault that lasts until the operator heals it, together with the truth about it.
// All functions here are for the operator's thread.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

struct Sickness {
  std::string text = {};  // for the log
  // The doctor must report `cause` for one of these servers, and must blame no other one. The cause
  // is empty if there is nothing to report, or if no server could report it.
  std::vector<Host*> sick = {};
  std::string cause = {};
  bool shows_life = true;      // The sick servers answer the doctor, or talk to other servers.
  bool stops_service = false;  // A region or the scheduler lacks a healthy majority.
  bool must_resign = false;  // The victim could keep its leaderships, but another server is fitter.
  bool ends_readiness = false;  // The victim runs, but must answer /readyz with 503.
  bool hits_all_alike = false;
  bool may_cost_copies = false;  // The scheduler may give up the peers of the sick servers.
  // The truth about this fault is not known beforehand. Only its effects say what must hold.
  bool is_judged_by_effects = false;
  bool hits_clients = false;  // No server can see that.
  Duration grace = {};        // The servers need so much longer to notice it.
  std::optional<Duration> blocks_applier_since = {};
  std::function<void()> heal = [] {};
};

// A flush or a snapshot that hangs looks like a long one, for which the manual allows 30 s instead
// of 5 s.
inline constexpr std::chrono::seconds kGraceOfLongWork{25};

// Begins a fault of this kind, and draws its details. REQUIRES: all servers run.
// kLostKind draws from Network::kinds_seen, so the network must have noted them for some seconds.
Sickness MakeSick(Cluster& cluster, LastingFault kind, Host& victim,
                  const std::vector<Host*>& clients);

bool IsScheduler(const Cluster& cluster, const Host& host);
// Runs `event` as an event of the world, and waits for it.
void RunInWorld(Cluster& cluster, const std::function<void()>& event);
// Stops a server as SIGTERM does, and waits for its end.
void StopAndWait(Host& server);

}  // namespace tinykv::simulation
