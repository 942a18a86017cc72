// Task 2c-snapshot takes a snapshot of a region, sends it, and installs it at another store. Any
// operation of either disk may fail. The snapshot must be installed as a whole or not at all, and
// must not change other data.
#include <utility>

#include "common/base/status.h"
#include "graders/cluster/store_process.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace kv_snapshot {

using Failure = sim::FaultPlan::Failure;

class Session {
 public:
  explicit Session(RandomSteps& steps)
      : steps_(steps),
        sender_(steps.Below(1000), handlers_),
        receiver_(steps.Below(1000), handlers_) {}

  Result Run() {
    DrawRegions();
    DrawFaults();
    while (steps_.Next()) DrawPairs();
    if (absl::Status status = Prepare(); !status.ok()) return FailedCall("the start fails", status);
    sim::SimClock clock;
    raftstore::RateLimit no_limit(0, clock);
    raftstore::Snapshots sending(sender_.kv(), sender_.options(), kSnapshotFolder, no_limit);
    raftstore::Snapshots receiving(receiver_.kv(), receiver_.options(), kSnapshotFolder, no_limit);
    auto built = Build(sending);
    if (!built.ok()) return FailedCall("Build() fails", built.status());
    if (sender_.disk().List(kSnapshotFolder).value().size() != built->files->files().size()) {
      return Wrong(promise::kWriteTable, "WriteTable() has left a file although it returned false");
    }
    const absl::Status sent = Send(sending, *std::move(built), receiving);
    if (!sent.ok()) return FailedCall("the snapshot is refused", sent);
    return CheckInstallation();
  }

 private:
  void DrawRegions() {
    keys_ = steps_.Keys(8, {.high = lsm::kKeyBytesMax - 8, .usual = 3, .rare = 64});
    metapb::Region region = steps_.Region(2 + steps_.Below(4));
    const raft::EntryId begin{.index = steps_.Origin(), .term = steps_.Origin()};
    old_.region = {
        .region = region, .state = raftstore::ApplyStateBehind(begin), .applied_term = begin.term};
    old_.region.state.set_applied_index(begin.index + steps_.Below(3));
    // The region may have lost keys on either side, and may have got other peers.
    enum Bound { kOpen, kWasOpen, kMoved, kSame };
    const Bound start =
        steps_.DrawWeighted<Bound>({{kOpen, 1}, {kWasOpen, 1}, {kMoved, 1}, {kSame, 1}});
    const Bound end =
        steps_.DrawWeighted<Bound>({{kOpen, 1}, {kWasOpen, 1}, {kSame, 1}, {kMoved, 1}});
    if (start != kOpen) region.set_start_key(keys_[2]);
    if (start == kMoved) old_.region.region.set_start_key(keys_[1]);
    if (start == kSame) old_.region.region.set_start_key(keys_[2]);
    if (end != kOpen) region.set_end_key(keys_[5]);
    if (end == kSame) old_.region.region.set_end_key(keys_[5]);
    if (end == kMoved) old_.region.region.set_end_key(keys_[6]);
    if (start == kWasOpen || start == kMoved || end == kWasOpen || end == kMoved) {
      region.mutable_region_epoch()->set_version(region.region_epoch().version() + 1);
    }
    if (steps_.OneIn(2)) {
      old_.region.region.mutable_peers()->DeleteSubrange(0, 1);
      region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + 1);
    }
    if (steps_.OneIn(3)) {  // The receiver is a new peer.
      old_.region = {};
      old_.region.region.set_id(region.id());
      *old_.region.region.mutable_region_epoch() = region.region_epoch();
    }
    last_ = {.index = begin.index + 2 + steps_.Jump(1, 9), .term = begin.term + steps_.Jump(0, 2)};
    sent_.region = {
        .region = region, .state = raftstore::ApplyStateBehind(last_), .applied_term = last_.term};
    steps_.Say(Concat("the snapshot ends with entry ", raft::ToString(last_), ", and has ",
                      DescribeRegion(region), "\nthe receiver has ",
                      DescribeRegion(old_.region.region)));
  }

  void DrawFaults() {
    const uint64_t at = steps_.Draw({.low = 1, .high = 1100, .usual = 12, .rare = 8});
    const bool hits_read = !steps_.OneIn(3);
    if (steps_.Keeps()) {
      (hits_read ? build_faults_.failed_read : build_faults_.failed_change) = Failure{.at = at};
      steps_.Say(Concat("during the first Build(), ", hits_read ? "read " : "change ", at,
                        " of the sender's disk fails"));
    }
    const uint64_t change = 1 + steps_.Below(60);
    enum Fault { kNoFault, kDiskFails, kPowerFails };
    const Fault fault =
        steps_.DrawWeighted<Fault>({{kNoFault, 1}, {kDiskFails, 1}, {kPowerFails, 2}});
    if (fault == kNoFault || !steps_.Keeps()) return;
    if (fault == kDiskFails) install_faults_.failed_change = Failure{.at = change};
    if (fault == kPowerFails) install_faults_.halt_at_change = change;
    steps_.Say(Concat("at change ", change, " of the installation, the receiver's ",
                      fault == kDiskFails ? "disk" : "power", " fails"));
  }

  // Adds a pair, or many pairs whose keys begin in the same way.
  void DrawPairs() {
    enum Owner { kSender, kReceiver, kSenderLater };
    const Owner owner =
        steps_.DrawWeighted<Owner>({{kSender, 2}, {kReceiver, 2}, {kSenderLater, 1}});
    KvContent& content = owner == kSender     ? sent_.content
                         : owner == kReceiver ? old_.content
                                              : later_;
    const uint64_t family = steps_.Below(kColumnFamilyNames.size());
    const std::string& key = keys_[steps_.Below(keys_.size())];
    const std::string value = steps_.Bytes({.high = 1100'000, .rare = 64});
    const uint64_t drawn = steps_.Count({.high = 5000, .usual = 0, .rare = 64});
    const uint64_t more = std::min(drawn, 500'000 / (key.size() + value.size() + 1));
    content[PlaceOf(family, key)] = value;
    for (uint64_t i = 0; i < more; ++i) content[PlaceOf(family, Concat(key, i))] = value;
    steps_.Say(Concat(owner == kSender     ? "the sender has "
                      : owner == kReceiver ? "the receiver has "
                                           : "after the snapshot was taken, the sender has only ",
                      Quote(PlaceOf(family, key), 24), " = ", Quote(value, 16),
                      more > 0 ? Concat(", and ", more, " keys with this prefix") : ""));
  }

  absl::Status Prepare() {
    TKV_RETURN_IF_ERROR(sender_.Open());
    TKV_RETURN_IF_ERROR(WriteKvState(sender_, sent_));
    // Without this flush, the snapshot would be built from memory, without any disk read.
    TKV_RETURN_IF_ERROR(sender_.kv().Flush());
    TKV_RETURN_IF_ERROR(receiver_.Open());
    for (const uint64_t id : {old_.region.region.id() - 1, old_.region.region.id() + 1}) {
      KvState& neighbour = neighbours_.emplace_back();
      neighbour.region = sent_.region;
      neighbour.region.region.set_id(id);
      TKV_RETURN_IF_ERROR(WriteKvState(receiver_, neighbour));
    }
    TKV_RETURN_IF_ERROR(WriteKvState(receiver_, old_));
    Start(old_);
    return absl::OkStatus();
  }

  void Start(const KvState& state) {
    receiver_.Start(
        state.region,
        {.applied = [this](const auto& reports) { is_installed_ = reports.at(0).snapshot; },
         .failed = [](const auto&) {}});
    receiver_.Work();
  }

  // Takes the snapshot, replaces the data of the sender, and builds the files.
  absl::StatusOr<raftstore::BuiltSnapshot> Build(raftstore::Snapshots& sending) {
    TKV_RETURN_IF_ERROR(sending.Open());
    const auto moment = sender_.kv().NewSnapshot();
    lsm::WriteBatch batch;
    for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
      batch.DeleteRange(family, "", std::nullopt);
    }
    TKV_RETURN_IF_ERROR(sender_.kv().Write({}, batch));
    TKV_RETURN_IF_ERROR(WriteKvState(sender_, {.region = sent_.region, .content = later_}));
    sender_.disk().SetFaults(build_faults_);
    auto built = sending.Build(sent_.region, *moment);
    sender_.disk().SetFaults({});
    if (built.ok()) return built;
    TKV_RETURN_IF_ERROR(sending.Open());  // This deletes what the failure has left.
    return sending.Build(sent_.region, *moment);
  }

  // Transfers the snapshot, and installs it.
  absl::Status Send(raftstore::Snapshots& sending, raftstore::BuiltSnapshot built,
                    raftstore::Snapshots& receiving) {
    TKV_RETURN_IF_ERROR(receiving.Open());
    const metapb::Region& region = sent_.region.region;
    raft_serverpb::RaftMessage message;
    message.set_region_id(region.id());
    *message.mutable_from_peer() = region.peers(0);
    *message.mutable_to_peer() = region.peers(1);
    *message.mutable_message() = raft::ToWire(raft::Message{
        .from = region.peers(0).id(), .to = region.peers(1).id(), .body = built.snapshot});
    const auto source = sending.Send(std::move(message), std::move(built));
    const auto sink = receiving.Receive([&](raftstore::ReceivedSnapshot received) {
      receiver_.applier().Apply(raftstore::ApplySnapshot{
          .region = region, .last = last_, .files = std::move(received.files)});
    });
    while (true) {
      TKV_ASSIGN_OR_RETURN(auto chunk, source->Next());
      if (!chunk) break;
      TKV_RETURN_IF_ERROR(sink->Take(*std::move(chunk)));
    }
    TKV_RETURN_IF_ERROR(sink->Finish());
    receiver_.disk().SetFaults(install_faults_);
    receiver_.Work();
    return absl::OkStatus();
  }

  // Returns what the receiver must have after the installation.
  KvState Installed() const {
    const auto has = [](const metapb::Region& region, const std::string& place) {
      return raftstore::Contains(region, std::string_view(place).substr(place.find(' ') + 1));
    };
    const metapb::Region& before =
        (old_.region.region.peers().empty() ? sent_ : old_).region.region;
    KvState state{.region = sent_.region};
    for (const auto& pair : old_.content) {
      if (!has(before, pair.first)) state.content.insert(pair);
    }
    for (const auto& pair : sent_.content) {
      if (has(sent_.region.region, pair.first)) state.content.insert(pair);
    }
    return state;
  }

  Result CheckInstallation() {
    const KvState installed = Installed();
    if (!install_faults_.failed_change && !receiver_.disk().halted() && !is_installed_) {
      return Stuck(promise::kReplace,
                   "the snapshot has arrived, but its installation was not reported");
    }
    receiver_.disk().SetFaults({});
    if (is_installed_ && !receiver_.disk().halted()) {
      CountWork("installed snapshots");
      if (Result found =
              CheckKvState(promise::kReplace, receiver_, installed, "after the installation"))
        return found;
    }
    receiver_.FailPower();
    if (absl::Status status = receiver_.Open(); !status.ok())
      return FailedCall("Open() fails", status);
    const auto state = receiver_.ApplyState(old_.region.region.id());
    if (!state.ok()) return FailedCall("the apply state is unreadable", state.status());
    const bool is_new = state->applied_index() == last_.index;
    if (is_installed_ && !is_new) {
      return Wrong(promise::kReplace,
                   "the snapshot was reported as installed, but is gone after a power failure");
    }
    for (const KvState& neighbour : neighbours_) {
      const auto stored = receiver_.Stored(neighbour.region.region.id());
      if (stored.ok() && stored->state.applied_index() == last_.index &&
          DescribeRegion(stored->region) == DescribeRegion(neighbour.region.region)) {
        continue;
      }
      return Wrong(promise::kReplace,
                   "the installation has changed the stored states of another region");
    }
    CountWork("power failures");
    Start(is_new ? installed : old_);
    return CheckKvState(promise::kReplace, receiver_, is_new ? installed : old_,
                        Concat("after a power failure, with the apply state from ",
                               is_new ? "after" : "before", " the snapshot"));
  }

  RandomSteps& steps_;
  std::vector<std::string> keys_;
  raft::EntryId last_;
  KvState sent_;     // what the sender has when the snapshot is taken
  KvContent later_;  // what it has while the files are built
  KvState old_;      // what the receiver has at first
  std::vector<KvState> neighbours_;
  sim::FaultPlan build_faults_;
  sim::FaultPlan install_faults_;
  bool is_installed_ = false;
  const raftstore::AdminHandlers handlers_;
  ApplierBench sender_;
  ApplierBench receiver_;
};

Result RunSeed(uint64_t seed) {
  return CheckRandomSteps(seed, 40, [](RandomSteps& steps) { return Session(steps).Run(); });
}

}  // namespace kv_snapshot

Task KvSnapshot() { return {.id = "2c-snapshot", .run = kv_snapshot::RunSeed}; }

}  // namespace tinykv::grading
