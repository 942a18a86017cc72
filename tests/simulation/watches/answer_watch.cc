#include "tests/simulation/watches/answer_watch.h"

#include <iterator>

#include "common/storage/timestamp.h"
#include "database/tikv/raw_port_mark.h"
#include "proto/lockpb.pb.h"
#include "proto/rangepb.pb.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {
namespace {

std::string AnswerName(const Exchange& exchange) {
  return Concat("the answer of ", exchange.server->name(), " to ", exchange.path, " of ",
                exchange.client.name());
}

std::string TextOfEnd(uint64_t commit) {
  return commit == 0 ? "rolled back" : Concat("committed at ", commit);
}

}  // namespace

void AnswerWatch::See(const Exchange& exchange) {
  if (!exchange.has_succeeded()) return;
  const std::string_view name = exchange.path.substr(exchange.path.rfind('/') + 1);
  name.starts_with("Kv") ? SeeStore(exchange, name) : SeeScheduler(exchange, name);
}

void AnswerWatch::Rising::Note(const Exchange& exchange, std::string_view what, uint64_t told) {
  const auto later = told_.lower_bound(exchange.began);
  const uint64_t earlier = later == told_.begin() ? 0 : std::prev(later)->second;
  if (told < earlier) {
    Found(AnswerName(exchange), " has the ", what, ' ', told, " after ", earlier);
  }
  if (told > highest()) told_[exchange.now] = told;
}

void AnswerWatch::SeeScheduler(const Exchange& exchange, std::string_view name) {
  const std::string_view bytes = exchange.response;
  const auto note_safe_point = [&](const auto& response, uint64_t told) {
    if (!response.header().has_error()) safe_points_.Note(exchange, "safe point", told);
  };
  if (name == "Tso") {
    SeeTimestamps(exchange);
  } else if (name == "GetRegion" || name == "GetPrevRegion" || name == "GetRegionByID") {
    SeeRegion(exchange);
  } else if (name == "NoteDeletion" || name == "NoteRestore") {
    const auto response = Parsed<rangepb::DeletionResponse>(bytes);
    if (!response.header().has_error())
      timestamps_.Note(exchange, "timestamp", response.timestamp());
  } else if (name == "AllocID") {
    NoteId(exchange, Parsed<schedulerpb::AllocIDResponse>(bytes).id());
  } else if (name == "AskSplit") {
    const auto split = Parsed<schedulerpb::AskSplitResponse>(bytes);
    NoteId(exchange, split.new_region_id());
    for (const uint64_t id : split.new_peer_ids()) NoteId(exchange, id);
  } else if (name == "GetGCSafePoint" || name == "UpdateGCSafePoint") {
    const auto response = Parsed<schedulerpb::GetGCSafePointResponse>(bytes);
    note_safe_point(response, response.safe_point());
  } else if (name == "GetGCState") {
    const auto response = Parsed<rangepb::GetGCStateResponse>(bytes);
    note_safe_point(response, response.state().gc_safe_point());
  } else if (name == "UpdateServiceGCSafePoint") {
    const auto response = Parsed<rangepb::ServiceSafePointResponse>(bytes);
    note_safe_point(response, response.min_safe_point());
  } else if (name.starts_with("Advance")) {
    const auto response = Parsed<rangepb::AdvanceResponse>(bytes);
    note_safe_point(response, response.new_safe_point());
  }
}

void AnswerWatch::SeeTimestamps(const Exchange& exchange) {
  const auto response = Parsed<schedulerpb::TsoResponse>(exchange.response);
  if (response.header().has_error()) return;
  const uint32_t count = Parsed<schedulerpb::TsoRequest>(exchange.request).count();
  if (response.count() != count || response.timestamp().logical() + 1 < count) {
    Found(AnswerName(exchange), " does not have ", count, " timestamps of one millisecond");
  }
  const uint64_t highest = ToNumber(response.timestamp());
  const uint64_t lowest = highest + 1 - count;
  const auto other = lowest_timestamps_.lower_bound(lowest);
  if (other != lowest_timestamps_.end() && other->second <= highest) {
    Found(AnswerName(exchange), " repeats the timestamp ", std::max(lowest, other->second));
  }
  lowest_timestamps_[highest] = lowest;
  if (const int64_t told_ms = response.timestamp().physical();
      told_times_.empty() || told_ms / 1000 > told_times_.rbegin()->first / 1000) {
    told_times_[told_ms] = exchange.now;
  }
  timestamps_.Note(exchange, "timestamp", highest);
}

void AnswerWatch::SeeRegion(const Exchange& exchange) {
  const auto response = Parsed<schedulerpb::GetRegionResponse>(exchange.response);
  if (!response.has_region()) return;
  const uint64_t id = response.region().id();
  const metapb::RegionEpoch& epoch = response.region().region_epoch();
  auto& [versions, members] = epochs_[exchange.server->name()][id];
  versions.Note(exchange, Concat("region ", id, " in version"), epoch.version());
  members.Note(exchange, Concat("members of region ", id, " in version"),
               epoch.conf_ver() & ~kRawPortMark);
}

void AnswerWatch::NoteId(const Exchange& exchange, uint64_t id) {
  if (id != 0 && !ids_.insert(id).second) Found(AnswerName(exchange), " repeats the id ", id);
}

void AnswerWatch::SeeStore(const Exchange& exchange, std::string_view name) {
  const bool is_tikv = exchange.path.starts_with("/tikvpb.");
  const std::string_view bytes = exchange.response;
  if (name == "KvCheckTxnStatus") {
    SeeStatus(exchange, is_tikv);
  } else if (name == "KvCommit" && bytes.empty()) {
    const auto request = Parsed<kvrpcpb::CommitRequest>(exchange.request);
    NoteEnd(exchange, request.start_version(), request.commit_version());
  } else if (name == "KvBatchRollback" && bytes.empty()) {
    const auto request = Parsed<kvrpcpb::BatchRollbackRequest>(exchange.request);
    if (!request.only_if_incomplete()) NoteEnd(exchange, request.start_version(), 0);
  } else if (name == "KvPrewrite") {
    const uint64_t commit = is_tikv ? Parsed<lockpb::PrewriteResponse>(bytes).one_pc_commit_ts()
                                    : Parsed<kvrpcpb::PrewriteResponse>(bytes).commit_version();
    if (commit == 0) return;
    // Both protocols have the start timestamp in the same field.
    NoteEnd(exchange, Parsed<tikvpb::PrewriteRequest>(exchange.request).start_version(), commit);
  } else if (name == "KvCleanup") {
    const auto response = Parsed<tikvpb::CleanupResponse>(bytes);
    const uint64_t start = Parsed<tikvpb::CleanupRequest>(exchange.request).start_version();
    if (!response.has_error()) NoteEnd(exchange, start, response.commit_version());
  } else if (name == "KvCheckSecondaryLocks") {
    const auto response = Parsed<lockpb::CheckSecondaryLocksResponse>(bytes);
    const auto request = Parsed<lockpb::CheckSecondaryLocksRequest>(exchange.request);
    if (response.has_error() || !response.locks().empty()) return;
    NoteEnd(exchange, request.start_version(), response.commit_ts());
  }
}

// An answer about a pessimistic lock is not final.
void AnswerWatch::SeeStatus(const Exchange& exchange, bool is_tikv) {
  const auto note = [&](const auto& request, const auto& response, bool is_final) {
    if (response.has_error() || response.lock_ttl() != 0 || !is_final) return;
    NoteEnd(exchange, request.lock_ts(), response.commit_version());
  };
  if (is_tikv) {
    const auto request = Parsed<lockpb::CheckTxnStatusRequest>(exchange.request);
    note(request, Parsed<lockpb::CheckTxnStatusResponse>(exchange.response),
         !request.resolving_pessimistic_lock());
  } else {
    const auto request = Parsed<kvrpcpb::CheckTxnStatusRequest>(exchange.request);
    note(request, Parsed<kvrpcpb::CheckTxnStatusResponse>(exchange.response),
         !request.met_pessimistic_lock());
  }
}

void AnswerWatch::NoteEnd(const Exchange& exchange, uint64_t start, uint64_t commit) {
  if (start <= safe_point()) return;
  const End& first = ends_.try_emplace(start, End{commit, AnswerName(exchange)}).first->second;
  if (first.commit == commit) return;
  Found("transaction ", start, " is ", TextOfEnd(commit), " in ", AnswerName(exchange), ", but ",
        TextOfEnd(first.commit), " in ", first.witness);
}

}  // namespace tinykv::simulation
