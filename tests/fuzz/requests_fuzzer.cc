// This fuzzer sends raw requests, requests of transactions and queries to a storage in memory. Raw
// requests can write any bytes, so the other handlers also meet damaged records. Until the first
// such request, TxnOracle checks each write. Each input runs with both places for raw keys.
#include <iostream>

#include "common/storage/txn_records.h"
#include "graders/sim/model_storage.h"
#include "tests/fuzz/client_handlers.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/txn_oracle.h"

namespace tinykv::fuzz {
namespace {

bool MayDamage(const ClientRequest& request, RawKeys raw_keys) {
  if (raw_keys == RawKeys::kApart) return request.has_raw_put() || request.has_raw_delete();
  const auto* kind = ClientRequest::descriptor()->FindFieldByNumber(request.kind_case());
  return kind != nullptr && kind->name().starts_with("raw_");
}

absl::Status RunWith(const RequestsInput& input, RawKeys raw_keys) {
  sim::SimClock clock;
  sim::SimExecutor executor(clock);
  grading::ModelStorage storage(executor);
  for (const raft_serverpb::KeyValue& row : input.rows()) {
    const txn::VersionKey version = {.key = row.key(), .timestamp = 2};
    const txn::WriteRecord record = {
        .start = 1, .short_value = row.value().substr(0, txn::kShortValueBytesMax)};
    storage.content()[{ColumnFamily::kWrite, Encode(version)}] = Encode(record);
  }
  ClientHandlers handlers(storage, clock, executor, input.safe_point(), raw_keys);
  TxnOracle oracle(storage.content(), ClientHandlers::kKeyBytesMax);
  bool has_raw = false;
  bool has_only_readers = true;
  storage.SetPause([&](grading::ModelStorage::Moment moment, const kvrpcpb::Context&) {
    if (moment == grading::ModelStorage::Moment::kAfterWrite && !has_raw) {
      const absl::Status verdict =
          oracle.Check(storage.content(), {.now = handlers.now(),
                                           .safe_point = handlers.safe_point(),
                                           .has_only_readers = has_only_readers});
      if (!verdict.ok()) std::cerr << MessageOf(verdict) << '\n';
      TKV_CHECK(verdict.ok() && "no request breaks the rules of TxnOracle");
    }
    return SwitchTo(executor);
  });
  Calls calls(executor);
  for (const ClientRequest& request : input.requests()) {
    has_raw |= MayDamage(request, raw_keys);
    has_only_readers = request.is_reader() && (has_only_readers || calls.is_idle());
    handlers.Start(request, calls);
    // Each request takes a second, so that raw keys and locks can expire.
    if (!request.overlaps_next()) executor.RunFor(std::chrono::seconds(1));
  }
  executor.RunFor(std::chrono::minutes(1));
  return calls.Finish();
}

absl::Status RunRequests(const RequestsInput& input) {
  absl::Status refusal = RunWith(input, RawKeys::kAnywhere);
  refusal.Update(RunWith(input, RawKeys::kApart));
  return refusal;
}

}  // namespace

Fuzzer RequestsFuzzer() { return MakeFuzzer(RunRequests); }

}  // namespace tinykv::fuzz
