// Throttle limits how many requests a client has at each store. The others wait here, where they
// cost the store nothing, and where no timeout of an attempt runs.
//
// The limit is called the window, as in TCP. When a store says that it is overloaded, the window
// shrinks to the requests that the store has kept. It grows by one for every ten answers. So about
// a tenth of all requests are repeated, however many callers wait. If the store has kept none, all
// of them pause.
//
// A snapshot that waits grows old, and its transaction then has more conflicts. So while many
// requests wait, new transactions are held back before they take their snapshots. Those that find
// no room in time are refused. If they all began, their work would use up the client's own threads,
// and the answers to other commits would be read too late.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/client/shortcuts.h"
#include "common/server/admission/request_kind.h"

namespace tinykv {

class Throttle {
 public:
  // `clock` must outlive the throttle. `timers` returns an executor that ends before it.
  Throttle(const Clock& clock, std::function<Executor&()> timers, uint64_t seed)
      : clock_(clock), timers_(std::move(timers)), random_(seed) {}

  // These implement the methods of Shortcuts with the same names.
  bool TakeTurn(const StoreRoute& store, const google::protobuf::Message& request,
                Duration wait_max, Shortcuts::Turn& turn, Shortcuts::OnTurn done);
  void EndTurn(Shortcuts::Turn& turn, const absl::Status& result);
  Duration PauseMin(const google::protobuf::Message& request);
  bool IsBackedUp() const { return is_backed_up_; }
  void AwaitRoom(Duration wait_max, Shortcuts::OnTurn done);

 private:
  struct Waiter {
    const StoreRoute* store = nullptr;
    const google::protobuf::Message* request = nullptr;
    Shortcuts::Turn* turn = nullptr;
    Duration since = {};
    Duration wait_max = {};
    Shortcuts::OnTurn done = nullptr;
  };

  struct Held {
    Duration late_at = {};  // It may need only stores that have room, so it then gets a chance.
    Duration until = {};
    Shortcuts::OnTurn done = nullptr;
  };

  struct Window {
    double size = 0;
    uint64_t sent = 0;
    Duration answered_at = {};
    Duration refused_at = {};
    Duration pause = {};  // the last one, or zero if the store has answered since
    Duration paused_until = {};
    bool is_waking = false;
    std::multimap<uint64_t, Waiter> waiters = {};  // by the numbers of RequestOrder
  };

  // Requests for locks have a window of their own, because they may stay in a store for long.
  using Key = std::pair<size_t, bool>;

  // Returns a random time between half and all of `longest`.
  Duration Draw(Duration longest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasRoom(Key key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Lets waiting requests go on while there is room.
  void Wake(Key key);
  // Returns how many requests wait for stores that answer.
  size_t Backlog(Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Lets up to `count` held transactions begin, as far as the backlog allows. Refuses those whose
  // time is over.
  void Release(size_t count);
  void TickLater() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Tick();

  const Clock& clock_;
  const std::function<Executor&()> timers_;
  Mutex mutex_;
  Random random_ ABSL_GUARDED_BY(mutex_);
  RequestOrder order_ ABSL_GUARDED_BY(mutex_);
  std::map<Key, Window> windows_ ABSL_GUARDED_BY(mutex_);
  std::deque<Held> held_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> is_backed_up_ = false;  // This changes only under mutex_.
  std::atomic<Duration> cautious_until_ = Duration::min();
  Duration last_backoff_ ABSL_GUARDED_BY(mutex_) = {};
  bool is_ticking_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv
