// Task 4d-locks lets one LockResolver meet the locks of several transactions again and again, while
// they end or expire, and while any call can fail.
#include <algorithm>
#include <chrono>
#include <optional>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/client/txn/lock_resolver.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/task/weighted.h"
#include "graders/txn/faulty_cluster.h"

namespace tinykv::grading {
namespace txn_locks {

using std::chrono::milliseconds;

Keys DrawLockedKeys(const ClientPlan& plan) {
  Random random(plan.seed);
  return DrawKeys(random, plan.others * plan.keys, {.low = 1, .high = 300, .usual = 3, .rare = 8});
}

class Scene {
 public:
  Scene(const ClientPlan& plan, Keys keys)
      : random_(plan.seed + 2), cluster_(plan, keys, 5 * plan.others), steps_(2 * plan.others + 1) {
    random_.Shuffle(keys);
    for (auto first = keys.begin(); first != keys.end(); first += plan.keys) {
      const Keys own(first, first + plan.keys);
      using enum OtherState;
      const OtherState state = DrawWeighted<OtherState>(
          random_, {{kRolledBack, 1}, {kExpired, 1}, {kCommitted, 1}, {kRunning, 2}});
      const milliseconds life(Draw(random_, {.high = uint64_t{1} << 33, .usual = 5000}));
      const uint64_t start = cluster_.AddOther(own, state, life);
      for (const std::string& key : own) {
        if (stores().at(key).locked_by == start) locks_.push_back(stores().LockOf(key));
      }
    }
  }
  ~Scene() { cluster_.Stop(); }

  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  Result Run() {
    for (uint64_t step = 0; step < steps_ && !locks_.empty(); ++step) {
      // A client may have met a lock long ago, so that it is gone now.
      const kvrpcpb::LockInfo& lock = locks_[random_.Uniform(locks_.size())];
      if (random_.OneIn(3)) ChangeTransactionOf(lock);
      if (Result finding = Resolve(lock)) {
        finding->sentence =
            Concat("Resolve() gets the lock of transaction ", lock.lock_version(), " at key ",
                   Quote(lock.key()), ", with the ttl ", lock.lock_ttl(), ": ", finding->sentence);
        return cluster_.Explained(finding);
      }
    }
    return cluster_.Explained(cluster_.Run());
  }

 private:
  FakeStores& stores() { return cluster_.stores(); }

  // Lets time pass, or lets the owner of the lock end its transaction.
  void ChangeTransactionOf(const kvrpcpb::LockInfo& lock) {
    const uint64_t start = lock.lock_version();
    if (stores().at(lock.primary_lock()).locked_by == start && random_.OneIn(2)) {
      stores().End(lock.primary_lock(), start, random_.OneIn(3) ? 0 : cluster_.NewTimestamp());
    } else {
      cluster_.clock().Advance(milliseconds(Draw(random_, {.high = 100'000, .usual = 3000})));
    }
  }

  Result Resolve(const kvrpcpb::LockInfo& lock) {
    const size_t first = cluster_.calls().size();
    const auto pending = sim::Spawn(cluster_.executor(), resolver_.Resolve(lock));
    if (Result finding = cluster_.Run([&] { return pending->done(); })) return finding;
    if (!pending->done()) return Stuck("the call does not end");
    const absl::Status result = pending->Take();
    if (Result finding = CheckQuestions(lock, first)) return finding;
    if (Result finding = CheckMemory(lock.lock_version())) return finding;
    return result.ok() ? CheckResolved(lock, first) : CheckResolveError(result, first);
  }

  // Checks the status checks among the calls from number `first` on.
  Result CheckQuestions(const kvrpcpb::LockInfo& lock, size_t first) const {
    kvrpcpb::CheckTxnStatusRequest expected;
    expected.set_primary_key(lock.primary_lock());
    expected.set_lock_ts(lock.lock_version());
    expected.set_met_lock_ttl(lock.lock_ttl());
    for (size_t i = first; i < cluster_.calls().size(); ++i) {
      const ClusterCall& call = cluster_.calls()[i];
      if (call.timestamp != 0) expected.set_current_ts(call.timestamp);
      if (call.As<kvrpcpb::CheckTxnStatusRequest>() == nullptr) continue;
      kvrpcpb::CheckTxnStatusRequest question = *call.As<kvrpcpb::CheckTxnStatusRequest>();
      question.clear_context();
      if (expected.current_ts() == 0 || question.current_ts() != expected.current_ts()) {
        return Wrong(Concat("current_ts must be a new timestamp, but it is ", question.current_ts(),
                            "; otherwise, the lock never expires, or too early"));
      }
      if (question.met_lock_ttl() != lock.lock_ttl()) {
        return Wrong(Concat("met_lock_ttl must be that of the lock, not ", question.met_lock_ttl(),
                            "; otherwise, the store may roll back a healthy transaction whose ",
                            "primary is not locked yet"));
      }
      if (question.SerializeAsString() == expected.SerializeAsString()) continue;
      const std::string asked = Quote(question.primary_key());
      question.clear_primary_key();
      return Wrong(Concat("the status check at key ", asked, " must be about this lock, and set ",
                          "no other field, but it has ", ProtoText(question)));
    }
    return std::nullopt;
  }

  Result CheckMemory(uint64_t start) {
    const std::optional<uint64_t> remembered = resolver_.Recall(start);
    if (!remembered || remembered == stores().EndOf(start)) return std::nullopt;
    return Wrong(Concat("Remember() gets the commit timestamp ", *remembered,
                        ", but the transaction has not ended in this way"));
  }

  Result CheckResolved(const kvrpcpb::LockInfo& lock, size_t first) {
    for (size_t i = first; i < cluster_.calls().size(); ++i) {
      if (IsRunning(cluster_.calls()[i])) {
        return Wrong("the transaction is running, so the result must be kUnavailable, not OK");
      }
    }
    for (const auto& [name, key] : stores().keys()) {
      if (key.locked_by != lock.lock_version() || !cluster_.AreTogether(name, lock.key())) continue;
      return Wrong(
          Concat("the result is OK, but key ", Quote(name), " of the same region is still locked"));
    }
    CountWork("resolved locks");
    return std::nullopt;
  }

  // An error must be that of the last call.
  Result CheckResolveError(const absl::Status& result, size_t first) const {
    if (first == cluster_.calls().size()) {
      return Wrong("the client does not ask how the transaction has ended, and returns " +
                   result.ToString());
    }
    const ClusterCall& last = cluster_.calls().back();
    if (IsRunning(last)) {
      CountWork("running transactions");
      if (absl::IsUnavailable(result)) return std::nullopt;
      return Wrong("the caller must try again later, so the result must be kUnavailable, not " +
                   result.ToString());
    }
    if (!last.KeyErrors().empty()) {
      if (!absl::IsUnavailable(result)) return std::nullopt;
      return Remark(
          "an error of the store does not mean that the transaction is running, but the result "
          "is " +
          result.ToString());
    }
    if (last.status.code() == result.code()) return std::nullopt;
    return Wrong(Concat("the last call has returned ", last.status.ToString(),
                        ", but the result is ", result.ToString()));
  }

  static bool IsRunning(const ClusterCall& call) {
    const auto* status = call.Got<kvrpcpb::CheckTxnStatusResponse>();
    return status != nullptr && status->lock_ttl() != 0;
  }

  Random random_;
  FaultyCluster cluster_;
  LockResolver resolver_{cluster_};
  const uint64_t steps_;
  std::vector<kvrpcpb::LockInfo> locks_;
};

Result RunSeed(uint64_t seed) {
  return CheckClientPlan(
      seed,
      {.keys = {.low = 1, .high = 20, .usual = 3, .rare = 8},
       .others = {.low = 1, .high = 20, .usual = 3, .rare = 8}},
      [](const ClientPlan& plan) { return Scene(plan, DrawLockedKeys(plan)).Run(); });
}

}  // namespace txn_locks

Task TxnLocks() { return {.id = "4d-locks", .run = txn_locks::RunSeed}; }

}  // namespace tinykv::grading
