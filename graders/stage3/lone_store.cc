#include "graders/stage3/lone_store.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/cluster/store_process.h"
#include "graders/stage3/region_promises.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {

absl::Status LoneStore::OpenEngines() {
  TKV_ASSIGN_OR_RETURN(raft_,
                       lsm::DB::Open(OptionsOf(raftstore::RaftColumnFamilies()), kRaftFolder));
  TKV_ASSIGN_OR_RETURN(kv_, lsm::DB::Open(OptionsOf(raftstore::KvColumnFamilies()), kKvFolder));
  return absl::OkStatus();
}

absl::Status LoneStore::Start(raftstore::Extensions extensions) {
  snapshots_ = std::make_unique<raftstore::Snapshots>(
      *kv_, OptionsOf(raftstore::KvColumnFamilies()), kSnapshotFolder, rate_);
  const raftstore::StoreEnvironment environment = {.engines = engines(),
                                                   .clock = clock_,
                                                   .transport = *this,
                                                   .snapshots = *snapshots_,
                                                   .raft = actor_,
                                                   .apply = applier_,
                                                   .snapshot = applier_};
  TKV_ASSIGN_OR_RETURN(
      store_, raftstore::Store::Open({.store_id = id_, .random_seed = random_.Next()}, environment,
                                     std::move(extensions)));
  return absl::OkStatus();
}

void LoneStore::FailPower() {
  disk_.Halt();
  // A closing store runs its remaining tasks. Each of its actors may throw once.
  const auto close = [this] {
    store_->Close();
    return Result();
  };
  while (store_ != nullptr && Guarded(close)) {
  }
  store_.reset();
  snapshots_.reset();
  kv_.reset();
  raft_.reset();
  for (sim::SimExecutor* executor : {&background_, &actor_, &applier_}) executor->Clear();
  disk_.Crash(random_);
  disk_.SetFaults({});
}

void LoneStore::Deliver(const raft_serverpb::RaftMessage& message) {
  receiver_(message.from_peer().store_id(), {message.SerializeAsString()});
}

absl::Status LoneStore::Send(StoreId to, std::string message) {
  raft_serverpb::RaftMessage parsed;
  // The receiver would refuse any other message.
  if (parsed.ParseFromString(message) && parsed.to_peer().store_id() == to &&
      parsed.from_peer().store_id() == id_) {
    sent_.push_back(std::move(parsed));
  }
  return absl::OkStatus();
}

lsm::Options LoneStore::OptionsOf(std::vector<std::string> column_families) {
  return StoreEngineOptions(disk_, background_, /*small_tables=*/true, std::move(column_families));
}

raft_serverpb::RaftMessage EnvelopeOf(const metapb::Region& region, const metapb::Peer& from,
                                      const metapb::Peer& to) {
  raft_serverpb::RaftMessage message;
  message.set_region_id(region.id());
  *message.mutable_from_peer() = from;
  *message.mutable_to_peer() = to;
  *message.mutable_region_epoch() = region.region_epoch();
  return message;
}

raft_serverpb::RaftMessage With(raft_serverpb::RaftMessage envelope, raft::Term term,
                                raft::MessageBody body) {
  *envelope.mutable_message() = raft::ToWire({.from = envelope.from_peer().id(),
                                              .to = envelope.to_peer().id(),
                                              .term = term,
                                              .body = std::move(body)});
  return envelope;
}

Result CheckKvEngine(lsm::DB& kv, const ClusterHistory& history,
                     const std::vector<metapb::Region>& held) {
  const auto states = raftstore::ReadRegionStates(kv);
  auto data = ContentOf(kv, {});
  if (!states.ok()) return FailedCall("the states of the regions are unreadable", states.status());
  if (!data.ok()) return FailedCall("the kv engine cannot be read", data.status());
  std::map<uint64_t, metapb::Region> saved;
  for (const raft_serverpb::RegionLocalState& local : *states) {
    const metapb::Region& region = local.region();
    if (local.state() != raft_serverpb::Tombstone) {
      saved[region.id()] = region;
    } else if (kv.Get({}, raftstore::kMetaFamily, raftstore::ApplyStateKey(region.id()))
                   .value_or(std::nullopt)) {
      return Wrong(promise::kRegionEnds, "region ", region.id(),
                   " has a tombstone, but still an apply state");
    }
  }
  for (const metapb::Region& region : held) {
    const auto state = saved.extract(region.id());
    if (state && state.mapped().SerializeAsString() == region.SerializeAsString()) continue;
    return Wrong(promise::kRegionBegins, "the store has ", ToString(region),
                 ", but the kv engine has ", state ? ToString(state.mapped()) : "no such region");
  }
  if (!saved.empty()) {
    return Wrong(promise::kLeavesNothing, "the kv engine has ", ToString(saved.begin()->second),
                 ", but the store has no such peer, so it must be a tombstone");
  }
  std::sort(data->begin(), data->end());
  const std::vector<std::string> expected = history.DataOf(held);
  const auto [found, right] = std::ranges::mismatch(*data, expected);
  if (right != expected.end() && (found == data->end() || *right < *found)) {
    return Wrong(promise::kLeavesNothing, "the pair ", Quote(*right),
                 " is lost, but its region is still here");
  }
  if (found == data->end()) return std::nullopt;
  return Wrong(promise::kLeavesNothing, "the kv engine has the pair ", Quote(*found),
               " of no region of this store");
}

}  // namespace tinykv::grading
