// Task 2c-snapshot takes a snapshot of a region, sends it, and installs it at another store, whose
// power may fail at any time. The snapshot must be installed as a whole or not at all, and must not
// change other data.
#include <algorithm>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/column_family.h"
#include "graders/cluster/applier_bench.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/sim_clock.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/bootstrap.h"

namespace tinykv::grading {
namespace kv_snapshot {

namespace gen = rc::gen;

// The region has the keys [b, m).
constexpr char kKeys[] = "abcdlmz";
constexpr raft::EntryId kLast{.index = 20, .term = 6};
constexpr raft::Index kAppliedBefore = 7;

struct Pair {
  int family = 0;
  int key = 0;
};

// Past says what the receiver knows of the region before the snapshot.
enum class Past {
  kSameKeys,
  kAllKeys,  // The region has split since.
  kNothing,  // The receiver is a new peer.
};

struct Program {
  uint64_t seed = 0;
  Past past = Past::kSameKeys;
  std::vector<Pair> sent = {};   // what the sender has when the snapshot is taken
  std::vector<Pair> later = {};  // what the sender writes after it has deleted `sent`
  std::vector<Pair> old = {};    // what the receiver has at first
  // The receiver loses power at the disk change with this number (fault_plan.h), counted from the
  // beginning of the transfer. 0 means that it loses power after the installation.
  uint32_t halt_at_change = 0;
  // While the snapshot is built, the disk read with this number fails at the sender. 0: none fails.
  uint32_t failed_read = 0;
  uint32_t failed_change = 0;  // The same for a change of the disk, in a second attempt.
};

std::string PlaceOf(const Pair& pair) {
  return Concat(kColumnFamilyNames[pair.family], ' ', std::string_view(&kKeys[pair.key], 1));
}

void Print(std::ostream& out, std::string_view who, const std::vector<Pair>& pairs) {
  out << who;
  for (const Pair& pair : pairs) out << ' ' << PlaceOf(pair) << ';';
  out << (pairs.empty() ? " nothing\n" : "\n");
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "the region has the keys from b to before m\n";
  if (program.past == Past::kAllKeys) out << "at the receiver, it still has all keys\n";
  if (program.past == Past::kNothing) out << "the receiver does not know the region yet\n";
  Print(out, "the sender has:", program.sent);
  Print(out, "and, after the snapshot was taken:", program.later);
  Print(out, "the receiver has:", program.old);
  if (program.halt_at_change > 0) {
    out << "change " << program.halt_at_change << " of its disk is not done: the power fails\n";
  }
  if (program.failed_read > 0) {
    out << "while the snapshot is built, read " << program.failed_read
        << " of the sender's disk fails, and then the sender builds the snapshot again\n";
  }
  if (program.failed_change > 0) {
    out << "the same happens with change " << program.failed_change << " of that disk\n";
  }
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto pair = Build<Pair>(Set(&Pair::family, InRange(0, 3)),
                                Set(&Pair::key, InRange(0, static_cast<int>(sizeof(kKeys)) - 1)));
  const auto pairs = gen::resize(12, gen::container<std::vector<Pair>>(pair));
  return Build<Program>(
      Set(&Program::seed, gen::noShrink(InRange<uint64_t>(0, 1000))),
      Set(&Program::past, gen::element(Past::kSameKeys, Past::kAllKeys, Past::kNothing)),
      Set(&Program::sent, pairs), Set(&Program::later, pairs), Set(&Program::old, pairs),
      Set(&Program::halt_at_change, InRange<uint32_t>(0, 160)),
      Set(&Program::failed_read, InRange<uint32_t>(0, 20)),
      Set(&Program::failed_change, InRange<uint32_t>(0, 20)));
}

metapb::Region RegionOfVersion(uint64_t version) {
  metapb::Region region = raftstore::FirstRegion({1, 2});
  region.set_start_key("b");
  region.set_end_key("m");
  region.mutable_region_epoch()->set_version(version);
  return region;
}

bool IsInRegion(const std::string& place) {
  const char key = place.back();
  return key >= 'b' && key < 'm';
}

class Session {
 public:
  explicit Session(const Program& program)
      : program_(program),
        sender_(program.seed, handlers_),
        receiver_(program.seed + 1, handlers_) {}

  Result Run() {
    if (absl::Status status = Prepare(); !status.ok()) return Wrong(status.ToString());
    receiver_.disk().SetFaults({.halt_at_change = program_.halt_at_change});
    const absl::Status sent = Send();
    if (!sent.ok() && !receiver_.disk().halted()) return Wrong(sent.ToString());
    if (!receiver_.disk().halted()) {
      if (!is_in_place_)
        return Stuck("the snapshot has arrived, but its installation was not reported");
      if (Result found = Check(true)) return found;
      if (Result found = CheckAppliedTerm()) return found;
    }
    receiver_.FailPower();
    receiver_.disk().SetFaults({});
    if (absl::Status status = receiver_.Open(); !status.ok()) return Wrong(status.ToString());
    const auto state = receiver_.ApplyState(1);
    if (!state.ok()) return Wrong(state.status().ToString());
    const bool is_new = state->applied_index() == kLast.index;
    if (is_in_place_ && !is_new) {
      return Wrong("the snapshot was reported as installed, but is gone after a power failure");
    }
    return Check(is_new);
  }

 private:
  absl::Status Prepare() {
    TKV_RETURN_IF_ERROR(sender_.Open());
    TKV_RETURN_IF_ERROR(receiver_.Open());
    TKV_RETURN_IF_ERROR(Put(sender_, program_.sent, "sent"));
    // Without this flush, the snapshot would be built from memory, without any disk read.
    TKV_RETURN_IF_ERROR(sender_.kv().Flush());
    lsm::WriteBatch batch;
    raft_serverpb::RegionLocalState local;
    *local.mutable_region() = RegionOfVersion(1);
    if (program_.past != Past::kSameKeys) {
      local.mutable_region()->clear_start_key();
      local.mutable_region()->clear_end_key();
    }
    if (program_.past == Past::kNothing) local.mutable_region()->clear_peers();
    raft_serverpb::RaftApplyState state;
    state.set_applied_index(kAppliedBefore);
    batch.Put(raftstore::kMetaFamily, raftstore::RegionStateKey(1), local.SerializeAsString());
    batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(1), state.SerializeAsString());
    TKV_RETURN_IF_ERROR(receiver_.kv().Write({.sync = true}, batch));
    TKV_RETURN_IF_ERROR(Put(receiver_, program_.old, "old"));
    receiver_.Start({.region = local.region(), .state = state, .applied_term = 5},
                    {.applied =
                         [this](const std::vector<raftstore::Applied>& reports) {
                           is_in_place_ = is_in_place_ || reports.at(0).snapshot;
                         },
                     .failed = [](const auto&) {}});
    receiver_.Work();
    return absl::OkStatus();
  }

  static absl::Status Put(ApplierBench& store, const std::vector<Pair>& pairs, const char* value) {
    lsm::WriteBatch batch;
    for (const Pair& pair : pairs) {
      batch.Put(static_cast<lsm::ColumnFamilyId>(pair.family), {&kKeys[pair.key], 1}, value);
    }
    return store.kv().Write({.sync = true}, batch);
  }

  // Returns the message in which the peer on store 1 sends the snapshot to the peer on store 2.
  static raft_serverpb::RaftMessage MessageWith(const raft::Snapshot& snapshot) {
    const metapb::Region region = RegionOfVersion(3);
    raft_serverpb::RaftMessage message;
    message.set_region_id(region.id());
    *message.mutable_from_peer() = region.peers(0);
    *message.mutable_to_peer() = region.peers(1);
    message.mutable_message()->set_msg_type(eraftpb::MsgSnapshot);
    message.mutable_message()->set_from(region.peers(0).id());
    message.mutable_message()->set_to(region.peers(1).id());
    eraftpb::Snapshot& sent = *message.mutable_message()->mutable_snapshot();
    sent.set_data(std::string(snapshot.data.view()));
    for (const metapb::Peer& peer : region.peers()) {
      sent.mutable_metadata()->mutable_conf_state()->add_nodes(peer.id());
    }
    return message;
  }

  // Takes the snapshot, changes the data of the sender, and transfers the snapshot.
  absl::Status Send() {
    sim::SimClock clock;
    raftstore::RateLimit no_limit(0, clock);
    raftstore::Snapshots sending(sender_.kv(), sender_.options(), kSnapshotFolder, no_limit);
    raftstore::Snapshots receiving(receiver_.kv(), receiver_.options(), kSnapshotFolder, no_limit);
    TKV_RETURN_IF_ERROR(sending.Open());
    TKV_RETURN_IF_ERROR(receiving.Open());
    TKV_ASSIGN_OR_RETURN(raftstore::BuiltSnapshot built, Build(sending));
    raft_serverpb::RaftMessage message = MessageWith(built.snapshot);
    const auto source = sending.Send(std::move(message), std::move(built));
    const auto sink = receiving.Receive([this](raftstore::ReceivedSnapshot received) {
      raft_serverpb::RaftSnapshotData data;
      data.ParseFromString(received.message.message().snapshot().data());
      receiver_.applier().Apply(raftstore::ApplySnapshot{
          .region = data.region(), .last = kLast, .files = std::move(received.files)});
    });
    while (true) {
      TKV_ASSIGN_OR_RETURN(auto chunk, source->Next());
      if (!chunk) break;
      TKV_RETURN_IF_ERROR(sink->Take(*std::move(chunk)));
    }
    TKV_RETURN_IF_ERROR(sink->Finish());
    receiver_.Work();
    return absl::OkStatus();
  }

  absl::StatusOr<raftstore::BuiltSnapshot> Build(raftstore::Snapshots& sending) {
    raftstore::AppliedRegion region{.region = RegionOfVersion(3), .applied_term = kLast.term};
    region.state.set_applied_index(kLast.index);
    const auto moment = sender_.kv().NewSnapshot();
    lsm::WriteBatch batch;
    for (const Pair& pair : program_.sent) {
      batch.Delete(static_cast<lsm::ColumnFamilyId>(pair.family), {&kKeys[pair.key], 1});
    }
    TKV_RETURN_IF_ERROR(sender_.kv().Write({}, batch));
    TKV_RETURN_IF_ERROR(Put(sender_, program_.later, "later"));
    using Failure = sim::FaultPlan::Failure;
    for (const sim::FaultPlan& faults :
         {sim::FaultPlan{.failed_read = Failure{.at = program_.failed_read}},
          sim::FaultPlan{.failed_change = Failure{.at = program_.failed_change}}}) {
      sender_.disk().SetFaults(faults);
      auto built = sending.Build(region, *moment);
      sender_.disk().SetFaults({});
      if (built.ok()) return built;
    }
    return sending.Build(region, *moment);
  }

  KvContent Wanted(bool is_new) const {
    KvContent content;
    for (const Pair& pair : program_.old) content[PlaceOf(pair)] = "old";
    if (!is_new) return content;
    if (program_.past == Past::kAllKeys) content.clear();
    std::erase_if(content, [](const auto& entry) { return IsInRegion(entry.first); });
    for (const Pair& pair : program_.sent) {
      if (IsInRegion(PlaceOf(pair))) content[PlaceOf(pair)] = "sent";
    }
    return content;
  }

  // Checks the receiver's data and apply state: both must be those of the snapshot if `is_new` is
  // true, and otherwise those from before.
  Result Check(bool is_new) {
    const auto found = receiver_.Content();
    if (!found.ok()) return Wrong(found.status().ToString());
    if (*found != Wanted(is_new)) {
      return Wrong(Concat("the apply state is from ", is_new ? "after" : "before",
                          " the snapshot, so the data must be: ", ToString(Wanted(is_new)),
                          "; but it is: ", ToString(*found)));
    }
    const auto state = receiver_.ApplyState(1);
    if (!state.ok()) return Wrong(state.status().ToString());
    const raft::EntryId begin{.index = state->truncated_state().index(),
                              .term = state->truncated_state().term()};
    const raft::EntryId wanted = is_new ? kLast : raft::EntryId{};
    const raft::Index applied = is_new ? kLast.index : kAppliedBefore;
    if (begin != wanted || state->applied_index() != applied) {
      return Wrong(Concat("the apply state must say that entry ", applied,
                          " is applied and that the log begins after ", raft::ToString(wanted),
                          "; but it says entry ", state->applied_index(), " and ",
                          raft::ToString(begin)));
    }
    return CheckRegion(is_new ? 3 : 1);
  }

  // The receiver may have to build a snapshot itself, before it applies another entry.
  Result CheckAppliedTerm() {
    raft::Term term = 0;
    receiver_.applier().Capture(
        {.region = 1, .take = [&term](const auto& region, auto) { term = region.applied_term; }});
    receiver_.Work();
    if (term == kLast.term) return std::nullopt;
    return Wrong(Concat("after the snapshot, applied_term must be ", kLast.term, ", not ", term));
  }

  Result CheckRegion(uint64_t version) {
    const auto stored =
        receiver_.kv().Get({}, raftstore::kMetaFamily, raftstore::RegionStateKey(1));
    if (!stored.ok()) return Wrong(stored.status().ToString());
    raft_serverpb::RegionLocalState local;
    if (stored->has_value()) local.ParseFromString(**stored);
    const uint64_t found = local.region().region_epoch().version();
    if (found == version) return std::nullopt;
    return Wrong(
        Concat("the region's state must have version ", version, ", but has version ", found));
  }

  const Program& program_;
  const raftstore::AdminHandlers handlers_;
  ApplierBench sender_;
  ApplierBench receiver_;
  bool is_in_place_ = false;
};

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace kv_snapshot

Task KvSnapshot() { return {.id = "2c-snapshot", .run = kv_snapshot::RunSeed}; }

}  // namespace tinykv::grading
