// OpenCluster() implements ClusterAccess with the requests of a real cluster.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "database/backup/cluster_access.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::ctl::backup {

// Adds the addresses that `store` knows, because a long job must not depend on the one store that
// the user has named. Also allows the largest values.
ClientOptions ForLongJob(ClientOptions options, const kvrpcpb::StoreStatusResponse& store);

// Asks a store what the cluster stores. `options` must have a clock. `on_note` gets sentences for
// the user, on any thread, until the result is destroyed.
// Errors: those of RawClient and of the scheduler.
absl::StatusOr<std::unique_ptr<ClusterAccess>> OpenCluster(
    const ClientOptions& options, std::function<void(const std::string&)> on_note);

// Returns the raw keys of a cluster from `start` on, with their times of expiry. Stops soon after
// `end`. In a cluster with transactions, `start` must be in kRawRecords. `options` must have a
// clock.
absl::StatusOr<RecordSource> ReadRawKeys(const ClientOptions& options, const Position& start,
                                         const std::optional<Position>& end);

}  // namespace tinykv::ctl::backup
