// This file applies a committed command to its region.
#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {

// Adds the changes of the command in entry `id` to `effect`, and returns the result for the client.
// An error is that of the check or the handler that refuses the command, unchanged.
// After an error, the caller ignores `effect`, so the command has no effect. The epoch and the keys
// were checked before the command was proposed. But entries committed since may have changed the
// region, so this function checks them again. The result must be the same on every peer.
absl::Status Applier::ApplyCommand(const raft::EntryId& id,
                                   const raft_cmdpb::RaftCmdRequest& command, AppliedRegion& region,
                                   Effect& effect) {
  // >>> SOLUTION 2B-apply: check the command, then add all of it to the batch, or nothing
  TKV_RETURN_IF_ERROR(CheckEpoch(command, region.region));
  if (command.has_admin_request()) {
    const raft_cmdpb::AdminRequest& request = command.admin_request();
    TKV_ASSIGN_OR_RETURN(const AdminHandler* handler, FindHandler(handlers_, request.cmd_type()));
    return handler->apply(id, request, region, effect);
  }
  TKV_RETURN_IF_ERROR(CheckKeys(command, region.region));
  return AddWrites(command, effect.batch);
  // <<< SOLUTION
}

}  // namespace tinykv::raftstore
