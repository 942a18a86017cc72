#include "graders/raft/play/session.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/play/words.h"
#include "graders/task/finding.h"
#include "stage2-raftkv/raft/skipped_holes.h"

namespace tinykv::grading {
namespace {

constexpr size_t kLinesMax = 2000;
constexpr size_t kLineBytesMax = 4000;
constexpr uint64_t kMembersMax = 9;
constexpr uint64_t kTicksMax = 5000;  // in a whole script
constexpr size_t kFlightMax = 500;
constexpr size_t kLogEntriesMax = 200;

absl::Status CheckSize(const RaftGroup& group) {
  if (group.flight().size() > kFlightMax) {
    return InvalidArgument("at most ", kFlightMax, " messages may be in flight");
  }
  for (raft::PeerId id = 1; id <= group.size(); ++id) {
    if (group.disk(id).entries.size() <= kLogEntriesMax) continue;
    return InvalidArgument("a log may have at most ", kLogEntriesMax, " entries");
  }
  return absl::OkStatus();
}

uint64_t NumberAt(const std::vector<std::string>& words, size_t i) {
  return i < words.size() ? ParseNumber(words[i]).value_or(1) : 1;
}

class SessionRunner {
 public:
  explicit SessionRunner(bool needs_replication) : needs_replication_(needs_replication) {}

  Session Run(const std::vector<std::string>& lines, absl::FunctionRef<void(size_t)> on_line) {
    is_puzzle_ = std::any_of(lines.begin(), lines.end(),
                             [](const std::string& line) { return line.starts_with(kPuzzleMark); });
    for (const std::string& line : lines) {
      on_line(++session_.lines);
      Attempt([&] { return Perform(line); });
      if (session_.failure || is_over_) break;
    }
    if (!session_.failure) Attempt([&] { return Finish(); });
    return std::move(session_);
  }

 private:
  // Calls `step`, and notes its error or its exception as the failure.
  void Attempt(absl::FunctionRef<absl::Status()> step) {
    absl::Status status;
    const Result thrown = Guarded([&]() -> Result {
      status = step();
      if (!needs_replication_ || !absl::IsFailedPrecondition(status) || skipped_.names().empty()) {
        return std::nullopt;
      }
      // The script may expect what a skipped hole would have done. That is no fault of the code.
      std::string names;
      for (const std::string& name : skipped_.names()) names += names.empty() ? name : ", " + name;
      return Finding{.verdict = Verdict::kNotStarted,
                     .sentence = Concat("this step needs holes that are not filled yet: ", names)};
    });
    if (thrown) {
      session_.failure = {.kind = NameOf(thrown->verdict), .sentence = thrown->sentence};
    } else if (!status.ok()) {
      session_.failure = {.kind = absl::IsFailedPrecondition(status) ? "unmet" : "invalid",
                          .sentence = std::string(MessageOf(status))};
    }
  }

  absl::Status Perform(const std::string& line) {
    if (session_.lines > kLinesMax || line.size() > kLineBytesMax) {
      return InvalidArgument("a script may have ", kLinesMax, " lines of ", kLineBytesMax,
                             " bytes");
    }
    if (line.starts_with(kPuzzleMark)) {
      if (session_.puzzle) return InvalidArgument("a script has only one puzzle");
      TKV_ASSIGN_OR_RETURN(session_.puzzle, Puzzle::Parse(line));
    }
    const std::vector<std::string> words = WordsOf(line);
    if (words.empty()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(Admit(words));
    absl::Status status = player_->Play(line);
    if (!has_started_) return status;
    const RaftGroup& group = player_->Started();
    if (session_.puzzle) session_.damage = DamageOf(group);
    is_over_ = is_puzzle_ ? session_.damage.has_value() : group.violation().has_value();
    // As in the graders, a violation counts more than the error of its line.
    if (!is_over_) TKV_RETURN_IF_ERROR(status);
    return CheckSize(group);
  }

  // Checks the place and the cost of a command before it runs.
  absl::Status Admit(const std::vector<std::string>& words) {
    const std::string& name = words[0];
    if (has_group_ == (name == "group")) {
      return InvalidArgument("a script begins with one line such as \"group 3\"");
    }
    has_group_ = true;
    const bool is_setup = name == "group" || name == "member" || name == "peer" || name == "spare";
    if (is_setup && has_started_) return InvalidArgument(name, " must come before all commands");
    has_started_ = !is_setup;
    if (is_setup && (NumberAt(words, 1) == 0 || NumberAt(words, 1) > kMembersMax)) {
      return InvalidArgument("a group has 1 to ", kMembersMax, " members");
    }
    if (name == "tick") ticks_ += std::min(NumberAt(words, 2), kTicksMax + 1);
    if (ticks_ > kTicksMax) return InvalidArgument("a script may have ", kTicksMax, " ticks");
    return session_.puzzle ? session_.puzzle->Admit(words) : absl::OkStatus();
  }

  absl::Status Finish() {
    if (!has_group_) return InvalidArgument("a script begins with one line such as \"group 3\"");
    session_.group = player_->Started();
    session_.cuts = player_->cuts();
    session_.skipped = skipped_.names();
    session_.hash = trace_.hash();
    return CheckSize(*session_.group);
  }

  const bool needs_replication_;
  const raft::SkippedHoles skipped_;
  sim::Trace trace_{false};
  const std::unique_ptr<ScriptPlayer> player_ = NewScriptPlayer(trace_);
  Session session_;
  bool is_puzzle_ = false;
  bool has_group_ = false;
  bool has_started_ = false;
  bool is_over_ = false;
  uint64_t ticks_ = 0;
};

}  // namespace

bool NeedsNoReplication(const std::string& script) {
  return script.substr(0, script.find('\n')).ends_with("(No replication.)");
}

Session PlaySession(const std::string& script, absl::FunctionRef<void(size_t)> on_line) {
  return SessionRunner(!NeedsNoReplication(script)).Run(LinesOf(script), on_line);
}

}  // namespace tinykv::grading
