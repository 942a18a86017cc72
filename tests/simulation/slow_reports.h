// These goals run a slow serializable report, while a shop keeps changing what the report reads.
// Like those of goals.h, they return what is still missing, and block the calling thread.
#pragma once

#include "tests/simulation/operations.h"

namespace tinykv::simulation {

// A report of two seconds commits. While the shop waits for it, the stores list the reservation and
// its waiter.
absl::Status CheckListedReservation(Cluster& cluster);

// A report that outlasts any reservation does not stop the shop.
absl::Status CheckNoStallInVain(Cluster& cluster);

}  // namespace tinykv::simulation
