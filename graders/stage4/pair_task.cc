// Tasks 4b-pairs and 4c-pairs run every two requests at the same time, in every order of their
// steps. The result must be possible if they run one after the other.
#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/stage4/pair_run.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_scene.h"
#include "graders/stage4/waiting_checks.h"

namespace tinykv::grading {
namespace txn_pairs {

using Pair = std::array<TxnRequest, 2>;

// Each call of the storage multiplies the orders. So after kRunsMax runs, each further pair gets
// only its first kOrdersMin orders.
constexpr size_t kRunsMax = 400'000;
constexpr size_t kOrdersMin = 50;

constexpr Promise kAtomic{"docs/book/stage4/commits.md", "The invariant",
                          "Between the moment when a command reads a key and the moment when its "
                          "write is done, nothing else changes this key."};
constexpr Promise kEnds{"docs/book/stage4/latches.md", "The invariant",
                        "A command waits only for earlier commands that share a key with it. It "
                        "runs when all of them have ended."};

// Serial is the result of two requests that run one after the other. `numbers` are their places
// among the outcomes of a state, and numbers[first] runs first.
struct Serial {
  Serial(const std::vector<ReachedState>& states, const ReachedState& state,
         std::array<size_t, 2> numbers, size_t first) {
    const Outcome& earlier = state.outcomes[numbers[first]];
    const Outcome& later = states[earlier.next].outcomes[numbers[1 - first]];
    answers[first] = &earlier.answer;
    answers[1 - first] = &later.answer;
    between = &states[earlier.next].content;
    content = &states[later.next].content;
  }

  std::array<const Answer*, 2> answers = {};
  const Content* between;
  const Content* content;
};

// Returns whether a client resolves locks in a way that contradicts the other request. Only a
// client that is wrong about the end of the transaction sends such a pair.
bool Contradict(const Pair& pair) {
  for (size_t i = 0; i < 2; ++i) {
    const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&pair[i]);
    if (resolve == nullptr) continue;
    const bool commits = resolve->commit_version() > 0;
    const auto is_same = [&](uint64_t start) { return start == resolve->start_version(); };
    const TxnRequest& other = pair[1 - i];
    if (const auto* one = std::get_if<kvrpcpb::CommitRequest>(&other)) {
      if (is_same(one->start_version()) && !commits) return true;
    } else if (const auto* two = std::get_if<kvrpcpb::BatchRollbackRequest>(&other)) {
      if (is_same(two->start_version()) && commits) return true;
    } else if (const auto* three = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&other)) {
      if (is_same(three->lock_ts()) && commits) return true;
    } else if (const auto* four = std::get_if<kvrpcpb::ResolveLockRequest>(&other)) {
      if (is_same(four->start_version()) && commits != (four->commit_version() > 0)) return true;
    }
  }
  return false;
}

std::string AnswerText(const absl::StatusOr<Answer>& answer) {
  return answer.ok() ? ToText(*answer) : answer.status().ToString();
}

// Looks for an order that gives these answers, and returns how its content differs: "" if it does
// not. Returns nothing if there is no such order. A missing answer fits every order.
std::optional<std::string> Compare(const PairOutcome& outcome,
                                   const std::array<Serial, 2>& orders) {
  std::optional<std::string> difference;
  for (size_t i = 0; i < 2; ++i) {
    if (outcome.was_first[1 - i])
      continue;  // The other request was answered before this one began.
    const auto fits = [&](size_t request) {
      const auto& answer = outcome.answers[request];
      return !answer || (answer->ok() && **answer == *orders[i].answers[request]);
    };
    if (!fits(0) || !fits(1)) continue;
    difference = RecordDifference(*orders[i].content, outcome.content);
    if (difference->empty()) return difference;
  }
  return difference;
}

Result CheckOutcome(const PairOutcome& outcome, const std::array<Serial, 2>& orders) {
  const auto& [first, second] = outcome.answers;
  if (!first || !second) return Stuck(kEnds, "two requests wait for each other forever");
  const std::optional<std::string> difference = Compare(outcome, orders);
  if (difference && difference->empty()) return std::nullopt;
  if (difference) {
    return Wrong(kAtomic, Concat("two requests ran at the same time; their answers are right, but ",
                                 *difference));
  }
  return Wrong(
      kAtomic,
      Concat("two requests ran at the same time, and got answers that are impossible if one "
             "runs after the other; the first one was answered with: ",
             AnswerText(*first), "; the second one with: ", AnswerText(*second)));
}

// Checks the first request, while another store has executed the second one. The first one may be
// refused because the leader has changed.
Result CheckOnTwoStores(const PairOutcome& outcome, const std::array<Serial, 2>& orders,
                        const Content& without_first) {
  if (!outcome.answers[0]) return Stuck(kEnds, "the first request is never answered");
  const absl::StatusOr<Answer>& answer = *outcome.answers[0];
  const std::optional<std::string> difference =
      RegionErrorOf(answer.status()) ? RecordDifference(without_first, outcome.content)
                                     : Compare(outcome, orders);
  if (difference && difference->empty()) return std::nullopt;
  return Wrong(
      kAtomic,
      Concat("between two steps of the first request, another store has led the region and "
             "has executed the second one; the first one was answered with: ",
             AnswerText(answer), difference ? Concat("; but ", *difference) : "",
             ". A storage refuses an outdated write only if it has reader->context()"));
}

class Search {
 public:
  // Runs the pair in all orders, or in the first ones, from one state.
  Result Check(const ReachedState& state, const Pair& pair, const std::array<Serial, 2>& orders) {
    if (*orders[0].content == state.content && *orders[1].content == state.content) return {};
    const auto run = [&](auto one_run, auto check) -> Result {
      Choices choices;
      size_t tried = 0;
      do {
        if (++tried > kOrdersMin && runs_ >= kRunsMax) {
          ++incomplete_;
          break;
        }
        ++runs_;
        std::vector<std::string> events;
        Result finding = Guarded([&] {
          const PairOutcome outcome = one_run(choices);
          events = outcome.events;
          return check(outcome);
        });
        if (finding) return Described(*std::move(finding), state, pair, events);
      } while (choices.Advance());
      return std::nullopt;
    };
    Result finding = run([&](Choices& choices) { return RunPair(state.content, pair, choices); },
                         [&](const auto& outcome) { return CheckOutcome(outcome, orders); });
    if (finding) return finding;
    const Elsewhere other = {.only_second = *orders[1].between, .both = *orders[0].content};
    return run(
        [&](Choices& choices) { return RunPairOnTwoStores(state.content, pair, other, choices); },
        [&](const auto& outcome) { return CheckOnTwoStores(outcome, orders, other.only_second); });
  }

  size_t runs() const { return runs_; }
  // Returns for how many pairs some orders were left out.
  size_t incomplete() const { return incomplete_; }

 private:
  static Finding Described(Finding finding, const ReachedState& state, const Pair& pair,
                           const std::vector<std::string>& events) {
    finding.program =
        Concat(ToText(state), "then, at the same time:\n  request 1: ", ToText(pair[0]),
               "\n  request 2: ", ToText(pair[1]), '\n');
    finding.events = events;
    return finding;
  }

  size_t runs_ = 0;
  size_t incomplete_ = 0;
};

// Returns the reads that run together with other requests.
std::vector<TxnRequest> SomeReads(const TxnScene& scene) {
  std::vector<TxnRequest> reads;
  for (const uint64_t version : {scene.txns[1].start, scene.txns[1].commit, kLatest}) {
    kvrpcpb::GetRequest get;
    get.set_key(scene.txns[0].keys.front());
    get.set_version(version);
    reads.push_back(std::move(get));
  }
  if (!scene.has_all_requests) return reads;
  kvrpcpb::ScanRequest scan;
  scan.set_limit(9);
  scan.set_version(scene.txns[1].commit);
  reads.push_back(std::move(scan));
  return reads;
}

Result CheckScene(const TxnScene& scene, Search& search) {
  std::vector<TxnRequest> requests = CommandsOf(scene);
  const size_t commands = requests.size();
  for (TxnRequest& read : SomeReads(scene)) requests.push_back(std::move(read));
  const Exploration serial = Explore(scene, requests);
  if (serial.finding) return serial.finding;
  for (const ReachedState& state : serial.states) {
    for (size_t first = 0; first < requests.size(); ++first) {
      for (size_t second = 0; second < commands; ++second) {
        const Pair pair = {requests[first], requests[second]};
        if (Contradict(pair)) continue;
        const std::array<Serial, 2> orders = {Serial(serial.states, state, {first, second}, 0),
                                              Serial(serial.states, state, {first, second}, 1)};
        if (Result finding = search.Check(state, pair, orders)) return finding;
      }
    }
  }
  return std::nullopt;
}

// Runs the pairs of some scenes. There are so many pairs that all scenes would take too long.
Result CheckAll(bool has_all_requests, const std::vector<size_t>& numbers) {
  Search search;
  const std::vector<TxnScene> scenes = AllScenes(has_all_requests);
  for (const size_t i : numbers) {
    if (Result finding = CheckScene(scenes.at(i), search)) return finding;
  }
  const std::string rest =
      Concat("; some orders of ", search.incomplete(), " pairs were not tried");
  NoteForReport(
      Concat(search.runs(), " runs of two requests", search.incomplete() > 0 ? rest : ""));
  CountWork("runs of two requests", search.runs());
  return std::nullopt;
}

}  // namespace txn_pairs

Task WritePairs() {
  return {.id = "4b-pairs", .run = [](uint64_t seed) {
            Result finding = txn_pairs::CheckAll(false, {0, 7, 9, 14, 18, 27, 36, 45, 48, 49});
            return finding ? finding : CheckWaiting(seed);
          }};
}

Task AllPairs() {
  return {.id = "4c-pairs", .run = [](uint64_t) {
            Result finding = CheckResolving();
            return finding ? finding : txn_pairs::CheckAll(true, {0, 27, 48});
          }};
}

}  // namespace tinykv::grading
