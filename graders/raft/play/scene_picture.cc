#include "graders/raft/play/scene_picture.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/play/frame_parts.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::json;

constexpr size_t kEntriesShown = 20;
constexpr size_t kMessagesShown = 30;

std::string FactsOf(const raft::RaftLog& log) {
  return Concat("commit ", log.committed(), ", stable ", log.stable(), ", applied ", log.applied());
}

std::string FactsOf(const raft::HardState& state) {
  return Concat("term ", state.term, ", vote ", state.vote, ", commit ", state.commit);
}

std::string WindowOf(const raft::Progress& progress) {
  using State = raft::Progress::State;
  if (progress.state() == State::kProbe) return "kProbe";
  if (progress.state() == State::kSnapshot) return "kSnapshot";
  return Concat("kReplicate, ", Counted(progress.in_flight_messages(), "append"), " with ",
                Counted(progress.in_flight_bytes(), "byte"), " in flight");
}

// Returns the options of the line "group" that differ from the default.
std::string OptionWords(const raft::RaftOptions& options) {
  const raft::RaftOptions usual;
  std::string words;
  const auto add = [&](const char* name, uint64_t value, uint64_t usual_value) {
    if (value != usual_value) words += Concat(' ', name, '=', value);
  };
  add("seed", options.random_seed, 1);
  add("heartbeat-ticks", options.heartbeat_ticks, usual.heartbeat_ticks);
  add("in-flight-messages", options.flow.in_flight_messages_max, usual.flow.in_flight_messages_max);
  add("in-flight-bytes", options.flow.in_flight_bytes_max, usual.flow.in_flight_bytes_max);
  add("message-bytes", options.flow.message_bytes_max, usual.flow.message_bytes_max);
  return words;
}

// Returns the fields of the line "member" that differ from the default in a group of `size`.
// REQUIRES: the member has just started, with a short log that is not compacted.
std::string MemberWords(const raft::RaftCore& core, size_t size) {
  std::string words;
  if (core.members().size() != size) {
    words += " members";
    for (const raft::PeerId member : core.members()) words += Concat(' ', member);
  }
  if (core.term() > 0) words += Concat(" term ", core.term());
  std::string terms;
  std::string data;
  for (raft::Index i = 1; i <= core.log().last_index(); ++i) {
    const raft::Entry& entry = core.log().At(i);
    terms += Concat(' ', entry.term);
    data += Concat(' ', entry.data.empty() ? "-" : entry.data.view());
  }
  return terms.empty() ? words : Concat(words, " log", terms, " data", data);
}

class JsonPicture final : public Picture {
 public:
  ScenePicture Take(bool with_setup) {
    if (with_setup && !cores_.empty()) AddSetup();
    return std::move(picture_);
  }

  void Add(const RaftGroup& group) override {
    for (raft::PeerId id = 1; id <= group.size(); ++id) {
      if (group.IsUp(id)) {
        Add(group.member(id).core());
      } else {
        Push("members", JsonOf(group.disk(id), kEntriesShown))["id"] = id;
      }
    }
    for (const RaftGroup::Flying& flying : group.flight()) Fly(*flying.message, flying.number);
    // A task may run on after a violation, and report it only at its end.
    if (const auto& violation = group.violation()) {
      AddRow({.name = violation->invariant, .facts = "is broken: " + violation->sentence});
    }
  }

  void Add(const raft::RaftCore& core) override {
    cores_.push_back(&core);
    Json& member = Push("members", JsonOf(core, kEntriesShown));
    member["facts"] = FactsOf(core.log());
    auto shown = member["progress"].begin();
    for (const auto& [peer, progress] : core.progress()) {
      if (peer != core.id()) (*shown++)["facts"] = WindowOf(progress);
    }
  }

  void Add(const raft::RaftLog& log) override {
    Push("rows", JsonOf(log, kEntriesShown))
        .update({{"name", "your log"}, {"facts", FactsOf(log)}});
  }

  void Add(const raft::Progress& progress) override {
    AddRow(
        {.name = "your Progress",
         .facts = Concat("match ", progress.match(), ", next ", progress.next(), ", ",
                         WindowOf(progress), progress.MaySend() ? "; may" : "; may not", " send")});
  }

  void Add(const RaftDisk& disk) override {
    AddRow({.name = "disk",
            .facts = FactsOf(disk.hard_state),
            .entries = &disk.entries,
            .compacted = disk.last_included.index,
            .committed = disk.hard_state.commit});
  }

  void Add(const raft::Ready& ready) override {
    std::string facts = ready.hard_state ? FactsOf(*ready.hard_state) : "no hard state";
    if (ready.snapshot) facts += Concat("; a snapshot up to ", ready.snapshot->last.index);
    AddPart("Ready: write", Concat(facts, "; must_sync is ", ready.must_sync ? "true" : "false"),
            ready.entries, 0);
    AddPart("Ready: apply", "", ready.committed,
            ready.committed.empty() ? 0 : ready.committed.back().index);
    for (const raft::Message& message : ready.messages) Add(message);
  }

  void Add(const raft::Message& message) override {
    picture_.has_stray_messages = true;
    Fly(message, messages_ + 1);
  }

  void AddRow(const Row& row) override {
    Json& json = Push("rows", {{"name", row.name}, {"facts", row.facts}});
    if (row.entries == nullptr) return;
    const auto first = std::find_if(row.entries->begin(), row.entries->end(),
                                    [&](const auto& entry) { return entry.index > row.compacted; });
    json.update(JsonOf(std::span(first, row.entries->end()), kEntriesShown));
    json.update({{"commit", Exact(row.committed)}, {"compacted", Exact(row.compacted)}});
  }

 private:
  Json& Push(const char* list, Json item) {
    picture_.frame[list].push_back(std::move(item));
    return picture_.frame[list].back();
  }

  // Adds some entries of a log, which the page lines up with the whole logs.
  void AddPart(const char* name, std::string facts, const std::vector<raft::Entry>& entries,
               raft::Index committed) {
    if (entries.empty()) {
      AddRow({.name = name, .facts = Concat(facts, facts.empty() ? "" : "; ", "no entries")});
      return;
    }
    AddRow({.name = name, .facts = std::move(facts), .entries = &entries, .committed = committed});
  }

  void Fly(const raft::Message& message, uint64_t number) {
    if (++messages_ <= kMessagesShown) {
      Push("flight", JsonOf(message, number));
    } else {
      picture_.frame["unlisted"] = messages_ - kMessagesShown;
    }
  }

  void AddSetup() {
    picture_.setup = {Concat("group ", cores_.size(), OptionWords(cores_[0]->options()))};
    for (const raft::RaftCore* core : cores_) {
      const std::string words = MemberWords(*core, cores_.size());
      if (!words.empty()) picture_.setup.push_back(Concat("member ", core->id(), words));
    }
  }

  ScenePicture picture_;
  std::vector<const raft::RaftCore*> cores_;
  size_t messages_ = 0;
};

}  // namespace

ScenePicture PictureOf(const Spectator::Painter& painter, bool with_setup) {
  JsonPicture picture;
  painter(picture);
  return picture.Take(with_setup);
}

}  // namespace tinykv::grading
