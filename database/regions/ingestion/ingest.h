// Ingest is the admin command that adds sorted tables to a region. `tinykv-ctl restore` uses it.
//
// The tables are in the log entry. So every peer gets them, by the same rules as any other write.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "proto/carepb.pb.h"
#include "stage2-raftkv/raftstore/admin_handlers.h"

namespace tinykv::control {

// Reads all tables, and returns the command for them. Errors: kInvalidArgument.
absl::StatusOr<raft_cmdpb::RaftCmdRequest> IngestCommand(carepb::IngestRequest request);

// Returns the handler of the command. It puts files into `folder` for a moment, which must be on
// the disk of the kv engine. `disk` must outlive the handler.
raftstore::AdminHandler IngestHandler(FileSystem& disk, std::string folder);

// Adds the effect of the command on `region` to `batch`. Errors: those that refuse the command.
absl::Status AddIngested(const raft_cmdpb::IngestRequest& ingest, const metapb::Region& region,
                         lsm::WriteBatch& batch);

}  // namespace tinykv::control
