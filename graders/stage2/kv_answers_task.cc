// Task 2b-answers makes random calls of a ProposalQueue and of WaitingReads. Every request must get
// exactly one answer, the right one, and in the right call.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raftstore/proposals.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/waiting_reads.h"

namespace tinykv::grading {
namespace kv_answers {

// Both classes only compare ticks, indexes and terms, so these may grow beyond a signed number.
constexpr uint64_t kOriginMax = uint64_t{1} << 63;

// Request is a command or a read that has no answer yet.
struct Request {
  // kNotYet is like kNo, but an answer costs no points.
  enum class Due { kNo, kNotYet, kMaybe, kYes };

  std::string name = {};
  uint64_t tick = 0;
  raft::EntryId id = {};      // the entry of a command; for a read, its index if Raft has told it
  bool is_confirmed = false;  // only for reads
  Due due = Due::kNo;         // whether the current call answers it
  std::string answer = {};    // if it does, with this
};
using Due = Request::Due;

// Ledger knows the requests that wait, in the order of their arrival, and checks their answers.
struct Ledger {
  // Records an answer. `size` is that of the container while the callback runs.
  void OnAnswer(uint64_t key, const std::string& answer, size_t size) {
    const auto request = waiting.extract(key);
    if (found) return;
    if (request.empty()) {
      found = Wrong(promise::kAnswersOnce, call, " answers a request for the second time");
    } else if (request.mapped().due == Due::kNo) {
      found = Wrong(promise, call, " answers ", request.mapped().name, " with \"", answer,
                    "\", but it must still wait");
    } else if (answer != request.mapped().answer) {
      found = Wrong(promise, call, " must answer ", request.mapped().name, " with \"",
                    request.mapped().answer, "\", not with \"", answer, '"');
    } else if (size > waiting.size()) {
      found = Wrong(
          promise::kTakeOut,
          "a callback is still in its queue while it runs: remove it first, because it may use the "
          "queue again");
    } else if (request.mapped().due == Due::kNotYet) {
      found = Remark(promise, call, " answers ", request.mapped().name, " with \"", answer,
                     "\", but it must still wait: another leader may commit this entry");
    }
    ++answers;
  }

  // Checks the end of a call, after which the container has this size.
  Result EndCall(size_t size) {
    if (found) return found;
    for (auto& [key, request] : waiting) {
      if (std::exchange(request.due, Due::kNo) != Due::kYes) continue;
      return Stuck(promise, call, " must answer ", request.name, " with \"", request.answer,
                   "\", but does not");
    }
    if (size == waiting.size()) return std::nullopt;
    return Wrong(promise::kSize, "after ", call, ", size() is ", size, ", but ",
                 Counted(waiting.size(), "request"), " have no answer");
  }

  std::map<uint64_t, Request> waiting;
  uint64_t added = 0;  // the key of the last request
  uint64_t answers = 0;
  std::string call;  // the call that is running
  Promise promise;   // its contract
  Result found;
};

// Session contains what the tests of both classes have in common.
class Session {
 protected:
  explicit Session(RandomSteps& steps) : steps_(steps), tick_(steps.Origin(kOriginMax)) {}

  // Begins a call. If `may_add` is true, its first answers sometimes add a new request.
  void Call(const Promise& promise, std::string call, bool may_add) {
    ledger_.promise = promise;
    adds_left_ = may_add && steps_.OneIn(3) && steps_.Keeps() ? 2 : 0;
    steps_.Say(call + (adds_left_ > 0 ? "; its first two answers each call Add()" : ""));
    ledger_.call = std::move(call);
  }
  uint64_t DrawCount() { return steps_.Count({.low = 1, .high = 1100, .usual = 3, .rare = 24}); }
  // Returns a tick near that of a waiting request, and not after the present.
  uint64_t DrawDeadline() {
    if (ledger_.waiting.empty() || steps_.OneIn(4)) return tick_ - std::min(tick_, steps_.Below(3));
    const uint64_t tick = DrawWaiting().second.tick;
    return std::min(tick_, tick + steps_.Below(2));
  }
  std::pair<const uint64_t, Request>& DrawWaiting() {
    return *std::next(ledger_.waiting.begin(), steps_.Below(ledger_.waiting.size()));
  }

  RandomSteps& steps_;
  Ledger ledger_;
  uint64_t tick_;
  int adds_left_ = 0;
};

class Proposals : Session {
 public:
  explicit Proposals(RandomSteps& steps)
      : Session(steps),
        committed_{.index = steps.Origin(kOriginMax), .term = steps.Origin(kOriginMax) + 1} {}

  Result Run() {
    while (steps_.Next()) {
      tick_ += steps_.Jump(0, 1);
      enum Action { kPropose, kCommit, kGiveUp };
      switch (steps_.DrawWeighted<Action>({{kPropose, 4}, {kCommit, 5}, {kGiveUp, 1}})) {
        case kPropose:
          Propose();
          break;
        case kCommit:
          Commit();
          break;
        case kGiveUp:
          GiveUp(DrawDeadline());
          break;
      }
      if (Result found = ledger_.EndCall(queue_.size())) return found;
    }
    GiveUp(~uint64_t{0});
    CountWork("answered commands", ledger_.answers);
    return ledger_.EndCall(queue_.size());
  }

 private:
  void Propose() {
    if (steps_.OneIn(3) || last_.term < committed_.term) {
      last_ = {.index = committed_.index,
               .term = std::max(last_.term, committed_.term) + steps_.Jump(1, 2)};
    }
    last_.index = std::max(last_.index, committed_.index) + steps_.Jump(0, 1);
    const uint64_t count = DrawCount();
    Call(promise::kAddProposal,
         Concat("Add() of ", Counted(count, "command"), " from entry ", last_.index + 1,
                " of term ", last_.term, " on, at tick ", tick_),
         false);
    for (uint64_t i = 0; i < count; ++i) Add(/*is_first=*/i == 0);
  }

  void Add(bool is_first) {
    last_ = {.index = std::max(last_.index, committed_.index) + 1,
             .term = std::max(last_.term, committed_.term)};
    for (auto& [key, request] : ledger_.waiting) {
      if (!is_first) break;
      // This leader has replaced the entry in its own log, but other members may still have it.
      if (request.id.index >= last_.index) request.due = std::max(request.due, Due::kNotYet);
    }
    const uint64_t key = ++ledger_.added;
    ledger_.waiting[key] = {.name = Concat("the command at entry ", raft::ToString(last_)),
                            .tick = tick_,
                            .id = last_,
                            .answer = "stale command"};
    queue_.Add(last_, tick_, [this, key](const absl::Status& status) {
      ledger_.OnAnswer(key, KindOf(status), queue_.size());
      if (adds_left_-- > 0) Add(/*is_first=*/true);
    });
  }

  // Draws the next committed entry. It is often that of a command, or has its index or its term.
  raft::EntryId DrawCommitted() {
    raft::EntryId id{.index = committed_.index + 1, .term = committed_.term};
    if (!ledger_.waiting.empty() && !steps_.OneIn(4)) {
      id = (steps_.OneIn(4) ? DrawWaiting() : *ledger_.waiting.begin()).second.id;
    }
    enum Variation { kSkipEntries, kNextInNewTerm, kNewTerm, kOldTerm, kUnchanged };
    const Variation change = steps_.DrawWeighted<Variation>(
        {{kSkipEntries, 1}, {kNextInNewTerm, 1}, {kNewTerm, 1}, {kOldTerm, 1}, {kUnchanged, 4}});
    if (change == kSkipEntries) id.index += steps_.Jump(1, 2);  // A snapshot does this.
    if (change == kNextInNewTerm) id.index = committed_.index + 1;
    if (change == kNextInNewTerm || change == kNewTerm) id.term += steps_.Jump(1, 2);
    if (change == kOldTerm) id.term = committed_.term;
    return {.index = std::max(id.index, committed_.index + 1),
            .term = std::max(id.term, committed_.term)};
  }

  void Commit() {
    committed_ = DrawCommitted();
    Call(promise::kTake, Concat("Take(entry ", raft::ToString(committed_), ')'), true);
    std::optional<uint64_t> match;
    Due due = Due::kYes;
    for (auto& [key, request] : ledger_.waiting) {
      const bool can_follow =
          request.id.index > committed_.index && request.id.term >= committed_.term;
      if (request.id == committed_) match = key;
      if (can_follow || key == match) {
        due = Due::kMaybe;  // Later commands may wait for their turn.
      } else {
        request.due = due;
      }
    }
    raftstore::CommandDone done = queue_.Take(committed_);
    adds_left_ = 0;
    if (match && ledger_.waiting.contains(*match)) {
      ledger_.waiting.at(*match).due = Due::kYes;
      ledger_.waiting.at(*match).answer = "OK";
    }
    ledger_.call += ", whose result is called with OK,";
    if (done) done(absl::OkStatus());
  }

  void GiveUp(uint64_t deadline) {
    Call(promise::kGiveUpProposals, Concat("GiveUp(tick ", deadline, ')'), deadline <= tick_);
    for (auto& [key, request] : ledger_.waiting) {
      if (request.tick < deadline) request.due = Due::kYes;
    }
    queue_.GiveUp(deadline, "it has waited for too long");
  }

  raft::EntryId committed_;
  raft::EntryId last_;  // the last proposal
  raftstore::ProposalQueue queue_;
};

class Reads : Session {
 public:
  explicit Reads(RandomSteps& steps) : Session(steps), applied_(steps.Origin(kOriginMax)) {}

  Result Run() {
    while (steps_.Next()) {
      tick_ += steps_.Jump(0, 1);
      Step();
      if (Result found = ledger_.EndCall(reads_.size())) return found;
    }
    RefuseAll();
    CountWork("answered reads", ledger_.answers);
    return ledger_.EndCall(reads_.size());
  }

 private:
  void Step() {
    enum Action { kAdd, kConfirm, kServe, kRefuseOne, kPassMany, kGiveUp, kRefuseAll };
    switch (steps_.DrawWeighted<Action>({{kAdd, 6},
                                         {kConfirm, 5},
                                         {kServe, 4},
                                         {kRefuseOne, 1},
                                         {kPassMany, 1},
                                         {kGiveUp, 2},
                                         {kRefuseAll, 1}})) {
      case kAdd:
        return AddSome();
      case kConfirm:
        return Confirm();
      case kServe:
        return Serve();
      case kRefuseOne:
        return RefuseOne();
      case kPassMany:
        return PassMany();
      case kGiveUp:
        return GiveUp();
      case kRefuseAll:
        return RefuseAll();
    }
  }

  void AddSome() {
    const uint64_t count = DrawCount();
    Call(promise::kReadWaits,
         Concat("Add() of ", Counted(count, "read"), " from read ", ledger_.added + 1,
                " on, at tick ", tick_),
         false);
    for (uint64_t i = 0; i < count; ++i) Add();
  }

  static std::string TextOf(const absl::StatusOr<metapb::Region>& answer) {
    if (answer.ok()) return DescribeRegion(*answer);
    return Concat(KindOf(answer.status()), ": ", MessageOf(answer.status()));
  }

  uint64_t Add() {
    const uint64_t key = ++ledger_.added;
    ledger_.waiting[key] = {.name = Concat("read ", key), .tick = tick_};
    const uint64_t number =
        reads_.Add(tick_, [this, key](const absl::StatusOr<metapb::Region>& answer) {
          ledger_.OnAnswer(key, TextOf(answer), reads_.size());
          if (adds_left_-- <= 0) return;
          Add();
          if (refusing_all_) Expect(ledger_.added, *refusing_all_, Due::kMaybe);
        });
    if (!at_raft_.try_emplace(number, key).second && !ledger_.found) {
      ledger_.found =
          Wrong(promise::kLateAnswer, "Add() returns the number ", number, " for read ", key,
                ", but Raft may still answer read ", at_raft_.at(number), " with this number");
    }
    return number;
  }

  // Expects this answer in the current call, unless the read already has one.
  void Expect(uint64_t key, const absl::StatusOr<metapb::Region>& answer, Due due = Due::kYes) {
    const auto request = ledger_.waiting.find(key);
    if (request == ledger_.waiting.end()) return;
    request->second.due = due;
    request->second.answer = TextOf(answer);
  }

  absl::Status DrawError() {
    const std::string why = Concat("reason ", steps_.Below(100));
    return steps_.OneIn(2) ? raftstore::StaleCommand(why) : DeadlineExceeded(why);
  }

  // Confirms some reads in a row, with the same index. Some of them may have been given up.
  void Confirm() {
    const raft::Index index = steps_.OneIn(4) ? applied_ - std::min(applied_, steps_.Jump(0, 1))
                                              : applied_ + steps_.Jump(0, 3);
    const uint64_t count = steps_.OneIn(4) && steps_.Keeps() ? at_raft_.size() : 1;
    auto read = std::next(at_raft_.begin(), steps_.Below(at_raft_.size() + 1) / 2);
    if (read == at_raft_.end()) return;
    Call(promise::kReadWaits,
         Concat("Confirm() of read ", read->second, count > 1 ? " and the following ones" : "",
                " with index ", index),
         false);
    for (uint64_t i = 0; i < count && read != at_raft_.end(); ++i, read = at_raft_.erase(read)) {
      if (const auto request = ledger_.waiting.find(read->second);
          request != ledger_.waiting.end()) {
        request->second.is_confirmed = true;
        request->second.id.index = index;
        if (index <= applied_) Expect(read->second, region_, Due::kMaybe);
      }
      reads_.Confirm({.request = read->first, .index = index});
    }
  }

  void Serve() {
    applied_ += steps_.Jump(0, 2);
    region_ = steps_.Region(steps_.Below(3) + 1);
    region_.set_start_key(steps_.Bytes({.high = 4, .usual = 1}));
    region_.set_end_key(region_.start_key() + 'z');
    Call(promise::kServe, Concat("Serve(", applied_, ')'), true);
    for (const auto& [key, request] : ledger_.waiting) {
      if (request.is_confirmed && request.id.index <= applied_) Expect(key, region_);
    }
    reads_.Serve(applied_, region_);
  }

  void Refuse(uint64_t number, const absl::Status& why) {
    const auto read = at_raft_.extract(number);
    Expect(read.mapped(), why);
    reads_.Refuse(number, why);
  }

  void RefuseOne() {
    if (at_raft_.empty()) return;
    const auto [number, key] = *std::next(at_raft_.begin(), steps_.Below(at_raft_.size()));
    Call(promise::kReadDone, Concat("Refuse() of read ", key), true);
    Refuse(number, DrawError());
  }

  // Lets many reads come and go while the others wait.
  void PassMany() {
    if (ledger_.waiting.size() > 20) return;
    const uint64_t count = steps_.Count({.low = 1, .high = 66'000, .usual = 2, .rare = 24});
    Call(promise::kReadDone, Concat("Add() and then Refuse() of ", Counted(count, "read")), false);
    const absl::Status why = DeadlineExceeded("no");
    for (uint64_t i = 0; i < count && !ledger_.found; ++i) Refuse(Add(), why);
  }

  void GiveUp() {
    const uint64_t deadline = DrawDeadline();
    const absl::Status why = DrawError();
    Call(promise::kGiveUpReads, Concat("GiveUp(tick ", deadline, ')'), true);
    for (const auto& [key, request] : ledger_.waiting) {
      if (!request.is_confirmed && request.tick < deadline) Expect(key, why);
    }
    reads_.GiveUp(deadline, why);
  }

  void RefuseAll() {
    const absl::Status why = DrawError();
    Call(promise::kReadDone, "RefuseAll()", true);
    for (const auto& [key, request] : ledger_.waiting) Expect(key, why);
    refusing_all_ = why;
    reads_.RefuseAll(why);
    refusing_all_.reset();
  }

  raft::Index applied_;
  metapb::Region region_;                     // that of the last Serve()
  std::map<uint64_t, uint64_t> at_raft_;      // the reads that Raft has not answered, by number
  std::optional<absl::Status> refusing_all_;  // set during RefuseAll()
  raftstore::WaitingReads reads_;
};

Result RunSeed(uint64_t seed) {
  const Result found =
      CheckRandomSteps(seed, 40, [](RandomSteps& steps) { return Proposals(steps).Run(); });
  return found ? found
               : CheckRandomSteps(seed, 40, [](RandomSteps& steps) { return Reads(steps).Run(); });
}

}  // namespace kv_answers

Task KvAnswers() { return {.id = "2b-answers", .run = kv_answers::RunSeed}; }

}  // namespace tinykv::grading
