#include "common/client/txn/run_scope.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/txn/transaction.h"
#include "common/client/txn/txn_status.h"

namespace asio::detail {
struct awaitable_thread_has_context_switched;
}  // namespace asio::detail

namespace tinykv {
namespace {

// Asio has no public variables that are local to a stack of coroutines. But it keeps a flag for
// each stack, whose address identifies the stack.
template <typename Flag>
asio::awaitable<const void*> AddressOfFlag() {
  if constexpr (requires { sizeof(Flag); }) {
    const bool& flag = co_await Flag();
    co_return &flag;
  } else {
    co_return nullptr;
  }
}

}  // namespace

void RunScope::BeginAttempt(const Transaction& txn) {
  txn_ = &txn;
  has_earlier_commit_ = has_commit_;
  ranges_read_.clear();
  keys_changed_.clear();
}

void RunScope::HandOverReads() {
  for (const auto& [start, end] : std::exchange(ranges_read_, {})) {
    std::string rest = start;
    for (auto key = keys_changed_.lower_bound(start);
         key != keys_changed_.end() && (end.empty() || *key < end); ++key) {
      if (rest < *key) txn_->reads()->Add(rest, *key);
      rest = *key + '\0';
    }
    if (end.empty() || rest < end) txn_->reads()->Add(std::move(rest), end);
  }
}

void RunScope::NoteRead(const std::string& start, const std::string& end) {
  if (txn_->reads() != nullptr) ranges_read_.emplace(start, end);
  if (outer_ != nullptr) outer_->NoteRead(start, end);
}

absl::Status RunScope::AdmitCommit(const Transaction& other) {
  if (KeysChangedIn(other).empty()) {
    if (other.reads() == nullptr) return absl::OkStatus();
    for (const auto& [start, end] : other.reads()->Ranges()) NoteRead(start, end);
    return absl::OkStatus();
  }
  if (has_earlier_commit_) {
    return FailedPrecondition(
        "the body of Run() has committed a nested transaction before its conflict, and this "
        "attempt would commit one again; that first commit stays. Write through the body's own "
        "transaction instead");
  }
  return outer_ != nullptr ? outer_->AdmitCommit(other) : absl::OkStatus();
}

void RunScope::NoteCommit(const absl::Status& result, const std::vector<std::string>& keys) {
  if (keys.empty() || (!result.ok() && !MayHaveCommitted(result))) return;
  has_commit_ = true;
  if (txn_->reads() != nullptr) keys_changed_.insert(keys.begin(), keys.end());
  if (outer_ != nullptr) outer_->NoteCommit(result, keys);
}

std::vector<std::string> KeysChangedIn(const Transaction& txn) {
  std::vector<std::string> keys;
  for (const auto& [key, write] : *txn.writes()) {
    if (write.op != kvrpcpb::Op::Lock) keys.push_back(key);
  }
  return keys;
}

asio::awaitable<const void*> CallingCoroutine() {
  return AddressOfFlag<asio::detail::awaitable_thread_has_context_switched>();
}

RunScopes::Entry::Entry(std::shared_ptr<RunScopes> scopes, const void* coroutine)
    : scopes_(std::move(scopes)),
      coroutine_(coroutine),
      scope_(scopes_->Exchange(coroutine, &scope_)) {}

RunScopes::Entry::~Entry() { scopes_->Exchange(coroutine_, scope_.outer()); }

RunScope* RunScopes::Find(const void* coroutine) {
  MutexLock lock(mutex_);
  const auto found = innermost_.find(coroutine);
  return found != innermost_.end() ? found->second : nullptr;
}

RunScope* RunScopes::Exchange(const void* coroutine, RunScope* scope) {
  if (coroutine == nullptr) return nullptr;
  MutexLock lock(mutex_);
  const auto entry = innermost_.try_emplace(coroutine, nullptr).first;
  RunScope* const former = std::exchange(entry->second, scope);
  if (scope == nullptr) innermost_.erase(entry);
  return former;
}

}  // namespace tinykv
