// AdmissionQueue limits how many requests of one kind run at the same time. The others wait here,
// where waiting costs nothing, and not in the queues of gRPC or Raft, where they would delay
// everything else.
//
// The limit follows the measured latency: each request that is faster than the target raises it,
// and each slower one lowers it. So it suits fast and slow machines, and small and large requests.
//
// Connections take turns, so a client with one request does not wait behind a client with a
// thousand. Otherwise, the request with the lowest number goes first, and the one with the highest
// is refused first.
//
// Thread-safety: safe. While there is no overload, a request takes no lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"

namespace tinykv {

class AdmissionQueue {
 public:
  // Call Tick() at this interval while requests wait.
  static constexpr Duration kTickInterval = std::chrono::milliseconds(50);

  struct Options {
    Duration target = {};  // for the time from the start of a request to its end
    uint64_t first_limit = 0;
    uint64_t limit_max = 0;
    // If no request has succeeded for this long, the limit rises, so that others get a chance.
    Duration widening_time = std::chrono::seconds(1);
  };

  enum class Verdict {
    kStart,
    kOverloaded,  // Other requests succeed, so the caller should come back later.
    kStalled,     // None has succeeded for a while, so the caller should try another server.
  };

  // Place says how a request counts as running from its start.
  enum class Place {
    kNone,
    kOwn,     // until Leave()
    kBooked,  // until UseBooking(), but at most for twice the target time
  };

  struct Waiter {
    std::string connection = {};
    uint64_t number = 0;
    Duration wait_max = Duration::max();
    // The caller prefers a refusal at once to one after wait_max, because it pauses by itself.
    bool backs_off = false;
    // If this is set, a request may join only in place of one from a greedier connection.
    bool is_queue_full = false;
    Place place = Place::kNone;
    // It runs once, without a lock. It returns false if it has not started the request.
    absl::AnyInvocable<bool(Verdict)> done = nullptr;
    Duration arrival = {};  // The queue sets this.
  };

  struct Figures {
    uint64_t limit = 0;
    uint64_t waiting = 0;
    uint64_t refusals = 0;
    Duration overload_wait = {};  // See Admission::OverloadWait().
  };

  // `clock` must outlive the queue.
  AdmissionQueue(const Options& options, const Clock& clock);

  Duration target() const { return options_.target; }
  // Returns whether a new request may start without Wait().
  bool HasRoom() const { return waiting_ == 0 && running_ < limit_; }
  // Counts a request as running, even above the limit.
  void TakePlace();
  // Keeps a place for a later request. Call Tick() afterwards, as if a request were waiting.
  void BookPlace();
  // Turns a booked place into that of a running request. Returns false if there is none.
  bool UseBooking();
  // Ends a request that has a place, and starts waiting ones. If the request has succeeded, `began`
  // is the time from which its latency counts.
  void Leave(std::optional<Duration> began);

  void Wait(Waiter waiter);
  // Refuses the requests that have waited for too long. Returns whether another tick is needed.
  bool Tick();

  // Returns how long the queue needs for all requests that it has refused. If their clients pause
  // for this time, they come back about as fast as they can be served.
  Duration backoff() const { return returns_end_.load() - clock_.Now(); }
  // Returns the longest wait at the last tick.
  Duration longest_wait() const { return waiting_ == 0 ? Duration(0) : longest_wait_.load(); }

  // Counts the wait of a request, here or in its client, for Figures::overload_wait.
  void NoteWait(Duration wait);
  Figures figures() const;

 private:
  struct Flow {
    std::string connection;
    std::multimap<uint64_t, Waiter> waiters;
  };
  using Flows = std::multimap<uint64_t, Flow>;

  void Adjust(Duration latency, uint64_t running) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SetLimit(double limit) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Queues `waiter`. Returns the request that is refused instead, which may be `waiter` itself.
  std::optional<Waiter> Add(Waiter waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Waiter Remove(Flows::iterator flow, std::multimap<uint64_t, Waiter>::iterator waiter)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Starts up to `count` requests, as far as the limit allows.
  void Start(uint64_t count);
  void Refuse(Waiter waiter);
  void EndOldBookings(Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsStalled(Duration now) const;

  const Options options_;
  const Clock& clock_;
  std::atomic<uint64_t> running_ = 0;
  std::atomic<uint64_t> waiting_ = 0;  // These two change only under mutex_.
  std::atomic<uint64_t> limit_ = 0;
  std::atomic<uint64_t> refusals_ = 0;
  std::atomic<Duration> progress_at_;  // the last success, or the end of the last idle time
  std::atomic<Duration> longest_wait_ = Duration(0);
  std::atomic<Duration> returns_end_ = Duration(0);  // This changes only under mutex_.

  mutable Mutex mutex_;
  double exact_limit_ ABSL_GUARDED_BY(mutex_) = 0;
  // Requests take this long without a queue, for example because the followers are far away.
  Duration unavoidable_ ABSL_GUARDED_BY(mutex_) = {};
  std::deque<Duration> bookings_ ABSL_GUARDED_BY(mutex_);  // They count in running_, too.
  // The first flow has the next turn, and none is empty. A new flow has the number of its request.
  // After a turn, it gets the highest number so far.
  Flows flows_ ABSL_GUARDED_BY(mutex_);
  uint64_t highest_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Flows::iterator> flow_of_ ABSL_GUARDED_BY(mutex_);
  // So many waiting requests have started in so many ticks. Both numbers fade, and so give a rate.
  double started_ ABSL_GUARDED_BY(mutex_) = 0;
  double ticks_ ABSL_GUARDED_BY(mutex_) = 0;
  Duration widened_at_ ABSL_GUARDED_BY(mutex_) = {};
  // Since the first time, requests have had long waits again and again. The last was this long.
  Duration late_since_ ABSL_GUARDED_BY(mutex_) = {};
  std::optional<Duration> late_at_ ABSL_GUARDED_BY(mutex_);
  Duration late_wait_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace tinykv
