// These functions make a store's calls about breaks to the scheduler
// (database/proto/rangepb.proto). `scheduler` and `guard` must outlive the coroutines and the
// requests.
#pragma once

#include <cstdint>

#include "common/server/server.h"
#include "database/client/cluster_caller.h"
#include "database/history/history_guard.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::txn {

// Makes the client try again if another server was not available.
absl::Status BusyIfUnavailable(const absl::Status& status);

// Implements HistoryGuard::AskBreaks.
asio::awaitable<absl::StatusOr<rangepb::DeletedRanges>> ListBreaks(
    ranges::ClusterCaller& scheduler);

// Records a break of `keys` in the scheduler and in the guard. Returns its timestamp.
// REQUIRES: a HistoryGuard::Change of `keys` exists.
asio::awaitable<absl::StatusOr<uint64_t>> RecordBreak(ranges::ClusterCaller& scheduler,
                                                      HistoryGuard& guard,
                                                      rangepb::DeletedRange keys);

// Proposes a command with the tables of a restore, as a break of their keys.
// Errors: region errors; kFailedPrecondition if the scheduler cannot record the break.
asio::awaitable<absl::Status> IngestAsBreak(ranges::ClusterCaller& scheduler, HistoryGuard& guard,
                                            raftstore::Store& store,
                                            raft_cmdpb::RaftCmdRequest command);

using ChangesHandler = Handler<kvextpb::ChangesRequest, kvextpb::ChangesResponse>;

// Returns a handler that asks for breaks after each read. A change stream must also fail after
// those that no store has made, such as the beginning of a restore.
ChangesHandler GuardStream(ranges::ClusterCaller& scheduler, ChangesHandler read);

}  // namespace tinykv::txn
