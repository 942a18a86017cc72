#include "graders/txn/client_watch.h"

#include <algorithm>
#include <limits>
#include <typeinfo>

#include "common/base/strings.h"

namespace tinykv::grading {
namespace client_watch {

using KeyList = google::protobuf::RepeatedPtrField<std::string>;

// Returns null if `message` has another type.
template <typename Type>
const Type* As(const ClientWatch::Message& message) {
  return typeid(message) == typeid(Type) ? static_cast<const Type*>(&message) : nullptr;
}

// Returns null unless `response` is an answer of this type. A region error says nothing.
template <typename Type>
const Type* AnswerAs(const ClientWatch::Message& response) {
  const Type* answer = As<Type>(response);
  return answer != nullptr && !answer->has_region_error() ? answer : nullptr;
}

bool Has(const KeyList& keys, const std::string& key) {
  return std::find(keys.begin(), keys.end(), key) != keys.end();
}

std::string LocksText(uint64_t start, const KeyList& keys) {
  return Concat(keys.empty() ? "the locks" : "key " + Quote(keys[0]), " of transaction ", start);
}

std::string EndText(const std::set<uint64_t>& ends) {
  if (ends.empty()) return "no store has said how it has ended at its primary";
  const uint64_t commit = *ends.rbegin();
  return commit == 0 ? "it was rolled back" : Concat("it is committed at ", commit);
}

}  // namespace client_watch

uint64_t ClientWatch::Txn::AsyncCommit() const {
  uint64_t commit = 0;
  for (const auto& [name, key] : keys) {
    if (key.async_commit == 0) return 0;
    commit = std::max(commit, key.async_commit);
  }
  return commit;
}

void ClientWatch::OnRequest(uint64_t sender, const Message& request) {
  if (finding_) return;
  const std::string broken = Check(sender, request);
  if (!broken.empty()) finding_ = Wrong(Concat("client ", sender, ' ', broken));
}

void ClientWatch::OnResponse(const Message& request, const Message& response) {
  using client_watch::AnswerAs;
  using client_watch::As;
  if (const auto* locks = AnswerAs<kvrpcpb::PrewriteResponse>(response)) {
    if (const auto* prewrite = As<kvrpcpb::PrewriteRequest>(request)) NoteLocks(*prewrite, *locks);
  } else if (const auto* committed = AnswerAs<kvrpcpb::CommitResponse>(response)) {
    if (const auto* commit = As<kvrpcpb::CommitRequest>(request)) NoteCommit(*commit, *committed);
  } else if (const auto* status = AnswerAs<kvrpcpb::CheckTxnStatusResponse>(response)) {
    const auto* question = As<kvrpcpb::CheckTxnStatusRequest>(request);
    if (question == nullptr || question->met_pessimistic_lock()) return;
    if (status->has_error() || status->lock_ttl() != 0) return;
    txns_[question->lock_ts()].ends.insert(status->commit_version());
  } else if (const auto* removed = AnswerAs<kvrpcpb::BatchRollbackResponse>(response)) {
    const auto* rollback = As<kvrpcpb::BatchRollbackRequest>(request);
    if (rollback == nullptr || rollback->only_if_incomplete() || removed->has_error()) return;
    Txn& txn = txns_[rollback->start_version()];
    if (client_watch::Has(rollback->keys(), txn.primary)) txn.ends.insert(0);
  }
}

void ClientWatch::OnTimestamp(uint64_t timestamp) {
  has_all_timestamps_ = true;
  newest_ = std::max(newest_, timestamp);
}

std::string ClientWatch::Check(uint64_t sender, const Message& request) {
  using client_watch::As;
  if (const auto* prewrite = As<kvrpcpb::PrewriteRequest>(request)) {
    return CheckPrewrite(sender, *prewrite);
  }
  if (const auto* beat = As<kvrpcpb::TxnHeartBeatRequest>(request)) return CheckHeartBeat(*beat);
  if (const auto* question = As<kvrpcpb::CheckTxnStatusRequest>(request)) {
    return CheckQuestion(sender, *question);
  }
  if (const auto* commit = As<kvrpcpb::CommitRequest>(request)) {
    return CheckCommit(sender, commit->start_version(), commit->keys(), commit->commit_version());
  }
  if (const auto* rollback = As<kvrpcpb::BatchRollbackRequest>(request)) {
    if (rollback->only_if_incomplete()) return "";  // The store decides.
    return CheckRollback(sender, rollback->start_version(), rollback->keys(),
                         rollback->has_failed());
  }
  if (const auto* resolve = As<kvrpcpb::ResolveLockRequest>(request)) {
    const uint64_t start = resolve->start_version();
    if (resolve->commit_version() == 0) return CheckRollback(sender, start, {}, true);
    return CheckCommit(sender, start, {}, resolve->commit_version());
  }
  if (const auto* search = As<kvrpcpb::ScanLockRequest>(request)) {
    collected_[sender] = std::max(collected_[sender], search->max_version());
  }
  return "";
}

std::string ClientWatch::CheckPrewrite(uint64_t sender, const kvrpcpb::PrewriteRequest& request) {
  const uint64_t start = request.start_version();
  Txn& txn = txns_[start];
  if (!txn.owner) {
    txn.owner = sender;
    txn.primary = request.primary_lock();
    txn.keys.try_emplace(txn.primary);
    newest_ = std::max(newest_, start);
  }
  if (request.primary_lock() != txn.primary) {
    return Concat("names two primary keys for transaction ", start, ": ", Quote(txn.primary),
                  " and ", Quote(request.primary_lock()));
  }
  txn.is_async |= request.use_async_commit();
  for (const std::string& key : request.secondaries()) txn.keys.try_emplace(key);
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    if (txn.keys.try_emplace(mutation.key()).second && !txn.offers.empty()) {
      return Concat("prewrites key ", Quote(mutation.key()), " of transaction ", start,
                    " after it has sent the commit of the primary; a reader may miss this write");
    }
  }
  if (request.key_count() != 0) txn.key_count = request.key_count();
  if (txn.key_count == 0 || txn.key_count >= txn.keys.size()) return "";
  return Concat("sends the key_count ", txn.key_count, ", but transaction ", start,
                " has at least ", txn.keys.size(),
                " keys; a store may commit a part of them in one phase");
}

std::string ClientWatch::CheckHeartBeat(const kvrpcpb::TxnHeartBeatRequest& request) {
  const Txn& txn = txns_[request.start_version()];
  if (!txn.owner || request.primary_lock() == txn.primary) return "";
  return Concat("sends a heartbeat of transaction ", request.start_version(), " to key ",
                Quote(request.primary_lock()), ", but its primary is ", Quote(txn.primary));
}

std::string ClientWatch::CheckQuestion(uint64_t sender,
                                       const kvrpcpb::CheckTxnStatusRequest& request) {
  const Txn& txn = txns_[request.lock_ts()];
  if (!txn.owner || request.met_pessimistic_lock()) return "";
  if (request.primary_key() != txn.primary) {
    return Concat("asks at key ", Quote(request.primary_key()), " how transaction ",
                  request.lock_ts(), " has ended, but only its primary ", Quote(txn.primary),
                  " knows this");
  }
  // A store ends an async commit in this way, and commits it if all keys are locked.
  if (txn.owner == sender || txn.is_async) return "";
  const uint64_t now = has_all_timestamps_ ? newest_ : std::numeric_limits<uint64_t>::max() - 1;
  if (request.current_ts() <= now) return "";
  return Concat("asks for the status of transaction ", request.lock_ts(), " with the current_ts ",
                request.current_ts(), ", which is in the future; this rolls back a transaction ",
                "whose primary is alive");
}

std::string ClientWatch::CheckCommit(uint64_t sender, uint64_t start, const KeyList& keys,
                                     uint64_t commit) {
  Txn& txn = txns_[start];
  if (commit != 0 && txn.ends.contains(commit)) return "";
  const auto because = [&](const std::string& reason) {
    return Concat("commits ", client_watch::LocksText(start, keys), " at ", commit, ", but ",
                  reason);
  };
  if (commit <= start) return because("a commit timestamp must exceed the start timestamp");
  if (txn.owner != sender) return because(client_watch::EndText(txn.ends));
  const uint64_t async_commit = txn.AsyncCommit();
  if (async_commit != 0 && commit >= async_commit && txn.ends.upper_bound(0) == txn.ends.end()) {
    txn.ends.insert(commit);
    return "";
  }
  if (!client_watch::Has(keys, txn.primary)) return because(client_watch::EndText(txn.ends));
  if (txn.has_given_up) return because("it has rolled back another key of this transaction");
  for (const auto& [name, key] : txn.keys) {
    if (!key.is_locked) return because(Concat("no store has locked key ", Quote(name), " yet"));
  }
  if (commit <= txn.locked_after) {
    return because(
        "it has requested this timestamp before all keys were locked; a reader with a later "
        "timestamp may have found no lock, and would miss the commit");
  }
  if (has_all_timestamps_ && commit > newest_) return because("the cluster has no such timestamp");
  txn.offers.insert(commit);
  return "";
}

std::string ClientWatch::CheckRollback(uint64_t sender, uint64_t start, const KeyList& keys,
                                       bool has_failed) {
  Txn& txn = txns_[start];
  if (!txn.owner || txn.ends.contains(0)) return "";
  const auto because = [&](const std::string& reason) {
    return Concat("rolls back ", client_watch::LocksText(start, keys), ", but ", reason);
  };
  const bool has_primary = client_watch::Has(keys, txn.primary);
  if (txn.owner != sender) {
    if (has_primary && start <= collected_[sender]) return "";
    return because(client_watch::EndText(txn.ends));
  }
  if (has_failed && txn.AsyncCommit() != 0) return because("all its keys have async locks");
  if (has_primary) return "";
  if (!txn.offers.empty()) {
    return because(txn.ends.empty() ? "its commit of the primary may have succeeded"
                                    : client_watch::EndText(txn.ends));
  }
  // Without has_failed, the store removes an async lock only after it has asked the primary.
  txn.has_given_up |= has_failed || !txn.is_async;
  return "";
}

void ClientWatch::NoteLocks(const kvrpcpb::PrewriteRequest& request,
                            const kvrpcpb::PrewriteResponse& answer) {
  if (!answer.errors().empty()) return;
  Txn& txn = txns_[request.start_version()];
  if (answer.commit_version() != 0) txn.ends.insert(answer.commit_version());
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    Key& key = txn.keys[mutation.key()];
    if (!key.is_locked) txn.locked_after = newest_;
    key.is_locked = true;
    const uint64_t lowest = answer.min_commit_ts();
    if (lowest != 0 && (key.async_commit == 0 || lowest < key.async_commit)) {
      key.async_commit = lowest;
    }
  }
}

void ClientWatch::NoteCommit(const kvrpcpb::CommitRequest& request,
                             const kvrpcpb::CommitResponse& answer) {
  Txn& txn = txns_[request.start_version()];
  const auto commit = request.commit_version();
  if (!txn.offers.contains(commit) || !client_watch::Has(request.keys(), txn.primary)) return;
  if (answer.min_commit_ts() != 0) {
    txn.offers.erase(commit);
  } else if (!answer.error().retryable().empty()) {
    txn.ends.insert(0);
  } else if (!answer.has_error() && txn.offers.size() == 1) {
    // After several offers, the store may only confirm that an earlier one has succeeded.
    txn.ends.insert(commit);
  }
}

}  // namespace tinykv::grading
