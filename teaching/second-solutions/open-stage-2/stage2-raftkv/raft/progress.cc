#include "stage2-raftkv/raft/progress.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/coding.h"

namespace tinykv::raft {

Progress::Progress(Index next, const FlowLimits& limits) : limits_(limits), next_(next) {
  TKV_CHECK(next > 0 && "indexes begin with 1");
}

size_t Progress::in_flight_messages() const {
  const auto* replicate = std::get_if<Replicate>(&state_);
  return replicate == nullptr ? 0 : replicate->in_flight.size();
}

size_t Progress::in_flight_bytes() const {
  size_t sum = 0;
  if (const auto* replicate = std::get_if<Replicate>(&state_)) {
    for (const auto& [last, bytes] : replicate->in_flight) sum += bytes;
  }
  return sum;
}

bool Progress::MaySend() const {
  if (const auto* probe = std::get_if<Probe>(&state_)) return !probe->is_out;
  if (state() == State::kSnapshot) return false;
  return in_flight_messages() == 0 || (in_flight_messages() < limits_.in_flight_messages_max &&
                                       in_flight_bytes() < limits_.in_flight_bytes_max);
}

void Progress::Sent(Index last, size_t bytes) {
  if (auto* probe = std::get_if<Probe>(&state_)) probe->is_out = true;
  auto* replicate = std::get_if<Replicate>(&state_);
  if (replicate == nullptr || last < next_) return;
  replicate->in_flight[last] = bytes;
  next_ = last + 1;
}

bool Progress::BackOff(Index rejected, Index hint) {
  if (rejected == 0) rejected = next_ - 1;
  if (state() == State::kSnapshot || rejected <= match_) return false;
  if (state() == State::kReplicate) {
    next_ = match_ + 1;  // An append was lost.
  } else if (rejected == next_ - 1) {
    next_ = std::clamp(hint, match_, rejected - 1) + 1;
  } else {
    return false;
  }
  state_ = Probe();
  return true;
}

void Progress::Nudge() {
  if (MaySend()) return;
  if (auto* replicate = std::get_if<Replicate>(&state_)) {
    replicate->in_flight.erase(replicate->in_flight.begin());
  } else if (state() == State::kProbe) {
    state_ = Probe();
  }
}

void Progress::NeedSnapshot() { state_ = NeedsSnapshot(); }

bool Progress::wants_snapshot() const {
  const auto* snapshot = std::get_if<NeedsSnapshot>(&state_);
  return snapshot != nullptr && snapshot->sent == 0;
}

void Progress::SnapshotSent(Index index) { state_ = NeedsSnapshot{index, 0}; }

void Progress::SnapshotFailed() {
  const auto* snapshot = std::get_if<NeedsSnapshot>(&state_);
  if (snapshot == nullptr) return;
  // Perhaps only the answer was lost, so ask whether the member has the snapshot.
  next_ = std::max(match_, snapshot->sent) + 1;
  state_ = Probe();
}

void Progress::TickSnapshot(uint32_t ticks_max) {
  auto* snapshot = std::get_if<NeedsSnapshot>(&state_);
  if (snapshot == nullptr || snapshot->sent == 0) return;
  if (++snapshot->ticks >= ticks_max) SnapshotFailed();
}

void Progress::NoteSnapshotAlive() {
  if (auto* snapshot = std::get_if<NeedsSnapshot>(&state_)) snapshot->ticks = 0;
}

void Progress::EncodeTo(std::string& out) const {
  for (const uint64_t number : {match_, next_, uint64_t{state_.index()}}) {
    PutVarint64(&out, number);
  }
  if (const auto* probe = std::get_if<Probe>(&state_)) PutVarint64(&out, probe->is_out ? 1 : 0);
  if (const auto* snapshot = std::get_if<NeedsSnapshot>(&state_)) PutVarint64(&out, snapshot->sent);
  PutVarint64(&out, in_flight_messages());
  if (const auto* replicate = std::get_if<Replicate>(&state_)) {
    for (const auto& [last, bytes] : replicate->in_flight) {
      PutVarint64(&out, last);
      PutVarint64(&out, bytes);
    }
  }
}

}  // namespace tinykv::raft
