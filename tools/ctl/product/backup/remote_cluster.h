// OpenCluster() implements ClusterAccess with the requests of a real cluster.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "tools/ctl/product/backup/cluster_access.h"

namespace tinykv::ctl::backup {

// Asks a store what the cluster stores. `options` must have a clock. `on_slow_writes` is
// called once, on any thread, if the cluster cannot ingest tables; it gets the reason.
// Errors: those of RawClient and of the scheduler.
absl::StatusOr<std::unique_ptr<ClusterAccess>> OpenCluster(
    const ClientOptions& options, std::function<void(std::string_view)> on_slow_writes);

}  // namespace tinykv::ctl::backup
