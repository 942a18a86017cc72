// Task 4d-run checks when Database::Run() calls a body again, and what it returns. The first
// attempts have conflicts, and any call can fail.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "common/env/coroutine.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/task/weighted.h"
#include "graders/txn/faulty_cluster.h"

namespace tinykv::grading {
namespace txn_run {

// Body says what the body does after the conflicts.
enum class Body { kWrites, kWritesNothing, kFails, kAlwaysLoses };

// An Attempt is one call of the body.
struct Attempt {
  uint64_t start = 0;
  uint64_t begun_after = 0;  // This timestamp is from the end of the previous body.
  Duration called = {};
  bool has_old_writes = false;
  bool has_writes = false;
  absl::Status error = {};
  // The next members are about the calls of its commit.
  bool has_requests = false;
  bool has_tried_commit = false;  // A request could have committed it.
  bool has_lost = false;
  bool may_have_lost = false;  // It is also correct to report a conflict.
};

Keys DrawBaseKeys(const ClientPlan& plan) {
  Random random(plan.seed);
  return DrawKeys(random, plan.keys, {.low = 1, .high = 20, .usual = 3});
}

class Scene {
 public:
  explicit Scene(const ClientPlan& plan)
      : random_(plan.seed + 2),
        keys_(DrawBaseKeys(plan)),
        conflicts_(plan.others),
        body_(random_.OneIn(2) ? Body::kWrites : static_cast<Body>(random_.Between(1, 3))),
        cluster_(plan, keys_, 3 * plan.others + 5),
        database_(cluster_, cluster_.clock(), cluster_.executor(), cluster_.options()) {
    const uint64_t permille = Draw(random_, {.high = 1500, .usual = 2, .limits = {1000}});
    const uint64_t least = body_ == Body::kAlwaysLoses ? 40 : 0;  // This limits the attempts.
    body_time_ = cluster_.options().deadline * static_cast<int64_t>(least + permille) / 1000;
  }
  ~Scene() { cluster_.Stop(); }

  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  Result Run() {
    const Duration called = cluster_.clock().Now();
    const auto pending = sim::Spawn(
        cluster_.executor(), database_.Run([this](Transaction& txn) { return RunBody(txn); }));
    Result finding = cluster_.Run([&] { return pending->done(); });
    if (!finding && !pending->done()) finding = Stuck("the call does not end");
    if (finding) return cluster_.Explained(finding);
    const absl::StatusOr<uint64_t> result = pending->Take();
    const Duration took = cluster_.clock().Now() - called;
    finding = cluster_.Run();
    ReadCalls();
    if (!finding) finding = CheckAttempts();
    if (!finding)
      finding = result.ok() ? CheckRunSuccess(*result) : CheckRunError(result.status(), took);
    if (!finding) CountWork(result.ok() ? "successes" : "errors");
    return cluster_.Explained(finding);
  }

 private:
  enum class Op { kLock, kDelete, kPut };
  Op DrawOp() {
    return DrawWeighted<Op>(random_, {{Op::kLock, 1}, {Op::kDelete, 1}, {Op::kPut, 2}});
  }

  // Each attempt has its own keys, so it meets no lock and needs no LockResolver.
  asio::awaitable<absl::Status> RunBody(Transaction& txn) {
    Attempt attempt = {.start = txn.timestamp(),
                       .begun_after = last_timestamp_,
                       .called = cluster_.clock().Now(),
                       .has_old_writes = !txn.writes()->empty()};
    co_await SleepFor(cluster_.executor(), body_time_);
    const bool loses = attempts_.size() < conflicts_ || body_ == Body::kAlwaysLoses;
    const auto own = [&](const std::string& key) { return Concat(key, '/', attempts_.size()); };
    attempt.has_writes =
        loses || body_ == Body::kWrites || (body_ == Body::kFails && random_.OneIn(2));
    const Op op = DrawOp();
    for (const std::string& key : attempt.has_writes ? keys_ : Keys()) {
      if (op == Op::kLock) txn.Lock(own(key));
      if (op == Op::kDelete) txn.Delete(own(key));
      if (op == Op::kPut) txn.Put(own(key), "value");
    }
    const uint64_t winner = cluster_.NewTimestamp();
    last_timestamp_ = cluster_.NewTimestamp();
    if (loses) {
      cluster_.stores().End(own(keys_[random_.Uniform(keys_.size())]), winner, last_timestamp_);
    } else if (body_ == Body::kFails) {
      attempt.error = DrawError();
    }
    attempts_.push_back(attempt);
    co_return attempt.error;
  }

  // Even if it looks like a conflict, an error of the body is no reason for another attempt.
  absl::Status DrawError() {
    constexpr char kText[] = "the body does not like the data";
    if (random_.OneIn(4)) return Conflict(keys_.front(), kText);
    constexpr auto kLastCode = static_cast<uint64_t>(absl::StatusCode::kUnauthenticated);
    return {static_cast<absl::StatusCode>(random_.Between(1, kLastCode)), kText};
  }

  void ReadCalls() {
    for (const ClusterCall& call : cluster_.calls()) {
      has_failed_call_ |= !call.status.ok() || call.HasFailedForGood();
      const auto attempt = std::ranges::lower_bound(attempts_, call.Start(), {}, &Attempt::start);
      if (attempt == attempts_.end() || attempt->start != call.Start()) continue;
      attempt->has_requests = true;
      attempt->has_lost |= call.HasConflict();
      const auto* prewrite = call.As<kvrpcpb::PrewriteRequest>();
      attempt->has_tried_commit |= call.As<kvrpcpb::CommitRequest>() != nullptr ||
                                   (prewrite != nullptr && prewrite->key_count() != 0);
      // After an attempt to commit has failed, the client may end its own transaction.
      const bool is_fenced =
          attempt->has_tried_commit && cluster_.stores().EndOf(attempt->start) == 0u;
      attempt->may_have_lost |=
          attempt->has_lost || is_fenced || call.fault == CallFault::kRolledBack;
    }
  }

  uint64_t CommitOf(const Attempt& attempt) {
    return cluster_.stores().EndOf(attempt.start).value_or(0);
  }

  Result CheckAttempts() {
    for (size_t i = 0; i < attempts_.size(); ++i) {
      const Attempt& attempt = attempts_[i];
      if (attempt.start <= attempt.begun_after) {
        return Wrong(
            "after a conflict, the body gets a snapshot from before that conflict. It would decide "
            "with old data");
      }
      if (attempt.has_old_writes) return Wrong("the body finds writes of the failed transaction");
      if (!attempt.error.ok() && CommitOf(attempt) != 0) {
        return Wrong("the body has returned an error, but its writes are committed");
      }
      if (i + 1 == attempts_.size()) break;
      if (Result finding = CheckRepetition(attempt, attempts_[i + 1])) return finding;
    }
    return std::nullopt;
  }

  Result CheckRepetition(const Attempt& attempt, const Attempt& next) {
    const std::string again = "the body is called again, although ";
    if (!attempt.error.ok()) return Wrong(again + "it has returned " + attempt.error.ToString());
    if (!attempt.has_writes) return Wrong(again + "it has written nothing");
    if (CommitOf(attempt) != 0) {
      return Wrong(Concat(again, "transaction ", attempt.start, " is committed"));
    }
    if (!attempt.may_have_lost) {
      if (attempt.has_tried_commit)
        return Wrong(Concat(again, "the outcome of transaction ", attempt.start, " is unknown"));
      return Remark(Concat(again, "transaction ", attempt.start, " has had no conflict"));
    }
    const Duration took = next.called - attempts_[1].called;
    if (!cluster_.has_faults() && took > cluster_.options().deadline + cluster_.Tolerance()) {
      return Wrong(Concat(again, "the attempts have already taken ", MillisText(took)));
    }
    CountWork("repeated transactions");
    return std::nullopt;
  }

  Result CheckRunSuccess(uint64_t result) {
    if (attempts_.empty()) return Wrong("Run() succeeds without calling the body");
    const Attempt& last = attempts_.back();
    if (!last.error.ok())
      return Wrong("Run() succeeds, but the body returns " + last.error.ToString());
    const uint64_t expected = last.has_writes ? CommitOf(last) : last.start;
    if (expected == 0) return Wrong("Run() succeeds, but the transaction is not committed");
    if (result == expected) return std::nullopt;
    return Wrong(Concat("Run() must return the timestamp of the ",
                        last.has_writes ? "commit, " : "snapshot, ", expected, ", not ", result));
  }

  Result CheckRunError(const absl::Status& error, Duration took) {
    const Attempt last = attempts_.empty() ? Attempt() : attempts_.back();
    const std::string text = error.ToString();
    if (!last.error.ok()) {
      if (error == last.error) return std::nullopt;
      std::string sentence =
          Concat("the body returns ", last.error.ToString(), ", but Run() ", text);
      const bool is_similar = error.code() == last.error.code() && !MayHaveCommitted(error);
      return is_similar ? Remark(std::move(sentence)) : Wrong(std::move(sentence));
    }
    if (CommitOf(last) != 0 && !MayHaveCommitted(error)) {
      return Wrong("the transaction is committed, but Run() says that it has failed: " + text);
    }
    if (MayHaveCommitted(error) && (!last.has_requests || !has_failed_call_)) {
      return Wrong("nothing can have been committed, but Run() returns " + text);
    }
    const bool is_late = took >= cluster_.options().deadline - cluster_.Tolerance();
    if (absl::IsAborted(error)) {
      if (is_late && (last.may_have_lost || cluster_.has_faults())) return std::nullopt;
      return Wrong(Concat("kAborted means that there were conflicts until the deadline, but after ",
                          MillisText(took), " Run() returns ", text));
    }
    if (has_failed_call_ || (is_late && cluster_.has_faults())) return std::nullopt;
    return Wrong(last.has_lost
                     ? "after too many conflicts, the result must be kAborted, not " + text
                     : "nothing has failed, but Run() returns " + text);
  }

  Random random_;
  const Keys keys_;
  const uint64_t conflicts_;
  const Body body_;
  Duration body_time_ = {};
  FaultyCluster cluster_;
  Database database_;
  std::vector<Attempt> attempts_;
  uint64_t last_timestamp_ = 0;
  bool has_failed_call_ = false;
};

Result RunSeed(uint64_t seed) {
  return CheckClientPlan(seed,
                         {.keys = {.low = 1, .high = 20, .usual = 3, .rare = 8},
                          .regions = {.low = 1, .high = 3},
                          .others = {.high = 300, .usual = 3, .rare = 12}},
                         [](const ClientPlan& plan) { return Scene(plan).Run(); });
}

}  // namespace txn_run

Task TxnRun() { return {.id = "4d-run", .run = txn_run::RunSeed}; }

}  // namespace tinykv::grading
