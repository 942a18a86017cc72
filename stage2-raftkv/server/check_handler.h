// TableCheckHandler verifies the tables of a store in the background, and answers the rpc Check,
// with which tinykv-ctl asks for this. The store itself repairs the damage (extras/repairs.h).
//
// Thread-safety: safe.
#pragma once

#include <vector>

#include <asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "lsm/table_checker.h"
#include "proto/kvrpcpb.pb.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {

class TableCheckHandler {
 public:
  // `engines` must be those of `store`. The checks run on `background`. The handler uses `timers`
  // only to delay answers. All arguments must outlive the handler.
  TableCheckHandler(const ServerConfig::Engine& config, raftstore::Engines engines,
                    const raftstore::Store& store, Executor& background, Executor& timers);

  // Returns the progress of the check. While one runs, waits a moment first, so that the caller can
  // ask again at once.
  asio::awaitable<absl::StatusOr<kvrpcpb::CheckResponse>> Check(
      const kvrpcpb::CheckRequest& request);

  // Returns the object `check` of /status.
  nlohmann::json Status() const;
  void Collect(MetricSink& sink) const;

 private:
  std::vector<lsm::DamagedTable> FindDamage() const;

  const raftstore::Engines engines_;
  const raftstore::Store& store_;
  Executor& timers_;
  lsm::TableChecker checker_;
};

}  // namespace tinykv
