#include "stage3-multiraft/raftstore/region_commands.h"

#include "common/base/status.h"

namespace tinykv::raftstore {

raft_cmdpb::AdminRequest ChangePeerCommand(eraftpb::ConfChangeType change,
                                           const metapb::Peer& peer) {
  raft_cmdpb::AdminRequest request;
  request.set_cmd_type(raft_cmdpb::ChangePeer);
  request.mutable_change_peer()->set_change_type(change);
  *request.mutable_change_peer()->mutable_peer() = peer;
  return request;
}

raft_cmdpb::AdminRequest TransferLeaderCommand(const metapb::Peer& to) {
  raft_cmdpb::AdminRequest request;
  request.set_cmd_type(raft_cmdpb::TransferLeader);
  *request.mutable_transfer_leader()->mutable_peer() = to;
  return request;
}

absl::StatusOr<raft_cmdpb::RaftCmdRequest> CommandFor(const SchedulerClient::Order& order) {
  raft_cmdpb::RaftCmdRequest command;
  command.mutable_header()->set_region_id(order.region_id());
  *command.mutable_header()->mutable_region_epoch() = order.region_epoch();
  *command.mutable_header()->mutable_peer() = order.target_peer();
  if (order.has_change_peer()) {
    const schedulerpb::ChangePeer& change = order.change_peer();
    *command.mutable_admin_request() = ChangePeerCommand(change.change_type(), change.peer());
  } else if (order.has_transfer_leader()) {
    *command.mutable_admin_request() = TransferLeaderCommand(order.transfer_leader().peer());
  } else if (order.has_merge()) {
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Merge);
    *command.mutable_admin_request()->mutable_merge()->mutable_plan() = order.merge();
  } else {
    return InvalidArgument("the order for region ", order.region_id(), " names no change");
  }
  return command;
}

}  // namespace tinykv::raftstore
