// This is the part of task 2c-network that checks ChooseCompaction() alone. A cluster also works if
// it deletes too much, because it then sends more snapshots.
#include <algorithm>
#include <optional>
#include <utility>

#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "stage2-raftkv/raftstore/compact_log.h"

namespace tinykv::grading {
namespace kv_choice {

// Returns a leader with the committed entries in (first, last], each of another term. The other
// members have its entries up to `matches`, or have not answered if that is 0.
raft::RaftCore Leader(const raft::EntryId& first, raft::Index last, raft::PeerId self,
                      const std::map<raft::PeerId, raft::Index>& matches) {
  raft::StoredState stored{.members = {self}, .last_included = first, .applied = last};
  for (const auto& [peer, match] : matches) stored.members.insert(peer);
  raft::Term term = first.term;
  for (raft::Index index = first.index + 1; index <= last; ++index) {
    stored.entries.push_back({.term = ++term, .index = index});
  }
  stored.hard_state = {.term = term, .commit = last};
  raft::RaftCore core({.id = self}, std::move(stored));
  const auto settle = [&core] {
    for (int i = 0; i < 10 && core.HasReady(); ++i) core.Advance(core.TakeReady());
  };
  const auto hear = [&](raft::PeerId from, raft::MessageBody body) {
    core.Step({.from = from, .to = self, .term = core.term(), .body = std::move(body)});
    settle();
  };
  core.StartElection();
  settle();
  for (const auto& [peer, match] : matches) hear(peer, raft::Vote{.is_granted = true});
  for (const auto& [peer, match] : matches) {
    if (match > 0) hear(peer, raft::AppendAck{.match = match});
  }
  return core;
}

Result CheckChoice(RandomSteps& steps) {
  const raft::EntryId first{.index = steps.Origin() + 5, .term = steps.Origin() + 5};
  const uint64_t length = steps.Count({.low = 1, .high = 80'000, .usual = 20, .rare = 32});
  const raft::Index applied = first.index + length;
  const raft::PeerId ids = steps.Origin();
  const uint64_t members = steps.CountUpTo(7);
  const raft::PeerId self = ids + 1 + steps.Below(members);
  std::map<raft::PeerId, raft::Index> matches;
  std::string text;
  raft::Index common = applied;  // All members have this entry.
  for (raft::PeerId peer = ids + 1; peer <= ids + members; ++peer) {
    if (peer == self) continue;
    const raft::Index match = steps.OneIn(4 * members) ? 0
                              : steps.OneIn(2)         ? applied + steps.Below(4)
                                                       : first.index - 2 + steps.Below(length + 3);
    matches[peer] = match;
    common = std::min(common, match);
    text += Concat(' ', match);
  }
  const bool is_far_too_long = steps.OneIn(2);
  const raft::RaftCore core = Leader(first, applied + 2, self, matches);
  const auto chosen = raftstore::ChooseCompaction(core, applied, is_far_too_long);
  const raft::Index index = chosen ? chosen->index : first.index;
  const auto wrong = [&](const Promise& promise, const std::string& why) {
    return Wrong(promise, "the log begins after entry ", first.index, ", and is applied up to ",
                 applied, is_far_too_long ? "; it is far too long" : "",
                 ". The logs of the other members end at:", text.empty() ? " none" : text,
                 ". ChooseCompaction() returns ", chosen ? raft::ToString(*chosen) : "nothing",
                 ", but ", why);
  };
  CountWork("chosen compactions");
  if (chosen && index <= first.index)
    return wrong(promise::kChosen, "this entry is already deleted");
  if (index > applied) return wrong(promise::kCommonEntry, "this entry is not applied");
  if (const raft::Term term = first.term + index - first.index; chosen && chosen->term != term) {
    return wrong(promise::kChosenTerm, Concat("the term of this entry is ", term));
  }
  if (index < common) return wrong(promise::kCommonEntry, "no member needs the next entry");
  if (is_far_too_long) {
    return index - first.index >= length / 2 ? Result()
                                             : wrong(promise::kHalfGoes, "half of the log must go");
  }
  return chosen && index > common ? wrong(promise::kCommonEntry, "a member would need a snapshot")
                                  : Result();
}

Result Run(RandomSteps& steps) {
  Result found;
  while (!found && steps.Next()) found = CheckChoice(steps);
  return found;
}

}  // namespace kv_choice

Result CheckCompactionChoice(uint64_t seed) { return CheckRandomSteps(seed, 10, kv_choice::Run); }

}  // namespace tinykv::grading
