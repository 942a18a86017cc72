#include "graders/raft/play/frame_parts.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "graders/raft/play/look_ahead.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::json;

constexpr size_t kDataBytesShown = 40;

}  // namespace

Json Exact(uint64_t number) {
  if (number > uint64_t{1} << 53) return std::to_string(number);
  return number;
}

Json JsonOf(std::span<const raft::Entry> entries, size_t entries_max) {
  Json log = Json::array();
  for (const raft::Entry& entry : entries.last(std::min(entries.size(), entries_max))) {
    log.push_back({{"index", Exact(entry.index)},
                   {"term", Exact(entry.term)},
                   {"data", entry.data.view().substr(0, kDataBytesShown)}});
  }
  return {{"log", log}, {"omitted", entries.size() - log.size()}};
}

Json JsonOf(const raft::RaftLog& log, size_t entries_max) {
  const raft::Index size = log.last_index() + 1 - log.first_index();
  const raft::Index omitted = size - std::min<raft::Index>(size, entries_max);
  std::vector<raft::Entry> entries;
  for (raft::Index index = log.first_index() + omitted; index <= log.last_index(); ++index) {
    entries.push_back(log.At(index));
  }
  Json json = JsonOf(entries, entries_max);
  json.update({{"omitted", Exact(omitted)},
               {"commit", Exact(log.committed())},
               {"compacted", Exact(log.last_included().index)}});
  return json;
}

Json JsonOf(const raft::RaftCore& core, size_t entries_max) {
  Json others = Json::array();
  for (const auto& [peer, progress] : core.progress()) {
    if (peer == core.id()) continue;
    others.push_back({{"peer", Exact(peer)},
                      {"match", Exact(progress.match())},
                      {"next", Exact(progress.next())}});
  }
  Json member = JsonOf(core.log(), entries_max);
  member.update({{"id", core.id()},
                 {"role", raft::ToString(core.role())},
                 {"term", Exact(core.term())},
                 {"vote", Exact(core.vote())},
                 {"progress", others}});
  if (const std::optional<uint32_t> ticks = TicksUntilElection(core)) {
    member["timer"] = {{"left", *ticks}, {"limit", TimerLimitOf(core)}};
  }
  return member;
}

Json JsonOf(const RaftDisk& disk, size_t entries_max) {
  Json member = JsonOf(disk.entries, entries_max);
  member.update({{"role", "down"},
                 {"term", Exact(disk.hard_state.term)},
                 {"vote", Exact(disk.hard_state.vote)},
                 {"commit", Exact(disk.hard_state.commit)},
                 {"compacted", Exact(disk.last_included.index)},
                 {"progress", Json::array()}});
  return member;
}

Json MembersOf(const RaftGroup& group, size_t entries_max) {
  Json members = Json::array();
  for (raft::PeerId id = 1; id <= group.size(); ++id) {
    members.push_back(group.IsUp(id) ? JsonOf(group.member(id).core(), entries_max)
                                     : JsonOf(group.disk(id), entries_max));
    members.back()["id"] = id;
  }
  return members;
}

Json JsonOf(const raft::Message& message, uint64_t number) {
  return {{"number", number},
          {"from", Exact(message.from)},
          {"to", Exact(message.to)},
          {"text", raft::ToString(message)}};
}

}  // namespace tinykv::grading
