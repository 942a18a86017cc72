#include "graders/cluster/situations.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

constexpr uint32_t kSituationMsMax = 8000;

// Draws a value with this probability, and otherwise returns the default value.
template <typename T>
rc::Gen<T> Rarely(int percent, rc::Gen<T> drawn) {
  return gen::map(gen::pair(InRange<int>(0, 100), std::move(drawn)),
                  [percent](std::pair<int, T> pair) {
                    return pair.first >= 100 - percent ? std::move(pair.second) : T{};
                  });
}

rc::Gen<PowerCut> AnyPowerCut() {
  using After = PowerCut::After;
  return Build<PowerCut>(
      Set(&PowerCut::after, gen::element(After::kTerm, After::kVote, After::kVote, After::kAck,
                                         After::kAck, After::kAnswer)),
      // The time is often 0, because there may be no election after the first one.
      Set(&PowerCut::at_ms,
          gen::map(gen::pair(InRange<uint32_t>(0, 4), InRange<uint32_t>(0, kSituationMsMax)),
                   [](std::pair<uint32_t, uint32_t> drawn) {
                     return drawn.first == 0 ? 0 : drawn.second;
                   })),
      Set(&PowerCut::for_ms, InRange<uint32_t>(1, 1500)));
}

rc::Gen<Hold> AnyHold() {
  return Build<Hold>(
      Set(&Hold::actor, gen::element(StoreActor::kRaft, StoreActor::kApply, StoreActor::kSnapshot)),
      Set(&Hold::store, InRange<uint64_t>(1, 4)),
      Set(&Hold::at_ms, InRange<uint32_t>(0, kSituationMsMax)),
      Set(&Hold::for_ms, InRange<uint32_t>(1, 4000)));
}

rc::Gen<SmallLimits> AnyLimits() {
  const auto one_of = [](auto... values) {
    return Rarely<uint32_t>(35, gen::element<uint32_t>(values...));
  };
  return Build<SmallLimits>(Set(&SmallLimits::messages_in_flight, one_of(1, 2, 4)),
                            Set(&SmallLimits::message_bytes, one_of(1, 200, 1000)),
                            Set(&SmallLimits::apply_bytes, one_of(1, 200, 1000)),
                            Set(&SmallLimits::backlog_bytes, one_of(1, 200, 1000)),
                            Set(&SmallLimits::uncommitted_bytes, one_of(1, 200, 1000)),
                            Set(&SmallLimits::waiting_commands, one_of(1, 2, 4)),
                            Set(&SmallLimits::waiting_reads, one_of(1, 2)),
                            Set(&SmallLimits::chunk_bytes, one_of(100, 300, 1000)),
                            Set(&SmallLimits::chunks_per_second, one_of(5, 20)));
}

const char* NameOf(StoreActor actor) {
  switch (actor) {
    case StoreActor::kRaft:
      return "the raft actor";
    case StoreActor::kApply:
      return "the applier";
    case StoreActor::kSnapshot:
      return "the builder of snapshots";
  }
  return "?";
}

std::ostream& operator<<(std::ostream& out, const PowerCut& cut) {
  out << "from " << cut.at_ms << " ms on: as soon as a store has ";
  switch (cut.after) {
    case PowerCut::After::kTerm:
      out << "sent its first message of a term, it";
      break;
    case PowerCut::After::kVote:
      out << "sent a vote, it";
      break;
    case PowerCut::After::kAck:
      out << "acknowledged new entries, it";
      break;
    case PowerCut::After::kAnswer:
      out << "answered a command, every store";
      break;
  }
  return out << " loses power and all unsynced data, for " << cut.for_ms << " ms";
}

std::ostream& operator<<(std::ostream& out, const SmallLimits& limits) {
  const auto print = [&out](uint32_t limit, const char* what) {
    if (limit > 0) out << "at most " << limit << ' ' << what << '\n';
  };
  print(limits.messages_in_flight, "appends in flight to each store");
  print(limits.message_bytes, "bytes of entries in an append, or one entry");
  print(limits.apply_bytes, "bytes of committed entries in a Ready, or one entry");
  print(limits.backlog_bytes, "bytes of committed entries wait for the applier");
  print(limits.uncommitted_bytes, "bytes of entries are uncommitted, or one entry");
  print(limits.waiting_commands, "of the largest commands fit into a store's queue");
  print(limits.waiting_reads, "reads wait at a leader");
  print(limits.chunk_bytes, "bytes in a chunk of a snapshot");
  if (limits.chunk_bytes > 0) print(limits.chunks_per_second, "chunks per second");
  return out;
}

}  // namespace

void SmallLimits::ApplyTo(StoreSetup& setup, uint64_t command_bytes) const {
  const auto set = [](auto& limit, uint64_t value) {
    if (value > 0) limit = value;
  };
  raft::RaftOptions& raft = setup.options.raft;
  set(raft.flow.in_flight_messages_max, messages_in_flight);
  set(raft.flow.message_bytes_max, message_bytes);
  set(raft.apply_bytes_max, apply_bytes);
  set(raft.uncommitted_bytes_max, uncommitted_bytes);
  set(raft.waiting_reads_max, waiting_reads);
  set(setup.options.apply_backlog_bytes_max, backlog_bytes);
  set(setup.options.waiting_bytes_max, waiting_commands * command_bytes);
  if (chunk_bytes == 0) return;
  // With large values, a transfer in such small chunks would take minutes.
  setup.snapshot_chunk_bytes = std::max<uint64_t>(chunk_bytes, command_bytes / 4);
  setup.snapshot_bytes_per_second = chunks_per_second * setup.snapshot_chunk_bytes;
}

rc::Gen<Situations> AnySituations(bool crashes, bool snapshots) {
  const auto some = [](auto one) {
    return gen::resize(3, gen::container<std::vector<typename decltype(one)::ValueType>>(one));
  };
  return Build<Situations>(
      Set(&Situations::power_cuts, Rarely(crashes ? 35 : 0, some(AnyPowerCut()))),
      Set(&Situations::holds, Rarely(crashes ? 25 : 0, some(AnyHold()))),
      Set(&Situations::hold_at_snapshot_ms,
          Rarely(snapshots ? 30 : 0, gen::element<uint32_t>(300, 2500, 4000))),
      Set(&Situations::limits, Rarely(25, AnyLimits())),
      Set(&Situations::key_bytes, Rarely(15, gen::element<uint32_t>(60, 300, 4000))),
      Set(&Situations::large_percent, Rarely(5, gen::element<uint32_t>(2, 10))),
      Set(&Situations::read_ms, Rarely(25, gen::element<uint32_t>(5, 50, 400))));
}

rc::Gen<Situations> AnySnapshotSituations() {
  return Build<Situations>(
      Set(&Situations::hold_at_snapshot_ms, Rarely(25, gen::element<uint32_t>(2500, 4000))),
      Set(&Situations::limits,
          Build<SmallLimits>(
              Set(&SmallLimits::chunk_bytes, Rarely(50, gen::element<uint32_t>(300, 1000))))));
}

std::ostream& operator<<(std::ostream& out, const Situations& situations) {
  for (const PowerCut& cut : situations.power_cuts) out << cut << '\n';
  for (const Hold& hold : situations.holds) {
    out << "from " << hold.at_ms << " ms for " << hold.for_ms << " ms: " << NameOf(hold.actor)
        << " of store " << hold.store << " stands still\n";
  }
  if (situations.hold_at_snapshot_ms > 0) {
    out << "when the first snapshot is sent to a store, its raft actor stands still for "
        << situations.hold_at_snapshot_ms << " ms\n";
  }
  out << situations.limits;
  if (situations.key_bytes > 0) out << "keys have " << situations.key_bytes << " bytes\n";
  if (situations.large_percent > 0) {
    out << situations.large_percent << " % of values have " << kLargeValueBytes << " bytes\n";
  }
  if (situations.read_ms > 0) {
    out << "gets keep their reader for up to " << situations.read_ms << " ms\n";
  }
  return out;
}

}  // namespace tinykv::grading
