// This fuzzer sends raw requests, requests of transactions and queries to a storage in memory. Raw
// requests can write any bytes, so the other handlers also meet damaged records.
#include "common/storage/txn_records.h"
#include "graders/fuzz/client_handlers.h"
#include "graders/fuzz/fuzzer.h"
#include "graders/stage1/model_storage.h"

namespace tinykv::fuzz {
namespace {

absl::Status RunRequests(const RequestsInput& input) {
  sim::SimClock clock;
  sim::SimExecutor executor(clock);
  grading::ModelStorage storage(executor);
  for (const raft_serverpb::KeyValue& row : input.rows()) {
    const txn::VersionKey version = {.key = row.key(), .timestamp = 2};
    const txn::WriteRecord record = {
        .start = 1, .short_value = row.value().substr(0, txn::kShortValueBytesMax)};
    storage.content()[{ColumnFamily::kWrite, Encode(version)}] = Encode(record);
  }
  ClientHandlers handlers(storage, clock, executor, input.safe_point());
  Calls calls(executor);
  for (const ClientRequest& request : input.requests()) {
    handlers.Start(request, calls);
    // Each request takes a second, so that raw keys can expire.
    if (!request.overlaps_next()) executor.RunFor(std::chrono::seconds(1));
  }
  executor.RunFor(std::chrono::minutes(1));
  return calls.Finish();
}

}  // namespace

Fuzzer RequestsFuzzer() { return MakeFuzzer(RunRequests); }

}  // namespace tinykv::fuzz
