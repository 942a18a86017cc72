#include "graders/stage4/pair_run.h"

#include <memory>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "common/base/strings.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/stage4/txn_session.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {
namespace {

using Moment = ModelStorage::Moment;

std::string_view NameOfMoment(Moment moment) {
  switch (moment) {
    case Moment::kBeforeReader:
      return "opens a reader";
    case Moment::kAfterReader:
      return "gets its reader";
    case Moment::kBeforeWrite:
      return "changes the storage";
    case Moment::kAfterWrite:
      return "learns that its write is done";
  }
  return "";
}

// PairStage has the storage, the handlers and the two requests.
class PairStage {
 public:
  PairStage(const Content& content, const std::array<TxnRequest, 2>& requests)
      : requests_(requests) {
    storage_.content() = content;
    storage_.SetPause([this](Moment moment, const kvrpcpb::Context& context) {
      return Hold(context.region_id() == 1 ? 0 : 1, moment);
    });
    for (size_t i = 0; i < 2; ++i) ContextOf(requests_[i]).set_region_id(i + 1);
  }

  ~PairStage() {
    // Destroy the coroutines that still wait before the handlers.
    for (auto& resume : waiting_) resume = nullptr;
    executor_.Clear();
  }

  bool has_begun(size_t i) const { return pending_[i] != nullptr; }
  bool has_ended(size_t i) const { return has_begun(i) && pending_[i]->done(); }
  // Returns whether a request waits for something that never happens.
  bool IsStuck() const {
    const auto is_stuck = [&](size_t i) {
      return has_begun(i) && !has_ended(i) && !CanContinue(i);
    };
    return is_stuck(0) || is_stuck(1);
  }
  bool CanContinue(size_t i) const { return !has_begun(i) || waiting_[i] != nullptr; }

  // Begins the request, or continues it until its next call of the storage.
  void Continue(size_t i) {
    if (!has_begun(i)) {
      Note(i, "begins");
      was_first_[1 - i] = has_ended(1 - i);
      pending_[i] = sim::Spawn(executor_, Serve(handlers_, requests_[i]));
    } else {
      Note(i, NameOfMoment(moments_[i]));
      std::exchange(waiting_[i], nullptr)();
    }
    executor_.RunUntilIdle();
  }

  // Lets another store lead the region, and execute the second request at once.
  void ServeElsewhere(const Content& before, const Elsewhere& elsewhere) {
    Note(1, "is executed by another leader, and then this store leads again");
    was_first_ = {has_ended(0), !has_begun(0)};
    storage_.content() = storage_.content() == before ? elsewhere.only_second : elsewhere.both;
    storage_.ChangeLeaderTwice();
  }

  PairOutcome Take() {
    PairOutcome outcome{.was_first = was_first_, .content = storage_.content()};
    for (const auto& [i, event] : events_) {
      outcome.events.push_back(Concat("request ", i + 1, ' ', event));
    }
    for (size_t i = 0; i < 2; ++i) {
      if (has_ended(i)) outcome.answers[i] = pending_[i]->Take();
    }
    return outcome;
  }

 private:
  void Note(size_t i, std::string_view event) { events_.emplace_back(i, event); }

  asio::awaitable<void> Hold(size_t i, Moment moment) {
    co_await AwaitCallback<std::monostate>([&](auto done) {
      moments_[i] = moment;
      waiting_[i] = [done = std::move(done)]() mutable { done({}); };
    });
  }

  std::array<TxnRequest, 2> requests_;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  ModelStorage storage_{executor_};
  txn::TxnHandlers handlers_{storage_, executor_, {}};
  std::array<std::shared_ptr<sim::Pending<absl::StatusOr<Answer>>>, 2> pending_;
  std::array<absl::AnyInvocable<void()>, 2> waiting_;  // continues a request that waits
  std::array<Moment, 2> moments_ = {};
  std::array<bool, 2> was_first_ = {};
  std::vector<std::pair<size_t, std::string_view>> events_;
};

PairOutcome ResultOf(std::unique_ptr<PairStage> stage) {
  PairOutcome outcome = stage->Take();
  if (stage->IsStuck()) KeepForever(std::move(stage));
  return outcome;
}

}  // namespace

bool Choices::Choose() {
  if (next_ == taken_.size()) {
    untried_.emplace_back(taken_).push_back(true);
    taken_.push_back(false);
  }
  return taken_[next_++];
}

bool Choices::Advance() {
  if (untried_.empty()) return false;
  next_ = 0;
  taken_ = std::move(untried_.front());
  untried_.pop_front();
  return true;
}

PairOutcome RunPair(const Content& content, const std::array<TxnRequest, 2>& requests,
                    Choices& choices) {
  auto stage = std::make_unique<PairStage>(content, requests);
  size_t running = 0;
  while (stage->CanContinue(0) || stage->CanContinue(1)) {
    const size_t other = 1 - running;
    if (!stage->CanContinue(running) || (stage->CanContinue(other) && choices.Choose())) {
      running = other;
    }
    stage->Continue(running);
  }
  return ResultOf(std::move(stage));
}

PairOutcome RunPairOnTwoStores(const Content& content, const std::array<TxnRequest, 2>& requests,
                               const Elsewhere& elsewhere, Choices& choices) {
  auto stage = std::make_unique<PairStage>(content, requests);
  bool has_moved = false;
  while (stage->CanContinue(0) || !has_moved) {
    if (has_moved || (stage->CanContinue(0) && !choices.Choose())) {
      stage->Continue(0);
    } else {
      stage->ServeElsewhere(content, elsewhere);
      has_moved = true;
    }
  }
  return ResultOf(std::move(stage));
}

}  // namespace tinykv::grading
