#include "tests/simulation/watches/copy_watch.h"

#include <chrono>

#include "stage2-raftkv/raftstore/region.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {
namespace {

constexpr Duration kRecordInterval = std::chrono::seconds(2);

absl::StatusOr<std::string> SummaryOf(const metapb::Region& region, lsm::DB& kv) {
  std::string summary = Concat("the keys from ", Quote(region.start_key()), " to ",
                               Quote(region.end_key()), ", the peers");
  for (const metapb::Peer& peer : region.peers()) summary += Concat(' ', peer.id());
  const std::hash<std::string_view> hash;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    const auto at = kv.NewIterator({.lower_bound = region.start_key(),
                                    .upper_bound = raftstore::EndOf(region),
                                    .fill_cache = false},
                                   family);
    uint64_t records = 0;
    uint64_t sum = 0;
    for (at->SeekToFirst(); at->Valid(); at->Next(), ++records) {
      sum = (sum * 31 + hash(at->key())) * 31 + hash(at->value());
    }
    TKV_RETURN_IF_ERROR(at->status());
    summary += Concat(", ", Counted(records, "record"), " in ", kColumnFamilyNames[family],
                      " (hash ", sum % 1'000'000'007, ')');
  }
  return summary;
}

}  // namespace

void CopyWatch::Look(RunningStores& stores, Duration now) {
  if (now < next_look_) return;
  next_look_ = now + kRecordInterval;
  for (const RunningStore* running : stores.All()) {
    if (!running->has_no_locks()) continue;
    running->store->Inspect([this, running](const raftstore::Peers& peers) {
      for (const auto& [id, peer] : peers) Compare(*running, *peer);
    });
  }
}

void CopyWatch::Compare(const RunningStore& store, const raftstore::Peer& peer) {
  if (store.store == nullptr || !store.store->status().ok()) return;
  if (!peer.HasRegion() || peer.IsApplying()) return;
  Copies& copies = copies_[{store.is_scheduler(), peer.region_id(), peer.applied().index}];
  if (!copies.seen.insert(&store).second) return;
  const auto summary = SummaryOf(peer.region(), store.environment.engines.kv);
  if (!summary.ok())
    Found(store.process.name(), " cannot read a region: ", summary.status().ToString());
  // An ingestion reaches the disk before its apply state. So after a restart, a copy can be ahead
  // of its applied index until it has applied that entry again.
  const bool is_first_look = met_.emplace(&store, peer.region_id()).second;
  if (is_first_look && peer.core().log().last_index() > peer.applied().index) return;
  if (copies.summary.empty()) {
    copies.summary = *summary;
    copies.first_store = store.process.name();
  }
  if (*summary == copies.summary) return;
  Found("after entry ", peer.applied().index, ", region ", peer.region_id(), " has ", *summary,
        " on ", store.process.name(), ", but ", copies.summary, " on ", copies.first_store);
}

}  // namespace tinykv::simulation
