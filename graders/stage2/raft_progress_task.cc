// This is the part of task 2a-budget that checks Progress::Acknowledge() alone. In a group, the
// next refusal or heartbeat would hide most of its mistakes.
#include <algorithm>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raft/progress.h"

namespace tinykv::grading {
namespace raft_progress {

namespace gen = rc::gen;
using raft::Index;
using State = raft::Progress::State;

struct Step {
  enum class Kind { kSend, kAcknowledge, kRefuse, kNeedSnapshot };
  Kind kind = Kind::kSend;
  uint64_t a = 0;
};

struct Program {
  std::vector<Step> steps = {};
};

std::string Encoded(const raft::Progress& progress) {
  std::string bytes;
  progress.EncodeTo(bytes);
  return bytes;
}

class Session {
 public:
  Session(const Program&, std::vector<std::string>& done) : done_(done) {
    Note(Concat("a Progress begins with next = ", progress_.next()));
  }

  Result Do(const Step& step) {
    if (step.kind == Step::Kind::kAcknowledge) {
      return Acknowledge(highest_ - std::min(highest_, step.a % 8));
    }
    const Index match = progress_.match();
    if (step.kind == Step::Kind::kSend) {
      Send(1 + step.a % 3, 10 + step.a);
    } else if (progress_.state() != State::kSnapshot && progress_.next() > progress_.match() + 1) {
      Interrupt(step);
    }
    if (progress_.match() == match && progress_.next() > match) return std::nullopt;
    return Wrong(Concat("match was ", match, ", and is now ", progress_.match(), "; next is ",
                        progress_.next(),
                        ". Only Acknowledge() moves match, and next is above it"));
  }

  static Result Finish() { return std::nullopt; }

 private:
  void Note(std::string text) {
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  void Send(Index entries, size_t bytes) {
    if (progress_.wants_snapshot()) {
      snapshot_ = highest_ += entries;
      Note(Concat("SnapshotSent(", snapshot_, ")"));
      progress_.SnapshotSent(snapshot_);
    } else if (progress_.MaySend()) {
      const Index last = progress_.next() - 1 + entries;
      highest_ = std::max(highest_, last);
      if (progress_.state() == State::kReplicate) window_[last] = bytes;
      Note(Concat("Sent(", last, ", ", bytes, ")"));
      progress_.Sent(last, bytes);
    }
  }

  void Interrupt(const Step& step) {
    window_.clear();
    snapshot_ = 0;
    if (step.kind == Step::Kind::kNeedSnapshot) {
      Note("NeedSnapshot()");
      progress_.NeedSnapshot();
    } else {
      // The member may have written the hint before it got the entries up to match.
      const Index hint = progress_.match() - std::min(progress_.match(), step.a % 3);
      Note(Concat("BackOff(", progress_.next() - 1, ", ", hint, ")"));
      progress_.BackOff(progress_.next() - 1, hint);
    }
  }

  Result Acknowledge(Index index) {
    Note(Concat("Acknowledge(", index, ")"));
    const raft::Progress before = progress_;
    const bool has_changed = progress_.Acknowledge(index);
    const Index match = progress_.match();
    if (match != std::max(before.match(), index)) {
      return Wrong(Concat("match was ", before.match(), ", and is now ", match));
    }
    if (has_changed != (match != before.match())) {
      return Wrong("Acknowledge() must return whether match has changed");
    }
    if (progress_.next() <= match) {
      return Wrong(Concat("next is ", progress_.next(), ", but must be above match, ", match));
    }
    // The search skips states that it takes for known ones.
    if (has_changed && Encoded(before) == Encoded(progress_)) {
      return Wrong("match has changed, but EncodeTo() appends the same bytes as before");
    }
    if (Result finding = CheckState(before, index)) return finding;
    return before.state() == State::kReplicate ? CheckWindow() : std::nullopt;
  }

  Result CheckState(const raft::Progress& before, Index index) const {
    const State state = progress_.state();
    if (before.state() == State::kSnapshot) {
      if (snapshot_ != 0 && index >= snapshot_ && state == State::kSnapshot) {
        return Wrong("the member has the snapshot, but the state is still kSnapshot");
      }
      if (progress_.match() + 1 < before.next() && state != State::kSnapshot) {
        return Wrong("the member still needs compacted entries, but kSnapshot has ended");
      }
      return std::nullopt;
    }
    if (before.state() == State::kProbe && index < before.match()) {
      return state == State::kProbe ? Result() : Wrong("a late answer must not end kProbe");
    }
    // Whether an answer to an earlier append than the probe ends kProbe is left open.
    const bool is_open = before.state() == State::kProbe && index + 1 < before.next();
    if (state == State::kReplicate || is_open) return std::nullopt;
    return Wrong("the member has accepted an append, so the state must be kReplicate");
  }

  Result CheckWindow() {
    window_.erase(window_.begin(), window_.upper_bound(progress_.match()));
    size_t bytes = 0;
    for (const auto& [last, size] : window_) bytes += size;
    if (progress_.in_flight_messages() == window_.size() && progress_.in_flight_bytes() == bytes) {
      return std::nullopt;
    }
    return Wrong(Concat(Counted(window_.size(), "append"), " with ", bytes,
                        " bytes must be in flight, but the window has ",
                        progress_.in_flight_messages(), " with ", progress_.in_flight_bytes()));
  }

  std::vector<std::string>& done_;
  raft::Progress progress_{10, {}};
  Index highest_ = 9;               // the last entry that the member may have
  Index snapshot_ = 0;              // the last entry of the snapshot that was sent
  std::map<Index, size_t> window_;  // the bytes of each unanswered append, by its last entry
  const Scene scene_{[this](Picture& picture) { picture.Add(progress_); }};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

rc::Gen<Program> AnyProgram() {
  using Kind = Step::Kind;
  const auto kind = gen::weightedElement<Kind>(
      {{6, Kind::kSend}, {4, Kind::kAcknowledge}, {1, Kind::kRefuse}, {1, Kind::kNeedSnapshot}});
  const auto step = Build<Step>(Set(&Step::kind, kind), Set(&Step::a, InRange<uint64_t>(0, 24)));
  return Build<Program>(
      Set(&Program::steps, gen::resize(30, gen::container<std::vector<Step>>(step))));
}

}  // namespace raft_progress

Result CheckProgress(uint64_t seed) {
  return CheckSteps<raft_progress::Session>(seed, raft_progress::AnyProgram());
}

}  // namespace tinykv::grading
