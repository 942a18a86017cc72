#include "stage3-multiraft/raftstore/split.h"

#include <algorithm>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

absl::Status CheckSplit(const metapb::Region& region, const raft_cmdpb::SplitRequest& split) {
  const std::string& key = split.split_key();
  if (!Contains(region, key) || key == region.start_key()) {
    return InvalidArgument("key ", Quote(key), " is not inside ", NameOf(region.id()));
  }
  if (split.new_region_id() == 0 || split.new_region_id() == region.id()) {
    return InvalidArgument("the new region needs an id of its own");
  }
  raft::Membership ids(split.new_peer_ids().begin(), split.new_peer_ids().end());
  ids.erase(raft::kNone);
  if (split.new_peer_ids_size() != region.peers_size() || std::ssize(ids) != region.peers_size()) {
    return InvalidArgument("the new region needs ", region.peers_size(), " different peer ids");
  }
  return absl::OkStatus();
}

metapb::Region ApplySplit(const raft_cmdpb::SplitRequest& split, metapb::Region& region) {
  region.mutable_region_epoch()->set_version(region.region_epoch().version() + 1);
  metapb::Region upper = region;
  upper.set_id(split.new_region_id());
  upper.set_start_key(split.split_key());
  for (int i = 0; i < upper.peers_size(); ++i) {
    upper.mutable_peers(i)->set_id(split.new_peer_ids(i));
  }
  region.set_end_key(split.split_key());
  return upper;
}

}  // namespace tinykv::raftstore
