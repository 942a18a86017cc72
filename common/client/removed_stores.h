// WithoutRemovedStores() tells stores that have left the cluster from those that are down.
#pragma once

#include <vector>

#include "common/client/client_options.h"
#include "common/client/cluster_status.h"

namespace tinykv {

// Returns the stores of `cluster` without those that the scheduler has removed. Their addresses
// stay in the settings of clients. Asks the scheduler only if a store that does not work has no
// peers. If the scheduler does not answer within `options.deadline`, returns all stores, so that
// the caller reports them as down.
std::vector<StoreCondition> WithoutRemovedStores(ClusterStatus cluster, ClientOptions options);

}  // namespace tinykv
