#include "graders/stage4/txn_promises.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "common/base/strings.h"

namespace tinykv::grading {
namespace txn_promises {

using Key = TxnModel::Key;
using Pairs = google::protobuf::RepeatedPtrField<kvrpcpb::KvPair>;
using txn::RecordKind;

// Leave describes the changes that a request and its answer allow. By default, there are none.
struct Leave {
  uint64_t start = 0;
  std::set<std::string> keys = {};
  std::map<std::string, TxnModel::Lock> locks = {};  // those that may appear
  uint64_t commit = 0;
  bool rolls_back = false;
};

bool IsRolledBack(const Key& key, uint64_t start) {
  return key.EndOf(start) != nullptr && key.EndOf(start)->kind == RecordKind::kRollback;
}
bool IsCommitted(const Key& key, uint64_t start) {
  return key.EndOf(start) != nullptr && !IsRolledBack(key, start);
}
// Returns whether the writes of the transaction are safe at the key.
bool IsSecured(const Key& key, uint64_t start) {
  return key.IsLockedBy(start) || IsCommitted(key, start);
}
// Returns whether no record and no lock is in the way of the transaction.
bool IsFree(const Key& key, uint64_t start) {
  return !key.lock && key.EndOf(start) == nullptr && key.ConflictOf(start) == 0;
}
bool Describes(const kvrpcpb::LockInfo& info, const std::string& name, const Key& key) {
  return key.lock && info.key() == name && info.primary_lock() == key.lock->primary &&
         info.lock_version() == key.lock->start && info.lock_ttl() == key.lock->ttl_ms;
}

// Judge collects the claims that are false. Only the first one is reported.
class Judge {
 public:
  Judge(const TxnModel& before, const Answer& answer, const TxnModel& after)
      : before_(before), answer_(answer), after_(after) {}

  std::string Run(const TxnRequest& request) {
    std::visit([this](const auto& one) { Claims(one); }, request);
    std::string of_answer = std::exchange(broken_, "");
    if (&before_ == &after_) return of_answer;
    for (const auto& [name, key] : before_.keys) Change(name, key, after_.Of(name));
    for (const auto& [name, key] : after_.keys) {
      if (!before_.keys.contains(name)) Change(name, Key(), key);
    }
    return broken_.empty() ? of_answer : broken_;
  }

 private:
  void Require(bool holds, const std::string& key, std::string_view otherwise) {
    if (!holds && broken_.empty()) broken_ = Concat("key ", Shown(key), ' ', otherwise);
  }
  void Require(bool holds, std::string_view otherwise) {
    if (!holds && broken_.empty()) broken_ = otherwise;
  }
  template <typename Response>
  const Response& As() {
    const auto& response = std::any_cast<const Response&>(answer_.response);
    OnlyKnownFields(response);
    return response;
  }

  // The fields from number 100 on belong to features that no request here asks for.
  void OnlyKnownFields(const google::protobuf::Message& message) {
    const google::protobuf::Reflection& reflection = *message.GetReflection();
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    reflection.ListFields(message, &fields);
    Require(message.GetDescriptor() != kvrpcpb::KeyError::descriptor() || fields.size() == 1,
            "exactly one field of a KeyError must be set");
    for (const google::protobuf::FieldDescriptor* field : fields) {
      if (field->number() >= 100 || field->name() == "region_error") {
        Require(false, Concat("the field `", field->name(), "` must not be set"));
      }
      if (field->message_type() == nullptr) continue;
      if (!field->is_repeated()) OnlyKnownFields(reflection.GetMessage(message, field));
      for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i) {
        OnlyKnownFields(reflection.GetRepeatedMessage(message, field, i));
      }
    }
  }

  // ---- how records may change ----

  void Change(const std::string& name, const Key& old, const Key& now) {
    if (old == now) return;
    const uint64_t start = leave_.start;
    Require(leave_.keys.contains(name), name, "has changed, which such an answer does not allow");
    for (const auto& [txn, end] : old.ends) {
      if (now.EndOf(txn) != nullptr && *now.EndOf(txn) == end) continue;
      Require(false, name,
              Concat("has lost the end of transaction ", TimeText(txn), ", which is final"));
    }
    Require(!old.lock || old.IsLockedBy(start) || old.lock == now.lock, name,
            "has lost the lock of another transaction");
    for (const auto& [txn, end] : now.ends) {
      if (old.EndOf(txn) == nullptr) NewEnd(name, old, end);
    }
    Require(!now.IsLockedBy(start) || now.EndOf(start) == nullptr, name,
            "has a lock of this transaction, although the transaction has ended there");
    Require(!old.IsLockedBy(start) || now.lock || now.EndOf(start) != nullptr, name,
            "has lost its lock, and no record says how the transaction has ended");
    if (!now.lock || now.lock == old.lock) return;
    Require(old.lock || IsFree(old, start), name,
            "is locked although another transaction has committed it since this one began");
    const auto wanted = leave_.locks.find(name);
    Require(wanted != leave_.locks.end(), name, "has a new lock, or its lock has changed");
    Require(wanted == leave_.locks.end() || wanted->second == now.lock, name,
            "has a lock whose kind, start, ttl, primary or value is not that of the request");
  }

  void NewEnd(const std::string& name, const Key& old, const TxnModel::End& end) {
    Require(end.start == leave_.start, name, "has a new record of another transaction");
    if (end.kind == RecordKind::kRollback) {
      Require(leave_.rolls_back, name, "is rolled back");
      return Require(end.timestamp == end.start, name, "has a rollback at the wrong timestamp");
    }
    Require(leave_.commit != 0, name, "is committed");
    Require(old.IsLockedBy(end.start), name, "is committed without a lock of the transaction");
    Require(end.timestamp == leave_.commit, name, "is committed at the wrong timestamp");
    Require(!old.lock || (old.lock->kind == end.kind && old.lock->value == end.value), name,
            "is committed with another kind or value than its lock had");
  }

  // ---- what reads claim ----

  // `pair` is null if the answer says that the key has no value.
  void Read(const std::string& name, uint64_t timestamp, const kvrpcpb::KvPair* pair) {
    const Key& key = before_.Of(name);
    if (pair != nullptr && pair->has_error()) {
      Require(key.MayBlockReadAt(timestamp), name,
              "has no lock that blocks this reader; see BlocksRead()");
      Require(Describes(pair->error().locked(), name, key), name, "has a different lock");
      return Require(pair->value().empty(), name, "is locked, so its value must not be returned");
    }
    const bool is_blocked = key.BlocksReadAt(timestamp, name);
    Require(!is_blocked, name, "has a lock whose transaction may still commit before this read");
    const TxnModel::End* version = key.VisibleAt(timestamp);
    Require(version != nullptr || pair == nullptr, name, "has no value at this timestamp");
    if (version == nullptr || (pair != nullptr && pair->value() == version->value)) return;
    Require(false, name, Concat("has the value ", Shown(version->value), " at this timestamp"));
  }

  void Claims(const kvrpcpb::GetRequest& request) {
    const auto& response = As<kvrpcpb::GetResponse>();
    kvrpcpb::KvPair pair;
    pair.set_value(response.value());
    if (response.has_error()) *pair.mutable_error() = response.error();
    Require(!response.not_found() || pair.ByteSizeLong() == 0, "not_found must stand alone");
    Read(request.key(), request.version(), response.not_found() ? nullptr : &pair);
  }

  void Claims(const kvrpcpb::BatchGetRequest& request) {
    const Pairs& pairs = As<kvrpcpb::BatchGetResponse>().pairs();
    auto next = pairs.begin();
    for (const std::string& name : request.keys()) {
      Read(name, request.version(),
           next != pairs.end() && next->key() == name ? &*next++ : nullptr);
    }
    Require(next == pairs.end(), "the pairs are not those of the request, in its order");
  }

  void Claims(const kvrpcpb::ScanRequest& request) {
    const Pairs& pairs = As<kvrpcpb::ScanResponse>().pairs();
    const auto is_inside = [&](const std::string& name) {
      return name >= request.start_key() && (request.end_key().empty() || name < request.end_key());
    };
    const auto precedes = [&](const auto& a, const auto& b) {
      return request.reverse() ? b < a : a < b;
    };
    Require(std::cmp_less_equal(pairs.size(), request.limit()), "this exceeds the limit");
    std::set<std::string> returned;
    for (int i = 0; i < pairs.size(); ++i) {
      const std::string& name = *returned.insert(pairs[i].key()).first;
      Require(is_inside(name), name, "is outside of the range");
      Require(i == 0 || precedes(pairs[i - 1].key(), name), name, "is out of order, or repeated");
      Read(name, request.version(), &pairs[i]);
    }
    const bool is_full = std::cmp_greater_equal(pairs.size(), request.limit());
    for (const auto& [name, key] : before_.keys) {
      const bool is_passed = !is_full || (!pairs.empty() && precedes(name, pairs.rbegin()->key()));
      if (is_passed && is_inside(name) && !returned.contains(name)) {
        Read(name, request.version(), nullptr);
      }
    }
  }

  // ---- what commands claim ----

  void Claims(const kvrpcpb::PrewriteRequest& request) {
    const auto& errors = As<kvrpcpb::PrewriteResponse>().errors();
    const uint64_t start = leave_.start = request.start_version();
    std::set<std::string> unreported;
    for (const kvrpcpb::Mutation& mutation : request.mutations()) {
      unreported.insert(mutation.key());
      if (before_.Of(mutation.key()).IsLockedBy(start)) continue;
      const bool puts = mutation.op() == kvrpcpb::Put;
      const auto other = mutation.op() == kvrpcpb::Del ? RecordKind::kDelete : RecordKind::kLock;
      leave_.locks[mutation.key()] = {puts ? RecordKind::kPut : other, start, request.lock_ttl(),
                                      request.primary_lock(), puts ? mutation.value() : ""};
    }
    if (errors.empty()) leave_.keys = unreported;
    for (const kvrpcpb::KeyError& error : errors) {
      Require(error.has_locked() != error.has_conflict(), "an error is `locked` or `conflict`");
      const std::string& name = error.has_locked() ? error.locked().key() : error.conflict().key();
      Require(unreported.erase(name) == 1, name, "is reported twice, or is not in the request");
      Obstacle(request, name, error);
    }
    for (const std::string& name : unreported) {
      const Key& key = after_.Of(name);
      if (errors.empty()) Require(IsSecured(key, start), name, "is not locked by this transaction");
      Require(IsSecured(key, start) || IsFree(key, start), name, "cannot be locked either");
    }
  }

  void Obstacle(const kvrpcpb::PrewriteRequest& request, const std::string& name,
                const kvrpcpb::KeyError& error) {
    const Key& key = before_.Of(name);
    const uint64_t start = request.start_version();
    Require(!IsSecured(key, start), name, "was locked by an earlier copy of this request");
    const uint64_t record = IsRolledBack(key, start) ? start : key.ConflictOf(start);
    if (error.has_locked()) {
      Require(Describes(error.locked(), name, key), name, "has no such lock");
      return Require(record == 0, name, "will have a conflict after the wait for its lock");
    }
    const kvrpcpb::WriteConflict& conflict = error.conflict();
    Require(record != 0, name, "has no record that conflicts with this transaction");
    Require(conflict.conflict_ts() == record, name,
            Concat("conflicts because of the record at ", TimeText(record)));
    Require(conflict.start_ts() == start && conflict.primary() == request.primary_lock(),
            "the error names another transaction than the request");
  }

  void Claims(const kvrpcpb::CommitRequest& request) {
    const auto& response = As<kvrpcpb::CommitResponse>();
    const uint64_t start = request.start_version();
    if (response.has_error()) {
      const auto is_lost = [&](const auto& name) { return !IsSecured(before_.Of(name), start); };
      Require(std::ranges::any_of(request.keys(), is_lost),
              "this transaction has locked or committed each key");
      return Require(answer_.text == "the error `retryable`", "the error must be `retryable`");
    }
    leave_ = {start, {request.keys().begin(), request.keys().end()}, {}, request.commit_version()};
    for (const std::string& name : request.keys()) {
      Require(IsCommitted(after_.Of(name), start), name, "is not committed");
    }
  }

  void Claims(const kvrpcpb::BatchRollbackRequest& request) {
    const auto& response = As<kvrpcpb::BatchRollbackResponse>();
    const uint64_t start = request.start_version();
    if (response.has_error()) {
      const auto is_final = [&](const auto& name) { return IsCommitted(before_.Of(name), start); };
      Require(std::ranges::any_of(request.keys(), is_final), "no key is committed");
      return Require(answer_.text == "the error `abort`", "the error must be `abort`");
    }
    leave_ = {start, {request.keys().begin(), request.keys().end()}, {}, 0, true};
    for (const std::string& name : request.keys()) {
      Require(IsRolledBack(after_.Of(name), start), name, "has no rollback record");
    }
  }

  void Claims(const kvrpcpb::TxnHeartBeatRequest& request) {
    const auto& response = As<kvrpcpb::TxnHeartBeatResponse>();
    const std::string& name = request.primary_lock();
    const Key& key = before_.Of(name);
    Require(response.has_error() != key.IsLockedBy(request.start_version()), name,
            response.has_error() ? "has the lock" : "lacks the lock");
    if (response.has_error() || !key.lock) return;
    TxnModel::Lock longer = *key.lock;
    longer.ttl_ms = std::max(longer.ttl_ms, request.advise_lock_ttl());
    leave_ = {request.start_version(), {name}, {{name, longer}}};
    Require(after_.Of(name).lock == longer && response.lock_ttl() == longer.ttl_ms, name,
            "must have the longer ttl");
  }

  void Claims(const kvrpcpb::CheckTxnStatusRequest& request) {
    const auto& response = As<kvrpcpb::CheckTxnStatusResponse>();
    const std::string& name = request.primary_key();
    const uint64_t start = request.lock_ts();
    const Key& key = before_.Of(name);
    // This is the time for which the transaction can count on its lock, or on getting it.
    uint64_t ttl_ms = IsFree(key, start) ? request.met_lock_ttl() : 0;
    if (key.lock && key.IsLockedBy(start)) ttl_ms = key.lock->ttl_ms;
    const uint64_t expiry_ms = MillisecondsOf(start) + std::min(ttl_ms, kLatest / 2);
    const bool is_alive = ttl_ms > 0 && MillisecondsOf(request.current_ts()) < expiry_ms;
    Require(response.lock_ttl() == 0 || response.commit_version() == 0, "both cannot be true");
    if (response.lock_ttl() != 0) {
      Require(is_alive, name, "shows that the transaction has ended, expired, or cannot commit");
      Require(response.lock_ttl() == ttl_ms, Concat("its ttl is ", ttl_ms));
    } else if (response.commit_version() != 0) {
      Require(IsCommitted(key, start) && key.EndOf(start)->timestamp == response.commit_version(),
              name, "has no such commit");
    } else {
      leave_ = {start, {name}, {}, 0, true};
      Require(!is_alive, "the time of the transaction is not over, and it can still commit");
      Require(IsRolledBack(after_.Of(name), start), name, "has no rollback record");
    }
    const bool has_acted = key != after_.Of(name);
    Require(has_acted == (response.action() != kvrpcpb::NoAction), name,
            has_acted ? "was changed by this request" : "was not changed by this request");
    Require(
        !has_acted || key.IsLockedBy(start) == (response.action() == kvrpcpb::TTLExpireRollback),
        name, key.IsLockedBy(start) ? "had the lock" : "had no lock of this transaction");
  }

  void Claims(const kvrpcpb::ResolveLockRequest& request) {
    const uint64_t start = request.start_version();
    leave_ = {start, {}, {}, request.commit_version(), request.commit_version() == 0};
    const bool has_failed = !answer_.response.has_value();
    Require(has_failed || !As<kvrpcpb::ResolveLockResponse>().has_error(), "nothing has failed");
    for (const auto& [name, key] : before_.keys) {
      if (key.IsLockedBy(start)) leave_.keys.insert(name);
      Require(has_failed || !after_.Of(name).IsLockedBy(start), name,
              "still has a lock of this transaction");
    }
  }

  const TxnModel& before_;
  const Answer& answer_;
  const TxnModel& after_;
  Leave leave_;
  std::string broken_;
};

}  // namespace txn_promises

std::string BrokenPromise(const TxnModel& before, const TxnRequest& request, const Answer& answer,
                          const TxnModel& after) {
  return txn_promises::Judge(before, answer, after).Run(request);
}

}  // namespace tinykv::grading
