// Tasks 2a-vote and 2a-follower send random valid messages to one member, and check its answers and
// its disk. They know the logs of all leaders, from which they compute the expected results.
#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/lone_member.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/other_logs.h"
#include "graders/raft/promises.h"
#include "graders/raft/raft_group.h"
#include "graders/raft/raft_history.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace raft_follower {

namespace gen = rc::gen;
using raft::Entry;
using raft::Message;

struct Step {
  enum class Kind { kVote, kRestart, kAppend, kHeartbeat };
  Kind kind = Kind::kVote;
  uint64_t term = 1;  // the sender's term, modulo the number of terms
  uint64_t a = 0;
  uint64_t b = 0;
  uint64_t c = 0;
};

struct Program {
  std::vector<RaftReign> reigns = {};
  // At first, the member has the log of the leader with this number, modulo leaders + 1. 0: none.
  uint64_t first_log = 0;
  std::vector<Step> steps = {};
};

constexpr raft::PeerId kSelf = 1;

// Returns the last entry that the append proves to be in both logs, if the receiver accepts it.
raft::Index EndOf(const raft::Append& append) {
  return append.entries.empty() ? append.previous.index : append.entries.back().index;
}

// Returns the number of entries before the first difference of the two logs.
raft::Index CountShared(const std::vector<Entry>& a, const std::vector<Entry>& b) {
  const auto [end, other_end] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  return static_cast<raft::Index>(end - a.begin());
}

std::string TermsOf(const std::vector<Entry>& entries) {
  std::string text;
  for (const Entry& entry : entries) text += Concat(text.empty() ? "" : " ", entry.term);
  return text.empty() ? "none" : text;
}

std::string Describe(const raft::HardState& state) {
  return Concat("term ", state.term, ", vote ",
                state.vote == raft::kNone ? "for no member" : Concat("for member ", state.vote),
                ", commit ", state.commit);
}

// Session runs one program. It computes the state that the member must have. For this, it uses the
// messages, the member's answers and the logs of the leaders.
class Session {
 public:
  Session(const Program& program, std::vector<std::string>& done)
      : history_(program.reigns),
        group_(raft::RaftOptions()),
        term_(program.first_log % (history_.size() + 1)),
        done_(done) {
    raft::Membership members = {kSelf};
    for (raft::Term term = 1; term <= history_.size() + 2; ++term) {
      members.insert(RaftHistory::LeaderOf(term));
    }
    if (term_ > 0) {
      log_ = history_.LogOf(term_);
      done_.push_back(Concat("the member starts in term ", term_, " with entries of the terms ",
                             TermsOf(log_)));
    }
    group_.Add({.hard_state = {.term = term_}, .members = members, .entries = log_});
    scene_.Step("member 1 starts; the task plays all other members", {"group"});
    group_.Start(kSelf);
  }

  Result Do(const Step& step) {
    scene_.EndStep();
    answer_.reset();
    append_term_ = 0;
    switch (step.kind) {
      case Step::Kind::kVote:
        return Vote(step);
      case Step::Kind::kRestart:
        Note("the member crashes, and starts again", {"restart 1"});
        group_.Crash(kSelf);
        group_.Start(kSelf);
        return Check();
      case Step::Kind::kAppend:
        return Append(step);
      case Step::Kind::kHeartbeat:
        return Heartbeat(step);
    }
    return std::nullopt;
  }

  // Every step checks everything, so there is nothing left to do.
  static Result Finish() { return std::nullopt; }

 private:
  void Note(std::string text, const SceneMove& move) {
    scene_.Step(text, move);
    done_.push_back(std::move(text));
  }

  void Paint(Picture& picture) const {
    picture.Add(group_);
    picture.Add(group_.disk(kSelf));
    if (answer_) picture.Add(*answer_);
    if (append_term_ == 0) return;
    picture.AddRow({.name = Concat("member ", RaftHistory::LeaderOf(append_term_)),
                    .facts = Concat("the log of the sender at the end of its term ", append_term_),
                    .entries = &history_.LogOf(append_term_),
                    .committed = history_.CommitOf(append_term_)});
  }

  // Gives a message to the member. Returns the answer, if there is one.
  std::optional<Message> Give(const Message& message) {
    Note(grading::Describe(message), {"send", &message});
    term_ = std::max(term_, message.term);
    group_.Inject(message);
    group_.Deliver(group_.flight().size() - 1);
    std::optional<Message> answer;
    while (!group_.flight().empty()) {
      answer = *group_.flight().back().message;
      group_.Drop(group_.flight().size() - 1);
    }
    if (Scene::IsWatched()) answer_ = answer;
    return answer;
  }

  // Requests a vote for one of the two candidates of a term. The candidate may have any log.
  Result Vote(const Step& step) {
    const raft::Term term = 1 + step.term % (history_.size() + 2);
    const raft::EntryId last{log_.size(), log_.empty() ? 0 : log_.back().term};
    std::vector<OtherLog> logs = OtherLogsThan(last);
    // A candidate has no entries of the term in which it wants to lead.
    std::erase_if(logs, [term](const OtherLog& log) { return log.last.term >= term; });
    const OtherLog& theirs = logs[step.a % logs.size()];
    const Message request{
        .from = RaftHistory::LeaderOf(1 + (term + step.b % 2) % (history_.size() + 2)),
        .to = kSelf,
        .term = term,
        .body = raft::RequestVote{.last = theirs.last}};
    const std::string before = Describe(WantedState());
    const auto answer = Give(request);
    const auto* vote = answer ? std::get_if<raft::Vote>(&answer->body) : nullptr;
    if (vote == nullptr) {
      return Wrong(promise::kVoteAnswer, done_.back(),
                   " is not answered; a refusal is an answer too");
    }
    const std::string objection = ObjectionTo(request, theirs);
    if (vote->is_granted != objection.empty()) {
      const Promise& promise = term < term_           ? promise::kOlderTerm
                               : theirs.is_up_to_date ? promise::kOneVote
                                                      : promise::kUpToDate;
      return Wrong(promise, done_.back(),
                   objection.empty() ? " is refused; it must be granted"
                                     : " is granted; it must be refused, because ",
                   objection, ": before, the member was in ", before, ", its last entry ",
                   raft::ToString(last));
    }
    CountWork(vote->is_granted ? "granted votes" : "refused votes");
    if (vote->is_granted) votes_[term] = request.from;
    return CheckAnswer(*answer);
  }

  // Returns why the candidate must not get the vote, or "" if it must get it.
  std::string ObjectionTo(const Message& request, const OtherLog& theirs) const {
    if (request.term < term_) return "its term is older than that of the member";
    const auto vote = votes_.find(request.term);
    if (vote != votes_.end() && vote->second != request.from) {
      return Concat("member ", vote->second, " already has the vote of this term");
    }
    return theirs.is_up_to_date ? "" : "the log of the member is more up-to-date";
  }

  Result Append(const Step& step) {
    if (history_.size() == 0) return std::nullopt;
    const raft::Term term = 1 + step.term % history_.size();
    const raft::Append append = history_.AppendOf(term, step.a, step.b % 5, step.c);
    const std::vector<Entry>& theirs = history_.LogOf(term);
    const raft::Index shared = CountShared(log_, theirs);
    append_term_ = term;
    const auto answer =
        Give({.from = RaftHistory::LeaderOf(term), .to = kSelf, .term = term, .body = append});
    const auto* ack = answer ? std::get_if<raft::AppendAck>(&answer->body) : nullptr;
    if (ack == nullptr && (!answer || !raft::Is<raft::AppendRefusal>(*answer))) {
      return Wrong(promise::kPrevious, done_.back(),
                   " is not answered; a refusal is an answer too");
    }
    const bool has_previous = append.previous.index <= shared;
    if ((ack != nullptr) != (term == term_ && has_previous)) {
      return Wrong(
          term < term_ ? promise::kOlderTerm : promise::kPrevious, done_.back(),
          ack == nullptr ? " is refused; it must be accepted" : " is accepted; it must be refused",
          ": the member is in term ", term_, ", and its log ",
          has_previous ? "has" : "does not have", " the previous entry");
    }
    if (ack == nullptr) return CheckAnswer(*answer);
    if (ack->match != EndOf(append)) {
      return Wrong(promise::kAck, done_.back(), " is acknowledged up to ", ack->match,
                   "; it proves that the logs agree up to ", EndOf(append));
    }
    // If the member already has all entries of the append, its log does not change. Otherwise, its
    // log becomes the leader's log up to the last of these entries.
    if (ack->match > shared) {
      log_.assign(theirs.begin(), theirs.begin() + static_cast<ptrdiff_t>(ack->match));
    }
    if (Result finding = CheckCommit(append)) return finding;
    CountWork("accepted appends");
    return CheckAnswer(*answer);
  }

  // Checks that the commit index after an accepted append is neither too high nor too low.
  Result CheckCommit(const raft::Append& append) {
    const raft::Index commit = group_.member(kSelf).core().log().committed();
    const auto is_known = [&append](raft::Index index) {
      return index <= append.commit && index <= EndOf(append);
    };
    if ((commit != commit_ && !is_known(commit)) || is_known(commit + 1)) {
      return Wrong(promise::kFollowerCommit, "after ", done_.back(), " the commit index is ",
                   commit, "; it was ", commit_, ", the leader has committed the entries up to ",
                   append.commit, ", and the logs are known to agree up to ", EndOf(append));
    }
    commit_ = commit;
    return std::nullopt;
  }

  Result Heartbeat(const Step& step) {
    if (history_.size() == 0) return std::nullopt;
    const raft::Term term = 1 + step.term % history_.size();
    const raft::Heartbeat heartbeat{.round = 1 + step.b % 9};
    const auto answer =
        Give({.from = RaftHistory::LeaderOf(term), .to = kSelf, .term = term, .body = heartbeat});
    const auto* response = answer ? std::get_if<raft::HeartbeatResponse>(&answer->body) : nullptr;
    if (response == nullptr) {
      return Wrong(promise::kHeartbeatAnswer, done_.back(), " is not answered");
    }
    if (term == term_ && (response->round != heartbeat.round || response->commit != commit_)) {
      return Wrong(promise::kHeartbeatAnswer, done_.back(), ", round ", heartbeat.round,
                   ", is answered with round ", response->round, " and commit ", response->commit,
                   "; the commit index is ", commit_);
    }
    return CheckAnswer(*answer);
  }

  Result CheckAnswer(const Message& answer) const {
    if (answer.term != term_) {
      return Wrong(
          group_.member(kSelf).core().term() == term_ ? promise::kOlderTerm : promise::kNewerTerm,
          done_.back(), " is answered in term ", answer.term, "; the member must be in term ",
          term_);
    }
    return Check();
  }

  // Checks the state of the member, and that all of it is on the disk.
  Result Check() const {
    if (group_.violation()) return FindingOf(*group_.violation());
    const raft::RaftCore& core = group_.member(kSelf).core();
    if (!(core.hard_state() == WantedState())) {
      const Promise& promise = core.term() != term_                ? promise::kNewerTerm
                               : core.vote() != WantedState().vote ? promise::kOneVote
                                                                   : promise::kFollowerCommit;
      return Wrong(promise, "after ", done_.back(), " the member has ", Describe(core.hard_state()),
                   "; it should have ", Describe(WantedState()));
    }
    if (!(group_.disk(kSelf).hard_state == WantedState())) {
      return Wrong(promise::kHardState, "after ", done_.back(), " the disk has ",
                   Describe(group_.disk(kSelf).hard_state), "; it should have ",
                   Describe(WantedState()));
    }
    if (core.role() != raft::Role::kFollower) {
      return Wrong(promise::kRoles, "after ", done_.back(), " the member is a ",
                   raft::ToString(core.role()), "; it must still be a follower");
    }
    if (group_.disk(kSelf).entries != log_) {
      return Wrong(promise::kEntries, "after ", done_.back(), " the log on the disk has terms ",
                   TermsOf(group_.disk(kSelf).entries), "; they should be ", TermsOf(log_));
    }
    return std::nullopt;
  }

  // Returns the hard state that the member must have now.
  raft::HardState WantedState() const {
    const auto vote = votes_.find(term_);
    return {term_, vote == votes_.end() ? raft::kNone : vote->second, commit_};
  }

  RaftHistory history_;
  RaftGroup group_;
  raft::Term term_;                           // the newest term that the member knows
  std::map<raft::Term, raft::PeerId> votes_;  // the candidate that got the member's vote
  std::vector<Entry> log_;
  raft::Index commit_ = 0;
  std::vector<std::string>& done_;
  // These two are only for the picture of a step.
  std::optional<Message> answer_;
  raft::Term append_term_ = 0;  // 0 if the step is no append
  const Scene scene_{[this](Picture& picture) { Paint(picture); }};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

rc::Gen<Program> AnyProgram(bool with_leaders) {
  using Kind = Step::Kind;
  const auto kind =
      with_leaders
          ? gen::weightedElement<Kind>(
                {{2, Kind::kVote}, {1, Kind::kRestart}, {8, Kind::kAppend}, {1, Kind::kHeartbeat}})
          : gen::weightedElement<Kind>({{5, Kind::kVote}, {1, Kind::kRestart}});
  const auto step =
      Build<Step>(Set(&Step::kind, kind), Set(&Step::term, InRange<uint64_t>(0, 8)),
                  Set(&Step::a, InRange<uint64_t>(0, 40)), Set(&Step::b, InRange<uint64_t>(0, 40)),
                  Set(&Step::c, InRange<uint64_t>(0, 40)));
  return Build<Program>(
      Set(&Program::reigns, AnyReigns(5)),
      // Without appends, the log gets no entries later, so it needs some at the beginning.
      Set(&Program::first_log, with_leaders ? gen::just<uint64_t>(0) : InRange<uint64_t>(0, 60)),
      Set(&Program::steps, gen::resize(40, gen::container<std::vector<Step>>(step))));
}

Task FollowerTask(std::string id, bool with_leaders) {
  return {.id = std::move(id), .run = [with_leaders](uint64_t seed) {
            Result finding = CheckSteps<Session>(seed, AnyProgram(with_leaders));
            if (finding || !IsLoneSeed(seed)) return finding;
            using enum LoneStep;
            const LoneSetup follower{.steps = {kAppend, kAppend, kAppend, kHeartbeat}};
            return CheckLoneMember(seed, with_leaders ? follower : LoneSetup());
          }};
}

}  // namespace raft_follower

Task RaftVote() { return raft_follower::FollowerTask("2a-vote", false); }
Task RaftFollower() { return raft_follower::FollowerTask("2a-follower", true); }

}  // namespace tinykv::grading
