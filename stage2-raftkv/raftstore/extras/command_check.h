// A follower checks each entry when it arrives, and parses it only when it applies it.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raftstore {

// Returns the status that ParseCommand() would return. It copies no key or value of a command that
// only puts and deletes.
absl::Status CheckCommand(std::string_view data, raft::EntryType type);

}  // namespace tinykv::raftstore
