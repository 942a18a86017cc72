// This file checks the requests of a commit: their content, their size, and their times.
#include <algorithm>
#include <chrono>
#include <map>
#include <type_traits>
#include <utility>

#include "common/base/strings.h"
#include "graders/stage4/clients/commit_record.h"

namespace tinykv::grading {
namespace commit_requests {

using kvrpcpb::BatchRollbackRequest;
using kvrpcpb::CommitRequest;
using kvrpcpb::PrewriteRequest;
using kvrpcpb::TxnHeartBeatRequest;
using std::chrono::milliseconds;

constexpr uint64_t kRequestBytesMax = 1 << 20;

// Clients may choose smaller requests than the limit, but not for such a transaction.
bool IsSmall(const CommitRecord& record) {
  size_t bytes = 0;
  for (const auto& [key, write] : record.writes) bytes += key.size() + write.value.size();
  return bytes <= 8 << 10 && record.writes.size() <= 128;
}

Result CheckSentWrites(const CommitRecord& record, const ClusterCall& call) {
  size_t bytes = 0;
  const std::vector<const std::string*> keys = call.NamedKeys();
  for (const std::string* key : keys) {
    bytes += key->size();
    if (record.writes.contains(*key)) continue;
    return Wrong(Concat("the transaction has no key ", Quote(*key), ": ", call.RequestText()));
  }
  if (const auto* prewrite = call.As<PrewriteRequest>()) {
    for (const kvrpcpb::Mutation& mutation : prewrite->mutations()) {
      bytes += mutation.value().size();
      const BufferedWrite& write = record.writes.at(mutation.key());
      if (mutation.op() == write.op && mutation.value() == write.value &&
          mutation.for_update_ts() == 0) {
        continue;
      }
      return Wrong(Concat("the prewrite of key ", Quote(mutation.key()), " must be ",
                          kvrpcpb::Op_Name(write.op), ' ', Quote(write.value),
                          " without a for_update_ts, but it is ", kvrpcpb::Op_Name(mutation.op()),
                          ' ', Quote(mutation.value())));
    }
    if (prewrite->key_count() != 0 && prewrite->key_count() != record.writes.size()) {
      return Wrong(Concat("the key_count must be 0 or the number of all keys, ",
                          record.writes.size(), ": ", call.RequestText()));
    }
  }
  const uint64_t bytes_max = kRequestBytesMax + record.cluster.options().batch_bytes;
  if (bytes <= bytes_max || keys.size() == 1) return std::nullopt;
  return Wrong(Concat("a request has ", bytes, " bytes of keys and values, but the limit is ",
                      bytes_max, ": ", call.RequestText()));
}

Result CheckTtl(const CommitRecord& record, const ClusterCall& call) {
  const auto* prewrite = call.As<PrewriteRequest>();
  const auto* beat = call.As<TxnHeartBeatRequest>();
  if (prewrite == nullptr && beat == nullptr) return std::nullopt;
  const FaultyCluster& cluster = record.cluster;
  const uint64_t ttl_ms = prewrite != nullptr ? prewrite->lock_ttl() : beat->advise_lock_ttl();
  const Duration life = cluster.ExpiryOf(record.start, ttl_ms) - call.sent;
  const Duration wanted = cluster.options().lock_ttl;
  const Duration tolerance = milliseconds(2) + 4 * cluster.round_trip() + wanted / 50;
  if (std::chrono::abs(life - wanted) <= tolerance) return std::nullopt;
  std::string sentence =
      Concat("a lock lives for ", MillisText(life), " from the time of its request, but ",
             "options.lock_ttl is ", MillisText(wanted),
             "; a ttl counts from the start of the transaction: ", call.RequestText());
  const bool is_first = prewrite != nullptr && call.sent <= record.called + cluster.round_trip();
  return is_first ? Wrong(std::move(sentence)) : Remark(std::move(sentence));
}

// Returns whether trouble with `call` can let the lock of the primary expire.
bool DisturbsPrimary(const CommitRecord& record, const ClusterCall& call) {
  const auto* prewrite = call.As<PrewriteRequest>();
  const bool has_primary = prewrite != nullptr && call.Names(prewrite->primary_lock());
  return call.Start() == record.start &&
         (has_primary || call.As<TxnHeartBeatRequest>() != nullptr) &&
         (call.fault != CallFault::kNone || !call.status.ok() || !call.KeyErrors().empty());
}

Result CheckHeartBeats(const CommitRecord& record) {
  // A client that has given up need not keep its lock.
  if (!record.result.ok() || record.expiries.empty()) return std::nullopt;
  std::vector<const ClusterCall*> troubles;
  for (const ClusterCall& call : record.cluster.calls()) {
    if (DisturbsPrimary(record, call)) troubles.push_back(&call);
  }
  for (const CommitRecord::Expiry& expiry : record.expiries) {
    Duration last_trouble = Duration::min();
    for (const ClusterCall* call : troubles) {
      if (call->sent <= expiry.seen) last_trouble = std::max(last_trouble, call->answered);
    }
    if (last_trouble >= expiry.seen - 2 * record.cluster.options().lock_ttl) continue;
    const std::string sentence =
        Concat("the lock of the primary expires at ", MillisText(expiry.since - record.called),
               ", while its client and its region are working");
    if (last_trouble == Duration::min()) return Wrong(sentence);
    return Remark(sentence + "; heartbeats must continue after one of them has failed");
  }
  return std::nullopt;
}

// Checks that the first request of a phase goes to each region before any region has answered.
template <typename Request>
Result CheckRegionsAreParallel(const CommitRecord& record) {
  const std::string* primary = record.cluster.stores().PrimaryOf(record.start);
  constexpr bool kIsPrewrite = std::is_same_v<Request, PrewriteRequest>;
  std::map<size_t, const ClusterCall*> firsts;
  Duration first_answer = Duration::max();
  Duration last_prewrite = {};  // A rollback may wait for the prewrite of its keys.
  for (const ClusterCall& call : record.cluster.calls()) {
    if (call.Start() != record.start) continue;
    if (!kIsPrewrite && call.As<PrewriteRequest>() != nullptr) {
      last_prewrite = std::max(last_prewrite, call.answered);
    }
    if (call.As<Request>() == nullptr) continue;
    firsts.try_emplace(record.cluster.FirstRegionOf(call.key), &call);
    if (!kIsPrewrite && (primary == nullptr || call.Names(*primary))) continue;
    first_answer = std::min(first_answer, call.answered);
  }
  for (const auto& [region, call] : firsts) {
    if (call->sent < first_answer || call->sent <= last_prewrite || firsts.size() == 1) continue;
    std::string sentence =
        "requests to different regions must not wait for each other, but this one does: " +
        call->RequestText();
    // A client may well limit how many requests it has in flight.
    if (firsts.size() > 8 || !IsSmall(record)) return Remark(std::move(sentence));
    return Wrong(std::move(sentence));
  }
  return std::nullopt;
}

// Checks that no request is repeated long after the deadline. The time begins again with each
// answer of a store, and with each split, which a lost answer may also hide.
Result CheckDeadline(const CommitRecord& record) {
  std::vector<Duration> answers = {record.called};
  for (const ClusterCall& call : record.cluster.calls()) {
    if (call.fault == CallFault::kSplit || call.fault == CallFault::kLostAnswer) return {};
    const bool is_beat = call.As<TxnHeartBeatRequest>() != nullptr;
    if (call.status.ok() && !is_beat) answers.push_back(call.answered);
  }
  std::ranges::sort(answers);
  const Duration deadline = record.cluster.options().deadline;
  std::map<std::pair<size_t, uint64_t>, Duration> firsts;  // by type and transaction
  for (const ClusterCall& call : record.cluster.calls()) {
    if (!call.request || call.As<TxnHeartBeatRequest>() != nullptr) continue;
    const Duration first =
        firsts.try_emplace({call.request->index(), call.Start()}, call.sent).first->second;
    const Duration since = std::max(first, *(std::ranges::upper_bound(answers, call.sent) - 1));
    if (call.sent - since <= deadline * 3 / 2 + record.cluster.Tolerance()) continue;
    return Wrong(Concat("a request is repeated for ", MillisText(call.sent - since),
                        ", but options.deadline is ", MillisText(deadline), ": ",
                        call.RequestText()));
  }
  return std::nullopt;
}

// Checks that the call has not returned because of an answer of the clean-up.
Result CheckCallerDoesNotWait(const CommitRecord& record) {
  const std::string* primary = record.cluster.stores().PrimaryOf(record.start);
  bool needs_rollback = false;  // After an attempt to commit, a rollback may decide the result.
  for (const ClusterCall& call : record.cluster.calls()) {
    if (call.Start() != record.start || primary == nullptr) continue;
    if (const auto* prewrite = call.As<PrewriteRequest>()) {
      needs_rollback |= prewrite->key_count() != 0;
    }
    needs_rollback |= call.As<CommitRequest>() != nullptr && !call.HasConflict();
    const bool cleans_up = (call.As<CommitRequest>() != nullptr && !call.Names(*primary)) ||
                           (call.As<BatchRollbackRequest>() != nullptr && !needs_rollback);
    if (!cleans_up || call.answered != record.returned) continue;
    return Wrong("the result is certain, but the caller waits for: " + call.RequestText());
  }
  return std::nullopt;
}

// Checks a small commit that has succeeded without any trouble.
Result CheckCalmCommit(const CommitRecord& record) {
  const FaultyCluster& cluster = record.cluster;
  if (!record.result.ok() || cluster.has_faults() || record.other_locks > 0 || !IsSmall(record)) {
    return std::nullopt;
  }
  const auto requests = std::ranges::count_if(
      cluster.calls(), [](const ClusterCall& call) { return call.request.has_value(); });
  if (record.is_at_once && cluster.has_one_phase() && cluster.first_regions() == 1 &&
      requests != 1) {
    return Wrong(Concat("the store can commit in one phase, so one prewrite with a key_count is ",
                        "enough, but the client sends ", requests, " requests"));
  }
  if (record.returned - record.called <= 5 * cluster.round_trip()) return std::nullopt;
  return Wrong(Concat("the caller waits for ", MillisText(record.returned - record.called),
                      ", although three round trips are enough"));
}

Result CheckLockWait(const CommitRecord& record) {
  const FaultyCluster& cluster = record.cluster;
  if (cluster.has_faults()) return std::nullopt;
  uint64_t youngest = 0;
  bool has_lost = false;  // Waiting is useless, or an older transaction is running.
  for (const ClusterCall& call : cluster.calls()) {
    has_lost |= call.Start() == record.start && call.HasConflict();
    const auto* status = call.Got<kvrpcpb::CheckTxnStatusResponse>();
    if (status == nullptr || status->lock_ttl() == 0) continue;
    youngest = std::max(youngest, call.Start());
    has_lost |= call.Start() <= record.start;
  }
  if (youngest == 0) return std::nullopt;
  const TransactionOptions& options = cluster.options();
  const Duration took = record.returned - record.called;
  // A client may skip a pause that would end after the limit.
  if (!has_lost && took < (options.lock_wait_max - options.backoff_max) / 2) {
    return Remark(Concat("a commit gives up after ", MillisText(took), " at the lock of a younger ",
                         "transaction, but it must wait for options.lock_wait_max, which is ",
                         MillisText(options.lock_wait_max)));
  }
  // The requests for the locks take time, too, and the last pause may end after the limit.
  Duration limit = cluster.round_trip() * static_cast<int64_t>(6 * record.other_locks + 10);
  const bool is_younger = youngest > record.start;
  if (is_younger) limit += options.lock_wait_max + options.backoff_max + milliseconds(50);
  if (took <= limit) return std::nullopt;
  return Wrong(Concat("a commit waits for ", MillisText(took),
                      " at the lock of a running transaction, but ",
                      is_younger ? "options.lock_wait_max is " + MillisText(options.lock_wait_max)
                                 : "that one is older, so the commit must give up at once"));
}

}  // namespace commit_requests

Result CheckCommitRequests(const CommitRecord& record) {
  namespace checks = commit_requests;
  for (const ClusterCall& call : record.cluster.calls()) {
    if (call.Start() != record.start) continue;
    if (Result finding = checks::CheckSentWrites(record, call)) return finding;
    if (Result finding = checks::CheckTtl(record, call)) return finding;
  }
  for (const auto check :
       {checks::CheckHeartBeats, checks::CheckRegionsAreParallel<kvrpcpb::PrewriteRequest>,
        checks::CheckRegionsAreParallel<kvrpcpb::CommitRequest>,
        checks::CheckRegionsAreParallel<kvrpcpb::BatchRollbackRequest>, checks::CheckDeadline,
        checks::CheckCallerDoesNotWait, checks::CheckCalmCommit, checks::CheckLockWait}) {
    if (Result finding = check(record)) return finding;
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
