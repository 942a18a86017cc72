// Fills a Ready, and records that the owner has processed it. ready.h has the contract.
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

void RaftCore::FillReady(Ready& ready) {
  const HardState now = hard_state();
  if (now != stored_) ready.hard_state = now;
  ready.entries = log_.Unstable();
  ready.committed = log_.NextToApply(options_.apply_bytes_max);
}

void RaftCore::FinishReady(const Ready& ready) {
  stored_ = ready.hard_state.value_or(stored_);
  // Another leader may have replaced the last entries since. The first ones are still on disk.
  for (const Entry& entry : ready.entries) log_.StableTo({entry.index, entry.term});
  for (const Entry& entry : ready.committed) log_.AppliedTo(entry.index);
}

}  // namespace tinykv::raft
