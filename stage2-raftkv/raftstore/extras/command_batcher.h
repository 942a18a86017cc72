// CommandBatcher is the queue of commands between the clients and the store's actor. It limits the
// commands that wait for an answer, and makes a busy store work in large batches.
//
//   - While the applier is busy with answers, new commands are held back. They would have to wait
//     for the applier anyway. The store takes them together, so each region gets more entries for
//     each Raft message. But at most half of all waiting bytes are held back, so that Raft can
//     replicate one half while the applier answers the other half.
//   - A large batch is not followed by a small one, which would cost almost as many Raft messages.
//     Until the first of its commands is answered, the next batch must have half of its bytes.
//   - The applier finishes commands region by region. The batcher answers them in the order of
//     their arrival instead. This is also their order in memory, so it causes fewer cache misses.
//
// An idle store takes each command at once. No command is held back for more than two ticks.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/inbox.h"
#include "stage2-raftkv/raftstore/peer_services.h"

namespace tinykv::raftstore {

class CommandBatcher {
 public:
  static constexpr size_t kLargeBatchCommands = 64;

  // The data of all unanswered commands may have `bytes_max` bytes. `apply` is the applier's
  // executor, and must outlive the batcher. `wake` asks the store to call Take() soon. It is called
  // on any thread, and must not call the batcher itself.
  CommandBatcher(uint64_t bytes_max, Executor& apply, std::function<void()> wake);
  ~CommandBatcher();  // calls Close()

  CommandBatcher(const CommandBatcher&) = delete;
  CommandBatcher& operator=(const CommandBatcher&) = delete;

  // Queues the command. Answers "server is busy" if too many bytes wait, or after Close().
  void Add(Command command);

  // Removes and returns the queued commands, oldest first. Their `done` passes an error on to the
  // client at once, and OK in a later task of `apply`.
  std::vector<Command> Take();

  // Counts a tick of the store, which limits the delay if the applier is blocked.
  void Tick();

  // Refuses the queued commands, and blocks until those that have succeeded are answered.
  // REQUIRES: no command succeeds after this call has begun.
  void Close();

 private:
  struct Answer {
    uint64_t arrival = 0;
    uint64_t bytes = 0;
    CommandDone done = {};  // empty in the marker that AnswerAll() posts
  };

  // Moves `command` to the queue, unless this returns an error.
  absl::Status Queue(Command& command);
  void Finish(Answer answer, absl::Status status);
  void Refuse(Answer answer, absl::Status status);
  void AnswerAll(std::vector<Answer> answers);
  void NoteAnswer(uint64_t arrival) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MaybeWake() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const uint64_t bytes_max_;
  const std::function<void()> wake_;
  const std::shared_ptr<Inbox<Answer>> answers_;
  std::atomic<uint64_t> unanswered_bytes_ = 0;  // grows only under mutex_

  Mutex mutex_;
  std::vector<Command> queue_ ABSL_GUARDED_BY(mutex_);
  uint64_t queue_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint32_t queue_ticks_ ABSL_GUARDED_BY(mutex_) = 0;  // the age of the oldest command
  uint64_t arrivals_ ABSL_GUARDED_BY(mutex_) = 0;
  // The last batch has the commands after this arrival. It has these bytes, or 0 if it was small
  // or one of its commands is answered.
  uint64_t batch_after_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t large_batch_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_answering_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_woken_ ABSL_GUARDED_BY(mutex_) = false;  // wake_ was called since the last Take()
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv::raftstore
