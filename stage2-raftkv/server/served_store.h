// A server opens and closes its store with these functions, which only call the methods of Store.
// The simulation of the database replaces them, so that it can watch the store.
#pragma once

#include <memory>

#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {

absl::StatusOr<std::unique_ptr<raftstore::Store>> OpenServedStore(
    const raftstore::StoreOptions& options, const raftstore::StoreEnvironment& environment,
    raftstore::Extensions extensions);

void CloseServedStore(raftstore::Store& store);

}  // namespace tinykv
