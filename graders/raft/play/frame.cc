#include "graders/raft/play/frame.h"

#include <limits>
#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "graders/raft/play/frame_parts.h"
#include "graders/raft/play/selector.h"
#include "graders/task/finding.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::json;

Json ToJson(const RaftViolation& violation) {
  return {{"name", violation.invariant}, {"sentence", violation.sentence}};
}

Json FlightOf(const RaftGroup& group) {
  Json flight = Json::array();
  for (size_t i = 0; i < group.flight().size(); ++i) {
    const RaftGroup::Flying& flying = group.flight()[i];
    const Selector selector = SelectorOf(group, i);
    flight.push_back(JsonOf(*flying.message, flying.number));
    flight.back().update({{"pattern", selector.pattern}, {"delays", selector.delays}});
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
                {"members", MembersOf(*session.group, std::numeric_limits<size_t>::max())},
                {"flight", FlightOf(*session.group)},
                {"skipped", session.skipped},
                {"cuts", Json::array()}};
  for (const auto& [from, to] : session.cuts) {
    frame["cuts"].push_back(Json::array({Exact(from), Exact(to)}));
  }
  if (session.group->violation()) frame["violation"] = ToJson(*session.group->violation());
  if (session.puzzle) {
    frame["puzzle"] = ToJson(*session.puzzle);
    frame["puzzle"]["is_lost"] = !session.damage && !session.puzzle->HasMoves(*session.group);
  }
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
