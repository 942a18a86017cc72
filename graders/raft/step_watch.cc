#include "graders/raft/step_watch.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"

namespace tinykv::grading {
namespace step_watch {

// Checks that the log has `entries`, except for the compacted ones.
Result CheckHas(const Promise& promise, const raft::RaftLog& log,
                const std::vector<raft::Entry>& entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.index < log.first_index()) continue;
    if (entry.index <= log.last_index() && log.At(entry.index) == entry) continue;
    return Wrong(promise, "the log must have entry ", entry.index, " of term ", entry.term,
                 entry.type == raft::EntryType::kNormal ? "" : ", of type kConfChange",
                 ", with the data ", Quote(entry.data.view(), 16));
  }
  return std::nullopt;
}

// Checks that `entries` are those of the log after `before`: all up to `last`, or as many as fit.
Result CheckPart(const raft::RaftLog& log, const char* name,
                 const std::vector<raft::Entry>& entries, raft::Index before, raft::Index last,
                 std::optional<size_t> bytes_max) {
  const Promise& promise = bytes_max ? promise::kNextToApply : promise::kUnstable;
  const auto says = [&](const std::string& why) {
    return Concat("the Ready has ", Counted(entries.size(), "item"), " in `", name, "`, and ",
                  last - before, " after entry ", before, " are waiting: ", why);
  };
  raft::Index end = before;
  size_t bytes = 0;
  for (const raft::Entry& entry : entries) {
    bytes += raft::SizeOf(entry);
    if (++end <= last && entry == log.At(end)) continue;
    return Wrong(promise,
                 says(Concat("entry ", entry.index, " is not the one that belongs there")));
  }
  if (bytes_max && entries.size() > 1 && bytes > *bytes_max) {
    return Wrong(promise::kEntriesFrom,
                 says(Concat("their ", bytes, " bytes exceed apply_bytes_max, ", *bytes_max)));
  }
  if (end == last) return std::nullopt;
  if (!bytes_max || entries.empty())
    return Wrong(promise, says(Concat("entry ", end + 1, " is missing")));
  if (bytes + raft::SizeOf(log.At(end + 1)) > *bytes_max) return std::nullopt;
  return Remark(promise::kEntriesFrom, says(Concat("entry ", end + 1, " would fit, too")));
}

}  // namespace step_watch

bool IsEligible(const raft::RaftCore& core) {
  for (raft::Index index = core.log().committed(); index > core.log().applied(); --index) {
    if (core.log().At(index).type == raft::EntryType::kConfChange) return false;
  }
  return core.members().contains(core.id());
}

StepWatch::StepWatch(const raft::RaftCore& core, bool has_features)
    : has_features_(has_features),
      want_(StateOf(core)),
      role_promise_(promise::kRoles),
      stored_(core.hard_state()) {}

// ---- inputs ----

void StepWatch::Step(raft::RaftNode& node, const raft::Message& message) {
  const raft::RaftCore& core = node.core();
  const auto cause = [&message] { return Describe(message); };
  const bool is_handled = ExpectTerm(core, message);
  const Effects effects = is_handled ? ExpectHandling(core, message) : Effects();
  const auto* append = std::get_if<raft::Append>(&message.body);
  const bool is_accepted =
      is_handled && append != nullptr && raft::Is<raft::AppendAck>(due_.back().message);
  node.StepChecked(message);
  if (is_accepted)
    Note(core, step_watch::CheckHas(promise::kEntries, core.log(), append->entries), cause);
  if (is_handled && raft::Is<raft::Snapshot>(message)) {
    // Given code decides what a snapshot does to the log.
    want_.hard.commit = core.log().committed();
    want_.last = core.log().last();
    want_.stable = core.log().stable();
    want_.applied = core.log().applied();
    ExpectMessage(promise::kSnapshotAck, core, message.from,
                  raft::AppendAck{.match = want_.hard.commit});
  }
  Check(core, effects, cause);
}

void StepWatch::Tick(raft::RaftNode& node) {
  const raft::RaftCore& core = node.core();
  const uint64_t shortest = core.options().election_ticks;
  Effects effects{.at_leader = {.is_tick = true}};
  if (want_.role == raft::Role::kLeader) {
    effects.is_open = effects.by_leader = has_features_;
    effects.may_step_down = core.options().check_quorum;
  } else {
    // The timeouts of a pre-candidate, and of a member that may not campaign, cannot be seen.
    const bool is_eligible = IsEligible(core);
    const bool is_visible = is_eligible && want_.role != raft::Role::kPreCandidate;
    ticks_at_least_ = is_visible ? ticks_at_least_ + 1 : 0;
    role_promise_ = promise::kTimer;
    effects.may_elect = ++ticks_at_most_ >= shortest && is_eligible;
    effects.must_elect = ticks_at_least_ >= (yields_ ? 3 : 2) * shortest - 1;
  }
  const uint64_t ticks = ticks_at_most_;
  node.Tick();
  Check(core, effects, [&] {
    if (ticks == 0) return std::string("a tick");
    return Concat("tick ", ticks, " of its election timer (election_ticks is ", shortest, ')');
  });
}

absl::Status StepWatch::Propose(raft::RaftNode& node, raft::EntryType type,
                                const std::vector<raft::Payload>& data) {
  const auto cause = [&data] { return "a proposal of " + Counted(data.size(), "item"); };
  absl::Status status = node.Propose(type, data);
  std::vector<raft::Entry> entries;
  for (size_t i = 0; status.ok() && i < data.size(); ++i) {
    want_.last = {want_.last.index + 1, want_.hard.term};
    entries.push_back({type, want_.last.term, want_.last.index, data[i]});
  }
  Note(node.core(), step_watch::CheckHas(promise::kPropose, node.core().log(), entries), cause);
  Check(node.core(), {.at_leader = {.has_entries = !entries.empty()}}, cause);
  return status;
}

void StepWatch::StartElection(raft::RaftNode& node, bool by_leader) {
  const raft::RaftCore& core = node.core();
  const bool may_elect = want_.role != raft::Role::kLeader && IsEligible(core) &&
                         (by_leader || !core.options().lease || !core.HasLeader());
  const bool is_visible = by_leader || want_.role != raft::Role::kPreCandidate;
  role_promise_ = promise::kStartElection;
  node.StartElection(by_leader);
  Check(core,
        {.may_elect = may_elect, .must_elect = may_elect && is_visible, .by_leader = by_leader},
        [] { return std::string("StartElection()"); });
}

void StepWatch::SwitchMembership(raft::RaftNode& node, const raft::Membership& next) {
  const raft::RaftCore& core = node.core();
  const auto cause = [] { return std::string("SwitchMembership()"); };
  role_promise_ = promise::kSwitch;
  node.SwitchMembership(next);
  if (core.members() != next)
    Note(core, Wrong(promise::kSwitch, "members() is not the new membership"), cause);
  std::erase_if(granted_first_, [&next](raft::PeerId peer) { return !next.contains(peer); });
  if (!next.contains(core.id()) && want_.role != raft::Role::kFollower) {
    if (want_.role == raft::Role::kLeader) want_.hard.commit = core.log().committed();
    want_.role = raft::Role::kFollower;
    want_.leader = raft::kNone;
  }
  Check(core, {}, cause);
}

void StepWatch::OnOtherInput(const raft::RaftCore& core, const char* name) {
  Check(core, {}, [name] { return std::string(name); });
}

void StepWatch::OnReady(const raft::RaftCore& core, const raft::Ready& ready,
                        const std::vector<raft::Message>& early) {
  const auto cause = [] { return std::string("TakeReady()"); };
  if (finding_) return;
  const raft::RaftLog& log = core.log();
  if (ready.hard_state != (want_.hard == stored_ ? std::nullopt : std::optional(want_.hard))) {
    Note(
        core,
        Wrong(promise::kHardState,
              want_.hard == stored_ ? "the Ready has a hard state, but the disk has the present one"
                                    : "the Ready lacks the present hard state"),
        cause);
  }
  Note(core,
       step_watch::CheckPart(log, "entries", ready.entries, want_.stable, want_.last.index, {}),
       cause);
  Note(core,
       step_watch::CheckPart(log, "committed", ready.committed, want_.applied,
                             std::min(want_.hard.commit, want_.stable),
                             core.options().apply_bytes_max),
       cause);
  std::vector<const raft::Message*> sent;
  for (const raft::Message& message : early) sent.push_back(&message);
  for (const raft::Message& message : ready.messages) sent.push_back(&message);
  Note(core, CheckMessages(core, sent), cause);
  writing_state_ = ready.hard_state;
  writing_.clear();
  for (const raft::Entry& entry : ready.entries) writing_.push_back({entry.index, entry.term});
  applying_ = ready.committed.empty() ? 0 : ready.committed.back().index;
}

void StepWatch::OnAdvance(const raft::RaftCore& core, bool has_switched) {
  stored_ = writing_state_.value_or(stored_);
  want_.applied = std::max(want_.applied, applying_);
  // If the last written entry was replaced meanwhile, the ones before it may count or not.
  for (const raft::EntryId& written : writing_) {
    const bool counts = written == writing_.back() || written.index == core.log().stable();
    if (counts && core.log().TermAt(written.index) == written.term) {
      want_.stable = std::max(want_.stable, written.index);
    }
  }
  if (has_switched) {
    if (want_.role == raft::Role::kLeader) want_.hard.commit = core.log().committed();
    ticks_at_least_ = 0;
  }
  Check(core, {.is_open = has_switched, .at_leader = {.has_switched = has_switched}},
        [] { return std::string("Advance()"); });
}

}  // namespace tinykv::grading
