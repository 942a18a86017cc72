// Task 3b-begin sends late and early messages to a store without a peer of the region. The task
// knows the whole history of the region, so it knows which of these messages may create a peer.
#include <algorithm>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "common/base/proto_text.h"
#include "common/base/strings.h"
#include "graders/stage3/region_promises.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"
#include "stage3-multiraft/raftstore/stranger_policy.h"

namespace tinykv::grading {
namespace region_begin {

namespace gen = rc::gen;
using raft::PeerId;
using raftstore::Reaction;

constexpr uint64_t kRegion = 7;
constexpr uint64_t kReporter = 7;  // a value of Program::sender
constexpr char kAllKeys[] = "abcdefgh";

// Event is one change of the region's members. It stands for Program::stride changes.
enum class Event { kAddHere, kRemoveHere, kElsewhere };

struct KeyRange {
  uint64_t begin = 0;
  uint64_t length = 1;
};

struct Program {
  std::vector<Event> history = {};
  uint64_t reported = 0;  // selects the moment when the store learned of the last removal
  uint64_t sender = 0;    // selects how much of the history the sender of the message knows
  uint64_t type = 0;      // selects the type of the message
  KeyRange region = {.begin = 2, .length = 2};
  std::vector<KeyRange> others = {};  // the other regions of the store
  uint64_t origin = 0;                // Ids and epochs begin after this number.
  uint64_t stride = 1;
  uint64_t events_per_split = 0;  // 0: the region never splits
  // A split has created the region without a peer here, and the store has left a tombstone.
  bool was_split_off = false;
};

// Scene is what follows from a program.
struct Scene {
  std::optional<uint64_t> reported_at;  // the conf_ver in the report of the last removal, if any
  PeerId removed = raft::kNone;
  uint64_t known = 1;             // the sender's conf_ver
  PeerId receiver = raft::kNone;  // the region's peer on this store, as the sender knows it
};

const std::vector<raft::MessageBody>& Messages() {
  static const std::vector<raft::MessageBody> messages = {raft::Append{},
                                                          raft::Heartbeat{},
                                                          raft::RequestVote{},
                                                          raft::PreVote{},
                                                          raft::Snapshot{},
                                                          raft::Vote{},
                                                          raft::AppendAck{},
                                                          raft::TimeoutNow{},
                                                          raft::HeartbeatResponse{},
                                                          raft::AppendRefusal{},
                                                          raft::PreVoteResponse{},
                                                          raft::TransferLeader{},
                                                          raft::UnknownMessage{.type = 99}};
  return messages;
}
constexpr uint64_t kCreating = 5;  // the number of messages that only leaders and candidates send

uint64_t ConfVerAfter(const Program& program, size_t count) {
  return program.origin + 1 + count * program.stride;
}

metapb::RegionEpoch EpochWith(const Program& program, uint64_t conf_ver) {
  const uint64_t events = (conf_ver - program.origin - 1) / program.stride;
  const uint64_t splits = program.events_per_split == 0 ? 0 : events / program.events_per_split;
  metapb::RegionEpoch epoch;
  epoch.set_conf_ver(conf_ver);
  epoch.set_version(program.origin + 3 + splits);
  return epoch;
}

// Returns the region's peer on this store after the first `count` events.
PeerId PeerAfter(const Program& program, size_t count) {
  PeerId last = program.origin + 2;
  bool is_here = false;
  for (size_t i = 0; i < count; ++i) {
    if (program.history[i] == Event::kAddHere && !is_here) {
      ++last;
      is_here = true;
    } else if (program.history[i] == Event::kRemoveHere) {
      is_here = false;
    }
  }
  return is_here ? last : raft::kNone;
}

// Returns nothing if no message can arrive for a peer that the store lacks.
std::optional<Scene> SceneOf(const Program& program) {
  const size_t end = program.history.size();
  Scene scene;
  std::vector<size_t> senders;  // lengths of the history with which a peer here is a member
  size_t removed_after = 0;
  for (size_t count = 1; count <= end; ++count) {
    const PeerId before = PeerAfter(program, count - 1);
    const PeerId now = PeerAfter(program, count);
    if (now != raft::kNone) senders.push_back(count);
    if (before == raft::kNone || now != raft::kNone) continue;
    scene.removed = before;
    removed_after = count;
  }
  if (senders.empty()) return std::nullopt;
  if (removed_after > 0) {
    scene.reported_at =
        ConfVerAfter(program, removed_after + program.reported % (end - removed_after + 1));
  } else if (program.was_split_off) {
    scene.reported_at = ConfVerAfter(program, 0);
  }
  if (removed_after > 0 && program.sender == kReporter) {
    // The leader that has reported the removal may still have a message for the removed peer.
    scene.known = *scene.reported_at;
    scene.receiver = scene.removed;
    return scene;
  }
  const size_t sender = senders[program.sender % senders.size()];
  scene.known = ConfVerAfter(program, sender);
  scene.receiver = PeerAfter(program, sender);
  return scene;
}

metapb::Region RegionWith(uint64_t id, const KeyRange& range) {
  const uint64_t size = sizeof(kAllKeys) - 1;
  const uint64_t begin = range.begin % size;
  const uint64_t end = begin + range.length;
  metapb::Region region;
  region.set_id(id);
  if (begin > 0) region.set_start_key(std::string(1, kAllKeys[begin]));
  if (end < size) region.set_end_key(std::string(1, kAllKeys[end]));
  return region;
}

std::string KeysIn(const metapb::Region& region) {
  std::string keys;
  for (const char key : std::string(kAllKeys)) {
    const bool is_before_end = region.end_key().empty() || key < region.end_key()[0];
    if (key >= region.start_key()[0] && is_before_end) keys += key;
  }
  return keys;
}

// Returns the other regions of the store, without those that overlap earlier ones.
std::vector<metapb::Region> OthersOf(const Program& program) {
  std::vector<metapb::Region> regions;
  std::string taken;
  for (const KeyRange& range : program.others) {
    const metapb::Region region = RegionWith(kRegion + 1 + regions.size(), range);
    const std::string keys = KeysIn(region);
    if (keys.find_first_of(taken) != std::string::npos) continue;
    taken += keys;
    regions.push_back(region);
  }
  return regions;
}

rc::Gen<KeyRange> AnyRange() {
  return Build<KeyRange>(Set(&KeyRange::begin, InRange<uint64_t>(0, 8)),
                         Set(&KeyRange::length, Any({.low = 1, .high = 8, .usual = 3})));
}

rc::Gen<Program> AnyProgram() {
  const auto event = gen::weightedElement<Event>(
      {{3, Event::kAddHere}, {3, Event::kRemoveHere}, {2, Event::kElsewhere}});
  return Build<Program>(
      Set(&Program::history, gen::resize(8, gen::container<std::vector<Event>>(event))),
      Set(&Program::reported, InRange<uint64_t>(0, 8)),
      Set(&Program::sender, InRange<uint64_t>(0, 8)),
      Set(&Program::type,
          gen::oneOf(InRange<uint64_t>(0, kCreating), InRange<uint64_t>(0, Messages().size()))),
      Set(&Program::region, AnyRange()),
      Set(&Program::others, gen::resize(4, gen::container<std::vector<KeyRange>>(AnyRange()))),
      Set(&Program::origin, AnyOrigin(/*span=*/8, uint64_t{1} << 63)),
      Set(&Program::stride, Any({.low = 1, .high = uint64_t{1} << 32, .usual = 1})),
      Set(&Program::events_per_split, InRange<uint64_t>(0, 4)),
      Set(&Program::was_split_off, gen::element(false, true)));
}

raft::Message MessageOf(const Program& program, const Scene& scene) {
  return {.from = 1, .to = scene.receiver, .term = 6, .body = Messages()[program.type]};
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  const std::optional<Scene> scene = SceneOf(program);
  if (!scene) return out << "no message arrives\n";
  out << "the members of region " << kRegion << " change; on store 1 it has these peers:\n";
  for (size_t count = 0; count <= program.history.size(); ++count) {
    const PeerId peer = PeerAfter(program, count);
    out << "  " << ProtoText(EpochWith(program, ConfVerAfter(program, count))) << ": "
        << (peer == raft::kNone ? "none" : Concat("peer ", peer)) << '\n';
  }
  if (scene->reported_at) {
    out << "the store has removed peer " << scene->removed << ", and has a tombstone with conf_ver "
        << *scene->reported_at << '\n';
  }
  for (const metapb::Region& other : OthersOf(program)) {
    out << "region " << other.id() << " on this store has the keys " << KeysIn(other) << '\n';
  }
  return out << "the store gets this message for peer " << scene->receiver << ": "
             << raft::NameOf(MessageOf(program, *scene)) << "; its sender knows conf_ver "
             << scene->known << " and the keys " << KeysIn(RegionWith(kRegion, program.region))
             << '\n';
}

const char* NameOf(Reaction reaction) {
  switch (reaction) {
    case Reaction::kDrop:
      return "kDrop";
    case Reaction::kBegin:
      return "kBegin";
    case Reaction::kKeep:
      return "kKeep";
  }
  return "?";
}

struct Answer {
  Promise promise = {};
  Reaction reaction = Reaction::kDrop;
  std::string why = {};
};

Answer RightAnswer(const Program& program, const Scene& scene) {
  if (scene.receiver <= scene.removed) {
    return {
        promise::kNeverBack, Reaction::kDrop,
        Concat("peer ", scene.receiver, " was removed from this store, and must not come back")};
  }
  if (program.type >= kCreating) {
    return {promise::kOnlyMembers, Reaction::kDrop, "neither a leader nor a candidate has sent it"};
  }
  const std::string keys = KeysIn(RegionWith(kRegion, program.region));
  for (const metapb::Region& other : OthersOf(program)) {
    if (KeysIn(other).find_first_of(keys) == std::string::npos) continue;
    return {promise::kOverlap, Reaction::kKeep,
            Concat("region ", other.id(), " of this store still has some of the keys")};
  }
  return {promise::kLaterPeer, Reaction::kBegin,
          Concat("peer ", scene.receiver,
                 " is new, and no other region of this "
                 "store has its keys")};
}

Result Run(const Program& program) {
  const std::optional<Scene> scene = SceneOf(program);
  if (!scene) return std::nullopt;
  metapb::Region region = RegionWith(kRegion, program.region);
  *region.mutable_region_epoch() = EpochWith(program, scene->known);
  raftstore::RegionMap map;
  for (const metapb::Region& other : OthersOf(program)) map.Set(other);
  metapb::Region tombstone;
  tombstone.set_id(kRegion);
  if (scene->reported_at)
    *tombstone.mutable_region_epoch() = EpochWith(program, *scene->reported_at);
  const raft::Message message = MessageOf(program, *scene);
  const Reaction reaction =
      raftstore::JudgeStranger({.message = message,
                                .region = region,
                                .map = map,
                                .tombstone = scene->reported_at ? &tombstone : nullptr,
                                .removed = scene->removed});
  const Answer right = RightAnswer(program, *scene);
  // The tombstone is newer than this message for a new peer. The store may drop the message,
  // because later ones will come.
  const bool may_drop = scene->reported_at && *scene->reported_at > scene->known;
  CountWork(right.reaction == Reaction::kDrop ? "messages to drop" : "messages for new peers");
  if (reaction == right.reaction || (may_drop && reaction == Reaction::kDrop)) return std::nullopt;
  const std::string sentence =
      Concat("JudgeStranger() returns ", NameOf(reaction), ", but must return ",
             NameOf(right.reaction), ": ", right.why);
  // A heartbeat follows a snapshot, so a store loses only time if it drops one.
  const bool is_rare = raft::Is<raft::Snapshot>(message);
  return is_rare && reaction == Reaction::kDrop ? Remark(right.promise, sentence)
                                                : Wrong(right.promise, sentence);
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace region_begin

Task RegionBegin() { return {.id = "3b-begin", .run = region_begin::RunSeed}; }

}  // namespace tinykv::grading
