#include "stage2-raftkv/raftstore/own/papers.h"

#include <string>

#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

// The value is a region with one peer.
std::string PapersKey(RegionId region) { return PeerIdKey(region) + 'p'; }

}  // namespace

absl::StatusOr<std::optional<Papers>> ReadPapers(lsm::DB& raft, RegionId region) {
  const std::string what = "the papers of " + NameOf(region);
  TKV_ASSIGN_OR_RETURN(const auto stored,
                       ReadStored<metapb::Region>(raft, kLogFamily, PapersKey(region), what));
  if (!stored) return std::nullopt;
  if (stored->peers_size() != 1) return DataLoss(what, " are damaged");
  return Papers{.known = *stored, .self = stored->peers(0)};
}

absl::Status WritePapers(lsm::DB& raft, const Papers& papers) {
  metapb::Region stored = papers.known;
  *stored.add_peers() = papers.self;
  lsm::WriteBatch batch;
  batch.Put(kLogFamily, PapersKey(stored.id()), stored.SerializeAsString());
  return raft.Write({.sync = false}, batch);
}

absl::Status ErasePeer(lsm::DB& raft, RegionId region) {
  lsm::WriteBatch batch;
  batch.Delete(kLogFamily, PapersKey(region));
  TKV_RETURN_IF_ERROR(raft.Write({.sync = false}, batch));
  return DeletePeer(raft, region);
}

}  // namespace tinykv::raftstore
