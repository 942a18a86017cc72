#include "stage2-raftkv/raftstore/extras/overlapped_write.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {
namespace {

// Messages wait for a faster write, because they are cheaper in one turn than on a second thread.
constexpr Duration kSlowWriteTime = std::chrono::milliseconds(10);

bool MayOvertake(const raft::Message& message, raft::Term stored_term) {
  const bool promises_only_term =
      raft::Is<raft::HeartbeatResponse>(message) || raft::Is<raft::TimeoutNow>(message);
  return raft::MaySendBeforeSync(message) || (promises_only_term && message.term <= stored_term);
}

// Moves the messages that wait in `earlier` to the front of those in `ready`.
void PrependMessages(raft::Ready& earlier, raft::Ready& ready) {
  ready.messages.insert(ready.messages.begin(), std::move_iterator(earlier.messages.begin()),
                        std::move_iterator(earlier.messages.end()));
}

}  // namespace

// ---- a peer ----

void Peer::OvertakeWrite() {
  std::erase_if(ready_.messages, raft::MaySendBeforeSync);  // BeginWrite() has sent them.
  raft::Ready& running = overtaking_.running.emplace();
  running.hard_state = ready_.hard_state;
  running.entries = std::exchange(ready_.entries, {});
  running.must_sync = ready_.must_sync;
  SplitReady(running);
  EndWrite();
}

bool Peer::BeginOvertaking(bool write_has_ended, std::vector<ApplyEntries>& committed) {
  ProposeWaiting();
  const bool finishes_write = write_has_ended && overtaking_.running.has_value();
  const bool may_apply = apply_backlog_bytes_ < services_.options.apply_backlog_bytes_max;
  if (!finishes_write && (stage_ != Stage::kNone || !may_apply || !node_.HasReady())) {
    PublishView();
    return false;
  }
  ready_ = node_.TakeReady();
  PublishView();
  stage_ = Stage::kWriting;
  if (!may_apply) ready_.committed.clear();
  SplitReady(overtaking_.next);
  SendBeforeSync();
  HandOverCommitted(committed);
  if (!finishes_write) return true;
  raft::Ready written = *std::exchange(overtaking_.running, std::nullopt);
  PrependMessages(written, ready_);
  ready_.hard_state = written.hard_state;
  ready_.snapshot = std::move(written.snapshot);
  ready_.must_sync = written.must_sync;
  // A waiting snapshot will delete the stored log, even entries that follow it.
  if (!overtaking_.next.snapshot) ready_.entries = std::move(written.entries);
  return true;
}

void Peer::SplitReady(raft::Ready& later) {
  if (ready_.snapshot) later.snapshot = std::exchange(ready_.snapshot, std::nullopt);
  ready_.hard_state.reset();
  ready_.entries.clear();
  ready_.must_sync = false;
  for (raft::Message& message : std::exchange(ready_.messages, {})) {
    const bool is_answer = raft::Is<raft::HeartbeatResponse>(message);
    if (is_answer && overtaking_.repeated_in_tick == tick_) continue;
    if (MayOvertake(message, overtaking_.stored_term)) {
      ready_.messages.push_back(std::move(message));
    } else if (later.messages.empty() || later.messages.back() != message) {
      later.messages.push_back(std::move(message));
    }
  }
  if (!IsLeader() || applied_.term != core().term() || applied_.index < boundary_change_) return;
  for (raft::ReadState& read : ready_.reads) read.index = std::min(read.index, applied_.index);
}

void Peer::JoinReady() {
  raft::Ready earlier = std::exchange(overtaking_.next, {});
  PrependMessages(earlier, ready_);
  if (ready_.snapshot || !earlier.snapshot) return;
  ready_.snapshot = std::move(earlier.snapshot);
  ready_.must_sync = true;
}

// A leader repeats an unanswered probe after each answer to a heartbeat, and reads can cause
// thousands of these in a second. So after a repetition, SplitReady() drops them until the next
// tick.
void Peer::NoteRepetition(const raft::Message& message) {
  const auto* append = std::get_if<raft::Append>(&message.body);
  if (append == nullptr || append->entries.empty()) return;
  if (std::exchange(overtaking_.previous, append->previous) == append->previous) {
    overtaking_.repeated_in_tick = tick_;
  }
}

// ---- the store ----

Duration Store::write_wait() const {
  const Duration began = write_began_;
  return began == Duration(0) ? began : environment_.clock.Now() - began;
}

std::vector<Peer*> Store::WriteWithStandIn(lsm::WriteBatch& batch, bool must_sync,
                                           std::vector<Peer*> peers) {
  const std::vector<Applied> ended = std::exchange(ended_, {});
  for (const Applied& one : ended) {
    if (!peers_.contains(one.region)) AddDeletionOfPeer(one.region, batch);
  }
  must_sync = must_sync || !ended.empty();
  write_ = RunningWrite{.peers = std::move(peers)};
  if (was_write_slow_) OvertakeWrite();
  write_began_ = environment_.clock.Now();
  absl::Status result;
  inbox_->Block(/*lends_at_once=*/was_write_slow_,
                [&] { result = environment_.engines.raft.Write({.sync = must_sync}, batch); });
  was_write_slow_ = write_wait() > kSlowWriteTime || (was_write_slow_ && !must_sync);
  write_began_ = Duration(0);
  RunningWrite write = *std::exchange(write_, std::nullopt);
  if (!status().ok()) return {};
  for (const Applied& one : ended) {
    if (result.ok()) result = Life().OnApplied(one);
  }
  if (!result.ok()) {
    Fail(std::move(result));
    return {};
  }
  if (!write.is_overtaken) return EndWrites(std::move(write.peers));
  Overtake(write.peers, /*write_has_ended=*/true);
  // End the turn, so that peers can begin and end even if there is always more to write.
  Inspect([](const Peers&) {});
  return {};
}

void Store::OvertakeWrite() {
  if (!write_ || std::exchange(write_->is_overtaken, true)) return;
  for (Peer* peer : write_->peers) peer->OvertakeWrite();
  environment_.transport.Flush();
}

void Store::Overtake(const std::vector<Peer*>& peers, bool write_has_ended) {
  if (!status().ok()) return;
  std::vector<ApplyEntries> committed;
  std::vector<Peer*> begun;
  for (Peer* peer : peers) {
    overtaken_.insert(peer->region_id());
    if (peer->BeginOvertaking(write_has_ended, committed)) begun.push_back(peer);
  }
  if (!committed.empty()) applier_.Apply(std::move(committed));
  for (Peer* peer : begun) peer->EndWrite();
  environment_.transport.Flush();
}

bool Store::FitsInMemory(const raft::Message& message) {
  const auto* append = std::get_if<raft::Append>(&message.body);
  if (!write_ || append == nullptr || append->entries.empty()) return true;
  if (write_->received_bytes >= options_.unwritten_bytes_max) return false;
  for (const raft::Entry& entry : append->entries) write_->received_bytes += raft::SizeOf(entry);
  return true;
}

}  // namespace tinykv::raftstore
