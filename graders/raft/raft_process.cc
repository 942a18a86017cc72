#include "graders/raft/raft_process.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "stage2-raftkv/raft/wire.h"

namespace tinykv::grading {
namespace {

// Returns the size of the uncommitted entries that this leader has proposed.
size_t UncommittedBytes(const raft::RaftCore& core) {
  size_t bytes = 0;
  for (raft::Index index = core.log().committed() + 1; index <= core.log().last_index(); ++index) {
    const raft::Entry& entry = core.log().At(index);
    if (entry.term == core.term()) bytes += entry.data.size();
  }
  return bytes;
}

// Returns whether this leader knows all earlier changes of the membership, and has applied them.
bool MayChangeMembers(const raft::RaftCore& core) {
  if (core.role() != raft::Role::kLeader || !core.has_committed_in_term()) return false;
  const raft::RaftLog& log = core.log();
  for (raft::Index index = log.applied() + 1; index <= log.last_index(); ++index) {
    if (log.At(index).type == raft::EntryType::kConfChange) return false;
  }
  return true;
}

}  // namespace

std::string EncodeOnWire(const raft::Message& message) {
  return raft::ToWire(message).SerializeAsString();
}

raft::Message DecodeFromWire(std::string_view bytes) {
  eraftpb::Message message;
  TKV_CHECK(message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
  return raft::FromWire(message);
}

RaftProcess::RaftProcess(sim::Machine& machine, const Setup& setup, RaftDisk& disk,
                         RaftObserver& observer)
    : machine_(machine),
      setup_(setup),
      disk_(disk),
      observer_(observer),
      executor_(machine.NewExecutor()),
      member_(setup.options, disk, machine.clock(), setup.features),
      watch_(member_.core(), setup.features != nullptr) {
  machine_.transport().SetReceiver(OneByOne([this](StoreId, std::string message) {
    // Messages that arrive while the actor is busy must wait.
    executor_.Post([this, message = std::move(message)] { OnMessage(message); });
  }));
  observer_.OnStart(*this);
  ScheduleTick();
  executor_.Post([this] { Input([](raft::RaftNode&) {}); });
}

RaftProcess::~RaftProcess() { observer_.OnEnd(id()); }

void RaftProcess::ScheduleTick() {
  executor_.PostAfter(kRaftTick, [this] {
    Input([this](raft::RaftNode& node) { watch_.Tick(node); });
    ScheduleTick();
  });
}

void RaftProcess::OnMessage(const std::string& bytes) {
  const raft::Message message = DecodeFromWire(bytes);
  Input([&](raft::RaftNode& node) { watch_.Step(node, message); });
}

void RaftProcess::Propose(std::vector<std::string> data) {
  executor_.Post([this, data = std::move(data)] {
    Input([&](raft::RaftNode& node) {
      const raft::RaftCore& core = node.core();
      if (core.role() != raft::Role::kLeader) return;
      const size_t uncommitted = UncommittedBytes(core);
      size_t bytes = 0;
      for (const std::string& one : data) bytes += one.size();
      const absl::Status status =
          watch_.Propose(node, raft::EntryType::kNormal, {data.begin(), data.end()});
      observer_.OnProposal(core, uncommitted, bytes, status.ok());
    });
  });
}

void RaftProcess::Read(uint64_t request) {
  executor_.Post([this, request] {
    Input([&](raft::RaftNode& node) {
      if (!node.ReadIndex(request).ok()) observer_.OnReadRefused(id(), request);
      watch_.OnOtherInput(node.core(), "ReadIndex()");
    });
  });
}

void RaftProcess::ChangeMember(raft::PeerId peer, bool is_member) {
  executor_.Post([this, peer, is_member] {
    Input([&](raft::RaftNode& node) {
      raft::Membership next = node.core().members();
      const bool changes = is_member ? next.insert(peer).second : next.erase(peer) > 0;
      if (!changes || next.empty()) return;
      if (!setup_.features && !MayChangeMembers(node.core())) return;
      watch_.Propose(node, raft::EntryType::kConfChange, {EncodeMembers(next)}).IgnoreError();
    });
  });
}

void RaftProcess::Transfer(raft::PeerId target) {
  executor_.Post([this, target] {
    Input([&](raft::RaftNode& node) {
      watch_.Step(node, {.from = target, .to = id(), .body = raft::TransferLeader{}});
    });
  });
}

void RaftProcess::Input(absl::FunctionRef<void(raft::RaftNode&)> input) {
  input(member_.node());
  observer_.OnEvent(*this);
  ScheduleWrite();
}

Duration RaftProcess::Draw(Duration max) {
  const auto count = static_cast<uint64_t>(max.count());
  return Duration(static_cast<int64_t>(count == 0 ? 0 : machine_.random().Uniform(count)));
}

void RaftProcess::ScheduleWrite() {
  if (write_is_scheduled_ || member_.ready_is_out() || !member_.core().HasReady()) return;
  write_is_scheduled_ = true;
  executor_.PostAfter(Draw(setup_.ready_delay_max), [this] { StartWrite(); });
}

void RaftProcess::StartWrite() {
  write_is_scheduled_ = false;
  const std::vector<raft::Message> early = member_.TakeReady();
  watch_.OnReady(member_.core(), member_.ready(), early);
  Send(early);
  observer_.OnReady(*this);
  // Write in the middle of the delay. So a crash can happen before the write, or between the write
  // and the sending of the messages.
  const Duration delay =
      Draw(setup_.write_delay_max) + (member_.ready().must_sync ? setup_.sync_delay : Duration());
  executor_.PostAfter(delay / 2, [this, delay] {
    member_.Write(disk_);
    executor_.PostAfter(delay / 2, [this] { FinishWrite(); });
  });
}

void RaftProcess::FinishWrite() {
  const bool wants_snapshot = member_.ready().snapshot_wanted;
  const bool switches = std::ranges::any_of(
      member_.ready().committed,
      [](const raft::Entry& entry) { return entry.type == raft::EntryType::kConfChange; });
  Send(member_.FinishReady());
  watch_.OnAdvance(member_.core(), switches);
  observer_.OnEvent(*this);
  observer_.OnReads(id(), member_.TakeReads());
  if (wants_snapshot) ScheduleSnapshot();
  MaybeCompact();
  ScheduleWrite();
}

void RaftProcess::ScheduleSnapshot() {
  if (snapshot_is_scheduled_) return;
  snapshot_is_scheduled_ = true;
  executor_.PostAfter(Draw(setup_.write_delay_max), [this, snapshot = member_.CreateSnapshot()] {
    snapshot_is_scheduled_ = false;
    Input([&](raft::RaftNode& node) {
      node.ProvideSnapshot(snapshot);
      watch_.OnOtherInput(node.core(), "ProvideSnapshot()");
    });
  });
}

void RaftProcess::Send(const std::vector<raft::Message>& messages) {
  for (const raft::Message& message : messages) {
    observer_.OnSend(message, disk_);
    machine_.transport().Send(message.to, EncodeOnWire(message)).IgnoreError();
  }
}

void RaftProcess::MaybeCompact() {
  if (setup_.compact_every == 0 || member_.ready_is_out()) return;
  const raft::Index applied = member_.applied().index;
  if (applied < disk_.last_included.index + setup_.compact_every) return;
  member_.Checkpoint(disk_, applied);
  observer_.OnEvent(*this);
}

}  // namespace tinykv::grading
