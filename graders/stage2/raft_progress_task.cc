// This is the part of task 2a-budget that makes random calls of all functions of one Progress. In a
// group, the next refusal or heartbeat would hide most of its mistakes.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/drawn_steps.h"
#include "graders/raft/promises.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/step_parts.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/progress.h"

namespace tinykv::grading {
namespace raft_progress {

using raft::Index;
using State = raft::Progress::State;

// Facts has everything that the accessors of a Progress show.
struct Facts {
  State state = State::kProbe;
  Index match = 0;
  Index next = 0;
  bool may_send = true;
  bool wants_snapshot = false;
  size_t messages = 0;  // The contract describes the window only for kReplicate.
  size_t bytes = 0;

  bool operator==(const Facts&) const = default;
};

Facts FactsOf(const raft::Progress& progress) {
  const bool has_window = progress.state() == State::kReplicate;
  return {progress.state(),
          progress.match(),
          progress.next(),
          progress.MaySend(),
          progress.wants_snapshot(),
          has_window ? progress.in_flight_messages() : 0,
          has_window ? progress.in_flight_bytes() : 0};
}

std::string Describe(const Facts& facts) {
  const std::string window =
      Concat("kReplicate with ", Counted(facts.messages, "append"), " and ", facts.bytes, " bytes");
  return Concat(facts.state == State::kProbe       ? "kProbe"
                : facts.state == State::kReplicate ? window
                                                   : "kSnapshot",
                ", match ", facts.match, ", next ", facts.next,
                facts.may_send ? ", may send" : ", may not send",
                facts.wants_snapshot ? ", wants a snapshot" : "");
}

raft::FlowLimits PickLimits(Settings& settings) {
  raft::FlowLimits limits;
  limits.in_flight_messages_max = settings.Pick(limits.in_flight_messages_max, {1, 300, 5});
  limits.in_flight_bytes_max = settings.Pick(limits.in_flight_bytes_max, {.usual = 60});
  limits.message_bytes_max = settings.Pick(limits.message_bytes_max, {});
  return limits;
}

std::string EncodingOf(const raft::Progress& progress) {
  std::string bytes = "other bytes";
  progress.EncodeTo(bytes);
  return bytes;
}

// Sends two appends from copies of `progress`. Their windows differ, but their Facts are equal.
// REQUIRES: `progress` is in kReplicate, and may send.
Result CheckWindowEncoding(const raft::Progress& progress) {
  const Index next = progress.next();
  std::map<std::string, std::string> calls_by_encoding;
  for (const auto& [last, bytes] : {std::pair(next, 1U), {next, 2U}, {next + 1, 1U}}) {
    raft::Progress copy = progress;
    copy.Sent(last, bytes);
    if (!copy.MaySend()) continue;
    copy.Sent(next + 2, 3 - bytes);
    const std::string calls =
        Concat("Sent(", last, ", ", bytes, ") and Sent(", next + 2, ", ", 3 - bytes, ")");
    const auto [known, is_new] = calls_by_encoding.try_emplace(EncodingOf(copy), calls);
    if (is_new) continue;
    return Wrong(promise::kEncodeTo, "EncodeTo() appends the same bytes after a further ",
                 known->second, " as after ", calls, ", but these windows differ");
  }
  return std::nullopt;
}

// Each call changes `want_` as the contract says. If the contract allows several values, it takes
// the one of the student's Progress.
class Session final : public DrawnSession {
 public:
  Session(Settings& settings, std::vector<std::string>& done)
      : limits_(PickLimits(settings)),
        want_{.next = settings.PickOrigin() + settings.Pick(10, {1, 20, 20})},
        ticks_max_(static_cast<uint32_t>(settings.Pick(3, {1, 70'000, 4, {}, 32}))),
        progress_(want_.next, limits_),
        highest_(want_.next - 1),
        done_(done) {
    Note(promise::kNewProgress, Concat("a Progress begins with next = ", want_.next,
                                       ", in_flight_messages_max ", limits_.in_flight_messages_max,
                                       ", in_flight_bytes_max ", limits_.in_flight_bytes_max));
  }

  Result Do(Random& random) override {
    if (is_over_) return std::nullopt;
    if (Result finding = Check()) return finding;
    enum Action { kSend, kAcknowledge, kBackOff, kNudge, kWait, kNeedSnapshot };
    const Action action = DrawWeighted<Action>(random, {{kSend, 8},
                                                        {kAcknowledge, 5},
                                                        {kBackOff, 3},
                                                        {kNudge, 2},
                                                        {kWait, 1},
                                                        {kNeedSnapshot, 1}});
    if (action == kSend) return want_.state == State::kSnapshot ? Wait(random) : Send(random);
    if (action == kAcknowledge) return Acknowledge(random);
    if (action == kBackOff) return BackOff(random);
    if (action == kNudge) return Nudge();
    if (action == kWait || !want_.may_send) return Wait(random);
    Note(promise::kSnapshot, "NeedSnapshot()");
    progress_.NeedSnapshot();
    needed_ = want_.next - 1;
    Enter(State::kSnapshot, progress_.next());
    return Check();
  }

  Result Finish() override {
    CountWork("calls of a Progress", done_.size());
    return std::nullopt;
  }

 private:
  void Note(const Promise& promise, std::string text) {
    called_ = promise;
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  void Enter(State state, Index next) {
    const bool is_snapshot = state == State::kSnapshot;
    want_ = {state, want_.match, next, !is_snapshot, is_snapshot};
    window_.clear();
    snapshot_ = probe_ = 0;
  }

  // Takes the student's `next` if it is in the range that the contract allows.
  Index NextUpTo(Index high) const {
    return std::clamp(progress_.next(), want_.match + 1, std::max(high, want_.match + 1));
  }

  Result Send(Random& random) {
    if (want_.state == State::kReplicate && want_.may_send && !is_over_) {
      if (Result finding = CheckWindowEncoding(progress_)) return finding;
    }
    for (uint64_t i = DrawShrunk(random, {1, 300, 2, {}, 16}); i > 0 && want_.may_send && !is_over_;
         --i) {
      const Index entries = random.OneIn(6) ? 0 : DrawDistance(random);
      const Index last = want_.next - 1 + entries;
      const size_t room = limits_.in_flight_bytes_max - want_.bytes;
      const size_t bytes = entries == 0 ? 0 : Draw(random, {0, uint64_t{1} << 33, 30, {room}, 8});
      Note(promise::kSent, Concat("Sent(", last, ", ", bytes, ")"));
      progress_.Sent(last, bytes);
      highest_ = std::max(highest_, last);
      if (want_.state == State::kProbe) {
        probe_ = want_.next;
        want_.may_send = false;
        want_.next = progress_.next() == last + 1 ? last + 1 : want_.next;
      } else if (entries > 0) {
        want_.next = last + 1;
        window_[last] = bytes;
      }
      if (Result finding = Check(entries == 0 && want_.state == State::kReplicate)) return finding;
    }
    return std::nullopt;
  }

  Result Acknowledge(Random& random) {
    Index index = highest_ - std::min(highest_, DrawDistance(random) - 1);
    if (random.OneIn(4)) index = want_.match - std::min(want_.match, random.Uniform(2));
    if (!window_.empty() && random.OneIn(2)) {
      const auto place = static_cast<ptrdiff_t>(random.Uniform(window_.size()));
      index = std::next(window_.begin(), place)->first - random.Uniform(2);
    }
    Note(promise::kAcknowledge, Concat("Acknowledge(", index, ")"));
    if (progress_.Acknowledge(index) != (index > want_.match)) {
      return Wrong(promise::kAcknowledge, "Acknowledge() must return whether match has changed");
    }
    const bool is_late = index < want_.match;
    want_.match = std::max(want_.match, index);
    want_.next = std::max(want_.next, index + 1);
    window_.erase(window_.begin(), window_.upper_bound(index));
    // An answer to an earlier append may end kProbe, and any answer that makes the snapshot
    // needless may end kSnapshot.
    bool may_end = !is_late;
    bool must_end = may_end && index + 1 >= (probe_ == 0 ? want_.next : probe_);
    if (want_.state == State::kSnapshot) {
      must_end = snapshot_ != 0 && index >= snapshot_;
      may_end = must_end || want_.match >= needed_;
    }
    if (want_.state != State::kReplicate &&
        (must_end || (may_end && progress_.state() != want_.state))) {
      Enter(
          must_end || progress_.state() == State::kSnapshot ? State::kReplicate : progress_.state(),
          NextUpTo(want_.next));
    }
    return Check();
  }

  Result BackOff(Random& random) {
    // The previous entry of the last append, or of an earlier one.
    const Index last = probe_ == 0 ? want_.next - 1 : probe_ - 1;
    Index rejected = random.OneIn(2) ? last : highest_ - std::min(highest_, random.Uniform(4));
    if (random.OneIn(6)) rejected = want_.match;
    if (want_.state == State::kReplicate) rejected = std::min(rejected, want_.next - 1);
    const bool is_probing = want_.state == State::kProbe;
    // A refusal of an append that could only be sent next is neither late nor possible.
    if (rejected == 0 || (is_probing && probe_ == 0 && rejected == last)) return std::nullopt;
    const bool is_last = rejected == last && (is_probing || window_.size() > 1);
    const Index named = is_last && rejected > want_.match && random.OneIn(4) ? 0 : rejected;
    const Index hint = rejected - std::min(rejected, DrawDistance(random));
    Note(promise::kBackOff, Concat("BackOff(", named, ", ", hint, ")"));
    const bool counts = rejected > want_.match &&
                        (want_.state == State::kReplicate || (is_probing && rejected == last));
    raft::Progress copy = progress_;
    if (progress_.BackOff(named, hint) != counts) {
      return Wrong(promise::kBackOff, done_.back(), " must return ", counts ? "true" : "false",
                   " in the state ", Describe(want_),
                   counts ? "" : ", because this answer is late");
    }
    if (!counts) return Check();
    const Index suggested = std::max(hint, want_.match) + 1;
    Enter(State::kProbe, NextUpTo(rejected));
    if (Result finding = Check()) return finding;
    const Index large_hint = rejected + DrawDistance(random) - 1;
    if (!copy.BackOff(named, large_hint) || copy.next() > rejected) {
      return Remark(promise::kBackOff, "if the last call has the hint ", large_hint,
                    " instead, next becomes ", copy.next(),
                    "; the leader must try again with entry ", rejected, " or an earlier one");
    }
    if (!is_probing || want_.next == suggested) return std::nullopt;
    return Remark(promise::kBackOff, "after ", done_.back(), ", next is ", want_.next, ", not ",
                  suggested);
  }

  Result Nudge() {
    Note(promise::kNudge, "Nudge()");
    progress_.Nudge();
    if (want_.state == State::kReplicate && !want_.may_send) window_.erase(window_.begin());
    if (want_.state == State::kProbe) {
      want_.may_send = true;
      if (probe_ != 0) want_.next = probe_;
    }
    return Check();
  }

  // Calls one of the functions that follow a snapshot. They may be called in any state.
  Result Wait(Random& random) {
    enum Event { kFailed, kAlive, kSent, kTicks };
    const Event event =
        DrawWeighted<Event>(random, {{kFailed, 1}, {kAlive, 1}, {kSent, 4}, {kTicks, 2}});
    bool has_failed = event == kFailed;
    if (has_failed) {
      Note(promise::kSnapshotFailed, "SnapshotFailed()");
      progress_.SnapshotFailed();
    } else if (event == kAlive) {
      Note(promise::kSnapshotTicks, "NoteSnapshotAlive()");
      progress_.NoteSnapshotAlive();
      ticks_ = 0;
    } else if (event == kSent && want_.wants_snapshot) {
      snapshot_ = highest_ += DrawDistance(random);
      Note(promise::kSnapshot, Concat("SnapshotSent(", snapshot_, ")"));
      raft::Progress copy = progress_;
      copy.SnapshotSent(snapshot_ + 1);
      progress_.SnapshotSent(snapshot_);
      if (EncodingOf(copy) == EncodingOf(progress_)) {
        return Wrong(promise::kEncodeTo, "EncodeTo() appends the same bytes after ", done_.back(),
                     " as for a snapshot that ends one entry later");
      }
      want_.wants_snapshot = false;
      want_.next = NextUpTo(snapshot_ + 1);
      ticks_ = 0;
    } else {
      const uint64_t left = ticks_max_ - (snapshot_ == 0 ? 0 : ticks_);
      const uint64_t count = DrawShrunk(random, {1, left, 2, {left}, 2});
      Note(promise::kSnapshotTicks,
           Concat("TickSnapshot(", ticks_max_, "), ", Counted(count, "time")));
      const std::string before = EncodingOf(progress_);
      for (uint64_t i = 0; i < count; ++i) progress_.TickSnapshot(ticks_max_);
      ticks_ += count;
      has_failed = snapshot_ != 0 && count == left;
      if (FactsOf(progress_) == want_ && EncodingOf(progress_) != before) {
        return Wrong(promise::kEncodeTo, "EncodeTo() must leave out the ticks");
      }
    }
    if (has_failed && want_.state != State::kSnapshot) return Check(true);
    if (has_failed) Enter(State::kProbe, snapshot_ == 0 ? NextUpTo(want_.next) : snapshot_ + 1);
    return Check();
  }

  // If `is_remark`, the contract does not clearly forbid a difference, which only ends the program.
  Result Check(bool is_remark = false) {
    if (want_.state == State::kReplicate) {
      want_.messages = window_.size();
      want_.bytes = 0;
      for (const auto& [last, bytes] : window_) want_.bytes += bytes;
      want_.may_send = window_.empty() || (want_.messages < limits_.in_flight_messages_max &&
                                           want_.bytes < limits_.in_flight_bytes_max);
      is_remark = is_remark || limits_.in_flight_bytes_max == 0;
    }
    if (const Facts facts = FactsOf(progress_); facts != want_) {
      is_over_ = true;
      const std::string sentence = Concat("after ", done_.back(), ", the Progress is in ",
                                          Describe(facts), "; it must be in ", Describe(want_));
      const bool is_window = facts.state == State::kReplicate && facts.messages == want_.messages &&
                             facts.may_send != want_.may_send;
      const Promise& promise = is_window ? promise::kWindow : called_;
      return is_remark ? Remark(promise, sentence) : Wrong(promise, sentence);
    }
    const std::string bytes = EncodingOf(progress_);
    if (!bytes.starts_with("other bytes"))
      return Wrong(promise::kEncodeTo, "EncodeTo() must append to its argument");
    // The search skips states that it takes for known ones.
    const Facts& known = encodings_.try_emplace(bytes, want_).first->second;
    if (known == want_) return std::nullopt;
    return Wrong(promise::kEncodeTo, "EncodeTo() appends the same bytes in ", Describe(known),
                 " as in ", Describe(want_));
  }

  const raft::FlowLimits limits_;
  Facts want_;
  const uint32_t ticks_max_;
  raft::Progress progress_;
  Index highest_;                   // the last entry that the member may have
  Index probe_ = 0;                 // the first entry of the last probe; 0 if none was sent
  Index needed_ = 0;                // the compacted entry that has caused kSnapshot
  Index snapshot_ = 0;              // the last entry of the snapshot that was sent
  uint64_t ticks_ = 0;              // since the last sign of life of that snapshot
  std::map<Index, size_t> window_;  // the bytes of each unanswered append, by its last entry
  std::map<std::string, Facts> encodings_;
  bool is_over_ = false;
  Promise called_;  // the contract of the last call
  std::vector<std::string>& done_;
  const Scene scene_{[this](Picture& picture) { picture.Add(progress_); }};
};

}  // namespace raft_progress

Result CheckProgress(uint64_t seed) {
  constexpr uint64_t kPrograms = 4;
  const SessionFactory factory = [](Settings& settings, std::vector<std::string>& done) {
    return std::make_unique<raft_progress::Session>(settings, done);
  };
  for (uint64_t i = 0; i < kPrograms; ++i) {
    if (Result finding = CheckDrawnSteps(seed * kPrograms + i, 60, factory)) return finding;
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
