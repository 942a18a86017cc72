// Inbox is the queue of messages that wait for an actor. It passes all waiting messages to the
// actor in one call, and never makes two calls at the same time. So the actor needs no locks, and
// can write the results of several messages to the disk together.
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
  Inbox(Executor& executor, Handler handler) : executor_(executor), handler_(std::move(handler)) {}

  // Adds `message` to the queue. Returns false if the inbox is closed; the message is then
  // destroyed without holding a lock.
  bool Post(Message message) {
    MutexLock lock(mutex_);
    if (closed_) return false;
    waiting_.push_back(std::move(message));
    Schedule();
    return true;
  }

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
    executor_.PostAfter(delay,
                        [self = this->shared_from_this(), message = std::move(message)]() mutable {
                          self->Post(std::move(message));
                        });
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
  void Schedule() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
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
      messages.swap(waiting_);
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
  Handler handler_;  // called by only one task at a time
  Mutex mutex_;
  CondVar idle_;
  std::vector<Message> waiting_ ABSL_GUARDED_BY(mutex_);
  bool running_ ABSL_GUARDED_BY(mutex_) = false;  // HandleAll() is posted or running.
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv
