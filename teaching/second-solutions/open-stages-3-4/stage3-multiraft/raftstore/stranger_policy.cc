#include "stage3-multiraft/raftstore/stranger_policy.h"

#include "stage2-raftkv/raftstore/own/papers.h"

namespace tinykv::raftstore {

Reaction JudgeStranger(const Stranger& stranger) {
  if (!VouchesForReceiver(stranger.message)) return Reaction::kDrop;
  if (stranger.tombstone != nullptr) {
    const bool is_late = ConfVerOf(stranger.region) < ConfVerOf(*stranger.tombstone);
    if (is_late || stranger.message.to == stranger.removed) return Reaction::kDrop;
  }
  return stranger.map.FindOverlap(stranger.region) ? Reaction::kKeep : Reaction::kBegin;
}

}  // namespace tinykv::raftstore
