#include "graders/raft/play/way_script.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/raft/play/selector.h"
#include "graders/raft/play/session.h"
#include "graders/raft/play/words.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kPuzzleStatesMax = 300'000;

// ScriptWriter performs each line that it writes, because a selector depends on the state.
class ScriptWriter {
 public:
  explicit ScriptWriter(const std::string& beginning) {
    for (const std::string& line : LinesOf(beginning)) Write(line);
  }

  std::string With(std::span<const SearchEvent> events) {
    // The last event may throw, like in the search. Its line is written by then.
    Guarded([&]() -> Result {
      for (size_t i = 0; i < events.size(); ++i) Add(events[i], events.subspan(i + 1));
      return std::nullopt;
    });
    return script_;
  }

 private:
  using Kind = SearchEvent::Kind;

  void Write(const std::string& line) {
    script_ += line + '\n';
    player_->Play(line).IgnoreError();
  }

  void Add(const SearchEvent& event, std::span<const SearchEvent> later) {
    const char* crash = event.crash == RaftGroup::CrashPoint::kBeforeWrite  ? "unwritten "
                        : event.crash == RaftGroup::CrashPoint::kAfterWrite ? "written "
                                                                            : "";
    if (event.kind == Kind::kDeliver) {
      // In the search, a message stays in flight after it has arrived.
      const auto is_again = [&](const SearchEvent& next) { return next.message == event.message; };
      if (std::any_of(later.begin(), later.end(), is_again)) Select("duplicate first ", event);
      Select(Concat("deliver first ", crash), event);
    }
    if (event.kind == Kind::kTimeout) Write(Concat("campaign ", crash, event.peer));
    if (event.kind == Kind::kPropose) Write(Concat("propose ", event.peer, " x"));
    if (event.kind == Kind::kBeat) Write(Concat("beat ", event.peer));
    if (event.kind == Kind::kCrash) Write(Concat("crash ", event.peer));
    if (!player_->Started().IsUp(event.peer)) Write(Concat("start ", event.peer));
  }

  // Writes `command` for the message of `event`.
  void Select(const std::string& command, const SearchEvent& event) {
    const auto& flight = player_->Started().flight();
    const auto found = std::find_if(flight.begin(), flight.end(), [&](const auto& flying) {
      return flying.print == event.message;
    });
    TKV_CHECK(found != flight.end());
    const Selector selector = SelectorOf(player_->Started(), found - flight.begin());
    for (size_t i = 0; i < selector.delays; ++i) Write("delay first " + selector.pattern);
    Write(command + selector.pattern);
  }

  sim::Trace trace_{false};
  const std::unique_ptr<ScriptPlayer> player_ = NewScriptPlayer(trace_);
  std::string script_;
};

std::string BeginningOf(const SearchCase& search) {
  std::string text =
      Concat("# ", search.name, "\ngroup ", search.stored.size(),
             search.options.flow.message_bytes_max == 1 ? " one-entry-appends" : "", '\n');
  for (const auto& [id, stored] : search.stored) {
    const raft::HardState& state = stored.hard_state;
    if (state.term == 0) continue;
    text += Concat("member ", id, " log");
    for (const raft::Entry& entry : stored.entries) text += Concat(' ', entry.term);
    text += Concat(" term ", state.term, " vote ", state.vote, " commit ", state.commit, '\n');
  }
  return search.begins_with_leader ? text + "campaign 1\ndeliver all\n" : text;
}

// Returns the solution with `events`. It has plain crashes where these are enough.
std::string PlainSolution(const std::string& puzzle, std::vector<SearchEvent> events) {
  for (size_t i = 0; i < events.size(); ++i) {
    if (events[i].crash == RaftGroup::CrashPoint::kNever) continue;
    std::vector<SearchEvent> plain = events;
    plain[i] = {.kind = SearchEvent::Kind::kCrash, .peer = events[i].peer};
    if (PlaySession(ScriptWriter(puzzle).With(plain)).damage) events = std::move(plain);
  }
  return ScriptWriter(puzzle).With(events);
}

}  // namespace

std::string ScriptOfWay(const SearchWay& way) {
  return ScriptWriter(BeginningOf(way.search)).With(way.events);
}

absl::StatusOr<std::string> SolvePuzzle(const std::string& script) {
  const Session session = PlaySession(script);
  if (session.failure) {
    return InvalidArgument("line ", session.lines, ": ", session.failure->sentence);
  }
  if (!session.puzzle || session.damage) return InvalidArgument("the script is no open puzzle");
  for (raft::PeerId id = 1; id <= session.group->size(); ++id) {
    if (session.group->IsUp(id) && session.cuts.empty()) continue;
    return InvalidArgument("a puzzle begins with all members running, and without cut links");
  }
  const SearchReport report = Search({.budget = session.puzzle->left(),
                                      .states_max = kPuzzleStatesMax,
                                      .start = session.group,
                                      .judge = DamageOf});
  if (report.finding) return PlainSolution(script, OfferedWay()->events);
  if (report.is_complete) return NotFound("none of the ", report.states, " states has damage");
  return ResourceExhausted("the first ", report.states, " states have no damage");
}

}  // namespace tinykv::grading
