#include "graders/stage4/clients/committer_checks.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "common/env/coroutine.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/scripted_cluster.h"

namespace tinykv::grading {
namespace committer_checks {

using std::chrono::milliseconds;
using std::chrono::seconds;

enum class Trouble { kFar, kSlow, kUnavailable, kSplit, kLarge, kOnePhase, kSilent };
constexpr std::array<std::string_view, 7> kTroubles = {
    "each request takes 100 ms, and the commits of the other keys take 5 s",
    "one prewrite takes 15 s",
    "each region refuses the first requests of each kind, because it has no leader",
    "their region splits",
    "they are in one region, and have large values",
    "they are in one region, which commits in one phase",
    "they are in one region, which gets the prewrites but never answers them"};

constexpr uint64_t kOnePhaseTimestamp = 2'000'000;
// The transaction runs this long before it commits.
constexpr Duration kThinking = seconds(1);

class Scene {
 public:
  explicit Scene(uint64_t seed)
      : random_(seed),
        trouble_(static_cast<Trouble>(seed % kTroubles.size())),
        executor_(clock_, random_.Fork()),
        cluster_(executor_, random_.Fork()),
        database_(cluster_, clock_, executor_, {.seed = seed}) {
    keys_ = trouble_ == Trouble::kLarge ? random_.Between(20, 26) : random_.Between(4, 8);
    split_at_commit_ = random_.OneIn(2);
  }

  Result Run() {
    cluster_.SetOneRegion(trouble_ >= Trouble::kSplit);
    cluster_.SetDelay([this](const TxnRequest& request) { return DelayOf(request); });
    cluster_.SetAnswer([this](const TxnRequest& request) { return AnswerTo(request); });
    const auto pending = sim::Spawn(executor_, Commit());
    while (executor_.RunOne()) {
    }
    Result finding = pending->done() ? Check(pending->Take()) : Stuck("the commit does not end");
    if (!finding) return finding;
    finding->program = Concat("a transaction writes ", keys_, " keys; ",
                              kTroubles.at(static_cast<size_t>(trouble_)), '\n');
    finding->events = cluster_.Events();
    finding->events.resize(std::min<size_t>(finding->events.size(), 40));
    return finding;
  }

 private:
  asio::awaitable<absl::StatusOr<uint64_t>> Commit() {
    began_ = clock_.Now();
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await database_.Begin());
    const std::string value(trouble_ == Trouble::kLarge ? 60'000 : 3, 'v');
    for (size_t i = 0; i < keys_; ++i) txn->Put({static_cast<char>('a' + i)}, value);
    co_await SleepFor(executor_, kThinking);
    absl::StatusOr<uint64_t> result = co_await database_.Commit(*txn);
    took_ = clock_.Now() - began_ - kThinking;
    co_return result;
  }

  Duration DelayOf(const TxnRequest& request) const {
    const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request);
    const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request);
    if (trouble_ == Trouble::kSlow && prewrite != nullptr) {
      const std::string slow = prewrite->primary_lock() == "b" ? "c" : "b";
      if (prewrite->mutations(0).key() == slow) return seconds(15);
    }
    if (trouble_ != Trouble::kFar) return milliseconds(1);
    return commit != nullptr && commit->keys(0) != primary_ ? seconds(5) : milliseconds(100);
  }

  absl::StatusOr<TxnResponse> AnswerTo(const TxnRequest& request) {
    const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request);
    const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request);
    if (trouble_ == Trouble::kUnavailable && ++attempts_[request.index()] <= 2 * keys_) {
      return Unavailable("the region has no leader");
    }
    if (trouble_ == Trouble::kSplit && (commit != nullptr || !split_at_commit_)) {
      cluster_.SetOneRegion(false);
      const int count = commit != nullptr ? commit->keys_size() : 0;
      if (count > 1 || (prewrite != nullptr && prewrite->mutations_size() > 1)) {
        return Unavailable("the keys belong to several regions");
      }
    }
    if (const auto* beat = std::get_if<kvrpcpb::TxnHeartBeatRequest>(&request)) {
      if (beat->primary_lock() == primary_) Extend(beat->advise_lock_ttl());
    }
    if (commit != nullptr) {
      if (committed_.empty()) Extend(0);
      committed_.insert(commit->keys().begin(), commit->keys().end());
    }
    is_fenced_ |= std::holds_alternative<kvrpcpb::CheckTxnStatusRequest>(request) ||
                  std::holds_alternative<kvrpcpb::BatchRollbackRequest>(request);
    if (prewrite != nullptr) return AnswerTo(*prewrite);
    TxnResponse response = Success(request);
    // The request without an answer has committed the transaction.
    if (trouble_ == Trouble::kSilent && may_be_committed_) {
      if (auto* status = std::get_if<kvrpcpb::CheckTxnStatusResponse>(&response)) {
        status->set_commit_version(kOnePhaseTimestamp);
      } else if (auto* rollback = std::get_if<kvrpcpb::BatchRollbackResponse>(&response)) {
        rollback->mutable_error()->set_abort("the transaction is committed");
      }
    }
    return response;
  }

  absl::StatusOr<TxnResponse> AnswerTo(const kvrpcpb::PrewriteRequest& request) {
    primary_ = request.primary_lock();
    if (!first_life_) {
      const Duration sent = clock_.Now() - DelayOf(request);
      first_life_ = began_ + milliseconds(request.lock_ttl()) - sent;
    }
    bytes_max_ = std::max(bytes_max_, request.ByteSizeLong());
    for (const kvrpcpb::Mutation& mutation : request.mutations()) {
      if (mutation.key() == primary_) expires_ = began_ + milliseconds(request.lock_ttl());
    }
    const bool has_all =
        request.key_count() == keys_ && std::cmp_equal(request.mutations_size(), keys_);
    may_be_committed_ |= has_all;
    if (trouble_ == Trouble::kSilent) return DeadlineExceeded("the store does not answer");
    kvrpcpb::PrewriteResponse response;
    if (trouble_ == Trouble::kOnePhase && has_all) response.set_commit_version(kOnePhaseTimestamp);
    return response;
  }

  void Extend(uint64_t ttl_ms) {
    has_expired_ |= clock_.Now() >= expires_;
    expires_ = std::max<Duration>(expires_, began_ + milliseconds(ttl_ms));
  }

  Result Check(const absl::StatusOr<uint64_t>& result) const {
    const std::string text = result.ok() ? Concat(*result) : result.status().ToString();
    const bool is_committed_at_once = result.ok() && *result == kOnePhaseTimestamp;
    if (trouble_ == Trouble::kSilent) {
      if (!may_be_committed_ || is_committed_at_once || MayHaveCommitted(result.status()))
        return {};
      return Wrong(Concat("the store has committed in one phase, but the result is ", text,
                          is_fenced_ ? "" : "; the client has not asked"));
    }
    if (trouble_ == Trouble::kOnePhase) {
      if (is_committed_at_once && committed_.empty()) return std::nullopt;
      return Wrong(Concat("one prewrite with a key_count is enough, and commits at ",
                          kOnePhaseTimestamp, "; the result is ", text));
    }
    if (!result.ok()) return Wrong("the commit must succeed, but returns " + text);
    if (committed_.size() != keys_) return Wrong("not all keys are committed");
    if (has_expired_) return Wrong("the lock of the primary expires while its client is working");
    // A request that was refused may be repeated unchanged.
    const Duration ttl = TransactionOptions().lock_ttl;
    if (trouble_ != Trouble::kUnavailable &&
        std::chrono::abs(first_life_.value_or(ttl) - ttl) > milliseconds(50)) {
      return Wrong(Concat("a lock lives for ", first_life_.value_or(ttl) / milliseconds(1),
                          " ms from the time of its prewrite, but options.lock_ttl is ",
                          ttl / milliseconds(1),
                          " ms; the field lock_ttl counts from the start of the transaction"));
    }
    if (bytes_max_ > (1 << 20) + 1000) return Wrong(Concat("a request has ", bytes_max_, " bytes"));
    if (trouble_ != Trouble::kFar || took_ < milliseconds(400)) return std::nullopt;
    return Wrong(Concat("the caller waits for ", took_ / milliseconds(1),
                        " ms, although two round trips are enough"));
  }

  Random random_;
  const Trouble trouble_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  ScriptedCluster cluster_;
  Database database_;
  size_t keys_ = 0;
  bool split_at_commit_ = false;
  Duration began_ = {};
  Duration took_ = {};
  std::string primary_;
  Duration expires_ = {};               // the lock of the primary
  std::optional<Duration> first_life_;  // of the first lock, from the time of its request
  bool has_expired_ = false;
  bool may_be_committed_ = false;  // A prewrite has allowed a commit in one phase.
  bool is_fenced_ = false;         // The client has tried to end the transaction.
  size_t bytes_max_ = 0;
  std::map<size_t, size_t> attempts_;  // for each kind of request
  std::set<std::string> committed_;
};

// Key "a" is locked by a transaction that began at `other`, and never ends.
TxnResponse AnswerWhileLocked(const TxnRequest& request, uint64_t other) {
  constexpr uint64_t kTtlMs = 3'600'000;
  TxnResponse response = Success(request);
  const auto* question = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request);
  if (question != nullptr && question->lock_ts() == other) {
    std::get<kvrpcpb::CheckTxnStatusResponse>(response).set_lock_ttl(kTtlMs);
  }
  if (auto* prewrite = std::get_if<kvrpcpb::PrewriteResponse>(&response)) {
    kvrpcpb::LockInfo& lock = *prewrite->add_errors()->mutable_locked();
    lock.set_key("a");
    lock.set_primary_lock("a");
    lock.set_lock_version(other);
    lock.set_lock_ttl(kTtlMs);
  }
  return response;
}

class LockedScene {
 public:
  explicit LockedScene(uint64_t seed)
      : is_younger_(seed % 2 == 1),
        options_{.seed = seed},
        executor_(clock_, Random(seed)),
        cluster_(executor_, Random(seed + 1)),
        database_(cluster_, clock_, executor_, options_) {}

  Result Run() {
    cluster_.SetDelay([](const TxnRequest&) { return milliseconds(1); });
    const auto pending = sim::Spawn(executor_, Commit());
    while (executor_.RunOne()) {
    }
    const std::string what =
        Concat("a commit meets the lock of ", is_younger_ ? "a younger" : "an older",
               " transaction that keeps running, and ");
    if (!pending->done()) return Stuck(what + "does not end");
    const absl::Status status = pending->Take().status();
    if (!absl::IsAborted(status)) {
      return Wrong(Concat(what, "must return kAborted, not ", status.ToString()));
    }
    // The last pause and a few requests may come after the limit.
    if (took_ <= options_.lock_wait_max + options_.backoff_max + milliseconds(50))
      return std::nullopt;
    return Wrong(Concat(what, "waits for ", took_ / milliseconds(1),
                        " ms, but options.lock_wait_max is ",
                        options_.lock_wait_max / milliseconds(1), " ms"));
  }

 private:
  asio::awaitable<absl::StatusOr<uint64_t>> Commit() {
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await database_.Begin());
    const uint64_t other = is_younger_ ? txn->timestamp() + 1 : txn->timestamp() - 1;
    cluster_.SetAnswer(
        [other](const TxnRequest& request) { return AnswerWhileLocked(request, other); });
    txn->Put("a", "v");
    const Duration began = clock_.Now();
    absl::StatusOr<uint64_t> result = co_await database_.Commit(*txn);
    took_ = clock_.Now() - began;
    co_return result;
  }

  const bool is_younger_;
  const TransactionOptions options_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  ScriptedCluster cluster_;
  Database database_;
  Duration took_ = {};
};

}  // namespace committer_checks

Result CheckLockWait(uint64_t seed) {
  return Guarded([&] { return committer_checks::LockedScene(seed).Run(); });
}

Result CheckCommitter(uint64_t seed) {
  return Guarded([&] { return committer_checks::Scene(seed).Run(); });
}

}  // namespace tinykv::grading
