#include "tests/simulation/watches/record_watch.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <string>
#include <string_view>

#include "proto/rangepb.pb.h"
#include "stage1-standalone/engine_access.h"
#include "stage3-multiraft/scheduler/service/records.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {
namespace {

constexpr Duration kSchedulerLookInterval = std::chrono::milliseconds(200);

// Returns "" if the record is absent.
std::string SavedRecordOf(const RunningStore& scheduler, const char* key) {
  const auto value =
      scheduler.environment.engines.kv.Get({}, EngineId(ColumnFamily::kDefault), key);
  if (!value.ok())
    Found(scheduler.process.name(), " cannot read ", key, ": ", value.status().ToString());
  return value->value_or("");
}

}  // namespace

void RecordWatch::See(const Exchange& exchange) {
  if (!exchange.has_succeeded()) return;
  const auto opening = openings_.find(exchange.server);
  if (opening == openings_.end() || exchange.began <= opening->second.since) return;
  Told& told = opening->second.told;
  const auto note = [](uint64_t& highest, uint64_t number) { highest = std::max(highest, number); };
  const std::string_view name = exchange.path.substr(exchange.path.rfind('/') + 1);
  const std::string_view bytes = exchange.response;
  if (name == "Tso") {
    note(told.timestamp_ms, Parsed<schedulerpb::TsoResponse>(bytes).timestamp().physical());
  } else if (name == "AllocID") {
    note(told.id, Parsed<schedulerpb::AllocIDResponse>(bytes).id());
  } else if (name == "AskSplit") {
    note(told.id, Parsed<schedulerpb::AskSplitResponse>(bytes).new_region_id());
  } else if (name == "UpdateGCSafePoint") {
    note(told.safe_point, Parsed<schedulerpb::UpdateGCSafePointResponse>(bytes).new_safe_point());
  } else if (name == "UpdateServiceGCSafePoint") {
    note(told.safe_point, Parsed<rangepb::ServiceSafePointResponse>(bytes).min_safe_point());
  } else if (name.starts_with("Advance")) {
    note(told.safe_point, Parsed<rangepb::AdvanceResponse>(bytes).new_safe_point());
  } else if (name == "NoteDeletion" || name == "NoteRestore") {
    note(told.last_break, Parsed<rangepb::DeletionResponse>(bytes).timestamp());
  }
}

void RecordWatch::Look(RunningStores& stores, Duration now) {
  if (now < next_look_) return;
  next_look_ = now + kSchedulerLookInterval;
  for (const RunningStore* running : stores.All()) {
    if (!running->is_scheduler() || !running->has_no_locks()) continue;
    Opening& opening = openings_[&running->process];
    if (opening.store != running) opening = {.store = running, .since = now};
    running->store->Inspect([running, told = opening.told](const raftstore::Peers& peers) {
      if (running->store == nullptr || !running->store->status().ok()) return;
      // The engine lacks records while it installs a snapshot.
      for (const auto& [id, peer] : peers) {
        if (peer->HasRegion() && !peer->IsApplying()) Compare(*running, told);
      }
    });
  }
}

void RecordWatch::Compare(const RunningStore& scheduler, const Told& told) {
  const auto number = [&](const char* key) -> uint64_t {
    return std::strtoull(SavedRecordOf(scheduler, key).c_str(), nullptr, 10);
  };
  const auto check = [&](const char* what, uint64_t answered, uint64_t saved) {
    if (answered <= saved) return;
    Found(scheduler.process.name(), " has told the ", what, ' ', answered,
          ", but has saved no more than ", saved);
  };
  check("millisecond", told.timestamp_ms, number(scheduler::kTimestampBoundKey));
  check("id", told.id, number(scheduler::kIdBoundKey));
  const auto breaks =
      Parsed<rangepb::DeletedRanges>(SavedRecordOf(scheduler, scheduler::kDeletedRangesKey));
  const uint64_t safe_point = number(scheduler::kSafePointKey);
  check("safe point", told.safe_point, safe_point);
  // A scheduler forgets the breaks below the safe point.
  uint64_t last_break = std::max(safe_point, breaks.restored_at());
  for (const auto& range : breaks.ranges()) last_break = std::max(last_break, range.timestamp());
  check("break at", told.last_break, last_break);
}

}  // namespace tinykv::simulation
