// LoneStore runs one store on a simulated disk. The caller plays all other stores, and decides when
// the store's actor and its applier run.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "graders/stage3/region_history.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::grading {

class LoneStore final : public Transport {
 public:
  LoneStore(StoreId id, uint64_t seed) : id_(id), random_(seed) {}
  ~LoneStore() override { FailPower(); }

  // Opens the engines. Must be called first, and again after FailPower().
  absl::Status OpenEngines();
  absl::Status Start(raftstore::Extensions extensions);
  // Destroys the store and the engines. Unsynced data may be lost, and the disk works again.
  void FailPower();

  // Puts a message into the inbox of the store.
  void Deliver(const raft_serverpb::RaftMessage& message);
  // These run one turn of an actor. They return false if it has nothing to do.
  bool RunStore() { return actor_.ready_count() > 0 && actor_.RunOne(); }
  bool RunApplier() { return applier_.ready_count() > 0 && applier_.RunOne(); }
  // Puts a tick into the inbox. REQUIRES: the store's actor has nothing to do.
  void Tick() { actor_.RunOne(); }

  raftstore::Store& store() { return *store_; }
  raftstore::Engines engines() { return {*raft_, *kv_}; }
  sim::SimFileSystem& disk() { return disk_; }
  // Returns the messages that the store has sent. The caller may clear them.
  std::vector<raft_serverpb::RaftMessage>& sent() { return sent_; }

  // These methods implement Transport.
  absl::Status Send(StoreId to, std::string message) override;
  void Transfer(StoreId, std::unique_ptr<ChunkSource>, TransferDone) override {}
  void SetReceiver(Receiver receiver) override { receiver_ = std::move(receiver); }
  void SetAcceptor(Acceptor) override {}

 private:
  lsm::Options OptionsOf(std::vector<std::string> column_families);

  const StoreId id_;
  Random random_;
  sim::SimClock clock_;
  sim::SimFileSystem disk_;
  sim::SimExecutor background_{clock_};
  sim::SimExecutor actor_{clock_};
  sim::SimExecutor applier_{clock_};
  raftstore::RateLimit rate_{0, clock_};
  Receiver receiver_;
  std::vector<raft_serverpb::RaftMessage> sent_;
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::Snapshots> snapshots_;
  std::unique_ptr<raftstore::Store> store_;
};

// Returns a message without content, whose sender knows `region`.
raft_serverpb::RaftMessage EnvelopeOf(const metapb::Region& region, const metapb::Peer& from,
                                      const metapb::Peer& to);
// Returns the envelope with a Raft message in it.
raft_serverpb::RaftMessage With(raft_serverpb::RaftMessage envelope, raft::Term term,
                                raft::MessageBody body);

// Compares the kv engine with the regions that must have their data and their states in it.
Result CheckKvEngine(lsm::DB& kv, const ClusterHistory& history,
                     const std::vector<metapb::Region>& held);

}  // namespace tinykv::grading
