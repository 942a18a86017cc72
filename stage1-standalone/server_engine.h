// This file connects an engine to a server: to its configuration, its metrics and /status.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "common/storage/column_family.h"
#include "lsm/db.h"

namespace tinykv {

// Returns the engine options for the server configuration, with the real disk and the real clock.
// `background` must outlive the engine.
lsm::Options EngineOptions(const ServerConfig::Engine& engine, Executor& background);

// Adds the solution to an error of lsm::DB::Open() for `directory`. Returns kDataLoss unchanged,
// because its solution depends on whether other stores have the data.
absl::Status ExplainOpenError(const absl::Status& error, const std::string& directory);

// EngineNames contains the names under which the statistics of an engine are shown.
struct EngineNames {
  // These are the names in lsm::Options::column_families.
  std::vector<std::string> column_families = {kColumnFamilyNames.begin(), kColumnFamilyNames.end()};
  // The labels distinguish the engine from other engines of the same store.
  MetricSink::Labels labels = {};
};

void CollectEngineMetrics(const lsm::Statistics& statistics, MetricSink& sink,
                          const EngineNames& names = {});

// Returns a JSON object whose fields have the names of the members of lsm::Statistics. Times are in
// seconds, and their names say so. write_error is empty while writes work.
nlohmann::json EngineStatus(const lsm::Statistics& statistics, const EngineNames& names = {});

// Returns whether half the reserve of the disk is free again, so that the store can be opened again
// (ServerProgram::has_disk_space).
bool HasDiskReserve(const ServerConfig& config);

}  // namespace tinykv
