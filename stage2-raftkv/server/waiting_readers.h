// A read that has waited for a round of heartbeats continues on the thread of Raft. A long scan
// there would delay all heartbeats of the store, and so cause elections.
#pragma once

#include <memory>

#include "common/env/executor.h"
#include "common/storage/storage.h"

namespace tinykv {

// Declares that the only thread of `raft` runs a store's actor.
void MarkThreadOfRaft(Executor& raft);

// Returns a Storage that forwards to `storage`. A caller that would get its reader on a marked
// thread continues on `readers` instead. All arguments must outlive the result.
std::unique_ptr<Storage> WithReadersOffRaft(Storage& storage, Executor& readers);

}  // namespace tinykv
