#include "graders/raft/play/frame.h"

#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "graders/raft/play/selector.h"
#include "graders/task/finding.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::json;

constexpr size_t kDataBytesShown = 40;

// Returns large numbers as text, because JavaScript would round them.
Json Exact(uint64_t number) {
  if (number > uint64_t{1} << 53) return std::to_string(number);
  return number;
}

Json ToJson(const raft::Entry& entry) {
  return {{"index", Exact(entry.index)},
          {"term", Exact(entry.term)},
          {"data", entry.data.view().substr(0, kDataBytesShown)}};
}

Json ToJson(const RaftViolation& violation) {
  return {{"name", violation.invariant}, {"sentence", violation.sentence}};
}

Json ToJson(const RaftDisk& disk) {
  Json log = Json::array();
  for (const raft::Entry& entry : disk.entries) log.push_back(ToJson(entry));
  return {{"role", "down"},
          {"term", Exact(disk.hard_state.term)},
          {"vote", Exact(disk.hard_state.vote)},
          {"commit", Exact(disk.hard_state.commit)},
          {"compacted", Exact(disk.last_included.index)},
          {"log", log},
          {"progress", Json::array()}};
}

Json ToJson(const raft::RaftCore& core) {
  Json log = Json::array();
  for (raft::Index index = core.log().first_index(); index <= core.log().last_index(); ++index) {
    log.push_back(ToJson(core.log().At(index)));
  }
  Json others = Json::array();
  for (const auto& [peer, progress] : core.progress()) {
    if (peer == core.id()) continue;
    others.push_back({{"peer", Exact(peer)},
                      {"match", Exact(progress.match())},
                      {"next", Exact(progress.next())}});
  }
  return {{"role", raft::ToString(core.role())},
          {"term", Exact(core.term())},
          {"vote", Exact(core.vote())},
          {"commit", Exact(core.log().committed())},
          {"compacted", Exact(core.log().last_included().index)},
          {"log", log},
          {"progress", others}};
}

Json MembersOf(const RaftGroup& group) {
  Json members = Json::array();
  for (raft::PeerId id = 1; id <= group.size(); ++id) {
    members.push_back(group.IsUp(id) ? ToJson(group.member(id).core()) : ToJson(group.disk(id)));
    members.back()["id"] = id;
  }
  return members;
}

Json FlightOf(const RaftGroup& group) {
  Json flight = Json::array();
  for (size_t i = 0; i < group.flight().size(); ++i) {
    const RaftGroup::Flying& flying = group.flight()[i];
    const Selector selector = SelectorOf(group, i);
    flight.push_back({{"number", flying.number},
                      {"from", Exact(flying.message->from)},
                      {"to", Exact(flying.message->to)},
                      {"text", raft::ToString(*flying.message)},
                      {"pattern", selector.pattern},
                      {"delays", selector.delays}});
  }
  return flight;
}

Json ToJson(const Puzzle& puzzle) {
  const SearchBudget& left = puzzle.left();
  return {{"moves", puzzle.moves()},
          {"left",
           {{"timeouts", left.timeouts},
            {"proposals", left.proposals},
            {"beats", left.beats},
            {"crashes", left.crashes}}}};
}

Json ToJson(const SessionFailure& failure) {
  return {{"failure", {{"kind", failure.kind}, {"sentence", failure.sentence}}}};
}

Json ToJson(const Session& session) {
  if (session.failure) return ToJson(*session.failure);
  Json frame = {{"hash", Concat(session.hash)},
                {"members", MembersOf(*session.group)},
                {"flight", FlightOf(*session.group)},
                {"cuts", Json::array()}};
  for (const auto& [from, to] : session.cuts) {
    frame["cuts"].push_back(Json::array({Exact(from), Exact(to)}));
  }
  if (session.group->violation()) frame["violation"] = ToJson(*session.group->violation());
  if (session.puzzle) frame["puzzle"] = ToJson(*session.puzzle);
  if (session.damage) frame["puzzle"]["damage"] = ToJson(*session.damage);
  return frame;
}

}  // namespace

std::string FrameOf(const Session& session) {
  Json frame;
  // At the open level, even the accessors of the log are the student's code.
  const Result thrown = Guarded([&]() -> Result {
    frame = ToJson(session);
    return std::nullopt;
  });
  if (thrown) frame = ToJson(SessionFailure{NameOf(thrown->verdict), thrown->sentence});
  frame["lines"] = session.lines;
  return frame.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace tinykv::grading
