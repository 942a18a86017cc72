#include "database/undo/bursts.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <span>
#include <utility>

#include "common/storage/timestamp.h"

namespace tinykv::ctl::undo {
namespace {

constexpr size_t kSlotsMax = 1 << 18;
// A shorter history counts as if it had been quiet before.
constexpr uint64_t kJudgedSlotsMin = 60;
// A burst goes on after this many quiet slots, because its client may wait for an election.
constexpr uint64_t kQuietSlotsMax = 2;
// A burst of this length may be the usual load of a day, so the search continues within it.
constexpr size_t kBusySlotsMin = 15;

using Slots = std::span<const std::pair<uint64_t, Burst>>;

void Extend(Burst& burst, const Burst& more) {
  burst.changes += more.changes;
  burst.first = std::min(burst.first, more.first);
  burst.last = std::max(burst.last, more.last);
  if (burst.main_commit == more.main_commit) {
    burst.surplus += more.surplus;
  } else if (burst.surplus >= more.surplus) {
    burst.surplus -= more.surplus;
  } else {
    burst.main_commit = more.main_commit;
    burst.surplus = more.surplus - burst.surplus;
  }
}

// Returns the usual number of changes in `length` slots, of which all but `slots` are empty.
uint64_t MedianOf(Slots slots, uint64_t length) {
  std::vector<uint64_t> sizes;
  for (const auto& [number, slot] : slots) sizes.push_back(slot.changes);
  std::ranges::sort(sizes, std::greater());
  return length / 2 < sizes.size() ? sizes[length / 2] : 0;
}

// Returns the runs of slots that have clearly more than the `usual` changes.
std::vector<Slots> RunsAbove(Slots slots, uint64_t usual) {
  // Small numbers vary much by chance.
  const uint64_t limit = 2 * usual + static_cast<uint64_t>(2 * std::sqrt(usual));
  std::vector<Slots> runs;
  for (auto slot = slots.begin(); slot != slots.end(); ++slot) {
    if (slot->second.changes <= limit) continue;
    if (runs.empty() || slot->first > runs.back().back().first + kQuietSlotsMax + 1) {
      runs.emplace_back(slot, 1);
    } else {
      runs.back() = Slots(runs.back().data(), std::to_address(slot) + 1);
    }
  }
  return runs;
}

// Adds the burst of `run`, or else those that stand out from it. The recursion goes on only while
// the usual number of changes grows.
void AddBursts(Slots run, const Burst& around, std::vector<Burst>& bursts) {
  Burst whole = {.busy_first = around.first, .busy_last = around.last};
  for (const auto& [number, slot] : run) Extend(whole, slot);
  std::vector<Slots> inner;
  if (run.size() >= kBusySlotsMin) inner = RunsAbove(run, MedianOf(run, run.size()));
  if (inner.empty() || inner.front().size() == run.size()) return bursts.push_back(whole);
  for (const Slots part : inner) AddBursts(part, whole, bursts);
}

}  // namespace

void BurstFinder::Add(uint64_t commit) {
  ++changes_;
  Extend(slots_[MillisecondsOf(commit) / slot_ms_],
         {.changes = 1, .first = commit, .last = commit, .main_commit = commit, .surplus = 1});
  while (slots_.size() > kSlotsMax) {
    slot_ms_ *= 2;
    for (const auto& [number, slot] : std::exchange(slots_, {})) Extend(slots_[number / 2], slot);
  }
}

std::vector<Burst> BurstFinder::Largest(size_t count, uint64_t now) const {
  if (slots_.empty()) return {};
  const std::vector<std::pair<uint64_t, Burst>> slots(slots_.begin(), slots_.end());
  const uint64_t length = MillisecondsOf(now) / slot_ms_ + 1 - slots.front().first;
  std::vector<Burst> bursts;
  for (const Slots run : RunsAbove(slots, MedianOf(slots, std::max(length, kJudgedSlotsMin)))) {
    AddBursts(run, {.first = 0}, bursts);
  }
  std::ranges::reverse(bursts);  // A newer burst is more likely to be the mistake.
  // Long bursts are ranked by their rate, so that the load of other days hides no mistake.
  std::ranges::stable_sort(bursts, std::greater(), [this](const Burst& burst) {
    const uint64_t length_ms = MillisecondsOf(burst.last) - MillisecondsOf(burst.first);
    return static_cast<double>(burst.changes) /
           static_cast<double>(std::max<uint64_t>(length_ms / slot_ms_, kBusySlotsMin));
  });
  bursts.resize(std::min(bursts.size(), count));
  std::ranges::sort(bursts, {}, &Burst::first);
  return bursts;
}

}  // namespace tinykv::ctl::undo
