#include "graders/stage4/planned_requests.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>

#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace planned_requests {

// Client is a transaction that sends requests. Most of them name its own keys, so they often
// succeed.
struct Client {
  DrawnTxn txn = {};
  std::vector<std::string> keys = {};
  bool has_begun = false;  // It has a record, or has sent a request.
  bool has_ended = false;  // It has sent a request that may end it.
};

// Returns a transaction of the records, if possible one with locks, or else a new one.
DrawnTxn DrawTxn(PlannedVersions& plan) {
  if (plan.random().OneIn(2)) return plan.NewTxn();
  DrawnTxn txn = plan.AnyTxn();
  const auto is_own = [&](const PlannedRecord& one) {
    return one.lock && one.start() == txn.start;
  };
  for (uint64_t i = plan.random().Uniform(8); i > 0; --i) {
    if (std::ranges::none_of(plan.records(), is_own)) txn = plan.AnyTxn();
  }
  return txn;
}

Client DrawClient(PlannedVersions& plan) {
  Random& random = plan.random();
  Client client = {.txn = DrawTxn(plan)};
  std::set<std::string> keys;
  std::set<std::string> locked;
  for (const PlannedRecord& record : plan.records()) {
    if (record.lock) locked.insert(record.key);
    if (record.start() == client.txn.start) keys.insert(record.key);
  }
  client.has_begun = !keys.empty();
  if (random.OneIn(3)) {
    std::erase_if(keys, [&](const std::string& key) { return !locked.contains(key); });
  }
  if (keys.empty() || random.OneIn(4)) {
    if (random.OneIn(4)) locked.clear();
    keys.insert(plan.keys()[client.txn.primary]);
    const uint32_t percent = random.OneIn(plan.keys().size() > 20 ? 2 : 5) ? 100 : 30;
    for (const std::string& key : plan.keys()) {
      if (random.Percent(percent)) keys.insert(key);
      if (keys.size() > 1 && locked.contains(key)) keys.erase(key);
    }
  }
  client.keys.assign(keys.begin(), keys.end());
  return client;
}

// Returns all keys of the client or a few, in any order. Sometimes one is repeated or foreign.
std::vector<std::string> DrawKeysOf(const Client& client, PlannedVersions& plan) {
  Random& random = plan.random();
  std::vector<std::string> keys = client.keys;
  random.Shuffle(keys);
  if (random.OneIn(5)) keys.resize(std::min<size_t>(keys.size(), random.Uniform(4)));
  if (random.OneIn(3)) std::ranges::sort(keys);
  while (random.OneIn(3)) {
    std::string key =
        keys.empty() || random.OneIn(4) ? plan.AnyKey() : keys[random.Uniform(keys.size())];
    keys.insert(keys.begin() + random.Uniform(keys.size() + 1), std::move(key));
  }
  return keys;
}

// A repeated prewrite has other mutations and another ttl, so it shows if they replace the first.
TxnRequest DrawPrewrite(const Client& client, PlannedVersions& plan) {
  kvrpcpb::PrewriteRequest request;
  request.set_start_version(client.txn.start);
  request.set_primary_lock(plan.keys()[client.txn.primary]);
  request.set_lock_ttl(plan.random().OneIn(4) ? plan.AnyMilliseconds() : client.txn.ttl_ms);
  for (std::string& key : DrawKeysOf(client, plan)) {
    kvrpcpb::Mutation& mutation = *request.add_mutations();
    mutation.set_key(std::move(key));
    using kvrpcpb::Op;
    mutation.set_op(DrawWeighted<Op>(plan.random(), {{Op::Del, 1}, {Op::Lock, 1}, {Op::Put, 3}}));
    if (mutation.op() == Op::Put || plan.random().OneIn(4)) mutation.set_value(plan.AnyValue());
  }
  return request;
}

// A few commit timestamps are invalid.
uint64_t DrawCommitTimestamp(const DrawnTxn& txn, Random& random) {
  if (random.OneIn(12)) {
    if (random.OneIn(3)) return random.OneIn(2) ? txn.start / 2 : random.Uniform(2);
    return txn.start - random.Uniform(2);
  }
  return random.OneIn(5) ? txn.late_commit : txn.commit;
}

TxnRequest DrawCommit(const Client& client, PlannedVersions& plan) {
  kvrpcpb::CommitRequest request;
  request.set_start_version(client.txn.start);
  request.set_commit_version(DrawCommitTimestamp(client.txn, plan.random()));
  for (std::string& key : DrawKeysOf(client, plan)) request.add_keys(std::move(key));
  return request;
}

TxnRequest DrawRollback(const Client& client, PlannedVersions& plan) {
  kvrpcpb::BatchRollbackRequest request;
  request.set_start_version(client.txn.start);
  for (std::string& key : DrawKeysOf(client, plan)) request.add_keys(std::move(key));
  return request;
}

// Most checks come about when the lock expires, or the lock that the caller has met.
TxnRequest DrawCheck(const DrawnTxn& txn, PlannedVersions& plan) {
  Random& random = plan.random();
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(plan.keys()[txn.primary]);
  request.set_lock_ts(txn.start);
  if (!random.OneIn(4)) {
    request.set_met_lock_ttl(random.OneIn(2) ? txn.ttl_ms : plan.AnyMilliseconds());
  }
  uint64_t age_ms = random.OneIn(2) ? txn.ttl_ms : request.met_lock_ttl();
  if (age_ms > 0) age_ms -= random.Uniform(2);
  if (random.OneIn(4)) age_ms = plan.AnyMilliseconds();
  const uint64_t counter = Draw(random, {.high = At(1) - 1, .usual = 0, .rare = 2});
  request.set_current_ts(random.OneIn(5) ? plan.AnyTimestamp()
                                         : At(MillisecondsOf(txn.start) + age_ms, counter));
  return request;
}

TxnRequest DrawResolve(const DrawnTxn& txn, Random& random) {
  kvrpcpb::ResolveLockRequest request;
  request.set_start_version(txn.start);
  if (random.OneIn(2)) request.set_commit_version(DrawCommitTimestamp(txn, random));
  return request;
}

TxnRequest DrawRequest(Client& client, PlannedVersions& plan, bool has_all_requests) {
  Random& random = plan.random();
  const bool is_first = !std::exchange(client.has_begun, true);
  if (random.Percent(is_first ? 80 : 20)) return DrawPrewrite(client, plan);
  if (random.OneIn(10)) return has_all_requests && random.OneIn(2) ? DrawScan(plan) : DrawGet(plan);
  if (has_all_requests && random.OneIn(3)) return DrawCheck(client.txn, plan);
  client.has_ended = true;
  if (!has_all_requests) return DrawCommit(client, plan);
  enum End { kCommit, kRollback, kResolve };
  const End end = DrawWeighted<End>(random, {{kCommit, 1}, {kRollback, 1}, {kResolve, 1}});
  if (end == kCommit) return DrawCommit(client, plan);
  return end == kRollback ? DrawRollback(client, plan) : DrawResolve(client.txn, random);
}

StorageFault DrawFault(const TxnRequest& request, const Client& client, PlannedVersions& plan) {
  Random& random = plan.random();
  const bool is_read = std::holds_alternative<kvrpcpb::GetRequest>(request) ||
                       std::holds_alternative<kvrpcpb::ScanRequest>(request);
  const bool is_resolve = std::holds_alternative<kvrpcpb::ResolveLockRequest>(request);
  if (!is_read && !is_resolve && random.OneIn(12)) return {.region = plan.AnyRange()};
  if (!random.OneIn(5)) return {};
  const bool spares_reads = random.OneIn(3);
  const uint64_t portions = is_resolve ? 3 * (1 + client.keys.size() / 256) : 1;
  return {.seed = random.Next(),
          .calls = spares_reads ? portions : 2 + 2 * client.keys.size(),
          .spares_reads = spares_reads};
}

}  // namespace planned_requests

TxnRequest DrawGet(PlannedVersions& plan) {
  kvrpcpb::GetRequest request;
  request.set_key(plan.AnyKey());
  request.set_version(plan.AnyTimestamp());
  return request;
}

TxnRequest DrawScan(PlannedVersions& plan) {
  kvrpcpb::ScanRequest request;
  const txn::KeyRange range = plan.AnyRange();
  request.set_start_key(range.start);
  request.set_end_key(range.end);
  request.set_version(plan.AnyTimestamp());
  request.set_limit(plan.AnyLimit(std::numeric_limits<uint32_t>::max()));
  request.set_reverse(plan.random().OneIn(2));
  return request;
}

std::vector<std::pair<TxnRequest, StorageFault>> DrawRequests(PlannedVersions& plan,
                                                              bool has_all_requests) {
  std::vector<planned_requests::Client> clients;
  for (uint64_t i = plan.random().Between(1, 3); i > 0; --i) {
    clients.push_back(planned_requests::DrawClient(plan));
  }
  std::vector<std::pair<TxnRequest, StorageFault>> requests;
  for (size_t i = plan.AnyStepCount(); i > 0; --i) {
    planned_requests::Client& client = clients[plan.random().Uniform(clients.size())];
    if (client.has_ended && plan.random().OneIn(2)) client = planned_requests::DrawClient(plan);
    TxnRequest request = planned_requests::DrawRequest(client, plan, has_all_requests);
    StorageFault fault = planned_requests::DrawFault(request, client, plan);
    requests.emplace_back(std::move(request), std::move(fault));
  }
  return requests;
}

}  // namespace tinykv::grading
