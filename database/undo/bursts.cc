#include "database/undo/bursts.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/storage/timestamp.h"

namespace tinykv::ctl::undo {
namespace {

constexpr size_t kSlotsMax = 1 << 18;
// A shorter history counts as if it had been quiet before.
constexpr uint64_t kJudgedSlotsMin = 60;
// A burst goes on after this many quiet slots, because its client may wait for an election.
constexpr uint64_t kQuietSlotsMax = 2;

void Extend(Burst& burst, const Burst& more) {
  burst = {burst.changes + more.changes, std::min(burst.first, more.first),
           std::max(burst.last, more.last)};
}

}  // namespace

void BurstFinder::Add(uint64_t commit) {
  ++changes_;
  Extend(slots_[MillisecondsOf(commit) / slot_ms_], {1, commit, commit});
  while (slots_.size() > kSlotsMax) {
    slot_ms_ *= 2;
    for (const auto& [number, slot] : std::exchange(slots_, {})) Extend(slots_[number / 2], slot);
  }
}

std::vector<Burst> BurstFinder::Largest(size_t count, uint64_t now) const {
  if (slots_.empty()) return {};
  std::vector<uint64_t> sizes;
  for (const auto& [number, slot] : slots_) sizes.push_back(slot.changes);
  std::ranges::sort(sizes, std::greater());
  const uint64_t all = MillisecondsOf(now) / slot_ms_ + 1 - slots_.begin()->first;
  const uint64_t middle = std::max(all, kJudgedSlotsMin) / 2;
  const uint64_t median = middle < sizes.size() ? sizes[middle] : 0;

  std::vector<Burst> bursts;
  uint64_t last_busy = 0;
  Burst quiet;  // the changes since then
  for (const auto& [number, slot] : slots_) {
    Extend(quiet, slot);
    if (slot.changes <= 2 * median) continue;
    const bool goes_on = !bursts.empty() && number <= last_busy + kQuietSlotsMax + 1;
    goes_on ? Extend(bursts.back(), quiet) : bursts.push_back(slot);
    last_busy = number;
    quiet = {};
  }
  std::ranges::reverse(bursts);  // A newer burst is more likely to be the mistake.
  std::ranges::stable_sort(bursts, std::greater(), &Burst::changes);
  bursts.resize(std::min(bursts.size(), count));
  std::ranges::sort(bursts, {}, &Burst::first);
  return bursts;
}

}  // namespace tinykv::ctl::undo
