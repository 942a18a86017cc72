// Task 4d-run checks when Database::Run() calls a body again.
#include <algorithm>
#include <set>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/scripted_cluster.h"
#include "graders/stage4/clients/tasks.h"

namespace tinykv::grading {
namespace txn_run {

enum class End {
  kCommits,    // after some conflicts
  kBodyFails,  // The body itself returns an error after some conflicts.
  kUnknown,    // It is unknown whether the last commit was successful.
  kConflicts,  // There is always another conflict.
};
constexpr std::array<std::string_view, 4> kEnds = {"is committed", "the body returns an error",
                                                   "gets no answer to its commit",
                                                   "there is another conflict, again and again"};

class Scene {
 public:
  explicit Scene(uint64_t seed)
      : random_(seed),
        end_(static_cast<End>(seed % kEnds.size())),
        conflicts_(end_ == End::kConflicts ? 1'000'000 : random_.Uniform(4)),
        // Even with the code of a conflict, an error of the body is no reason for another attempt.
        body_error_(
            seed / kEnds.size() % 2 == 0 ? absl::StatusCode::kNotFound : absl::StatusCode::kAborted,
            "the body does not like the data"),
        executor_(clock_, random_.Fork()),
        cluster_(executor_, random_.Fork()),
        database_(cluster_, clock_, executor_,
                  {.deadline = std::chrono::seconds(2), .seed = seed}) {}

  Result Run() {
    cluster_.SetAnswer([this](const TxnRequest& request) { return AnswerTo(request); });
    const auto pending =
        sim::Spawn(executor_, database_.Run([this](Transaction& txn) { return Body(txn); }));
    while (executor_.RunOne()) {
    }
    if (!pending->done()) return Explained(Stuck("the call does not end"));
    Result finding = Check(pending->Take());
    return finding ? Explained(*std::move(finding)) : finding;
  }

 private:
  asio::awaitable<absl::Status> Body(Transaction& txn) {
    if (!txn.writes()->empty()) has_old_writes_ = true;
    snapshots_.push_back(txn.timestamp());
    txn.Put("a", std::to_string(snapshots_.size()));
    const bool fails = end_ == End::kBodyFails && snapshots_.size() > conflicts_;
    co_return fails ? body_error_ : absl::OkStatus();
  }

  absl::StatusOr<TxnResponse> AnswerTo(const TxnRequest& request) {
    TxnResponse response = Success(request);
    if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
      if (snapshots_.size() <= conflicts_) {
        std::get<kvrpcpb::PrewriteResponse>(response)
            .add_errors()
            ->mutable_conflict()
            ->set_start_ts(prewrite->start_version());
      }
      return response;
    }
    if (std::holds_alternative<kvrpcpb::CommitRequest>(request) && end_ == End::kUnknown) {
      return DeadlineExceeded("the store does not answer");
    }
    return response;
  }

  Result Check(const absl::StatusOr<uint64_t>& result) const {
    const std::string text = result.ok() ? "success" : result.status().ToString();
    const std::set<uint64_t> different(snapshots_.begin(), snapshots_.end());
    if (different.size() != snapshots_.size()) {
      return Wrong(
          "after a conflict, the body gets the same snapshot again. It would decide with "
          "old data, and overwrite what the other transaction has written");
    }
    if (has_old_writes_) return Wrong("the body finds writes of the failed transaction");
    if (end_ == End::kConflicts) {
      if (snapshots_.size() < 3) return Wrong("the body is not called again after a conflict");
      if (absl::IsAborted(result.status())) return std::nullopt;
      return Wrong("after too many conflicts, the result must be kAborted, not " + text);
    }
    if (snapshots_.size() <= conflicts_)
      return Wrong("the body is not called again after a conflict");
    if (snapshots_.size() > conflicts_ + 1) {
      if (end_ == End::kBodyFails) {
        return Wrong("the body is called again, although it has returned " +
                     body_error_.ToString());
      }
      return Wrong(Concat("the body is called again, although the transaction ",
                          kEnds.at(static_cast<size_t>(end_))));
    }
    const bool is_right = end_ == End::kCommits     ? result.ok()
                          : end_ == End::kBodyFails ? result.status().code() == body_error_.code()
                                                    : MayHaveCommitted(result.status());
    if (!is_right) return Wrong("the result is " + text);
    return std::nullopt;
  }

  Finding Explained(Finding finding) const {
    finding.program =
        Concat("a transaction ",
               conflicts_ < 10 ? Concat("has ", conflicts_, " conflicts, and then ") : "",
               kEnds.at(static_cast<size_t>(end_)), '\n');
    finding.events = cluster_.Events();
    finding.events.resize(std::min<size_t>(finding.events.size(), 40));
    return finding;
  }

  Random random_;
  const End end_;
  const size_t conflicts_;
  const absl::Status body_error_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  ScriptedCluster cluster_;
  Database database_;
  std::vector<uint64_t> snapshots_;  // of each call of the body
  bool has_old_writes_ = false;
};

Result RunSeed(uint64_t seed) {
  return Guarded([&] { return Scene(seed).Run(); });
}

}  // namespace txn_run

Task TxnRun() { return {.id = "4d-run", .run = txn_run::RunSeed}; }

}  // namespace tinykv::grading
