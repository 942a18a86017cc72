#include "stage2-raftkv/raftstore/peer.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {
namespace {

// A peer remembers the addresses of at most this many senders that are not members.
constexpr size_t kStrangersMax = 100;

constexpr Monitor::Job kCompactLogJob = {
    .name = "compact_log",
    .trouble = "cannot compact a Raft log",
    .remedy = "start all stores of the region, and check their disks",
    .tolerance = std::chrono::seconds(30)};

raft::RaftOptions OptionsOf(const StoreOptions& options, const metapb::Peer& self) {
  raft::RaftOptions raft = options.raft;
  raft.id = self.id();
  raft.random_seed = options.random_seed + self.id();
  return raft;
}

// Returns whether an entry after `applied` compacts the log.
bool HasPendingCompaction(const raft::RaftLog& log, raft::Index applied) {
  constexpr size_t kCompactionBytesMax = 64;  // Larger entries need not be parsed.
  for (raft::Index index = log.last_index(); index > applied; --index) {
    const raft::Entry& entry = log.At(index);
    if (entry.type != raft::EntryType::kNormal || entry.data.size() > kCompactionBytesMax) continue;
    const auto command = ParseCommand(entry.data.view(), entry.type);
    if (command.ok() && command->admin_request().cmd_type() == raft_cmdpb::CompactLog) return true;
  }
  return false;
}

// Returns whether the receiver may be a new peer, which has received no earlier message.
bool MayBeFirst(const raft::Message& message, const raft::RaftCore& core) {
  if (raft::Is<raft::RequestVote>(message) || raft::Is<raft::PreVote>(message)) return true;
  const auto progress = core.progress().find(message.to);
  if (progress == core.progress().end()) return raft::IsFromLeader(message);  // It is a learner.
  return progress->second.match() == 0;
}

bool MovesBoundaries(const std::vector<Command>& commands, const AdminHandlers& handlers) {
  return std::any_of(commands.begin(), commands.end(), [&](const Command& command) {
    const auto found = handlers.find(command.request.admin_request().cmd_type());
    return found != handlers.end() && found->second.moves_boundaries;
  });
}

}  // namespace

Peer::Peer(const PeerServices& services, const metapb::Peer& self, LoadedPeer loaded)
    : services_(services),
      region_(loaded.region),
      self_(self),
      node_(OptionsOf(services.options, self_), loaded.raft, services.clock),
      storage_(region_.id(), loaded),
      snapshot_sender_(region_.id(), services, node_),
      applied_{.index = loaded.apply_state.applied_index(), .term = loaded.applied_term},
      // Repeat the last deletion of log entries, because a crash may have interrupted it.
      delete_log_to_(loaded.apply_state.truncated_state().index()),
      overtaking_{.stored_term = core().term()},
      log_bytes_(core().log()) {
  const StoreOptions& options = services_.options;
  if (loaded.rejoin) BeginRejoin(*loaded.rejoin);
  began_as_new_ = options.late_members_rejoin && region_.id() == kFirstRegion && !rejoin_ &&
                  core().term() == raft::kBootstrapEntry.term && CheckMayRejoin(region_).ok();
  // The last process may have made a longer promise than this one would.
  if (options.promise_max && !loaded.raft.is_new && region_.peers_size() != 1) {
    WithholdVoteFor(*options.promise_max);
  }
  services_.applier.Add(
      {.region = region_, .state = loaded.apply_state, .applied_term = loaded.applied_term});
  if (HasRegion()) services_.map.Set(region_);
  if (VotersIn(region_) < region_.peers_size()) SwitchMembers(region_);
  PublishView();
}

Peer::~Peer() = default;

void Peer::AddFeatures(std::vector<std::unique_ptr<raft::Feature>> features) {
  for (auto& feature : features) node_.AddFeature(std::move(feature));
}

// ---- what comes in ----

void Peer::Step(const Incoming& incoming) {
  if (!CheckFirstElection(incoming) || incoming.to.id() != self_.id()) return;
  // A leader may get late answers to its heartbeats while it sleeps.
  if (!raft::Is<raft::HeartbeatResponse>(incoming.message)) Wake();
  if (FindPeer(region_, incoming.from.id()) == nullptr && strangers_.size() < kStrangersMax) {
    strangers_[incoming.from.id()] = incoming.from;
  }
  if (IsAboutRejoin(incoming.message)) return StepRejoin(incoming.message);
  if (rejoin_ && !rejoin_->Admits(incoming.message)) return;
  const auto* snapshot = std::get_if<raft::Snapshot>(&incoming.message.body);
  if (snapshot != nullptr && incoming.files == nullptr) return;
  absl::Status status = snapshot != nullptr ? CheckSnapshot(*snapshot) : absl::OkStatus();
  const raft::Index committed = core().log().committed();
  if (status.ok()) status = node_.Step(incoming.message);
  if (!status.ok()) {
    services_.refusals.Warning(services_.clock.Now(), "refused a raft message",
                               {{"region", region_.id()}, {"error", status}});
    return;
  }
  NoteForElections(incoming);
  NoteRepetition(incoming.message);
  if (const auto* sleep = std::get_if<raft::Sleep>(&incoming.message.body)) {
    OnSleep(incoming.from.id(), *sleep);
  }
  // Keep the files only if the log now begins after this snapshot.
  if (snapshot != nullptr && core().log().last_included() == snapshot->last) {
    if (!HasRegion()) services_.map.Set(RegionOf(*snapshot));  // No other peer may get these keys.
    received_.push_back({snapshot->last, incoming.files});
    // Raft has taken all peers of the snapshot for members.
    const metapb::Region region = RegionOf(*snapshot);
    const bool has_learners = is_learner_ || VotersIn(region) < region.peers_size();
    if (has_learners && committed < snapshot->last.index) SwitchMembers(region);
  }
  if (learner_replication_ != nullptr && CurrentReplication() != nullptr)
    learner_replication_->OnMessage(incoming.message);
}

absl::Status Peer::CheckSnapshot(const raft::Snapshot& snapshot) const {
  // An old snapshot may contain an old region. This is no error: Raft ignores old snapshots.
  if (snapshot.last.index <= core().log().committed()) return absl::OkStatus();
  const metapb::Region region = RegionOf(snapshot);
  if (const metapb::Region* other = services_.map.FindOverlap(region)) {
    return FailedPrecondition("a snapshot of ", NameOf(region.id()), " has keys of ",
                              NameOf(other->id()), ", which is still on this store");
  }
  return HasRegion() ? CheckSuccession(region_, region) : absl::OkStatus();
}

void Peer::Tick(bool waits_for_disk) {
  ++tick_;
  NoteUse();
  compaction_proposed_ = false;  // the last proposal may be lost, so allow another
  MaybeCompactLog(log_bytes_.Count(core().log(), applied_.index));
  if (MaybeSleep()) return;
  if (rejoin_) {
    TickRejoin();
  } else if (!StaysOutOfElections() && (IsLeader() || !waits_for_disk)) {
    if (tick_ == campaign_tick_ && !core().HasLeader()) node_.StartElection();
    node_.Tick();
    StepDownIfStuck();
  }
  snapshot_sender_.Tick();
  if (LearnerReplication* learners = CurrentReplication()) learners->Tick();
  // On a peer that is not the leader, requests could wait forever. So give up the old ones.
  if (IsLeader() || tick_ <= services_.options.request_timeout_ticks) return;
  const uint64_t oldest = tick_ - services_.options.request_timeout_ticks;
  proposals_.GiveUp(oldest, "this peer lost the leadership, and the result is unknown");
  reads_.GiveUp(oldest, NotLeader(region_.id(), Leader()));
}

void Peer::BeginRejoin(const raft_serverpb::RaftRejoinState& state) {
  raft::Membership others = core().members();
  others.erase(core().id());
  rejoin_.emplace(region_.id(), state, std::move(others),
                  Random(services_.options.random_seed).Next());
}

void Peer::StepRejoin(const raft::Message& message) {
  if (const absl::Status status = node_.Check(message); !status.ok()) {
    services_.refusals.Warning(services_.clock.Now(), "refused a message",
                               {{"region", region_.id()}, {"error", status}});
  } else if (raft::Is<raft::AskTerm>(message)) {
    // A peer that has forgotten its own promises must not answer. But the late members of a new
    // cluster would then wait for each other.
    if (!rejoin_ || began_as_new_) Send(AnswerTo(message, core()));
  } else if (rejoin_ && rejoin_->OnAnswer(message, core())) {
    node_.EnterTerm(rejoin_->above_term() + 1);
  }
}

// Asks the other members for their terms. The node gets no ticks, so it never starts an election.
void Peer::TickRejoin() {
  for (const raft::Message& question : rejoin_->Tick(core())) Send(question);
}

void Peer::AskToRead(Read read) {
  if (IsLeader()) NoteRead();
  if (const absl::Status status = CheckHeader(read.header); !status.ok()) return read.done(status);
  if (region_.has_merge()) return read.done(CheckNotFrozen(region_));
  // Raft refuses the read if this peer loses the leadership before it is confirmed. So it can only
  // be confirmed in the current term, although it may be served in a later one.
  const raft::Term term = core().term();
  // The region may change while the read waits, so check the version again when it is served.
  ReadDone done = [this, term, header = std::move(read.header),
                   horizon = services_.views.offered_horizon(),
                   done = std::move(read.done)](absl::StatusOr<metapb::Region> region) mutable {
    const absl::Status status = region.ok()
                                    ? CheckVersion(header, *region, services_.map.FindNext(*region))
                                    : region.status();
    if (!status.ok()) return done(status);
    if (view_->term == term) view_->SetHorizon(std::max(view_->horizon(), horizon));
    done(std::make_shared<const RegionView>(*std::move(region), self_, term));
  };
  const uint64_t number = reads_.Add(tick_, std::move(done));
  const absl::Status status = node_.ReadIndex(number);
  if (!status.ok()) reads_.Refuse(number, ServerIsBusy(MessageOf(status)));
}

void Peer::OnApplied(const Applied& applied) {
  applied_ = applied.last;
  while (!backlog_.empty() && backlog_.begin()->first <= applied_.index) {
    apply_backlog_bytes_ -= backlog_.begin()->second;
    log_bytes_.Add(backlog_.begin()->second);
    backlog_.erase(backlog_.begin());
  }
  if (applied.description) {
    region_ = *applied.description;
    view_term_.reset();
    services_.map.Set(region_);
    for (const metapb::Region& begun : applied.begun) services_.map.Set(begun);
    snapshot_sender_.OnRegionChange(applied_.index);
    strangers_.clear();
    removal_known_at_ = core().log().last_index() + 1;
    // A snapshot brings its members at once, and the entries before it must not take them back.
    if (applied_.index > core().log().last_included().index) SwitchMembers(region_);
  }
  if (applied_.index >= membership_change_) node_.HoldElections(is_learner_);
  if (applied.snapshot) {
    TKV_CHECK(stage_ == Stage::kInstalling);
    stage_ = Stage::kInstalled;
    // Take() answers earlier proposals with "stale command", because their results are unknown.
    if (CommandDone done = proposals_.Take(applied.last)) done(absl::OkStatus());
  }
  if (applied.truncated) {
    truncated_ = applied.truncated->index;
    if (!KeepsLog()) node_.CompactTo(applied.truncated->index);
    delete_log_to_ = applied.truncated->index;
    compaction_proposed_ = false;
  }
  MaybeCompactLog(0);  // only Tick() checks the bytes
  reads_.Serve(applied_.index, region_);
}

// ---- what goes out ----

bool Peer::HasWork() const {
  if (!proposing_.empty() || delete_log_to_ > 0) return true;
  switch (stage_) {
    case Stage::kNone:
      return (node_.HasReady() || !overtaking_.next.messages.empty()) &&
             apply_backlog_bytes_ < services_.options.apply_backlog_bytes_max;
    case Stage::kInstalled:
      return true;
    case Stage::kInstalling:
    case Stage::kWriting:
      return false;
  }
  return false;
}

void Peer::ProposeWaiting() {
  if (proposing_.empty()) return;
  const bool moves_boundaries = MovesBoundaries(proposing_, services_.handlers);
  ProposeAll();
  if (moves_boundaries) boundary_change_ = core().log().last_index();
}

bool Peer::BeginWrite(lsm::WriteBatch& batch, bool* must_sync,
                      std::vector<ApplyEntries>& committed) {
  ProposeWaiting();
  if (delete_log_to_ > 0) storage_.DeleteLogTo(std::exchange(delete_log_to_, 0), batch);
  if (!HasWork()) {
    PublishView();
    return false;
  }
  if (stage_ == Stage::kNone) {
    ready_ = node_.TakeReady();
    JoinReady();
    PublishView();
    if (ready_.snapshot) {
      stage_ = Stage::kInstalling;
      Install();
      return false;  // a later BeginWrite() continues after the installation
    }
    received_.clear();
  }
  stage_ = Stage::kWriting;
  storage_.SaveReady(ready_, batch);
  if (rejoin_ && rejoin_->Save(ready_, batch)) rejoin_.reset();
  *must_sync = *must_sync || ready_.must_sync;
  SendBeforeSync();
  HandOverCommitted(committed);
  return true;
}

void Peer::EndWrite() {
  TKV_CHECK(stage_ == Stage::kWriting);
  SendAfterSync();
  for (const raft::ReadState& read : ready_.reads) reads_.Confirm(read);
  for (const uint64_t number : ready_.refused_reads) {
    reads_.Refuse(number, NotLeader(region_.id(), Leader()));
  }
  reads_.Serve(applied_.index, region_);
  if (ready_.snapshot_wanted) snapshot_sender_.Provide();
  if (ready_.hard_state) overtaking_.stored_term = ready_.hard_state->term;
  node_.Advance(ready_);
  ready_ = {};
  stage_ = Stage::kNone;
}

void Peer::HandOverCommitted(std::vector<ApplyEntries>& committed) {
  if (ready_.committed.empty()) return;
  ApplyEntries apply{.region = region_.id()};
  apply.entries.reserve(ready_.committed.size());
  uint64_t& bytes = backlog_[ready_.committed.back().index];
  for (raft::Entry& entry : ready_.committed) {
    bytes += raft::SizeOf(entry);
    if (entry.type == raft::EntryType::kConfChange) {
      membership_change_ = entry.index;
      node_.HoldElections(true);
    }
    CommandDone done = proposals_.Take({.index = entry.index, .term = entry.term});
    apply.entries.push_back({std::move(entry), std::move(done)});  // Advance() needs no data.
  }
  apply_backlog_bytes_ += bytes;
  committed.push_back(std::move(apply));
}

void Peer::Install() {
  const raft::Snapshot& snapshot = *ready_.snapshot;
  ApplySnapshot apply{.region = RegionOf(snapshot), .last = snapshot.last};
  for (const ReceivedFiles& received : received_) {
    if (received.last == snapshot.last) apply.files = received.files;
  }
  received_.clear();
  TKV_CHECK(apply.files != nullptr && "a snapshot comes with its files");
  services_.applier.Apply(std::move(apply));
}

const metapb::Peer* Peer::FindReceiver(raft::PeerId id) const {
  if (const metapb::Peer* member = FindPeer(region_, id)) return member;
  const auto stranger = strangers_.find(id);
  return stranger == strangers_.end() ? nullptr : &stranger->second;
}

raft_serverpb::RaftMessage Peer::EnvelopeTo(const metapb::Peer& to) const {
  raft_serverpb::RaftMessage out;
  out.set_region_id(region_.id());
  *out.mutable_from_peer() = self_;
  *out.mutable_to_peer() = to;
  *out.mutable_region_epoch() = region_.region_epoch();
  const DiskSpace& disk_space = services_.disk_space;
  out.set_lacks_disk_space(!disk_space.MayFollow());
  out.set_refuses_writes(IsLeader() && (!disk_space.MayPropose().ok() ||
                                        !disk_space.MayReplicate(region_, self_.store_id()).ok()));
  return out;
}

void Peer::Send(const raft::Message& message) {
  const metapb::Peer* to = FindReceiver(message.to);
  if (to == nullptr) return;
  raft_serverpb::RaftMessage out = EnvelopeTo(*to);
  if (MayBeFirst(message, core())) {
    out.set_start_key(region_.start_key());
    out.set_end_key(region_.end_key());
  }
  *out.mutable_message() = raft::ToWire(message);
  if (raft::Is<raft::Heartbeat>(message) || raft::Is<raft::HeartbeatResponse>(message)) {
    out.set_promise_us(static_cast<uint32_t>(Promise() / std::chrono::microseconds(1)));
  }
  if (raft::Is<raft::Snapshot>(message)) {
    snapshot_sender_.Send(std::move(out));
  } else {
    // Ignore errors: Raft repeats lost messages.
    services_.transport.Send(to->store_id(), out.SerializeAsString()).IgnoreError();
  }
}

// ---- what a peer may do ----

const metapb::Peer* Peer::Leader() const { return FindPeer(region_, core().leader()); }

absl::Status Peer::CheckHeader(const raft_cmdpb::RaftRequestHeader& header) const {
  if (!IsLeader()) return NotLeader(region_.id(), Leader());
  if (header.has_peer() && header.peer().id() != self_.id()) {
    return NotLeader(region_.id(), &self_);  // the request is for an earlier peer of this store
  }
  // Accept a term that is older by one: no other leader can have been elected in between.
  if (header.term() > 0 && core().term() > header.term() + 1) {
    return StaleCommand(Concat("the request knows term ", header.term(), ", the region is in term ",
                               core().term()));
  }
  if (CheckVersion(header, region_).ok()) return absl::OkStatus();
  return EpochNotMatch(region_, services_.map.FindNext(region_));
}

absl::Status Peer::CheckCommand(const raft_cmdpb::RaftCmdRequest& request) const {
  TKV_RETURN_IF_ERROR(CheckHeader(request.header()));
  if (!request.has_admin_request()) return CheckKeys(request, region_);
  TKV_RETURN_IF_ERROR(CheckEpoch(request, region_, services_.map.FindNext(region_)));
  const raft_cmdpb::AdminRequest& admin = request.admin_request();
  TKV_ASSIGN_OR_RETURN(const AdminHandler* handler,
                       FindHandler(services_.handlers, admin.cmd_type()));
  return handler->propose(core(), region_, admin);
}

void Peer::Accept(Command command) {
  if (IsLeader()) Wake();
  if (IsLeader() && region_.has_merge() && !command.request.has_admin_request()) {
    return command.done(CheckNotFrozen(region_));
  }
  if (IsLeader() && command.ticket != nullptr) {
    absl::Status passed =
        write_ticket_gate_.Pass(*command.ticket, {.process = services_.options.random_seed,
                                                  .term = core().term(),
                                                  .now = services_.clock.Now()});
    if (!passed.ok()) return command.done(std::move(passed));
  }
  const raft_cmdpb::AdminRequest& admin = command.request.admin_request();
  const auto handler = FindHandler(services_.handlers, admin.cmd_type());
  const bool is_change = admin.cmd_type() == raft_cmdpb::ChangePeer;
  if (!handler.ok() || (!(*handler)->act && !is_change)) return Propose(std::move(command));
  absl::Status status = CheckCommand(command.request);
  if (!status.ok()) return command.done(std::move(status));
  if (is_change) return ProposeChange(std::move(command));
  status = (*handler)->act(node_, admin);
  command.done(std::move(status));
}

void Peer::ProposeChange(Command command) {
  const raft_cmdpb::ChangePeerRequest& request = command.request.admin_request().change_peer();
  eraftpb::ConfChange change;
  change.set_change_type(request.change_type());
  change.set_node_id(request.peer().id());
  change.set_context(std::move(command.data));
  std::vector<raft::Payload> data;
  data.emplace_back(change.SerializeAsString());
  const absl::Status status = node_.Propose(raft::EntryType::kConfChange, std::move(data));
  if (!status.ok()) return command.done(ServerIsBusy(MessageOf(status)));
  proposals_.Add(core().log().last(), tick_, std::move(command.done));
}

void Peer::MaybeCompactLog(uint64_t log_bytes) {
  if (!IsLeader() || compaction_proposed_) return;
  // A store without this command keeps its whole log. So part 2b needs no code of part 2c.
  if (!services_.handlers.contains(raft_cmdpb::CompactLog)) return;
  LogLimits limits = ShareOf(services_.options.log, services_.map.size());
  const bool is_unwritten = IsIdle() || log_bytes_.IsStale(3 * services_.options.idle_ticks);
  if (limits.entries_max < 2 || (is_unwritten && AllHaveTheLog(/*except_silent=*/false))) {
    limits.entries_max = 2;  // Keep only the entry that compacts the log.
  }
  // Raft does not know the learners. Keep as much for them as for a member that lags.
  const bool has_learners = learner_replication_ != nullptr;
  if (has_learners) {
    limits.entries_max += limits.entries_max / 2;
    limits.bytes_max += limits.bytes_max / 2;
  }
  auto wanted = WantedCompaction(core(), applied_.index, log_bytes, limits);
  if (!wanted) return;
  if (has_learners) {
    const raft::Index middle = (core().log().first_index() + applied_.index) / 2;
    if (middle < wanted->index) wanted = {.index = middle, .term = *core().log().TermAt(middle)};
  }
  compaction_proposed_ = true;
  // Compactions are entries, too. Several at once could fill a short log again, without end.
  if (HasPendingCompaction(core().log(), applied_.index)) return;
  Command command;
  *command.request.mutable_admin_request() = CompactLogRequest(*wanted);
  command.data = command.request.SerializeAsString();
  command.done = [&monitor = services_.monitor, region = region_.id()](const absl::Status& status) {
    monitor.Report(kCompactLogJob, status, region);
  };
  Propose(std::move(command));
}

void Peer::GiveUp(std::string_view why) {
  for (Command& command : std::exchange(proposing_, {})) {
    command.done(NotLeader(region_.id(), nullptr));
  }
  proposals_.GiveUp(~uint64_t{0}, why);
  reads_.RefuseAll(NotLeader(region_.id(), nullptr));
}

// Publishes the region and the lease for other threads. The lease counts only after an entry of
// this leader's own term is applied, because then all earlier acknowledged writes are applied, too.
void Peer::PublishView() {
  if (!HasRegion()) return;
  if (view_term_ != core().term()) {
    view_term_ = core().term();
    view_ = std::make_shared<RegionView>(region_, self_, core().term());
    // Without this peer, a group that has no other voter cannot elect a leader.
    const auto& settings = services_.options.raft.lease;
    if (settings && !settings->trusts_clocks && VotersIn(region_) > 1) view_->SetHorizon(0);
    services_.views.Replace(view_);
  }
  if (IsLeader() && std::exchange(elected_in_, core().term()) != core().term()) {
    leads_since_ = services_.clock.Now();
  }
  view_->SetLeadsSince(IsLeader() ? leads_since_ : Duration::max());
  const auto lease = region_.has_merge() ? std::nullopt : core().LeaseEnd();
  const bool may_read =
      IsLeader() && lease && applied_.term == core().term() && applied_.index >= boundary_change_;
  view_->SetLease(may_read ? *lease : Duration(0));
}

}  // namespace tinykv::raftstore
