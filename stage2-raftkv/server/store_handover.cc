// This file hands over the leaderships of a store before an orderly stop.
#include <algorithm>
#include <chrono>

#include "common/base/log.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "stage2-raftkv/raftstore/extras/handover.h"
#include "stage2-raftkv/server/store_server.h"

namespace tinykv {

void StoreServer::HandOver(Duration timeout) {
  // Waiting longer than an election would take gains nothing. But short ticks do not make the other
  // stores faster.
  const Duration election =
      config_.raft.election_ticks * std::chrono::milliseconds(1) * config_.raft.tick_ms;
  const Duration idle_timeout = std::max<Duration>(election, std::chrono::seconds(2));
  const auto timers = MakeThreadExecutor({.threads = 1, .name = "handover"});
  const Duration began = SystemClock().Now();
  const raftstore::HandoverResult result = WaitFor(
      InlineExecutor(),
      raftstore::HandOverLeaderships(
          {.store = *store_,
           .clock = SystemClock(),
           .timers = *timers,
           .is_unreachable = [this](StoreId store) { return transport_->IsUnreachable(store); },
           .timeout = timeout,
           .idle_timeout = idle_timeout,
           .ranks = options_.prepare_stop ? options_.prepare_stop() : std::map<StoreId, int>()}));
  if (result.handed_over + result.kept == 0) return;
  log::Info("handed over leaderships",
            {{"regions", result.handed_over},
             {"without_successor", result.kept},
             {"ms", (SystemClock().Now() - began) / std::chrono::milliseconds(1)}});
}

}  // namespace tinykv
