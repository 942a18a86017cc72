#include "graders/stage4/txn_scene.h"

#include <map>
#include <set>
#include <utility>

#include "common/base/strings.h"
#include "graders/stage4/txn_session.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kTtlMs = 5;
constexpr uint64_t kLastCounter = (uint64_t{1} << kLogicalBits) - 1;

kvrpcpb::PrewriteRequest PrewriteOf(const PlannedTxn& txn) {
  kvrpcpb::PrewriteRequest request;
  request.set_start_version(txn.start);
  request.set_primary_lock(txn.primary);
  request.set_lock_ttl(kTtlMs);
  for (const std::string& key : txn.keys) {
    kvrpcpb::Mutation& mutation = *request.add_mutations();
    mutation.set_op(txn.op);
    mutation.set_key(key);
    if (txn.op == kvrpcpb::Op::Put) mutation.set_value(txn.value);
  }
  return request;
}

template <typename Request>
Request WithKeys(const PlannedTxn& txn) {
  Request request;
  request.set_start_version(txn.start);
  request.mutable_keys()->Assign(txn.keys.begin(), txn.keys.end());
  return request;
}

kvrpcpb::CheckTxnStatusRequest CheckAt(const PlannedTxn& txn, uint64_t now, uint64_t met_ttl_ms) {
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(txn.primary);
  request.set_lock_ts(txn.start);
  request.set_current_ts(now);
  request.set_met_lock_ttl(met_ttl_ms);
  return request;
}

kvrpcpb::ResolveLockRequest ResolveOf(const PlannedTxn& txn, uint64_t commit) {
  kvrpcpb::ResolveLockRequest request;
  request.set_start_version(txn.start);
  request.set_commit_version(commit);
  return request;
}

kvrpcpb::TxnHeartBeatRequest HeartBeatOf(const PlannedTxn& txn) {
  kvrpcpb::TxnHeartBeatRequest request;
  request.set_primary_lock(txn.primary);
  request.set_start_version(txn.start);
  request.set_advise_lock_ttl(kTtlMs + 1);
  return request;
}

// The lock expires kTtlMs after the time of its start, and not a counter earlier.
void AddChecks(const PlannedTxn& txn, std::vector<TxnRequest>& commands) {
  const uint64_t end_ms = MillisecondsOf(txn.start) + kTtlMs;
  commands.push_back(CheckAt(txn, At(end_ms - 1, kLastCounter), 0));
  commands.push_back(CheckAt(txn, At(end_ms), 0));
  commands.push_back(CheckAt(txn, txn.start - At(2), kTtlMs));  // The clock has gone back.
  commands.push_back(CheckAt(txn, At(end_ms), kTtlMs + 1));
}

kvrpcpb::ScanRequest ScanAt(uint64_t version, uint32_t limit, bool is_reverse) {
  kvrpcpb::ScanRequest request;
  request.set_version(version);
  request.set_limit(limit);
  request.set_reverse(is_reverse);
  return request;
}

// Returns a model in which some keys were written before all transactions of the scene.
TxnModel OlderData(const std::vector<std::string>& keys) {
  TxnModel model;
  for (const std::string& key : keys) {
    model.keys[key].Finish({txn::RecordKind::kPut, At(2), At(3), Concat("old ", key)});
  }
  return model;
}

}  // namespace

std::vector<TxnRequest> CommandsOf(const TxnScene& scene) {
  std::vector<TxnRequest> commands;
  for (const PlannedTxn& txn : scene.txns) {
    commands.push_back(PrewriteOf(txn));
    auto commit = WithKeys<kvrpcpb::CommitRequest>(txn);
    commit.set_commit_version(txn.commit);
    commands.push_back(std::move(commit));
    if (!scene.has_all_requests) continue;
    commands.push_back(WithKeys<kvrpcpb::BatchRollbackRequest>(txn));
    commands.push_back(ResolveOf(txn, txn.commit));
    commands.push_back(ResolveOf(txn, 0));
    if (txn.primary != txn.keys.front()) continue;
    AddChecks(txn, commands);
    commands.push_back(HeartBeatOf(txn));
  }
  return commands;
}

std::vector<TxnRequest> ReadsOf(const TxnScene& scene) {
  std::set<uint64_t> times = {kLatest};
  for (const PlannedTxn& txn : scene.txns) {
    times.insert({txn.start - 1, txn.start, txn.commit - 1, txn.commit});
  }
  std::vector<TxnRequest> reads;
  for (const uint64_t time : times) {
    for (const std::string& key : std::set(scene.txns[0].keys.begin(), scene.txns[0].keys.end())) {
      kvrpcpb::GetRequest request;
      request.set_key(key);
      request.set_version(time);
      reads.push_back(std::move(request));
    }
    if (!scene.has_all_requests) continue;
    kvrpcpb::BatchGetRequest batch;
    for (const char* key : {"l", "k", "none", "b"}) batch.add_keys(key);
    batch.set_version(time);
    reads.push_back(std::move(batch));
    for (const uint32_t limit : {1, 2, 9}) reads.push_back(ScanAt(time, limit, false));
    reads.push_back(ScanAt(time, 2, true));
  }
  return reads;
}

Exploration Explore(const TxnScene& scene, const std::vector<TxnRequest>& requests) {
  Exploration found;
  std::vector<ReachedState>& states = found.states;
  states.push_back({.scene = &scene, .model = scene.begin, .content = scene.begin.ToContent()});
  std::map<Content, size_t> numbers = {{states.front().content, 0}};
  TxnSession session(scene.begin);
  for (size_t i = 0; i < states.size(); ++i) {
    for (const TxnRequest& request : requests) {
      if (session.content() != states[i].content) session.Reset(states[i].model);
      found.finding = Guarded([&] { return session.Check(request); });
      const auto [known, is_new] = numbers.try_emplace(session.content(), states.size());
      states[i].outcomes.push_back({.answer = session.answer(), .next = known->second});
      if (!is_new && !found.finding) continue;
      states.push_back({&scene, session.model(), session.content(), states[i].path});
      states.back().path.push_back(&request);
      if (!found.finding) continue;
      found.finding->program = ToText(states.back());
      found.failed_length = states.back().path.size();
      return found;
    }
  }
  return found;
}

std::vector<TxnScene> AllScenes(bool has_all_requests) {
  using kvrpcpb::Op;
  const std::vector<std::pair<Op, std::string>> writes = {
      {Op::Put, "first"},
      {Op::Del, ""},
      {Op::Lock, ""},
      {Op::Put, std::string(txn::kShortValueBytesMax + 1, 'L')}};
  std::vector<TxnScene> scenes;
  // A client may get the commit timestamp of the first transaction before or after the second one
  // begins.
  for (const uint64_t commit : {At(15), At(25)}) {
    for (const auto& [op, value] : writes) {
      for (const Op other : {Op::Put, Op::Del, Op::Lock}) {
        for (const bool is_primary : {true, false}) {
          // The other keys must appear in the scans. The transactions use only "k".
          TxnScene scene{.begin = OlderData({"j", "l"}), .has_all_requests = has_all_requests};
          if (op != Op::Put) scene.begin = OlderData({"j", "k", "l"});
          scene.txns = {{At(10, 1), commit, op, value, {"k"}, is_primary ? "k" : "p"},
                        {At(20, 1), At(30), other, "second", {"k"}, is_primary ? "q" : "k"}};
          scenes.push_back(std::move(scene));
        }
      }
    }
  }
  const std::vector<std::vector<std::string>> keys_of_other = {{"b", "a"}, {"b"}};
  for (const std::vector<std::string>& keys : keys_of_other) {
    TxnScene scene{.has_all_requests = has_all_requests};
    scene.txns = {{At(10, 1), At(25), Op::Put, "first", {"a", "b", "a"}, "a"},
                  {At(20, 1), At(30), Op::Put, "second", keys, "b"}};
    scenes.push_back(std::move(scene));
  }
  return scenes;
}

std::string ToText(const ReachedState& state) {
  std::string text;
  for (const auto& [name, key] : state.scene->begin.keys) {
    const TxnModel::End& end = key.ends.begin()->second;
    text += Concat("at first, key ", Shown(name), " has the value ", Shown(end.value),
                   ", committed at ", TimeText(end.timestamp), '\n');
  }
  for (size_t i = 0; i < state.path.size(); ++i) {
    text += Concat(i + 1, ". ", ToText(*state.path[i]), '\n');
  }
  return text;
}

}  // namespace tinykv::grading
