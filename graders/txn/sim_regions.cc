#include "graders/txn/sim_regions.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::grading {

SimRegions::SimRegions() {
  Region& first = regions_[""];
  first.region.set_id(1);
  for (uint64_t store = 1; store <= kStores; ++store) {
    metapb::Peer& peer = *first.region.add_peers();
    peer.set_id(store);
    peer.set_store_id(store);
  }
  first.leader = first.region.peers(0);
  Renew(first.region);
}

const metapb::Region& SimRegions::RegionOf(std::string_view key) const {
  return std::prev(regions_.upper_bound(key))->second.region;
}

const metapb::Region& SimRegions::RegionBefore(std::string_view end) const {
  return std::prev(end.empty() ? regions_.end() : regions_.lower_bound(end))->second.region;
}

void SimRegions::SplitOrMerge(const std::string& key) {
  const auto found = Find(key);
  metapb::Region& region = found->second.region;
  if (found->first == key) {
    Region& left = std::prev(found)->second;
    if (left.leader.store_id() != found->second.leader.store_id()) return;
    left.region.set_end_key(region.end_key());
    // A real merge makes a new region, so no region gains keys within a term.
    left.term = std::max(left.term, found->second.term) + 1;
    Renew(left.region);
    regions_.erase(found);
    return;
  }
  Region right = found->second;
  right.region.set_id(++last_id_);
  right.region.set_start_key(key);
  region.set_end_key(key);
  Renew(region);
  Renew(right.region);
  regions_[key] = std::move(right);
}

void SimRegions::ChangePeers(const std::string& key) { Renew(Find(key)->second.region); }

void SimRegions::Transfer(const std::string& key) {
  if (applying_ > 0) return;
  Region& region = Find(key)->second;
  region.leader = region.region.peers(region.leader.store_id() == 1 ? 1 : 0);
  ++region.term;
}

absl::StatusOr<SimRegions::Region> SimRegions::Match(uint64_t store,
                                                     const kvrpcpb::Context& context) const {
  errorpb::Error error;
  for (const auto& [start, known] : regions_) {
    const metapb::Region& region = known.region;
    if (region.id() != context.region_id()) continue;
    if (known.leader.store_id() != store) {
      error.set_message(Concat("store ", store, " does not lead region ", region.id()));
      *error.mutable_not_leader()->mutable_leader() = known.leader;
    } else if (context.term() != 0 && context.term() != known.term) {
      error.set_message(Concat("region ", region.id(), " had another leader meanwhile"));
      error.mutable_stale_command();
    } else if (region.region_epoch().version() != context.region_epoch().version()) {
      error.set_message(Concat("region ", region.id(), " has changed"));
      *error.mutable_epoch_not_match()->add_current_regions() = region;
    } else {
      return known;
    }
    return RegionErrorStatus(error);
  }
  error.set_message(Concat("region ", context.region_id(), " does not exist"));
  error.mutable_region_not_found()->set_region_id(context.region_id());
  return RegionErrorStatus(error);
}

void SimRegions::Renew(metapb::Region& region) {
  region.mutable_region_epoch()->set_version(++last_version_);
}

}  // namespace tinykv::grading
