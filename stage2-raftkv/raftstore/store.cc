#include "stage2-raftkv/raftstore/store.h"

#include <algorithm>
#include <utility>

#include <google/protobuf/arena.h>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {
namespace {

// Checks that the message is from a peer on the store `sender`. If `sender` is 0, the sender is
// anonymous, and any store is accepted.
absl::Status CheckSender(const raft_serverpb::RaftMessage& message, StoreId sender) {
  const metapb::Peer& from = message.from_peer();
  if (sender != 0 && from.store_id() != sender) {
    return InvalidArgument("store ", sender, " sent a message of a peer on store ",
                           from.store_id());
  }
  // A transfer of leadership names the future leader as its sender. Messages about removed peers,
  // and most of those about repairs, contain no Raft message.
  const bool is_about_removal = message.is_tombstone() || message.has_asking_peer();
  const bool is_only_repair = message.has_repair() && !message.has_message();
  const bool names_sender = !is_about_removal && !is_only_repair &&
                            message.message().msg_type() != eraftpb::MsgTransferLeader;
  if (names_sender && message.message().from() != from.id()) {
    return InvalidArgument("peer ", from.id(), " sent a message of peer ",
                           message.message().from());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Incoming>> Decode(const raft_serverpb::RaftMessage& message,
                                                 StoreId sender, StoreId store) {
  if (message.to_peer().store_id() != store) {
    return InvalidArgument("a message for store ", message.to_peer().store_id(), " came to store ",
                           store);
  }
  TKV_RETURN_IF_ERROR(CheckSender(message, sender));
  // Refuse entries that are not commands, because a store stops when it has to apply such an entry.
  for (const eraftpb::Entry& entry : message.message().entries()) {
    const auto type = static_cast<raft::EntryType>(entry.entry_type());
    TKV_RETURN_IF_ERROR(ParseCommand(entry.data(), type).status());
  }
  auto incoming = std::make_unique<Incoming>();
  incoming->region = message.region_id();
  incoming->from = message.from_peer();
  incoming->to = message.to_peer();
  incoming->message = raft::FromWire(message.message());
  incoming->known.set_id(message.region_id());
  *incoming->known.mutable_region_epoch() = message.region_epoch();
  if (!message.start_key().empty()) incoming->known.set_start_key(message.start_key());
  if (!message.end_key().empty()) incoming->known.set_end_key(message.end_key());
  incoming->is_tombstone = message.is_tombstone();
  incoming->running_since = message.running_since();
  incoming->lacks_disk_space = message.lacks_disk_space();
  incoming->refuses_writes = message.refuses_writes();
  if (raft::Is<raft::HeartbeatResponse>(incoming->message)) {
    incoming->message.promise = std::chrono::microseconds(message.promise_us());
  }
  if (message.has_asking_peer()) incoming->asking = message.asking_peer();
  if (message.has_repair()) {
    incoming->repair = std::make_shared<const raft_serverpb::Repair>(message.repair());
  }
  if (message.has_merge()) {
    incoming->merge = std::make_shared<const raft_serverpb::MergeNote>(message.merge());
  }
  return incoming;
}

absl::StatusOr<std::unique_ptr<Incoming>> Parse(const std::string& bytes, StoreId sender,
                                                StoreId store) {
  // An arena saves the allocation of each part of the message.
  google::protobuf::Arena arena;
  auto& message = *raft_serverpb::RaftMessage::default_instance().New(&arena);
  if (!message.ParseFromString(bytes)) return InvalidArgument("it is not a RaftMessage");
  return Decode(message, sender, store);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> Store::Open(const StoreOptions& options,
                                                   const StoreEnvironment& environment,
                                                   Extensions extensions) {
  std::unique_ptr<Store> store(new Store(options, environment, std::move(extensions)));
  TKV_RETURN_IF_ERROR(store->LoadPeers());
  store->Start();
  return store;
}

Store::Store(const StoreOptions& options, const StoreEnvironment& environment,
             Extensions extensions)
    : options_(options),
      environment_(environment),
      extensions_(std::move(extensions)),
      disk_space_(std::make_shared<DiskSpace>(environment.disk_space)),
      applier_(environment.engines.kv, extensions_.handlers, environment.apply,
               {.applied = [this](std::vector<Applied> applied) { Post(std::move(applied)); },
                .failed = [this](absl::Status status) { Post(Failed{std::move(status)}); },
                .monitor = &environment_.monitor,
                .writes = &applied_writes_}),
      watch_(options_.raft.election_ticks),
      services_{.options = options_,
                .clock = environment_.clock,
                .transport = environment_.transport,
                .applier = applier_,
                .snapshots = environment_.snapshots,
                .handlers = extensions_.handlers,
                .views = views_,
                .map = map_,
                .watch = watch_,
                .disk_space = *disk_space_,
                .refusals = *refusals_,
                .build_snapshot = [this](RegionId region,
                                         raft::PeerId peer) { BuildSnapshot(region, peer); },
                .transfer_ended = nullptr,
                .make_learner_replication = extensions_.make_learner_replication,
                .monitor = environment_.monitor},
      repairs_(services_, environment.engines, peers_),
      copier_(services_, environment.snapshot),
      batcher_(options_.waiting_bytes_max, environment.apply, [this] { Post(CommandsWait{}); }),
      started_at_(static_cast<uint64_t>(environment_.clock.UnixMillis())),
      inbox_(std::make_shared<Inbox<Message>>(
          environment.raft, [this](std::vector<Message> messages) { Handle(std::move(messages)); },
          environment.stand_in)),
      builder_(std::make_shared<Inbox<Capture>>(
          environment.snapshot,
          [this](std::vector<Capture> captures) { Build(std::move(captures)); })) {
  // A transfer may end after the store is destroyed, so the callback holds only the inbox.
  services_.transfer_ended = [inbox = inbox_](RegionId region, raft::PeerId peer, raft::PeerId to,
                                              absl::Status status) {
    inbox->Post(TransferOver{region, peer, to, std::move(status)});
  };
}

Store::~Store() { Close(); }

void Store::Start() {
  const auto log_refused = [limit = refusals_,
                            &clock = environment_.clock](const absl::Status& why) {
    limit->Warning(clock.Now(), "refused a message", {{"error", why}});
  };
  environment_.transport.SetReceiver([inbox = inbox_, store = id(), log_refused](
                                         StoreId sender, const std::vector<std::string>& batch) {
    std::vector<Message> messages;
    for (const std::string& bytes : batch) {
      if (bytes.empty()) continue;  // It is only a greeting (GrpcTransport::Greet()).
      if (auto incoming = Parse(bytes, sender, store); incoming.ok()) {
        messages.emplace_back(*std::move(incoming));
      } else {
        log_refused(incoming.status());
      }
    }
    inbox->PostAll(std::move(messages));  // Keep the batch together (store.h).
  });
  environment_.transport.SetAcceptor(
      [inbox = inbox_, disk_space = disk_space_, store = id(), &snapshots = environment_.snapshots,
       log_refused](StoreId sender) -> absl::StatusOr<std::unique_ptr<ChunkSink>> {
        const auto deliver = [inbox, sender, store, log_refused](ReceivedSnapshot received) {
          auto incoming = Decode(received.message, sender, store);
          if (!incoming.ok()) return log_refused(incoming.status());
          (*incoming)->files = std::move(received.files);
          inbox->Post(*std::move(incoming));
        };
        return snapshots.Receive(deliver, [disk_space](const SnapshotSize& size) {
          return disk_space->MayReceive(size);
        });
      });
  inbox_->PostAfter(options_.tick_interval, Ticked{});
}

// ---- from any thread ----

void Store::Propose(raft_cmdpb::RaftCmdRequest request, CommandDone done) {
  if (request.has_admin_request() && extensions_.prepare) {
    extensions_.prepare(*request.mutable_admin_request());
  }
  if (request.header().ticket().retry_age_ns() > 0) {
    return ProposeRetry(std::move(request), std::move(done));
  }
  std::unique_ptr<errorpb::WriteTicket> ticket;
  if (request.header().has_ticket()) {
    ticket.reset(request.mutable_header()->release_ticket());
    request.mutable_header()->set_write_id(ticket->write_id());
  }
  std::string data = request.SerializeAsString();
  const uint64_t bytes = data.size();
  if (bytes > options_.command_bytes_max) {
    return done(InvalidArgument("the command has ", bytes, " bytes; the limit is ",
                                options_.command_bytes_max));
  }
  batcher_.Add({.request = std::move(request),
                .data = std::move(data),
                .done = std::move(done),
                .ticket = std::move(ticket)});
}

void Store::ProposeRetry(raft_cmdpb::RaftCmdRequest retry, CommandDone done) {
  raft_cmdpb::RaftCmdRequest empty;
  *empty.mutable_header() = retry.header();
  empty.mutable_header()->mutable_ticket()->clear_write_id();
  empty.mutable_header()->mutable_ticket()->clear_retry_age_ns();
  Propose(std::move(empty),
          [this, retry = std::move(retry), done = std::move(done)](absl::Status status) mutable {
            if (!status.ok()) return done(std::move(status));
            const absl::StatusOr<bool> is_applied = applied_writes_.Contains(retry);
            if (!is_applied.ok() || *is_applied) return done(is_applied.status());
            retry.mutable_header()->mutable_ticket()->clear_retry_age_ns();
            Propose(std::move(retry), std::move(done));
          });
}

void Store::AskToRead(raft_cmdpb::RaftRequestHeader header, PermitDone done) {
  Post(Read{.header = std::move(header), .done = std::move(done)});
}

void Store::Inspect(absl::AnyInvocable<void(const Peers&)> look) { Post(Look{std::move(look)}); }

absl::Status Store::status() const {
  MutexLock lock(mutex_);
  return status_;
}

void Store::GiveUp(absl::Status why) {
  Inspect([this, why = std::move(why)](const Peers&) {
    if (status().ok()) Stop(why);
  });
}

void Store::Close() {
  inbox_->Close();
  builder_->Close();
  copier_.Close();
  applier_.Close();
  batcher_.Close();
  for (const auto& [region, peer] : peers_) peer->GiveUp("the store is shutting down");
}

// ---- on the actor ----

void Store::Handle(std::vector<Message> messages) {
  Touched touched;
  if (write_) {
    OvertakeWrite();  // This turn runs on the stand-in.
  } else {
    for (const RegionId region : std::exchange(overtaken_, {})) Touch(region, touched);
  }
  for (Message& waiting : messages) {
    Message message = std::move(waiting);  // So it is freed while it is still in the cache.
    if (status().ok()) {
      HandleOne(message, touched);
    } else {
      Refuse(message);
    }
  }
  awake_.insert(touched.begin(), touched.end());
  std::vector<Peer*> writing;
  for (const auto& [region, peer] : touched) writing.push_back(peer);
  // The order must be the same in each run of a simulation.
  std::ranges::sort(writing, {}, &Peer::region_id);
  if (write_) return Overtake(writing, /*write_has_ended=*/false);
  while ((!writing.empty() || !ended_.empty()) && status().ok()) writing = WriteReadies(writing);
  if (life_ != nullptr && status().ok()) {
    if (absl::Status ended = life_->EndTurn(); !ended.ok()) Fail(std::move(ended));
  }
  // A suspended store may have stale data, so it must not declare itself ready for a merge.
  if (merger_ != nullptr && status().ok() && !IsSuspended()) {
    if (absl::Status ended = merger_->EndTurn(); !ended.ok()) Fail(std::move(ended));
  }
  environment_.transport.Flush();
}

void Store::HandleOne(Message& message, Touched& touched) {
  if (auto* incoming = std::get_if<std::unique_ptr<Incoming>>(&message)) {
    if (!IsSuspended()) OnIncoming(**incoming, touched);
  } else if (std::holds_alternative<CommandsWait>(message)) {
    for (Command& command : batcher_.Take()) OnCommand(command, touched);
  } else if (auto* read = std::get_if<Read>(&message)) {
    const RegionId region = read->header.region_id();
    if (Peer* peer = Touch(region, touched)) return peer->AskToRead(std::move(*read));
    read->done(RegionNotFound(region, id()));
  } else if (auto* reports = std::get_if<std::vector<Applied>>(&message)) {
    for (const Applied& applied : *reports) OnApplied(applied, touched);
  } else if (std::holds_alternative<Ticked>(message)) {
    TickAll(touched);
  } else if (auto* built = std::get_if<Built>(&message)) {
    Peer* peer = Touch(built->region, touched);
    if (peer != nullptr && peer->self().id() == built->peer) {
      peer->snapshot_sender().OnBuilt(std::move(built->built));
    }
  } else if (auto* over = std::get_if<TransferOver>(&message)) {
    Peer* peer = Touch(over->region, touched);
    if (peer != nullptr && peer->self().id() == over->peer) {
      peer->snapshot_sender().OnTransferEnded(over->to, over->status);
    }
  } else if (auto* look = std::get_if<Look>(&message)) {
    look->look(peers_);
  } else if (auto* failed = std::get_if<Failed>(&message)) {
    Fail(std::move(failed->status));
  }
}

void Store::OnCommand(Command& command, Touched& touched) {
  const RegionId region = command.request.header().region_id();
  Peer* peer = Touch(region, touched);
  if (peer == nullptr) return command.done(RegionNotFound(region, id()));
  if (absl::Status full = CheckDiskSpace(*peer, command.request); !full.ok()) {
    return command.done(std::move(full));
  }
  disk_space_->Spend(command.data.size());
  peer->Accept(std::move(command));
}

absl::Status Store::CheckDiskSpace(const Peer& peer,
                                   const raft_cmdpb::RaftCmdRequest& request) const {
  absl::Status full = disk_space_->MayPropose();
  if (full.ok()) full = disk_space_->MayReplicate(peer.region(), id());
  // A follower names the leader, whose disk may have space.
  if (full.ok() || peer.core().role() != raft::Role::kLeader) return absl::OkStatus();
  // Admin commands can move leaders and peers to other stores, and shorten the log.
  if (request.has_admin_request()) {
    return request.admin_request().has_ingest() ? full : absl::OkStatus();
  }
  Purpose purpose = Purpose::kCleansUp;
  for (const raft_cmdpb::Request& one : request.requests()) {
    if (one.cmd_type() != raft_cmdpb::Put) continue;
    if (!extensions_.purpose_of) return full;
    purpose = std::min(purpose, extensions_.purpose_of(one.put(), environment_.engines.kv));
    if (purpose == Purpose::kAddsData) return full;
  }
  return disk_space_->MayUseReserve(purpose);
}

void Store::TickAll(Touched& touched) {
  disk_space_->Check(environment_.clock.Now());
  batcher_.Tick();
  if (write_ && ++write_->ticks > options_.write_ticks_max) inbox_->StopStandIn();
  if (IsSuspended()) return inbox_->PostAfter(options_.tick_interval, Ticked{});
  const bool waits_for_disk = write_ && write_->ticks > 1;
  if (life_ != nullptr && !waits_for_disk) life_->Tick();
  if (merger_ != nullptr && !waits_for_disk) merger_->Tick();
  if (extensions_.observe) {  // This includes peers that have fallen asleep since the last tick.
    for (const auto& [region, peer] : awake_) extensions_.observe(*peer);
  }
  absl::erase_if(awake_, [](const auto& entry) { return entry.second->IsAsleep(); });
  touched.insert(awake_.begin(), awake_.end());
  for (const auto& [region, peer] : awake_) {
    peer->Tick(waits_for_disk);
    if (extensions_.policy) peer->MaybeAskWhetherRemoved();
  }
  if (options_.idle_regions_sleep) WatchStores(touched);
  for (const RegionId resigned : repairs_.Tick()) Touch(resigned, touched);
  // Count from now, even if this tick was late: a lease relies on the full time between two ticks.
  inbox_->PostAfter(options_.tick_interval, Ticked{});
}

Peer* Store::Touch(RegionId region, Touched& touched) {
  if (const auto known = touched.find(region); known != touched.end()) return known->second;
  const auto found = peers_.find(region);
  if (found == peers_.end()) return nullptr;
  touched[region] = found->second.get();
  return found->second.get();
}

std::vector<Peer*> Store::WriteReadies(const std::vector<Peer*>& peers) {
  lsm::WriteBatch batch;
  bool must_sync = false;
  std::vector<ApplyEntries> committed;
  std::vector<Peer*> writing;
  for (Peer* peer : peers) {
    if (peer->BeginWrite(batch, &must_sync, committed)) writing.push_back(peer);
  }
  if (!committed.empty()) applier_.Apply(std::move(committed));
  environment_.transport.Flush();  // These messages need not wait for the sync.
  if (environment_.stand_in != nullptr && (!batch.empty() || !ended_.empty())) {
    return WriteWithStandIn(batch, must_sync, std::move(writing));
  }
  if (!batch.empty()) {
    const absl::Status status = environment_.engines.raft.Write({.sync = must_sync}, batch);
    if (!status.ok()) {
      Fail(status);
      return {};
    }
  }
  return EndWrites(std::move(writing));
}

std::vector<Peer*> Store::EndWrites(std::vector<Peer*> peers) {
  for (Peer* peer : peers) peer->EndWrite();
  std::erase_if(peers, [](const Peer* peer) { return !peer->HasWork(); });
  return peers;
}

void Store::Fail(absl::Status status) {
  log::Error("the store has stopped", {{"store", id()}, {"error", status}});
  Stop(std::move(status));
}

void Store::Stop(absl::Status status) {
  {
    MutexLock lock(mutex_);
    status_ = std::move(status);
  }
  views_.Clear();
  for (const auto& [region, peer] : peers_) peer->GiveUp("the store has stopped");
}

void Store::Refuse(Message& message) {
  const absl::Status why = ServerIsBusy(MessageOf(status()));
  if (std::holds_alternative<CommandsWait>(message)) {
    for (Command& command : batcher_.Take()) command.done(why);
  } else if (auto* read = std::get_if<Read>(&message)) {
    read->done(why);
  } else if (auto* look = std::get_if<Look>(&message)) {
    look->look(peers_);
  }
}

// ---- snapshots ----

void Store::BuildSnapshot(RegionId region, raft::PeerId peer) {
  applier_.Capture(
      {.region = region,
       .take = [builder = builder_, peer](const AppliedRegion& applied,
                                          std::unique_ptr<const lsm::Snapshot> moment) {
         builder->Post({applied, peer, std::move(moment)});
       }});
}

void Store::Build(std::vector<Capture> captures) {
  for (Capture& capture : captures) {
    auto built = environment_.snapshots.BuildWithin(*disk_space_, capture.region, *capture.moment);
    capture.moment.reset();
    Post(Built{capture.region.region.id(), capture.peer, std::move(built)});
  }
}

}  // namespace tinykv::raftstore
