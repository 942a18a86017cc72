// This file passes commands to Raft, and sends Raft's messages before or after the sync.
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

void Peer::Propose(Command command) {
  // >>> SOLUTION 2B-propose: refuse what this peer may not do, and queue the rest
  const absl::Status status = CheckCommand(command.request);
  if (!status.ok()) return command.done(status);
  // The log needs only `data`. Freeing the request is fastest now, while it is still in the cache.
  if (!command.request.has_admin_request()) command.request = {};
  proposing_.push_back(std::move(command));
  // <<< SOLUTION
}

void Peer::ProposeAll() {
  // >>> SOLUTION 2B-propose-all: append all commands, and remember the index and term of each
  std::vector<Command> commands = std::exchange(proposing_, {});
  std::vector<raft::Payload> data;
  data.reserve(commands.size());
  for (Command& command : commands) data.emplace_back(std::move(command.data));
  raft::EntryId id{.index = core().log().last_index(), .term = core().term()};
  const absl::Status status = node_.Propose(raft::EntryType::kNormal, std::move(data));
  for (Command& command : commands) {
    ++id.index;
    if (status.ok()) {
      proposals_.Add(id, tick_, std::move(command.done));
    } else {
      command.done(IsLeader() ? ServerIsBusy(MessageOf(status))
                              : NotLeader(region_.id(), Leader()));
    }
  }
  // <<< SOLUTION
}

void Peer::SendBeforeSync() {
  // >>> SOLUTION 2B-send-early: send the messages that need not wait for the disk
  for (const raft::Message& message : ready_.messages) {
    if (raft::MaySendBeforeSync(message)) Send(message);
  }
  // <<< SOLUTION
}

void Peer::SendAfterSync() {
  // >>> SOLUTION 2B-send-late: send the messages that had to wait for the disk
  for (const raft::Message& message : ready_.messages) {
    if (!raft::MaySendBeforeSync(message)) Send(message);
  }
  // <<< SOLUTION
}

}  // namespace tinykv::raftstore
