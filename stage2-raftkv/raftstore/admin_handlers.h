// AdminHandlers contains a handler for each type of admin command. Admin commands change a region,
// not its data.
//
// Stage 2 installs CompactLog (compact_log.h), and stage 3 installs the others. How a command is
// applied depends only on the command and the region, so the result is the same on every peer.
//
// Thread-safety: compatible. It is filled before the store starts.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "lsm/db.h"
#include "proto/raft_cmdpb.pb.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::raftstore {

// AppliedRegion is the state of a region after the entries that are applied so far.
struct AppliedRegion {
  metapb::Region region = {};
  raft_serverpb::RaftApplyState state = {};
  raft::Term applied_term = 0;  // the term of entry state.applied_index()
};

// Effect contains what a command does in addition to changing its own region.
struct Effect {
  lsm::WriteBatch batch = {};
  // New regions, which take over keys of the command's region. Their data is already in the engine.
  std::vector<metapb::Region> begun = {};
  // Changes the kv engine in a way that no batch can. It runs after all earlier entries are
  // written, and may run again after a crash. An error stops the store. The course does not need
  // it.
  std::function<absl::Status(lsm::DB&)> write_directly = {};
};

struct AdminHandler {
  // Set if the command can move keys to another region. While such a command is proposed but not
  // applied, the leader serves no reads under its lease: another store may already lead the other
  // region and write to these keys.
  bool moves_boundaries = false;

  // Runs on the leader before the command is proposed. An error refuses the command.
  std::function<absl::Status(const raft::RaftCore& core, const metapb::Region& region,
                             const raft_cmdpb::AdminRequest& request)>
      propose = {};

  // If this is set, the leader runs it instead of proposing the command, and the command has no
  // entry in the log.
  std::function<absl::Status(raft::RaftNode& node, const raft_cmdpb::AdminRequest& request)> act =
      {};

  // Applies the command, which is in entry `id`. Changes `region`, and adds everything else to
  // `effect`; the caller stores the states of the regions. After an error, the command has no
  // effect and is not tried again.
  std::function<absl::Status(const raft::EntryId& id, const raft_cmdpb::AdminRequest& request,
                             AppliedRegion& region, Effect& effect)>
      apply = {};
};

using AdminHandlers = std::map<raft_cmdpb::AdminCmdType, AdminHandler>;

// Returns the handler for this type of command. Errors: kUnimplemented if there is none.
inline absl::StatusOr<const AdminHandler*> FindHandler(const AdminHandlers& handlers,
                                                       raft_cmdpb::AdminCmdType type) {
  const auto found = handlers.find(type);
  if (found != handlers.end()) return &found->second;
  return Unimplemented("admin command ", type, " is unknown to this store");
}

}  // namespace tinykv::raftstore
