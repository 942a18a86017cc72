// MixedClients() run optimistic transactions, pessimistic transactions and raw requests on the same
// keys of a RegionsWorld. The transactions must have snapshot isolation, and the raw keys must be
// linearizable. Each check also fails if its clients see a write of the others.
#pragma once

#include "graders/cluster/world_clients.h"
#include "graders/product/stage4/locking_extension.h"

namespace tinykv::grading {

// The clients add to `counts`, which must outlive them.
MakeClients MixedClients(MixedCounts& counts);

}  // namespace tinykv::grading
