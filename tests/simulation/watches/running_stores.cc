#include "tests/simulation/watches/running_stores.h"

#include <string>
#include <utility>

#include "common/base/limit.h"
#include "stage2-raftkv/server/served_store.h"
#include "tests/simulation/watches/traffic.h"

namespace tinykv::simulation {
namespace {

RunningStores* the_running_stores = nullptr;

// Returns the type of a message for Raft. Any other message is named after its last field.
std::string KindOf(const raft_serverpb::RaftMessage& sent) {
  if (sent.has_message()) return eraftpb::MessageType_Name(sent.message().msg_type());
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  raft_serverpb::RaftMessage::GetReflection()->ListFields(sent, &fields);
  return "RaftMessage." + fields.back()->name();
}

class WatchedTransport final : public Transport {
 public:
  WatchedTransport(RunningStores& all, const RunningStore& sender)
      : all_(all), sender_(sender), real_(sender.environment.transport) {}

  absl::Status Send(StoreId to, std::string message) override {
    const auto sent = Parsed<raft_serverpb::RaftMessage>(message);
    if (all_.on_send) all_.on_send(sender_, sent);
    return IsLost(to, sent) ? absl::OkStatus() : real_.Send(to, std::move(message));
  }
  void Flush() override { real_.Flush(); }
  void Transfer(StoreId to, std::unique_ptr<ChunkSource> source, TransferDone done) override {
    real_.Transfer(to, std::move(source), std::move(done));
  }
  void SetReceiver(Receiver receiver) override { real_.SetReceiver(std::move(receiver)); }
  void SetAcceptor(Acceptor acceptor) override { real_.SetAcceptor(std::move(acceptor)); }

 private:
  bool IsLost(StoreId to, const raft_serverpb::RaftMessage& sent) {
    Network& network = sender_.process.network();
    if (!network.kinds_seen) return false;
    for (const RunningStore* other : all_.All()) {
      if (other->is_scheduler() != sender_.is_scheduler() || other->store->id() != to) continue;
      return network.Loses({sender_.process.machine().id(), other->process.machine().id()},
                           KindOf(sent));
    }
    return false;
  }

  RunningStores& all_;
  const RunningStore& sender_;
  Transport& real_;
};

// No flag sets these options.
void ShrinkOptions(raftstore::StoreOptions& options) {
  const auto shrink = [](const char* name, auto& value, uint64_t least) {
    value = LimitOf(name, value, least);
  };
  shrink("appends in flight", options.raft.flow.in_flight_messages_max, 1);
  shrink("bytes in flight", options.raft.flow.in_flight_bytes_max, 16 << 10);
  shrink("bytes of an append", options.raft.flow.message_bytes_max, 256);
  shrink("committed bytes of a Ready", options.raft.apply_bytes_max, 256);
  shrink("bytes that wait for the applier", options.apply_backlog_bytes_max, 1 << 10);
  shrink("bytes that wait for a write", options.unwritten_bytes_max, 16 << 10);
  shrink("bytes of a log", options.log.bytes_max, 64 << 10);
  shrink("ticks until a region is idle", options.idle_ticks, 10);
}

}  // namespace

RunningStores::RunningStores() { the_running_stores = this; }

RunningStores& RunningStores::Get() { return *the_running_stores; }

std::vector<const RunningStore*> RunningStores::All() {
  std::vector<const RunningStore*> open;
  for (RunningStore& one : stores_) {
    if (one.store == nullptr || one.process.has_ended()) continue;
    // A server that fails to start destroys its store without closing it.
    one.has_served = one.has_served || one.process.is_serving;
    if (one.has_served) open.push_back(&one);
  }
  return open;
}

absl::StatusOr<std::unique_ptr<raftstore::Store>> RunningStores::Open(
    raftstore::StoreOptions options, const raftstore::StoreEnvironment& environment,
    raftstore::Extensions extensions) {
  for (RunningStore& failed : stores_) {
    if (&failed.process == &Process::Current()) failed.store = nullptr;
  }
  RunningStore& running = stores_.emplace_back(RunningStore{Process::Current(), environment});
  const raftstore::StoreEnvironment watched = {
      .engines = environment.engines,
      .clock = environment.clock,
      .transport = *transports_.emplace_back(std::make_unique<WatchedTransport>(*this, running)),
      .snapshots = environment.snapshots,
      .raft = environment.raft,
      .apply = environment.apply,
      .snapshot = environment.snapshot,
      .disk_space = environment.disk_space,
      .monitor = environment.monitor,
      .stand_in = environment.stand_in};
  ShrinkOptions(options);
  auto store = raftstore::Store::Open(options, watched, std::move(extensions));
  if (store.ok()) running.store = store->get();
  return store;
}

void RunningStores::Close(raftstore::Store& store) {
  for (RunningStore& one : stores_) {
    if (one.store == &store) one.store = nullptr;
  }
  store.Close();
}

}  // namespace tinykv::simulation

absl::StatusOr<std::unique_ptr<tinykv::raftstore::Store>> tinykv::OpenServedStore(
    const raftstore::StoreOptions& options, const raftstore::StoreEnvironment& environment,
    raftstore::Extensions extensions) {
  return simulation::the_running_stores->Open(options, environment, std::move(extensions));
}

void tinykv::CloseServedStore(raftstore::Store& store) {
  simulation::the_running_stores->Close(store);
}
