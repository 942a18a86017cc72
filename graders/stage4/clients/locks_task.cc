// Task 4d-locks resolves locks on a scripted cluster.
#include <array>

#include "common/base/status.h"
#include "common/client/txn/lock_resolver.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/scripted_cluster.h"
#include "graders/stage4/clients/tasks.h"

namespace tinykv::grading {
namespace txn_locks {

enum class State { kRunning, kCommitted, kRolledBack, kNotKnown };
constexpr std::array<std::string_view, 4> kStates = {"is still running", "is committed",
                                                     "was rolled back", "is unknown to its store"};

constexpr uint64_t kStart = 1'000'000;

class Scene {
 public:
  explicit Scene(uint64_t seed)
      : random_(seed),
        state_(static_cast<State>(seed % kStates.size())),
        executor_(clock_, random_.Fork()),
        cluster_(executor_, random_.Fork()),
        resolver_(cluster_) {
    lock_.set_primary_lock(random_.OneIn(3) ? "secondary" : "primary");
    lock_.set_key("secondary");
    lock_.set_lock_version(kStart);
    lock_.set_lock_ttl(random_.Between(1, 5000));
    commit_ = state_ == State::kCommitted ? kStart + random_.Between(1, 100) : 0;
    is_refused_ = random_.OneIn(4);
  }

  Result Run() {
    cluster_.SetAnswer([this](const TxnRequest& request) {
      TxnResponse response = Success(request);
      if (auto* status = std::get_if<kvrpcpb::CheckTxnStatusResponse>(&response)) {
        if (state_ == State::kRunning) status->set_lock_ttl(3000);
        if (state_ == State::kNotKnown) status->mutable_error()->set_abort("a file is damaged");
        status->set_commit_version(commit_);
      }
      auto* resolved = std::get_if<kvrpcpb::ResolveLockResponse>(&response);
      if (resolved != nullptr && is_refused_) resolved->mutable_error()->set_abort("no space");
      return response;
    });
    const auto pending = sim::Spawn(executor_, resolver_.Resolve(lock_));
    while (executor_.RunOne()) {
    }
    if (!pending->done()) return Explained(Stuck("the call does not end"));
    Result finding = Check(pending->Take());
    return finding ? Explained(*std::move(finding)) : finding;
  }

 private:
  Result Check(const absl::Status& result) const {
    const kvrpcpb::CheckTxnStatusRequest* question = nullptr;
    const kvrpcpb::ResolveLockRequest* resolve = nullptr;
    uint64_t newest = 0;
    for (const ScriptedCluster::Call& call : cluster_.calls()) {
      if (call.timestamp != 0) newest = call.timestamp;
      if (const auto* found = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&call.request)) {
        if (call.key != lock_.primary_lock()) {
          return Wrong(Concat("only the region of the primary ", Quote(lock_.primary_lock()),
                              " knows how the transaction has ended, not that of ",
                              Quote(call.key)));
        }
        question = found;
      }
      if (const auto* found = std::get_if<kvrpcpb::ResolveLockRequest>(&call.request)) {
        if (call.key != lock_.key()) {
          return Wrong(Concat("the lock is in the region of ", Quote(lock_.key()),
                              ", not in that of ", Quote(call.key)));
        }
        resolve = found;
      }
    }
    if (question == nullptr) return Wrong("the client does not ask how the transaction has ended");
    if (Result finding = CheckQuestion(*question, newest)) return finding;
    return CheckEnd(result, resolve);
  }

  Result CheckQuestion(const kvrpcpb::CheckTxnStatusRequest& question, uint64_t newest) const {
    if (question.primary_key() != lock_.primary_lock() || question.lock_ts() != kStart) {
      return Wrong(Concat("the question is about transaction ", question.lock_ts(), " at key ",
                          Quote(question.primary_key())));
    }
    if (newest == 0 || question.current_ts() != newest) {
      return Wrong(Concat("current_ts must be a new timestamp, but it is ", question.current_ts(),
                          ". Otherwise, the lock never expires, or too early"));
    }
    if (question.met_lock_ttl() != lock_.lock_ttl()) {
      return Wrong(Concat("met_lock_ttl must be that of the lock, ", lock_.lock_ttl(), ", not ",
                          question.met_lock_ttl(),
                          ". Otherwise, the store may roll back a healthy ",
                          "transaction whose primary is not locked yet"));
    }
    return std::nullopt;
  }

  Result CheckEnd(const absl::Status& result, const kvrpcpb::ResolveLockRequest* resolve) const {
    const bool is_clear = state_ == State::kCommitted || state_ == State::kRolledBack;
    if (!is_clear) {
      if (resolve != nullptr) return Wrong("the client resolves the lock without knowing the end");
      if (result.ok()) return Wrong("the lock is still there, but the result is OK");
      if (state_ == State::kRunning && !absl::IsUnavailable(result)) {
        return Wrong("the caller must try again later, so the result must be kUnavailable, not " +
                     result.ToString());
      }
      return std::nullopt;
    }
    if (resolve == nullptr) return Wrong("the lock stays, although its transaction has ended");
    if (result.ok() == is_refused_) {
      return Wrong(Concat(is_refused_ ? "the store could not resolve the lock" : "the lock is gone",
                          ", but the result is ", result.ToString()));
    }
    if (resolve->start_version() != kStart || resolve->commit_version() != commit_) {
      return Wrong(Concat("the client resolves the locks of transaction ", resolve->start_version(),
                          " with the commit timestamp ", resolve->commit_version(), ", not ",
                          commit_));
    }
    return std::nullopt;
  }

  Finding Explained(Finding finding) const {
    finding.program =
        Concat("a client finds a lock of transaction ", kStart, " at key ", Quote(lock_.key()),
               "; the transaction ", kStates.at(static_cast<size_t>(state_)), '\n');
    finding.events = cluster_.Events();
    return finding;
  }

  Random random_;
  const State state_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  ScriptedCluster cluster_;
  LockResolver resolver_;
  kvrpcpb::LockInfo lock_;
  uint64_t commit_ = 0;
  bool is_refused_ = false;  // The store answers a KvResolveLock with an error.
};

Result RunSeed(uint64_t seed) {
  return Guarded([&] { return Scene(seed).Run(); });
}

}  // namespace txn_locks

Task TxnLocks() { return {.id = "4d-locks", .run = txn_locks::RunSeed}; }

}  // namespace tinykv::grading
