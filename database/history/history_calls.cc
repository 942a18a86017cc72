#include "database/history/history_calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/env/coroutine.h"
#include "common/storage/txn_records.h"
#include "database/history/deleted_ranges.h"

namespace tinykv::txn {
namespace {

// Returns the keys whose versions `ingest` may have. A bound that is no version limits nothing.
rangepb::DeletedRange KeysIngestedBy(const raft_cmdpb::IngestRequest& ingest) {
  const absl::StatusOr<VersionKey> first = DecodeVersionKey(ingest.first_key());
  const absl::StatusOr<VersionKey> last = DecodeVersionKey(ingest.last_key());
  rangepb::DeletedRange keys;
  keys.set_cause(rangepb::DeletedRange::Restore);
  if (first.ok()) keys.set_start_key(first->key);
  if (last.ok()) keys.set_end_key(last->key + '\0');
  // All versions of a restore have the same timestamp (docs/formats/backup.md).
  if (first.ok() && last.ok() && first->timestamp == last->timestamp) {
    keys.set_since(first->timestamp);
  }
  return keys;
}

asio::awaitable<absl::Status> ProposeTo(raftstore::Store& store,
                                        raft_cmdpb::RaftCmdRequest& command) {
  return AwaitCallback<absl::Status>([&store, &command](raftstore::CommandDone done) {
    store.Propose(std::move(command), std::move(done));
  });
}

asio::awaitable<absl::StatusOr<kvextpb::ChangesResponse>> ReadUnbrokenChanges(
    ranges::ClusterCaller& scheduler, const ChangesHandler& read,
    const kvextpb::ChangesRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto response, co_await read(request));
  // Ask after the read, so that the scheduler knows each break that the read has seen.
  rangepb::DeletionRequest question;
  *question.mutable_range() = ranges::RangeOf(request.start_key(), request.end_key());
  rangepb::DeletionResponse last;
  const char* const path = "/rangepb.History/FindDeletion";
  const absl::Status asked = co_await scheduler.AskScheduler(path, question, last);
  // A student's scheduler allows no breaks.
  if (!asked.ok() && !absl::IsUnimplemented(asked)) co_return BusyIfUnavailable(asked);
  if (last.timestamp() <= request.after()) co_return response;
  co_return FailedPrecondition("a range of the watched keys ",
                               ranges::BreakText(last.cause(), last.timestamp()),
                               "; read the keys again, and watch from then on");
}

}  // namespace

absl::Status BusyIfUnavailable(const absl::Status& status) {
  const bool may_pass = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  return may_pass ? ServerIsBusy(MessageOf(status)) : status;
}

asio::awaitable<absl::StatusOr<rangepb::DeletedRanges>> ListBreaks(
    ranges::ClusterCaller& scheduler) {
  rangepb::DeletionRequest question;
  rangepb::DeletionResponse answer;
  const char* const path = "/rangepb.History/ListDeletions";
  const absl::Status asked = co_await scheduler.AskScheduler(path, question, answer);
  if (!asked.ok() && !absl::IsUnimplemented(asked)) co_return asked;
  co_return answer.all();
}

asio::awaitable<absl::StatusOr<uint64_t>> RecordBreak(ranges::ClusterCaller& scheduler,
                                                      HistoryGuard& guard,
                                                      rangepb::DeletedRange keys) {
  rangepb::DeletionRequest note;
  *note.mutable_range() = keys;
  rangepb::DeletionResponse noted;
  const char* const path = "/rangepb.History/NoteDeletion";
  TKV_CO_RETURN_IF_ERROR(BusyIfUnavailable(co_await scheduler.AskScheduler(path, note, noted)));
  keys.set_timestamp(noted.timestamp());
  // The answer also has the breaks that no store has made, such as the beginning of a restore.
  *noted.mutable_all()->add_ranges() = std::move(keys);
  guard.Learn(noted.all());
  co_return noted.timestamp();
}

asio::awaitable<absl::Status> IngestAsBreak(ranges::ClusterCaller& scheduler, HistoryGuard& guard,
                                            raftstore::Store& store,
                                            raft_cmdpb::RaftCmdRequest command) {
  const raft_cmdpb::IngestRequest& ingest = command.admin_request().ingest();
  const auto has_versions = [](const raft_cmdpb::IngestRequest::Table& table) {
    return table.cf() == NameOf(ColumnFamily::kWrite);
  };
  // Raw keys have no history.
  if (std::ranges::none_of(ingest.tables(), has_versions)) {
    co_return co_await ProposeTo(store, command);
  }
  // Only the leader may record the break. Another one would not learn of it during its term.
  const auto region = store.views().Find(command.header().region_id());
  kvrpcpb::Context context;
  context.set_region_id(command.header().region_id());
  if (region != nullptr) *context.mutable_region_epoch() = region->description.region_epoch();
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await guard.Reader(context));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(ingest.first_key()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(ingest.last_key()));
  command.mutable_header()->set_term(reader->context().term());
  reader.reset();

  // A refused ingestion should break nothing.
  TKV_CO_RETURN_IF_ERROR(store.disk_space().MayPropose());
  const rangepb::DeletedRange keys = KeysIngestedBy(ingest);
  const HistoryGuard::Change change(guard, keys);
  const absl::Status recorded = (co_await RecordBreak(scheduler, guard, keys)).status();
  // After this error, a restore uses ordinary writes.
  if (absl::IsUnimplemented(recorded))
    co_return FailedPrecondition("the scheduler records no breaks");
  TKV_CO_RETURN_IF_ERROR(recorded);
  co_return co_await ProposeTo(store, command);
}

ChangesHandler GuardStream(ranges::ClusterCaller& scheduler, ChangesHandler read) {
  return [&scheduler, read = std::move(read)](const auto& request) {
    return ReadUnbrokenChanges(scheduler, read, request);
  };
}

}  // namespace tinykv::txn
