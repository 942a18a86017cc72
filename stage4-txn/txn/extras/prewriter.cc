#include "stage4-txn/txn/extras/prewriter.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/txn/extras/write_edits.h"
#include "stage4-txn/txn/key_commands.h"

namespace tinykv::txn {

Prewriter::Prewriter(const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules,
                     LockExtension* locks, OnePhaseCommit::Plan& plan)
    : request_(request), rules_(rules), locks_(locks), plan_(plan) {
  if (std::ranges::all_of(rules.mutations, &KeyRule::is_optimistic)) return;
  part_.emplace();
  if (std::ranges::none_of(rules.mutations, &KeyRule::is_optimistic)) return;
  *part_->mutable_context() = request.context();
  part_->set_primary_lock(request.primary_lock());
  part_->set_start_version(start_);
  part_->set_lock_ttl(request.lock_ttl());
  for (const auto& [key, i] : LastMutations()) {
    if (RuleAt(i).is_optimistic()) *part_->add_mutations() = request.mutations(i);
  }
}

std::vector<std::string> Prewriter::OtherKeys() const {
  std::vector<std::string> keys;
  for (const auto& [key, rule] : rules_.only_checked) keys.push_back(key);
  for (int i = 0; part_ && i < request_.mutations_size(); ++i) {
    if (!RuleAt(i).is_optimistic()) keys.push_back(request_.mutations(i).key());
  }
  return keys;
}

absl::StatusOr<WriteSet> Prewriter::Complete(const MvccReader& reader, StorageReader& stored,
                                             WriteSet writes) {
  stored_ = &stored;
  const auto asks_more = [](const KeyRule& rule) { return rule.must_be_new || rule.exists; };
  // In the usual case, all keys have their new locks, and nothing is left to do.
  if (CountLockChanges(writes) == request_.mutations_size() && rules_.only_checked.empty() &&
      std::ranges::none_of(rules_.mutations, asks_more)) {
    return writes;
  }
  std::set<std::string_view> locked;
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family == ColumnFamily::kLock) locked.insert(modify.key);
  }
  is_repeated_ = writes.empty() && !request_.mutations().empty();
  for (const auto& [unused, i] : LastMutations()) {
    const kvrpcpb::Mutation& mutation = request_.mutations(i);
    TKV_RETURN_IF_ERROR(!locked.empty() && locked.contains(EncodeBytes(mutation.key()))
                            ? CheckExistence(mutation.key(), RuleAt(i), /*is_protected=*/false)
                            : Check(reader, mutation.key(), RuleAt(i), &mutation));
  }
  // If an earlier copy of the request has passed the checks, the transaction may be committed.
  const size_t of_mutations = refusals_.size();
  if (!is_repeated_) {
    for (const auto& [key, rule] : rules_.only_checked) {
      TKV_RETURN_IF_ERROR(Check(reader, key, rule, nullptr));
    }
  }
  checked_refusals_ = refusals_.size() - of_mutations;
  if (!refusals_.empty() || (writes.empty() && has_unlocked_key_)) {
    plan_.may_commit = false;
    return std::move(rollbacks_).Take();
  }
  AppendWrites(std::move(pessimistic_).Take(), writes);
  return writes;
}

std::vector<KeyRefusal> Prewriter::Refusals(kvrpcpb::PrewriteResponse response) {
  if (response.errors().empty() && refusals_.empty()) return {};
  std::vector<KeyRefusal> reported;
  for (auto& error : *response.mutable_errors()) reported.push_back(Explain(std::move(error)));
  // Merge the two lists by their keys. A conflict or a lock hides whether its key exists.
  std::vector<KeyRefusal> result;
  auto next = reported.begin();
  const std::span<KeyRefusal> all_own(refusals_);
  for (KeyRefusal& own : all_own.first(all_own.size() - checked_refusals_)) {
    for (; next != reported.end() && next->key < own.key; ++next) {
      result.push_back(std::move(*next));
    }
    if (own.error || !obstacles_[own.key].is_reported) result.push_back(std::move(own));
  }
  for (; next != reported.end(); ++next) result.push_back(std::move(*next));
  // The keys that are only checked come last, and count only if some key could have been locked.
  if (result.empty() || result.size() < LastMutations().size()) {
    for (KeyRefusal& own : all_own.last(checked_refusals_)) result.push_back(std::move(own));
  }
  return result;
}

const KeyRule& Prewriter::RuleAt(int mutation) const {
  static constexpr KeyRule kDefault;
  return rules_.mutations.empty() ? kDefault : rules_.mutations[mutation];
}

std::map<std::string_view, int> Prewriter::LastMutations() const {
  std::map<std::string_view, int> last;
  for (int i = 0; i < request_.mutations_size(); ++i) last[request_.mutations(i).key()] = i;
  return last;
}

absl::Status Prewriter::Check(const MvccReader& reader, const std::string& key, const KeyRule& rule,
                              const kvrpcpb::Mutation* mutation) {
  TKV_ASSIGN_OR_RETURN(const std::optional<LockRecord> stored, reader.GetLock(key));
  const bool is_own = stored && stored->start == start_;
  if (is_own && (!stored->is_pessimistic() || locks_ == nullptr)) return absl::OkStatus();
  if (is_own && rules_.is_optimistic) {
    refusals_.push_back({.reason = KeyRefusal::Reason::kUnexpectedLock, .key = key});
    return absl::OkStatus();
  }
  const LockExtension::Key met = {key, rule, stored, mutation, !rules_.ends_if_lock_is_lost};
  TKV_ASSIGN_OR_RETURN(const bool goes_on, is_own || !rule.is_optimistic()
                                               ? AskExtension(reader, met)
                                               : Survey(reader, met));
  if (!goes_on) return absl::OkStatus();
  is_repeated_ = false;
  return CheckExistence(key, rule,
                        (is_own && rule.needs_lock) || rule.conflicts_after == kAfterAllCommits);
}

// The errors of HandlePrewrite() are known only after the latches are released. So this method
// notes what they may need.
absl::StatusOr<bool> Prewriter::Survey(const MvccReader& reader, const LockExtension::Key& key) {
  TKV_ASSIGN_OR_RETURN(const History past, reader.GetHistory(key.name, start_));
  if (past.own && past.own->kind != RecordKind::kRollback) return false;
  Obstacle& obstacle = obstacles_[key.name];
  obstacle.lock = key.lock.value_or(LockRecord());
  if (past.conflict != 0) {
    TKV_ASSIGN_OR_RETURN(const auto record, reader.GetRecord({key.name, past.conflict}));
    obstacle.newest = {.start = record ? record->start : 0,
                       .commit = past.conflict,
                       .is_only_lock = record && record->kind == RecordKind::kLock};
  } else if (obstacle.lock.is_pessimistic() && rules_.ends_at_pessimistic_lock) {
    rollbacks_.RollBack(key.name, start_, std::nullopt);
    obstacle.has_ended = true;
  }
  if (key.mutation != nullptr) {
    has_unlocked_key_ = true;
    return true;
  }
  // A key that is only checked has the errors that a lock would have.
  kvrpcpb::Mutation trial;
  trial.set_op(kvrpcpb::Lock);
  trial.set_key(key.name);
  MvccWriter unused;
  TKV_ASSIGN_OR_RETURN(auto error, Prewrite(reader, request_, trial, unused));
  if (!error) return true;
  refusals_.push_back(Explain(*std::move(error)));
  return false;
}

absl::StatusOr<bool> Prewriter::AskExtension(const MvccReader& reader,
                                             const LockExtension::Key& key) {
  TKV_ASSIGN_OR_RETURN(auto outcome, locks_->Prewrite(reader, request_, key, pessimistic_));
  if (outcome.refusal && outcome.refusal->reason == KeyRefusal::Reason::kLostLock &&
      rules_.ends_if_lock_is_lost) {
    const bool is_own = key.lock && key.lock->start == start_;
    rollbacks_.RollBack(key.name, start_, is_own ? key.lock : std::nullopt);
    outcome.refusal = {.key = key.name, .version = {start_, start_}};
  }
  if (outcome.refusal) refusals_.push_back(*std::move(outcome.refusal));
  if (outcome.is_accepted && key.lock && key.mutation != nullptr) {
    plan_.commit_min =
        std::max({plan_.commit_min, key.lock->min_commit_ts, key.lock->for_update_ts + 1});
    plan_.replaced_locks.push_back(EncodeBytes(key.name));
  }
  return outcome.is_accepted;
}

absl::Status Prewriter::CheckExistence(const std::string& key, const KeyRule& rule,
                                       bool is_protected) {
  const bool asserts = rule.exists.has_value() && (rules_.asserts_always || !is_protected);
  if (!rule.must_be_new && !asserts) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const CommitSummary last, ReadLastChange(*stored_, key, kAfterAllCommits));
  using enum KeyRefusal::Reason;
  if (rule.must_be_new && last.exists) {
    refusals_.push_back({.reason = kExists, .key = key});
  } else if (asserts && *rule.exists != last.exists) {
    // A failed assertion would mean damaged data, unless another transaction has changed the key.
    const bool has_changed = last.commit > rules_.for_update_ts;
    refusals_.push_back(
        {.reason = has_changed ? kLostLock : kAssertion, .key = key, .version = last});
  }
  return absl::OkStatus();
}

KeyRefusal Prewriter::Explain(kvrpcpb::KeyError error) {
  KeyRefusal refusal = {.key = error.has_locked() ? error.locked().key() : error.conflict().key()};
  Obstacle& obstacle = obstacles_[refusal.key];
  obstacle.is_reported = true;
  if (obstacle.has_ended) {
    refusal.version = {start_, start_};
    return refusal;
  }
  if (error.has_locked()) {
    refusal.reason = KeyRefusal::Reason::kLocked;
    refusal.lock = obstacle.lock;
  } else {
    const uint64_t record = error.conflict().conflict_ts();
    refusal.version =
        record == obstacle.newest.commit ? obstacle.newest : CommitSummary{start_, record};
  }
  refusal.error = std::move(error);
  return refusal;
}

}  // namespace tinykv::txn
