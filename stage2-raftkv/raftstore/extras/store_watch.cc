#include "stage2-raftkv/raftstore/extras/store_watch.h"

#include <utility>

namespace tinykv::raftstore {

void StoreWatch::Add(StoreId store) {
  if (watched_.size() < kStoresMax) watched_.try_emplace(store);
}

std::vector<StoreId> StoreWatch::stores() const {
  std::vector<StoreId> stores;
  for (const auto& [store, watched] : watched_) stores.push_back(store);
  return stores;
}

std::vector<StoreId> StoreWatch::Tick() {
  ++now_;
  std::vector<StoreId> silent;
  for (auto& [store, watched] : watched_) {
    if (++watched.ticks == ticks_max_) silent.push_back(store);
  }
  return silent;
}

bool StoreWatch::Hear(StoreId store, uint64_t running_since) {
  Add(store);
  const auto found = watched_.find(store);
  if (found == watched_.end()) return false;
  Watched& watched = found->second;
  const bool was_silent = watched.ticks >= ticks_max_;
  watched.ticks = 0;
  const uint64_t before = std::exchange(watched.running_since, running_since);
  return was_silent || (before != 0 && before != running_since);
}

uint64_t StoreWatch::TicksSince(StoreId store) const {
  const auto found = watched_.find(store);
  return found == watched_.end() ? 0 : found->second.ticks;
}

}  // namespace tinykv::raftstore
