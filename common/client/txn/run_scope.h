// RunScope connects one Database::Run() with the calls that its body makes beside its transaction.
//
// A commit of the body stays if the attempt fails, and the next attempt would repeat it. So only
// one attempt of a run may make such commits. And the body may base its writes on whatever it has
// read, so its other reads count as reads of its transaction. The keys that it commits itself are
// left out, because its transaction would always have a conflict there.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/base/mutex.h"

namespace tinykv {

class Transaction;

class RunScope {
 public:
  // `outer` is the run whose body has started this one. It may be null, and must outlive this one.
  explicit RunScope(RunScope* outer) : outer_(outer) {}

  // Call this before each call of the body. `txn` must live until the body has returned.
  void BeginAttempt(const Transaction& txn);
  // Call this before the transaction commits, which then checks the noted reads.
  void HandOverReads();

  // The next three methods are for the calls of the body. They also apply to all outer runs.
  // Notes a range, if the transaction is serializable. An empty `end` means that it has no end.
  void NoteRead(const std::string& start, const std::string& end);
  // Call this before `other` commits. If it changes nothing, its reads are noted.
  // Errors: kFailedPrecondition if it changes keys, and an earlier attempt has made such a commit.
  absl::Status AdmitCommit(const Transaction& other);
  // Call this with the result of a commit, and with its KeysChangedIn().
  void NoteCommit(const absl::Status& result, const std::vector<std::string>& keys);

  RunScope* outer() const { return outer_; }
  const Transaction* txn() const { return txn_; }

 private:
  RunScope* const outer_;
  const Transaction* txn_ = nullptr;  // null before the first attempt
  bool has_commit_ = false;
  bool has_earlier_commit_ = false;
  // The current attempt has read and changed these beside its transaction.
  std::set<std::pair<std::string, std::string>> ranges_read_;
  std::set<std::string> keys_changed_;
};

// Returns the keys that `txn` puts or deletes.
std::vector<std::string> KeysChangedIn(const Transaction& txn);

// Returns a value that is the same for a coroutine and all that it awaits, and different for all
// others that exist. Returns null if this version of Asio has no such value.
asio::awaitable<const void*> CallingCoroutine();

// RunScopes finds the innermost run of a coroutine. Threads have theirs in blocking.cc.
//
// Thread-safety: safe.
class RunScopes {
 public:
  // An Entry is the innermost run of `coroutine` until it is destroyed.
  class Entry {
   public:
    // It shares `scopes`, because an executor may destroy a coroutine after its database.
    Entry(std::shared_ptr<RunScopes> scopes, const void* coroutine);
    ~Entry();

    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    RunScope& scope() { return scope_; }

   private:
    const std::shared_ptr<RunScopes> scopes_;
    const void* const coroutine_;
    RunScope scope_;
  };

  // Returns null if `coroutine` is in no run.
  RunScope* Find(const void* coroutine);

 private:
  // Returns the former scope. Both may be null.
  RunScope* Exchange(const void* coroutine, RunScope* scope);

  Mutex mutex_;
  std::map<const void*, RunScope*> innermost_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv
