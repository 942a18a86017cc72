#include "stage4-txn/txn/extras/pending_commits.h"

#include <variant>

#include "common/env/coroutine.h"

namespace tinykv::txn {

PendingCommits::Entry PendingCommits::Add(std::vector<std::string> keys, uint64_t start) {
  const auto commit = std::make_shared<Commit>(Commit{.keys = std::move(keys), .earliest = start});
  MutexLock lock(mutex_);
  for (const std::string& key : commit->keys) commits_[key] = commit;
  return Entry(*this, commit);
}

PendingCommits::Commits PendingCommits::Find(const std::string& start, const std::string& end,
                                             uint64_t timestamp) {
  Commits found;
  MutexLock lock(mutex_);
  for (auto at = commits_.lower_bound(start); at != commits_.end(); ++at) {
    if (!end.empty() && at->first >= end) break;
    // A transaction commits after it began, so this reader does not see a later one.
    const bool is_repeated = !found.empty() && found.back() == at->second;
    if (at->second->earliest <= timestamp && !is_repeated) found.push_back(at->second);
  }
  return found;
}

asio::awaitable<void> PendingCommits::WaitForAll(Commits commits, uint64_t timestamp) {
  for (const auto& commit : commits) {
    co_await AwaitCallback<std::monostate>([&](auto done) {
      Wait(*commit, {timestamp, [done = std::move(done)]() mutable { done({}); }});
    });
  }
}

void PendingCommits::Wait(Commit& commit, Waiter reader) {
  {
    MutexLock lock(mutex_);
    if (!commit.has_ended && commit.earliest <= reader.timestamp) {
      commit.waiting.push_back(std::move(reader));
      return;
    }
  }
  reader.resume();
}

void PendingCommits::Raise(Commit& commit, uint64_t earliest) {
  std::vector<Waiter> passing;
  {
    MutexLock lock(mutex_);
    commit.earliest = earliest;
    for (Waiter& reader : std::exchange(commit.waiting, {})) {
      (reader.timestamp < earliest ? passing : commit.waiting).push_back(std::move(reader));
    }
  }
  for (Waiter& reader : passing) readers_.Post(std::move(reader.resume));
}

void PendingCommits::End(Commit& commit) {
  std::vector<Waiter> waiting;
  {
    MutexLock lock(mutex_);
    for (const std::string& key : commit.keys) commits_.erase(key);
    commit.has_ended = true;
    waiting = std::move(commit.waiting);
  }
  for (Waiter& reader : waiting) readers_.Post(std::move(reader.resume));
}

}  // namespace tinykv::txn
