#include "database/txn/deadlocks/wait_graph.h"

#include <algorithm>
#include <vector>

namespace tinykv::control {
namespace {

// A key or a wait needs about this much memory in addition to its message.
constexpr size_t kNodeBytes = 200;

}  // namespace

lockpb::DetectResponse WaitGraph::Update(const lockpb::DetectRequest& request, Duration now) {
  while (!by_age_.empty() && by_age_.begin()->first + kLifetime <= now) {
    Remove(by_age_.begin()->second);
  }
  // Search only after all changes, because old and new edges together may form a false cycle.
  std::set<std::pair<uint64_t, std::string_view>> newest_first;
  for (const lockpb::ContendedKey& contended : request.keys()) {
    Remove(contended.key());
    if (contended.waits().empty() || bytes_ >= bytes_max_) continue;
    Add(contended, now);
    uint64_t waited_ms = UINT64_MAX;
    for (const auto& wait : contended.waits()) waited_ms = std::min(waited_ms, wait.waited_ms());
    newest_first.emplace(waited_ms, contended.key());
  }
  lockpb::DetectResponse response;
  for (const auto& [waited_ms, key] : newest_first) {
    while (auto deadlock = BreakCycle(key)) *response.add_deadlocks() = *std::move(deadlock);
  }
  return response;
}

void WaitGraph::Add(const lockpb::ContendedKey& contended, Duration now) {
  auto& [key, added] = *keys_.try_emplace(contended.key()).first;
  added = {.owner = contended.owner(),
           .reported = now,
           .bytes = contended.ByteSizeLong() + kNodeBytes * (contended.waits_size() + 1)};
  for (const kvextpb::LockWait& wait : contended.waits()) {
    if (wait.waiter() == added.owner) continue;
    added.waits[wait.waiter()] = wait;
    edges_.emplace(wait.waiter(), key);
  }
  by_age_.emplace(now, key);
  bytes_ += added.bytes;
}

void WaitGraph::Remove(std::string_view key) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return;
  for (const auto& [waiter, wait] : found->second.waits) edges_.erase({waiter, key});
  by_age_.erase({found->second.reported, key});
  bytes_ -= found->second.bytes;
  keys_.erase(found);
}

std::optional<lockpb::Deadlock> WaitGraph::BreakCycle(std::string_view key) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return std::nullopt;
  Key& contended = found->second;
  std::map<uint64_t, Edge> reached_by = {{contended.owner, {}}};
  std::vector<uint64_t> reached = {contended.owner};
  size_t next = 0;
  for (; next < reached.size() && !contended.waits.contains(reached[next]); ++next) {
    const uint64_t waiter = reached[next];
    for (auto at = edges_.lower_bound({waiter, {}}); at != edges_.end() && at->first == waiter;
         ++at) {
      const uint64_t owner = keys_.find(at->second)->second.owner;
      if (reached_by.emplace(owner, *at).second) reached.push_back(owner);
    }
  }
  if (next == reached.size()) return std::nullopt;

  const uint64_t victim = reached[next];
  std::vector<Edge> backwards = {{victim, key}};
  while (backwards.back().first != contended.owner) {
    backwards.push_back(reached_by.at(backwards.back().first));
  }
  lockpb::Deadlock deadlock;
  deadlock.set_lock_ts(contended.owner);
  deadlock.set_lock_key(std::string(key));
  deadlock.set_deadlock_key(std::string(backwards[1].second));
  for (; !backwards.empty(); backwards.pop_back()) {
    *deadlock.add_wait_chain() = WaitOf(backwards.back());
  }
  edges_.erase({victim, key});
  contended.waits.erase(victim);
  return deadlock;
}

kvextpb::LockWait WaitGraph::WaitOf(const Edge& edge) const {
  const auto& [key, contended] = *keys_.find(edge.second);
  kvextpb::LockWait wait = contended.waits.at(edge.first);
  wait.set_key(key);
  wait.set_owner(contended.owner);
  return wait;
}

}  // namespace tinykv::control
