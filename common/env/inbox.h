// Inbox is the queue of messages that wait for an actor. It passes all waiting messages to the
// actor in one call, and never makes two calls at the same time, unless one waits in Block(). So
// the actor needs no locks, and can write the results of several messages to the disk together.
//
//   auto inbox = std::make_shared<Inbox<Message>>(
//       executor, [this](std::vector<Message> messages) { Handle(std::move(messages)); });
//   inbox->Post({…});
//
// An actor must call Close() before it is destroyed. Timers share the ownership of the inbox, so a
// timer that fires later finds a closed inbox and does nothing.
//
// Thread-safety: safe.
#pragma once

#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"

namespace tinykv {

// Returns whether MakeThreadExecutor() has started the calling thread.
bool IsExecutorThread();

template <typename Message>
class Inbox : public std::enable_shared_from_this<Inbox<Message>> {
 public:
  using Handler = absl::AnyInvocable<void(std::vector<Message>)>;

  // Creates an open inbox. `executor` must exist until the last call of any method has returned.
  // So must `stand_in`, which is null unless the handler calls Block(). It has its own thread.
  Inbox(Executor& executor, Handler handler, Executor* stand_in = nullptr)
      : executor_(executor), stand_in_(stand_in), handler_(std::move(handler)) {}

  // Adds `message` to the queue. Returns false if the inbox is closed; the message is then
  // destroyed without holding a lock.
  bool Post(Message message) { return Add(message, /*is_timer=*/false); }

  // Adds `messages` to the queue in one step, so that the actor gets all of them in the same call.
  // A closed inbox drops them.
  void PostAll(std::vector<Message> messages) {
    MutexLock lock(mutex_);
    if (closed_ || messages.empty()) return;
    for (Message& message : messages) waiting_.push_back(std::move(message));
    Schedule();
  }

  // Posts `message` after `delay` has passed.
  void PostAfter(Duration delay, Message message) {
    Executor& timers = stand_in_ != nullptr ? *stand_in_ : executor_;
    timers.PostAfter(delay,
                     [self = this->shared_from_this(), message = std::move(message)]() mutable {
                       self->Add(message, /*is_timer=*/true);
                     });
  }

  // Calls `work`, which may block, and must not use the actor's state. Meanwhile, the stand-in
  // passes further messages to the handler. It begins when a message of PostAfter() is due, unless
  // `lends_at_once` is set. So short work wakes no other thread. Returns when both are done.
  // REQUIRES: there is a stand-in, and the handler calls this, but not on the stand-in.
  void Block(bool lends_at_once, absl::FunctionRef<void()> work) {
    {
      MutexLock lock(mutex_);
      may_lend_ = true;
      is_urgent_ = lends_at_once || has_timer_;
      if (!waiting_.empty()) Schedule();
    }
    work();
    MutexLock lock(mutex_);
    may_lend_ = false;
    while (stand_in_runs_) idle_.Wait(mutex_);
  }

  // Makes all further messages wait until the current Block() has returned.
  void StopStandIn() {
    MutexLock lock(mutex_);
    may_lend_ = false;
  }

  // Rejects all later messages and waits until the earlier ones are handled. After this returns,
  // the handler is never called again. REQUIRES: the handler does not call Close().
  void Close() {
    {
      MutexLock lock(mutex_);
      closed_ = true;
    }
    while (IsRunning()) {
      if (executor_.RunOne()) continue;
      MutexLock lock(mutex_);
      if (running_) idle_.Wait(mutex_);
    }
  }

 private:
  bool Add(Message& message, bool is_timer) {
    MutexLock lock(mutex_);
    if (closed_) return false;
    waiting_.push_back(std::move(message));
    if (is_timer) has_timer_ = is_urgent_ = true;
    Schedule();
    return true;
  }

  std::vector<Message> TakeAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    has_timer_ = false;
    return std::exchange(waiting_, {});
  }

  void StandIn() {
    std::vector<Message> messages;
    {
      MutexLock lock(mutex_);
      if (may_lend_) messages = TakeAll();
    }
    if (!messages.empty()) handler_(std::move(messages));
    MutexLock lock(mutex_);
    stand_in_runs_ = false;
    idle_.NotifyAll();
    if (!waiting_.empty()) Schedule();
  }

  void Schedule() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (may_lend_ && is_urgent_ && !std::exchange(stand_in_runs_, true)) {
      stand_in_->Post([self = this->shared_from_this()] { self->StandIn(); });
    }
    if (std::exchange(running_, true)) return;
    executor_.Post([self = this->shared_from_this()] { self->HandleAll(); });
  }

  bool IsRunning() {
    MutexLock lock(mutex_);
    return running_;
  }

  void HandleAll() {
    // If other threads wait for a processor, let them run first. They may post more messages, and
    // one call with many messages takes less time than many calls. A simulation has no such
    // threads, and would give its time to other programs.
    if (IsExecutorThread()) std::this_thread::yield();
    std::vector<Message> messages;
    {
      MutexLock lock(mutex_);
      messages = TakeAll();
    }
    Turn turn{.inbox = *this};
    handler_(std::move(messages));
    turn.is_whole = true;
  }

  // Turn is one call of the handler. If the handler throws (YourCodeHere() does), the inbox closes.
  struct Turn {
    Inbox& inbox;
    bool is_whole = false;
    ~Turn() { inbox.EndTurn(is_whole); }
  };

  void EndTurn(bool is_whole) {
    std::vector<Message> dropped;  // destroyed without holding the lock
    MutexLock lock(mutex_);
    if (!is_whole) {
      closed_ = true;
      dropped.swap(waiting_);
    }
    if (waiting_.empty()) {
      running_ = false;
      idle_.NotifyAll();
    } else {
      executor_.Post([self = this->shared_from_this()] { self->HandleAll(); });
    }
  }

  Executor& executor_;
  Executor* const stand_in_;
  Handler handler_;
  Mutex mutex_;
  CondVar idle_;
  std::vector<Message> waiting_ ABSL_GUARDED_BY(mutex_);
  bool running_ ABSL_GUARDED_BY(mutex_) = false;  // HandleAll() is posted or running.
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_timer_ ABSL_GUARDED_BY(mutex_) = false;      // waiting_ has a message of PostAfter().
  bool may_lend_ ABSL_GUARDED_BY(mutex_) = false;       // The handler waits in Block().
  bool is_urgent_ ABSL_GUARDED_BY(mutex_) = false;      // Messages do not wait for that Block().
  bool stand_in_runs_ ABSL_GUARDED_BY(mutex_) = false;  // StandIn() is posted or running.
};

}  // namespace tinykv
