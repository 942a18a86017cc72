#include "stage3-multiraft/extras/raw/write_gate.h"

#include <algorithm>
#include <bitset>
#include <functional>
#include <utility>

#include "common/env/coroutine.h"

namespace tinykv {

bool WriteGate::Enter(Pass& pass) {
  MutexLock lock(mutex_);
  bool is_first = true;
  for (const uint16_t slot : pass.slots_) is_first = is_first && slots_[slot].waiting == 0;
  if (is_first && Fits(pass)) {
    Admit(pass);
    return true;
  }
  for (const uint16_t slot : pass.slots_) ++slots_[slot].waiting;
  waiting_.push_back(&pass);
  return false;
}

void WriteGate::Leave(Pass& pass) {
  MutexLock lock(mutex_);
  for (const uint16_t slot : pass.slots_) {
    --(pass.is_admitted_ ? slots_[slot].holders : slots_[slot].waiting);
  }
  if (!pass.is_admitted_) waiting_.remove(&pass);
  if (!waiting_.empty()) AdmitWaiting();
}

bool WriteGate::Fits(const Pass& pass) const {
  for (const uint16_t number : pass.slots_) {  // NOLINT(readability-use-anyofallof)
    const Slot& slot = slots_[number];
    const bool can_share = slot.mode == Mode::kShared && pass.mode_ == Mode::kShared;
    if (slot.holders > 0 && !can_share) return false;
  }
  return true;
}

void WriteGate::Admit(Pass& pass) {
  pass.is_admitted_ = true;
  for (const uint16_t slot : pass.slots_) {
    ++slots_[slot].holders;
    slots_[slot].mode = pass.mode_;
  }
}

void WriteGate::AdmitWaiting() {
  std::bitset<kSlots> is_wanted;  // by a pass that is ahead
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    Pass& pass = **at;
    if (std::ranges::any_of(pass.slots_, [&](uint16_t slot) { return is_wanted.test(slot); }) ||
        !Fits(pass)) {
      for (const uint16_t slot : pass.slots_) is_wanted.set(slot);
      ++at;
      continue;
    }
    at = waiting_.erase(at);
    for (const uint16_t slot : pass.slots_) --slots_[slot].waiting;
    Admit(pass);
    if (pass.resume_ != nullptr) executor_.Post(std::move(pass.resume_));
  }
}

void WriteGate::Pass::Add(std::string_view key) {
  const auto slot = static_cast<uint16_t>(std::hash<std::string_view>()(key) % kSlots);
  const auto place = std::ranges::lower_bound(slots_, slot);
  if (place == slots_.end() || *place != slot) slots_.insert(place, slot);
}

asio::awaitable<void> WriteGate::Pass::Wait() {
  co_await AwaitCallback<bool>([this](auto done) {
    Task resume = [done = std::move(done)]() mutable { done(true); };
    WriteGate& gate = gate_;
    MutexLock lock(gate.mutex_);
    if (is_admitted_) return gate.executor_.Post(std::move(resume));
    resume_ = std::move(resume);
  });
}

}  // namespace tinykv
