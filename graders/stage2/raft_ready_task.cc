// Task 2a-ready checks the contract of Ready and Advance() (ready.h). Messages, proposals and
// crashes may come between any two steps of this contract.
#include <algorithm>
#include <optional>
#include <ostream>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/lone_member.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/raft_history.h"
#include "graders/raft/raft_member.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace raft_ready {

namespace gen = rc::gen;
using raft::Entry;
using raft::Index;

struct Step {
  enum class Kind { kAppend, kSnapshot, kVote, kPropose, kTake, kAdvance, kCrash };
  Kind kind = Kind::kTake;
  uint64_t a = 0;
  uint64_t b = 0;
  uint64_t c = 0;
};

struct Program {
  bool is_alone = false;  // true: the leader of a group of one; false: a follower
  std::vector<RaftReign> reigns = {};
  std::vector<Step> steps = {};
};

class Session {
 public:
  Session(const Program& program, std::vector<std::string>& done)
      : is_alone_(program.is_alone),
        history_(program.reigns),
        disk_({.members = is_alone_ ? raft::Membership{1} : raft::Membership{1, 10, 11, 12, 13}}),
        core_(std::in_place, raft::RaftOptions{.id = 1}, disk_.Load()),
        done_(done) {
    scene_.Step(is_alone_ ? "a group of one starts an election" : "a follower starts");
    if (is_alone_) core_->StartElection();
  }

  Result Do(const Step& step) {
    switch (step.kind) {
      case Step::Kind::kAppend:
        return Append(step);
      case Step::Kind::kSnapshot:
        return Snapshot(step);
      case Step::Kind::kVote:
        return Vote(step);
      case Step::Kind::kPropose:
        return Propose(step.a % 4 == 3);
      case Step::Kind::kTake:
        return ready_ ? std::nullopt : Take();
      case Step::Kind::kAdvance:
        return ready_ ? Advance() : std::nullopt;
      case Step::Kind::kCrash:
        return Crash(step);
    }
    return std::nullopt;
  }

  // Processes all Readys. Then the whole log must be on disk, and the committed entries applied.
  Result Finish() {
    if (Result finding = CheckTakesEntry()) return finding;
    for (int i = 0; i < 10; ++i) {
      if (ready_) {
        if (Result finding = Advance()) return finding;
      }
      if (!core_->HasReady()) return CheckFinished();
      if (Result finding = Take()) return finding;
    }
    return Stuck(promise::kReadysEnd,
                 "without further input, there is still a Ready after ten others");
  }

 private:
  void Note(std::string text) {
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  void Paint(Picture& picture) const {
    if (core_) picture.Add(*core_);
    picture.Add(disk_);
    if (ready_) picture.Add(*ready_);
  }

  // A member whose log never grows has nothing to store. So it gets one entry that it must take.
  Result CheckTakesEntry() {
    const raft::EntryId last = core_->log().last();
    const raft::Term term = core_->term() + 1;
    if (is_alone_) {
      Note("StartElection, unless it leads");
      if (core_->role() != raft::Role::kLeader) core_->StartElection();
      if (Result finding = Propose(false)) return finding;
    } else {
      const raft::Message append{
          .from = 10,
          .to = 1,
          .term = term,
          .body =
              raft::Append{.previous = last, .entries = {{.term = term, .index = last.index + 1}}}};
      Note(grading::Describe(append));
      core_->Step(append);
    }
    if (core_->log().last_index() > last.index) return std::nullopt;
    return Stuck(is_alone_ ? promise::kPropose : promise::kEntries,
                 "the log still ends with entry ", last.index);
  }

  Result Propose(bool is_change) {
    if (!is_alone_ || core_->role() != raft::Role::kLeader) return std::nullopt;
    Note(is_change ? "Propose with the type kConfChange" : "Propose");
    const auto type = is_change ? raft::EntryType::kConfChange : raft::EntryType::kNormal;
    if (!core_->Propose(type, {raft::Payload(Concat('p', ++proposals_))}).ok()) return std::nullopt;
    if (core_->log().At(core_->log().last_index()).type == type) return std::nullopt;
    return Wrong(promise::kPropose, "the new entry does not have the type of the proposal");
  }

  Result Append(const Step& step) {
    if (is_alone_ || history_.size() == 0) return std::nullopt;
    const raft::Term term = 1 + step.a % history_.size();
    const raft::Message append{
        .from = RaftHistory::LeaderOf(term),
        .to = 1,
        .term = term,
        .body = history_.AppendOf(term, step.b, 1 + step.c % 4, step.b + step.c)};
    Note(grading::Describe(append));
    core_->Step(append);
    return std::nullopt;
  }

  // Gives the member a snapshot of everything that a leader has committed. Sometimes the snapshot's
  // membership lacks one member. If this is the tested member, it must ignore the snapshot.
  Result Snapshot(const Step& step) {
    if (is_alone_ || history_.size() == 0) return std::nullopt;
    const raft::Term term = 1 + step.a % history_.size();
    const Index last = history_.CommitOf(term);
    if (last == 0) return std::nullopt;
    raft::Membership members = disk_.members;
    members.erase(step.b % 16);
    const raft::Message snapshot{.from = RaftHistory::LeaderOf(term),
                                 .to = 1,
                                 .term = term,
                                 .body = AppliedState{.index = last}.ToSnapshot(
                                     history_.LogOf(term)[last - 1].term, members)};
    Note(grading::Describe(snapshot));
    core_->Step(snapshot);
    return std::nullopt;
  }

  Result Vote(const Step& step) {
    if (is_alone_) return std::nullopt;
    const raft::Message request{
        .from = 10 + step.a % 4,
        .to = 1,
        .term = 1 + step.b % 6,
        .body = raft::RequestVote{.last = {.index = step.c, .term = step.c % 6}}};
    Note(grading::Describe(request));
    core_->Step(request);
    return std::nullopt;
  }

  // Returns the last index up to which the disk has the same log as the core. A snapshot that is in
  // the next Ready counts as written.
  Index Written() const {
    Index index = core_->log().last_included().index;
    while (index < disk_.last_index() &&
           core_->log().TermAt(index + 1) == disk_.TermAt(index + 1)) {
      ++index;
    }
    return index;
  }

  Result Take() {
    Note("TakeReady");
    const Index written = Written();
    const Index stable = core_->log().stable();
    if (stable > written) {
      return Wrong(promise::kStable, "the log counts the entries up to ", stable,
                   " as stable, but only those up to ", written, " are on disk");
    }
    ready_ = core_->TakeReady();
    if (!ready_->entries.empty() && ready_->entries.front().index <= stable) {
      return Wrong(promise::kUnstable, "the Ready has ", Describe(ready_->entries),
                   ", but those up to ", stable, " are already on disk");
    }
    if (Result finding = CheckHardState()) return finding;
    if (ready_->must_sync != disk_.NeedsSync(*ready_)) {
      return Wrong(
          promise::kMustSync,
          ready_->must_sync
              ? "the Ready requires a sync, and there is nothing to write but a commit index"
              : "the Ready requires no sync, and there is more to write than a commit index");
    }
    if (Result finding = CheckEntries(written)) return finding;
    if (ready_->snapshot) applied_ = ready_->snapshot->last.index;
    return CheckCommitted(written);
  }

  Result CheckHardState() const {
    const bool differs = !(core_->hard_state() == disk_.hard_state);
    if (!ready_->hard_state && differs) {
      return Wrong(promise::kHardState, "the Ready has no hard state, although the core has ",
                   Describe(core_->hard_state()), ", and the disk has ",
                   Describe(disk_.hard_state));
    }
    if (ready_->hard_state && !(*ready_->hard_state == core_->hard_state())) {
      return Wrong(promise::kHardState, "the Ready's hard state is ", Describe(*ready_->hard_state),
                   "; the core's is ", Describe(core_->hard_state()));
    }
    if (ready_->hard_state && !differs) {
      return Wrong(
          promise::kHardState,
          "the Ready has a hard state that is already on disk, which costs a useless write");
    }
    return std::nullopt;
  }

  Result CheckEntries(Index written) const {
    RaftDisk after = disk_;
    after.Write(*ready_);
    const raft::RaftLog& log = core_->log();
    bool is_same = after.last_index() == log.last_index();
    for (Index index = log.first_index(); is_same && index <= log.last_index(); ++index) {
      is_same = after.entries[index - after.last_included.index - 1] == log.At(index);
    }
    if (after.members != core_->members()) {
      return Wrong(promise::kSnapshotMembers,
                   "the member does not have the membership that is on disk after this Ready");
    }
    if (!is_same) {
      return Wrong(promise::kUnstable, "the Ready has ", Describe(ready_->entries),
                   "; after they are written, the disk still differs "
                   "from the log, which ends with entry ",
                   log.last_index(), "; the entries up to ", written, " were already on disk");
    }
    return std::nullopt;
  }

  Result CheckCommitted(Index written) const {
    Index next = applied_ + 1;
    for (const Entry& entry : ready_->committed) {
      if (entry.index != next) {
        return Wrong(promise::kNextToApply, "the Ready hands out entry ", entry.index, ", but ",
                     next,
                     " is the next one to apply: each entry must be handed out once, in order");
      }
      ++next;
    }
    const Index last = next - 1;
    if (last > applied_ && last > core_->log().committed()) {
      return Wrong(promise::kNextToApply, "the Ready hands out entries up to ", last,
                   ", but the commit index is ", core_->log().committed());
    }
    if (last > applied_ && last > written) {
      return Wrong(promise::kNextToApply, "the Ready hands out entries up to ", last,
                   ", but the disk has only those up to ", written,
                   ": after a crash, this member would have applied entries that it lacks");
    }
    return std::nullopt;
  }

  Result Advance() {
    Note("write, and Advance");
    disk_.Write(*ready_);
    CountWork("applied entries", ready_->committed.size());
    if (!ready_->committed.empty()) applied_ = ready_->committed.back().index;
    core_->Advance(*ready_);
    ready_.reset();
    return std::nullopt;
  }

  // Crashes before or after the Ready is on disk, and starts again.
  Result Crash(const Step& step) {
    const bool is_written = ready_ && step.a % 2 == 0;
    Note(is_written ? "write, and crash before Advance; start again" : "crash; start again");
    if (is_written) disk_.Write(*ready_);
    ready_.reset();
    disk_.applied.index =
        std::max(disk_.last_included.index, std::min(applied_, disk_.hard_state.commit));
    core_.emplace(raft::RaftOptions{.id = 1}, disk_.Load());
    applied_ = disk_.applied.index;
    return CheckRestart();
  }

  // Checks that the new core has the state of the disk, and has nothing to write or to send.
  Result CheckRestart() {
    if (!(core_->hard_state() == disk_.hard_state)) {
      return Wrong(promise::kRestart, "a core that is started with ", Describe(disk_.hard_state),
                   " has ", Describe(core_->hard_state()));
    }
    Result finding = Take();
    if (finding) return finding;
    if (!ready_->messages.empty())
      return Wrong(promise::kStart, "a core sends messages as soon as it starts");
    return Advance();
  }

  Result CheckFinished() const {
    if (Written() != core_->log().last_index()) {
      return Wrong(promise::kUnstable,
                   "there is no Ready, but the disk has only the entries up to ", Written(),
                   ", and the log ends with ", core_->log().last_index());
    }
    if (applied_ == core_->log().committed()) return std::nullopt;
    return Wrong(promise::kNextToApply, "there is no Ready, but the committed entries from ",
                 applied_ + 1, " to ", core_->log().committed(), " were never handed out");
  }

  static std::string Describe(const raft::HardState& state) {
    return Concat("term ", state.term, " vote ", state.vote, " commit ", state.commit);
  }
  static std::string Describe(const std::vector<Entry>& entries) {
    if (entries.empty()) return "no entries";
    return Concat("entries ", entries.front().index, " to ", entries.back().index);
  }

  const bool is_alone_;
  RaftHistory history_;
  RaftDisk disk_;
  std::optional<raft::RaftCore> core_;
  std::optional<raft::Ready> ready_;
  Index applied_ = 0;
  uint64_t proposals_ = 0;
  std::vector<std::string>& done_;
  const Scene scene_{[this](Picture& picture) { Paint(picture); }};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << (program.is_alone ? "a group of one, which leads\n" : "a follower\n");
  return DescribeSteps<Session>(out, program);
}

rc::Gen<Program> AnyProgram() {
  using Kind = Step::Kind;
  const auto step =
      Build<Step>(Set(&Step::kind, gen::weightedElement<Kind>({{6, Kind::kAppend},
                                                               {1, Kind::kSnapshot},
                                                               {2, Kind::kVote},
                                                               {4, Kind::kPropose},
                                                               {4, Kind::kTake},
                                                               {4, Kind::kAdvance},
                                                               {1, Kind::kCrash}})),
                  Set(&Step::a, InRange<uint64_t>(0, 40)), Set(&Step::b, InRange<uint64_t>(0, 40)),
                  Set(&Step::c, InRange<uint64_t>(0, 40)));
  return Build<Program>(
      Set(&Program::is_alone, gen::weightedElement<bool>({{2, false}, {1, true}})),
      Set(&Program::reigns, AnyReigns(4)),
      Set(&Program::steps, gen::resize(40, gen::container<std::vector<Step>>(step))));
}

Result RunSeed(uint64_t seed) {
  Result finding = CheckSteps<Session>(seed, AnyProgram());
  if (finding || !IsLoneSeed(seed)) return finding;
  using enum LoneStep;
  return CheckLoneMember(seed, {.steps = {kAppend, kAppend, kAppend, kElect, kPropose, kPropose}});
}

}  // namespace raft_ready

Task RaftReady() { return {.id = "2a-ready", .run = raft_ready::RunSeed}; }

}  // namespace tinykv::grading
