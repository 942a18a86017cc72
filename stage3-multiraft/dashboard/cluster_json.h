// These functions describe a cluster for the dashboard and for Prometheus.
#pragma once

#include <cstdint>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "common/base/metrics.h"
#include "stage3-multiraft/scheduler/cluster_summary.h"

namespace tinykv {

// Returns whole seconds.
int64_t SecondsOf(Duration time);

// Returns a key as short printable text. If `is_encoded`, decodes it first, as far as possible.
std::string KeyText(const std::string& key, bool is_encoded);

// Returns the object "cluster" of /cluster; see dashboard.h.
nlohmann::json ToJson(const scheduler::ClusterSummary& cluster, Duration now);

void CollectClusterMetrics(const scheduler::ClusterSummary& cluster, MetricSink& sink);

}  // namespace tinykv
