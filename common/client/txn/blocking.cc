#include "common/client/txn/blocking.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>

#include "absl/cleanup/cleanup.h"
#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/client/txn/run_scope.h"
#include "common/env/burst.h"
#include "common/env/coroutine.h"
#include "common/env/executor.h"
#include "common/env/wait_for.h"

namespace tinykv::blocking {
namespace {

thread_local RunScope* run_of_thread = nullptr;  // the innermost one

// CallingThread runs one task after the other on the thread that waits for them.
class CallingThread {
 public:
  // Passes the next task. REQUIRES: the last one has begun.
  void Post(Task task) {
    MutexLock lock(mutex_);
    next_ = std::move(task);
    changed_.NotifyOne();
  }

  // Waits for the next task, and runs it.
  void RunNext() {
    Task task;
    {
      MutexLock lock(mutex_);
      while (!next_) changed_.Wait(mutex_);
      task = std::exchange(next_, nullptr);
    }
    // This thread may be deep in inline tasks, which cannot end while it waits. In a task of its
    // own, a deferred resumption does not wait for them (coroutine.h).
    asio::dispatch(InlineExecutor(), std::move(task));
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  Task next_ ABSL_GUARDED_BY(mutex_);
};

absl::StatusOr<uint64_t> RunOnThisThread(Database& database, std::optional<IsolationLevel> level,
                                         absl::FunctionRef<absl::Status(Transaction& txn)> body,
                                         Duration limit) {
  Burst::End();
  RunScope* const outer = run_of_thread;
  // An outer run may have the turn for a key, and waits for this one. Limited runs take no turns.
  if (outer != nullptr) limit = std::min<Duration>(limit, std::chrono::days(365));
  RunScope scope(outer);
  run_of_thread = &scope;
  const absl::Cleanup leave = [outer] { run_of_thread = outer; };
  std::vector<std::string> changed;
  const auto attempt = [&](tinykv::Transaction& txn) -> absl::Status {
    scope.BeginAttempt(txn);
    changed.clear();
    Transaction blocking_txn(txn);
    TKV_RETURN_IF_ERROR(body(blocking_txn));
    scope.HandOverReads();
    if (outer == nullptr) return absl::OkStatus();
    changed = KeysChangedIn(txn);
    return outer->AdmitCommit(txn);
  };
  // This is shared, because the last Post() may return after this function.
  const auto thread = std::make_shared<CallingThread>();
  const auto body_on_thread = [&](tinykv::Transaction& txn) -> asio::awaitable<absl::Status> {
    co_return co_await AwaitCallback<absl::Status>([&](auto done) {
      thread->Post([&attempt, &txn, done = std::move(done)]() mutable { done(attempt(txn)); });
    });
  };
  std::optional<absl::StatusOr<uint64_t>> result;
  std::exception_ptr error;
  StartCoroutine(InlineExecutor(), database.RunWithin(limit, body_on_thread, level),
                 [&, thread](std::exception_ptr thrown, absl::StatusOr<uint64_t> ended) {
                   thread->Post([&, thrown = std::move(thrown), ended = std::move(ended)] {
                     error = thrown;
                     result = ended;
                   });
                 });
  while (!result) thread->RunNext();
  if (error != nullptr) std::rethrow_exception(error);
  if (outer != nullptr) outer->NoteCommit(result->status(), changed);
  return *std::move(result);
}

}  // namespace

absl::StatusOr<std::vector<KeyValue>> Snapshot::ScanPrefix(const std::string& prefix,
                                                           size_t limit) const {
  return WaitFor(InlineExecutor(), snapshot_.ScanPrefix(prefix, limit));
}

absl::StatusOr<std::vector<std::string>> Snapshot::ScanKeys(std::string start, std::string end,
                                                            size_t limit) const {
  return WaitFor(InlineExecutor(), snapshot_.ScanKeys(std::move(start), std::move(end), limit));
}

absl::StatusOr<uint64_t> Snapshot::Count(std::string start, std::string end) const {
  return WaitFor(InlineExecutor(), snapshot_.Count(std::move(start), std::move(end)));
}

absl::Status Snapshot::ScanEach(std::string start, std::string end,
                                const tinykv::Snapshot::Visitor& visitor, size_t limit) const {
  tinykv::Snapshot::Cursor cursor = {.rest = {std::move(start), std::move(end), limit}};
  while (cursor.rest.limit > 0) {
    TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), snapshot_.Advance(cursor)));
    for (const auto& [key, value] : cursor.page) visitor(key, value);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<std::string, std::string>> Transaction::GetManyForUpdate(
    std::vector<std::string> keys) {
  return WaitFor(InlineExecutor(), txn_.GetManyForUpdate(std::move(keys)));
}

absl::StatusOr<std::map<std::string, std::string>> Transaction::ReadAndLock(
    std::vector<std::string> read, std::vector<std::string> locked) {
  return WaitFor(InlineExecutor(), txn_.ReadAndLock(std::move(read), std::move(locked)));
}

absl::Status Transaction::DeleteRange(std::string start, std::string end) {
  return WaitFor(InlineExecutor(), txn_.DeleteRange(std::move(start), std::move(end)));
}

absl::StatusOr<int64_t> Transaction::Add(std::string key, int64_t amount) {
  return WaitFor(InlineExecutor(), txn_.Add(std::move(key), amount));
}

absl::StatusOr<uint64_t> Run(Database& database,
                             absl::FunctionRef<absl::Status(Transaction& txn)> body,
                             Duration limit) {
  return RunOnThisThread(database, std::nullopt, body, limit);
}

absl::StatusOr<uint64_t> RunWith(Database& database, IsolationLevel level,
                                 absl::FunctionRef<absl::Status(Transaction& txn)> body,
                                 Duration limit) {
  return RunOnThisThread(database, level, body, limit);
}

absl::StatusOr<Snapshot> Read(Database& database, Duration limit) {
  TKV_ASSIGN_OR_RETURN(tinykv::Snapshot snapshot, WaitFor(InlineExecutor(), database.Read(limit)));
  return Snapshot(std::move(snapshot));
}

absl::StatusOr<std::optional<std::string>> Get(Database& database, std::string key,
                                               Duration limit) {
  if (run_of_thread != nullptr) run_of_thread->NoteRead(key, key + '\0');
  return WaitFor(InlineExecutor(), database.Get(std::move(key), limit));
}

}  // namespace tinykv::blocking
