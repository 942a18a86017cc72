#include "stage4-txn/txn/own/wait_graph.h"

#include <utility>

namespace tinykv::txn {

std::optional<WaitGraph::Ticket> WaitGraph::Join(std::vector<std::string> keys) {
  MutexLock lock(mutex_);
  bool must_wait = false;
  for (const std::string& key : keys) {
    const auto line = lines_.find(key);
    if (line == lines_.end()) continue;
    if (line->second.waiting >= waiting_max_) return std::nullopt;
    must_wait = true;
  }
  const uint64_t number = ++last_number_;
  Node& node = nodes_[number];
  node.keys = std::move(keys);
  for (const std::string& key : node.keys) {
    Line& line = lines_[key];
    if (must_wait) ++line.waiting;
    if (const uint64_t earlier = std::exchange(line.last, number); earlier != 0) {
      nodes_.at(earlier).followers.push_back(number);
      ++node.awaited;
    }
  }
  return Ticket{number, must_wait};
}

WaitGraph::Ticket WaitGraph::JoinBehindAll() {
  MutexLock lock(mutex_);
  const uint64_t number = ++last_number_;
  size_t awaited = 0;
  for (auto& [earlier, node] : nodes_) {
    if (node.keys.empty()) continue;
    node.followers.push_back(number);
    ++awaited;
  }
  nodes_[number].awaited = awaited;
  return {number, awaited > 0};
}

void WaitGraph::Park(uint64_t number, Task resume) {
  {
    MutexLock lock(mutex_);
    Node& node = nodes_.at(number);
    node.resume = std::move(resume);
    if (node.awaited > 0) return;
  }
  Wake(number);
}

void WaitGraph::Leave(uint64_t number) {
  std::vector<uint64_t> ready;
  {
    MutexLock lock(mutex_);
    const auto left = nodes_.extract(number);
    if (!left) return;  // The graph is closed.
    for (const std::string& key : left.mapped().keys) {
      if (lines_.at(key).last == number) lines_.erase(key);
    }
    for (const uint64_t follower : left.mapped().followers) {
      Node& node = nodes_.at(follower);
      if (--node.awaited > 0) continue;
      for (const std::string& key : node.keys) --lines_.at(key).waiting;
      if (node.resume) ready.push_back(follower);
    }
  }
  for (const uint64_t follower : ready) Wake(follower);
}

void WaitGraph::Close() {
  std::map<uint64_t, Node> dropped;  // It dies after the lock, because its tasks call Leave().
  MutexLock lock(mutex_);
  dropped.swap(nodes_);
  lines_.clear();
}

// The task stays in the graph until it runs, so that Close() can still destroy it.
void WaitGraph::Wake(uint64_t number) {
  executor_.Post([self = shared_from_this(), number] {
    if (Task resume = self->TakeTask(number)) resume();
  });
}

Task WaitGraph::TakeTask(uint64_t number) {
  MutexLock lock(mutex_);
  const auto found = nodes_.find(number);
  return found == nodes_.end() ? Task() : std::move(found->second.resume);
}

}  // namespace tinykv::txn
