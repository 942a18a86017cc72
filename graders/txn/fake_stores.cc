#include "graders/txn/fake_stores.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "common/storage/timestamp.h"

namespace tinykv::grading {

TxnResponse FakeStores::Handle(const TxnRequest& request, const Region& region) {
  if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
    return Prewrite(*prewrite, region);
  }
  if (const auto* question = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request)) {
    return Status(*question);
  }
  if (const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
    return Commit(*commit);
  }
  if (const auto* rollback = std::get_if<kvrpcpb::BatchRollbackRequest>(&request)) {
    kvrpcpb::BatchRollbackResponse response;
    if (!EndAll(rollback->keys(), rollback->start_version(), 0)) {
      response.mutable_error()->set_abort("the transaction is committed");
    }
    return response;
  }
  if (const auto* beat = std::get_if<kvrpcpb::TxnHeartBeatRequest>(&request)) {
    kvrpcpb::TxnHeartBeatResponse response;
    Key& key = keys_[beat->primary_lock()];
    if (key.locked_by == beat->start_version()) {
      key.ttl_ms = std::max(key.ttl_ms, beat->advise_lock_ttl());
      response.set_lock_ttl(key.ttl_ms);
    } else {
      response.mutable_error()->set_retryable("the transaction does not hold the lock");
    }
    return response;
  }
  if (const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&request)) {
    for (const auto& [name, key] : keys_) {
      if (key.locked_by != resolve->start_version() || !region.has_key(name)) continue;
      End(name, resolve->start_version(), resolve->commit_version());
    }
  }
  return std::visit(
      [](const auto& typed) { return TxnResponse(ResponseTo<std::decay_t<decltype(typed)>>()); },
      request);
}

void FakeStores::End(const std::string& key, uint64_t start, uint64_t commit) {
  Key& state = keys_[key];
  state.ends.try_emplace(start, commit);
  if (state.locked_by == start) state.locked_by = 0;
}

std::optional<uint64_t> FakeStores::EndOf(uint64_t start) const {
  const std::string* primary = PrimaryOf(start);
  const auto key = primary == nullptr ? keys_.end() : keys_.find(*primary);
  if (key == keys_.end() || !key->second.ends.contains(start)) return std::nullopt;
  return key->second.ends.at(start);
}

const std::string* FakeStores::PrimaryOf(uint64_t start) const {
  const auto found = primaries_.find(start);
  return found == primaries_.end() ? nullptr : &found->second;
}

kvrpcpb::LockInfo FakeStores::LockOf(const std::string& key) const {
  kvrpcpb::LockInfo lock;
  lock.set_key(key);
  lock.set_lock_version(keys_.at(key).locked_by);
  lock.set_lock_ttl(keys_.at(key).ttl_ms);
  lock.set_primary_lock(primaries_.at(lock.lock_version()));
  return lock;
}

kvrpcpb::PrewriteResponse FakeStores::Prewrite(const kvrpcpb::PrewriteRequest& request,
                                               const Region& region) {
  const uint64_t start = request.start_version();
  primaries_.try_emplace(start, request.primary_lock());
  if (request.min_commit_ts() != 0) passed_at_.try_emplace(start, 0);
  kvrpcpb::PrewriteResponse response;
  Keys free;
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    const Key& key = keys_[mutation.key()];
    const auto own = key.ends.find(start);
    uint64_t conflict = own == key.ends.end() ? 0 : start;
    for (const auto& [other, commit] : key.ends) conflict = std::max(conflict, commit);
    if (own != key.ends.end() && own->second != 0) {
      if (request.key_count() != 0) response.set_commit_version(own->second);
    } else if (conflict >= start) {
      kvrpcpb::WriteConflict& error = *response.add_errors()->mutable_conflict();
      error.set_start_ts(start);
      error.set_conflict_ts(conflict);
      error.set_key(mutation.key());
      error.set_primary(request.primary_lock());
    } else if (key.locked_by == 0) {
      free.push_back(mutation.key());
    } else if (key.locked_by != start) {
      *response.add_errors()->mutable_locked() = LockOf(mutation.key());
    }
  }
  if (!response.errors().empty() || free.empty()) return response;
  if (region.new_timestamp != nullptr && free.size() == request.key_count()) {
    response.set_commit_version(region.new_timestamp());
  }
  for (const std::string& name : free) {
    Key& key = keys_[name];
    key.locked_by = start;
    key.ttl_ms = request.lock_ttl();
    if (response.commit_version() != 0) End(name, start, response.commit_version());
  }
  return response;
}

kvrpcpb::CommitResponse FakeStores::Commit(const kvrpcpb::CommitRequest& request) {
  const uint64_t start = request.start_version();
  kvrpcpb::CommitResponse response;
  const auto passed = passed_at_.find(start);
  if (passed != passed_at_.end() && !EndOf(start)) {
    if (passed->second == 0) passed->second = request.commit_version();
    if (request.commit_version() <= passed->second) {
      response.set_min_commit_ts(passed->second + 1);
      response.mutable_error()->set_retryable("a reader has passed the locks");
      return response;
    }
  }
  if (!EndAll(request.keys(), start, request.commit_version())) {
    response.mutable_error()->set_retryable("the transaction does not hold the lock");
  }
  return response;
}

kvrpcpb::CheckTxnStatusResponse FakeStores::Status(const kvrpcpb::CheckTxnStatusRequest& request) {
  const auto start = request.lock_ts();
  const Key& key = keys_[request.primary_key()];
  const bool is_locked = key.locked_by == start;
  const uint64_t ttl_ms = is_locked ? key.ttl_ms : request.met_lock_ttl();
  const uint64_t now_ms = MillisecondsOf(std::max(start, request.current_ts()));
  kvrpcpb::CheckTxnStatusResponse response;
  if (key.ends.contains(start)) {
    response.set_commit_version(key.ends.at(start));
  } else if (now_ms - MillisecondsOf(start) < ttl_ms) {
    response.set_lock_ttl(ttl_ms);
  } else {
    response.set_action(is_locked ? kvrpcpb::TTLExpireRollback : kvrpcpb::LockNotExistRollback);
    End(request.primary_key(), start, 0);
  }
  return response;
}

bool FakeStores::EndAll(const google::protobuf::RepeatedPtrField<std::string>& keys, uint64_t start,
                        uint64_t commit) {
  for (const std::string& name : keys) {
    const Key& key = keys_[name];
    const bool is_committed = key.ends.contains(start) && key.ends.at(start) != 0;
    if (commit == 0 ? is_committed : !is_committed && key.locked_by != start) return false;
  }
  for (const std::string& name : keys) End(name, start, commit);
  return true;
}

}  // namespace tinykv::grading
