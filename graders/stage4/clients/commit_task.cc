// Task 4d-commit commits transactions on a scripted cluster, where each step can fail.
#include <algorithm>
#include <array>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/committer_checks.h"
#include "graders/stage4/clients/scripted_cluster.h"
#include "graders/stage4/clients/tasks.h"

namespace tinykv::grading {
namespace txn_commit {

enum class Failure {
  kNone,
  kConflict,     // One key can't be locked.
  kNoTimestamp,  // There is no commit timestamp.
  kRolledBack,   // Another client has rolled the transaction back before the commit.
  kNoAnswer,     // The commit of the primary gets no answer.
  kNotKnown,     // The store does not know what has happened to the transaction.
};
constexpr std::array<std::string_view, 6> kFailures = {
    "nothing fails",
    "one key can't be locked because of a conflict",
    "the scheduler returns no commit timestamp",
    "the primary was rolled back before the commit",
    "the commit of the primary gets no answer",
    "the store can't say whether the primary was committed"};

class Scene {
 public:
  explicit Scene(uint64_t seed)
      : random_(seed),
        failure_(static_cast<Failure>(seed % kFailures.size())),
        executor_(clock_, random_.Fork()),
        cluster_(executor_, random_.Fork()),
        database_(cluster_, clock_, executor_,
                  {.deadline = std::chrono::seconds(2), .seed = seed}) {}

  Result Run() {
    for (uint64_t count = random_.Between(1, 4); count > 0; --count) {
      keys_.push_back(std::string(1, static_cast<char>('e' - count)));
    }
    bad_key_ = keys_[random_.Uniform(keys_.size())];
    cluster_.SetAnswer([this](const TxnRequest& request) { return AnswerTo(request); });
    if (failure_ == Failure::kNoTimestamp) cluster_.FailTimestampsAfter(1);
    const auto pending = sim::Spawn(executor_, Commit());
    while (executor_.RunOne()) {
    }
    if (!pending->done()) return Explained(Stuck("the commit does not end"));
    const absl::StatusOr<uint64_t> result = pending->Take();
    Result finding = CheckOrder();
    if (!finding) finding = CheckResult(result);
    if (!finding) finding = CheckEnd();
    return finding ? Explained(*std::move(finding)) : finding;
  }

 private:
  using Call = ScriptedCluster::Call;

  asio::awaitable<absl::StatusOr<uint64_t>> Commit() {
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await database_.Begin());
    for (const std::string& key : keys_) txn->Put(key, "value");
    co_return co_await database_.Commit(*txn);
  }

  absl::StatusOr<TxnResponse> AnswerTo(const TxnRequest& request) {
    TxnResponse response = Success(request);
    if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
      primary_ = prewrite->primary_lock();
      if (failure_ == Failure::kConflict && prewrite->mutations(0).key() == bad_key_) {
        auto& conflict =
            *std::get<kvrpcpb::PrewriteResponse>(response).add_errors()->mutable_conflict();
        conflict.set_key(bad_key_);
        conflict.set_start_ts(prewrite->start_version());
        conflict.set_conflict_ts(prewrite->start_version() + 1);
      }
    }
    const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request);
    if (commit == nullptr || commit->keys(0) != primary_) return response;
    kvrpcpb::KeyError error;
    if (failure_ == Failure::kNoAnswer) return DeadlineExceeded("the store does not answer");
    if (failure_ == Failure::kRolledBack) error.set_retryable("the transaction was rolled back");
    if (failure_ == Failure::kNotKnown) error.set_abort("the records were deleted");
    if (error.ByteSizeLong() > 0)
      *std::get<kvrpcpb::CommitResponse>(response).mutable_error() = error;
    return response;
  }

  // Returns the calls with this type of request.
  template <typename Request>
  std::vector<const Call*> CallsOf() const {
    std::vector<const Call*> found;
    for (const Call& call : cluster_.calls()) {
      if (call.timestamp == 0 && !call.key.empty() &&
          std::holds_alternative<Request>(call.request)) {
        found.push_back(&call);
      }
    }
    return found;
  }

  Result CheckOrder() const {
    const auto commits = CallsOf<kvrpcpb::CommitRequest>();
    if (commits.empty()) return std::nullopt;
    const uint64_t commit_timestamp =
        std::get<kvrpcpb::CommitRequest>(commits.front()->request).commit_version();
    const auto source =
        std::find_if(cluster_.calls().begin(), cluster_.calls().end(),
                     [&](const Call& call) { return call.timestamp == commit_timestamp; });
    if (source == cluster_.calls().end()) {
      return Wrong(
          Concat("the commit timestamp ", commit_timestamp, " does not come from the cluster"));
    }
    for (const Call* prewrite : CallsOf<kvrpcpb::PrewriteRequest>()) {
      if (prewrite->answered == 0 || prewrite->answered > source->sent) {
        return Wrong(
            Concat("the commit timestamp was requested before the answer to: ", prewrite->text,
                   ". A reader with a later timestamp may have found no "
                   "lock there, and it would miss the commit"));
      }
    }
    for (const Call* commit : commits) {
      if (commit->key != primary_ && commit->sent < commits.front()->answered) {
        return Wrong(Concat("too early: ", commit->text, ". The primary ", Quote(primary_),
                            " is not committed yet"));
      }
    }
    if (commits.front()->key != primary_) {
      return Wrong(Concat("the first commit must be that of the primary ", Quote(primary_)));
    }
    return std::nullopt;
  }

  Result CheckResult(const absl::StatusOr<uint64_t>& result) const {
    const bool may_have_committed = MayHaveCommitted(result.status());
    const std::string text = result.ok() ? "success" : result.status().ToString();
    if (failure_ == Failure::kNone) {
      const auto commits = CallsOf<kvrpcpb::CommitRequest>();
      if (!result.ok() || commits.empty())
        return Wrong("the commit must succeed, but returns " + text);
      const auto& request = std::get<kvrpcpb::CommitRequest>(commits.front()->request);
      if (request.commit_version() == *result) return std::nullopt;
      return Wrong(Concat("the commit timestamp is ", request.commit_version(), ", not ", *result));
    }
    if (result.ok()) return Wrong("the commit must fail, but returns success");
    const bool is_unknown = failure_ == Failure::kNoAnswer || failure_ == Failure::kNotKnown;
    if (is_unknown && !may_have_committed) {
      return Wrong(
          "it is unknown whether the primary was committed, but the client is told that "
          "the transaction has failed: " +
          text);
    }
    if (!is_unknown && may_have_committed) {
      return Wrong("the transaction has certainly failed, but the result is unknown: " + text);
    }
    const bool is_conflict = failure_ == Failure::kConflict || failure_ == Failure::kRolledBack;
    if (is_conflict && !absl::IsAborted(result.status())) {
      return Wrong("the transaction can be repeated, so the result must be kAborted, not " + text);
    }
    return std::nullopt;
  }

  // Checks what is sent after the result is clear.
  Result CheckEnd() const {
    const bool is_unknown = failure_ == Failure::kNoAnswer || failure_ == Failure::kNotKnown;
    const auto rolled_back = CallsOf<kvrpcpb::BatchRollbackRequest>();
    if (failure_ == Failure::kNone || is_unknown) {
      if (!rolled_back.empty()) {
        return Wrong(Concat("the transaction may be committed, but the client sends: ",
                            rolled_back.front()->text));
      }
    }
    const auto commits = CallsOf<kvrpcpb::CommitRequest>();
    const auto prewrites = CallsOf<kvrpcpb::PrewriteRequest>();
    for (const std::string& key : keys_) {
      const auto has_key = [&](const Call* call) { return call->key == key; };
      const bool is_committed = std::any_of(commits.begin(), commits.end(), has_key);
      const bool is_removed = std::any_of(rolled_back.begin(), rolled_back.end(), has_key);
      if (failure_ == Failure::kNone && !is_committed) {
        return Wrong(Concat("key ", Quote(key), " is never committed"));
      }
      if (failure_ != Failure::kNone && key != primary_ && is_committed) {
        return Wrong(Concat("key ", Quote(key), " is committed without the primary"));
      }
      // The store has refused to lock `bad_key_`.
      const bool is_locked = (failure_ != Failure::kConflict || key != bad_key_) &&
                             std::any_of(prewrites.begin(), prewrites.end(), has_key);
      if (is_committed && !is_locked) {
        return Wrong(Concat("key ", Quote(key), " is committed without a lock"));
      }
      if (failure_ != Failure::kNone && !is_unknown && is_locked && !is_removed) {
        return Wrong(Concat("the transaction has failed, but the lock of key ", Quote(key),
                            " is not removed"));
      }
    }
    return std::nullopt;
  }

  Finding Explained(Finding finding) const {
    finding.program =
        Concat("a transaction writes ", Counted(keys_.size(), "key"), ", each in its own region; ",
               kFailures.at(static_cast<size_t>(failure_)), '\n');
    finding.events = cluster_.Events();
    return finding;
  }

  Random random_;
  const Failure failure_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  ScriptedCluster cluster_;
  Database database_;
  std::vector<std::string> keys_;  // sorted
  std::string bad_key_;
  std::string primary_;  // as the prewrites say
};

Result RunSeed(uint64_t seed) {
  Result finding = Guarded([&] { return Scene(seed).Run(); });
  return finding ? finding : CheckCommitter(seed);
}

}  // namespace txn_commit

Task TxnCommit() { return {.id = "4d-commit", .run = txn_commit::RunSeed}; }

}  // namespace tinykv::grading
