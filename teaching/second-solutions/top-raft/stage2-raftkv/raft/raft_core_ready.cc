// This file fills a Ready, and records that the owner has processed it (ready.h).
#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/your_code_here.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {
namespace {

// Adds what `later` says to `earlier`, if one message can say both. They have the same receiver.
bool MergeMessages(Message& earlier, const Message& later, size_t bytes_max) {
  if (earlier.term != later.term || earlier.from != later.from) return false;
  if (Is<AppendAck>(earlier) && Is<AppendAck>(later)) {
    Index& match = std::get<AppendAck>(earlier.body).match;
    match = std::max(match, std::get<AppendAck>(later.body).match);
    return true;
  }
  if (!Is<Append>(earlier) || !Is<Append>(later)) return false;
  Append& first = std::get<Append>(earlier.body);
  const Append& second = std::get<Append>(later.body);
  if (first.previous.index + first.entries.size() != second.previous.index) return false;
  size_t bytes = 0;
  for (const Entry& entry : first.entries) bytes += SizeOf(entry);
  for (const Entry& entry : second.entries) bytes += SizeOf(entry);
  if (bytes > bytes_max) return false;
  first.entries.insert(first.entries.end(), second.entries.begin(), second.entries.end());
  first.commit = second.commit;
  return true;
}

}  // namespace

// Sets ready.hard_state if it differs from the stored one, ready.entries to all entries that are
// not on disk yet, and ready.committed to the next entries to apply, up to options.apply_bytes_max.
void RaftCore::FillReady(Ready& ready) {
  if (hard_state() != stored_) ready.hard_state = hard_state();
  ready.entries = log_.Unstable();
  ready.committed = log_.NextToApply(options_.apply_bytes_max);
  for (Message& message : std::exchange(ready.messages, {})) {
    const auto last = std::find_if(ready.messages.rbegin(), ready.messages.rend(),
                                   [&](const Message& other) { return other.to == message.to; });
    if (last == ready.messages.rend() ||
        !MergeMessages(*last, message, options_.flow.message_bytes_max)) {
      ready.messages.push_back(std::move(message));
    }
  }
}

// Records that the hard state and the entries of `ready` are on disk, and that its committed
// entries were handed out.
void RaftCore::FinishReady(const Ready& ready) {
  if (ready.hard_state) stored_ = *ready.hard_state;
  if (!ready.entries.empty()) {
    log_.StableTo({ready.entries.back().index, ready.entries.back().term});
  }
  if (!ready.committed.empty()) log_.AppliedTo(ready.committed.back().index);
}

}  // namespace tinykv::raft
