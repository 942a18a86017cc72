// This file decides when a connection takes a shortcut, and when it checks its routes.
#include "common/client/shortcuts.h"

#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "database/client/call_stream.h"
#include "database/client/region_lookup.h"

namespace tinykv {
namespace {

// A stream does not pay for fewer calls to a store.
constexpr int kCallsBeforeStream = 16;
constexpr Duration kStreamRetryInterval = std::chrono::seconds(1);
// A call in a stream may end this much after its timeout. So those in a hurry get their own rpc.
constexpr Duration kStreamTick = std::chrono::milliseconds(20);
constexpr Duration kStreamTimeoutMin = 10 * kStreamTick;
// A batch of responses needs this much.
constexpr uint64_t kStreamMessageBytesMin = 2 << 20;
constexpr Duration kProbeLifetime = std::chrono::milliseconds(50);
constexpr Duration kRouteCheckInterval = std::chrono::seconds(1);

// Only these requests are batched. They are small, and can be repeated if the stream breaks.
std::optional<kvextpb::CallBatch::Method> BatchMethodOf(const google::protobuf::Message& request) {
  using Batch = kvextpb::CallBatch;
  static const std::pair<const google::protobuf::Descriptor*, Batch::Method> kMethods[] = {
      {kvrpcpb::GetRequest::descriptor(), Batch::KvGet},
      {kvrpcpb::BatchGetRequest::descriptor(), Batch::KvBatchGet},
      {kvrpcpb::PrewriteRequest::descriptor(), Batch::KvPrewrite},
      {kvrpcpb::CommitRequest::descriptor(), Batch::KvCommit},
      {kvextpb::LockRequest::descriptor(), Batch::KvLock},
      {kvrpcpb::RawGetRequest::descriptor(), Batch::RawGet},
      {kvrpcpb::RawPutRequest::descriptor(), Batch::RawPut},
      {kvrpcpb::RawDeleteRequest::descriptor(), Batch::RawDelete}};
  const google::protobuf::Descriptor* const wanted = request.GetDescriptor();
  for (const auto& [type, method] : kMethods) {
    if (type == wanted) return method;
  }
  return std::nullopt;
}

// LazyThread starts when it is first needed.
class LazyThread {
 public:
  explicit LazyThread(const char* name) : name_(name) {}

  Executor& Get() {
    std::call_once(once_, [this] { thread_ = MakeThreadExecutor({.threads = 1, .name = name_}); });
    return *thread_;
  }

 private:
  const char* const name_;
  std::once_flag once_;
  std::unique_ptr<Executor> thread_;
};

class AllShortcuts final : public Shortcuts {
 public:
  AllShortcuts(const ClientOptions& options, ClusterRoutes& routes, const Clock& clock)
      : batches_(options.batches_requests && options.message_bytes_max >= kStreamMessageBytesMin),
        retries_(options.attempts_max > 1),
        accepts_scheduler_(options.accepts_scheduler),
        clock_(clock),
        routes_(routes),
        lookup_(options, routes, clock) {}

  bool Send(const StoreRoute& store, Call call) override {
    const auto method = BatchMethodOf(call.request);
    if (method) StartChecks();
    if (!batches_ || !method || call.timeout < kStreamTimeoutMin) return false;
    if (store.link->is_doubted()) {
      AbandonStream(store);  // It would stay with the wrong server.
      return false;
    }
    Slot& slot = SlotOf(store);
    CallStream* stream = nullptr;
    {
      MutexLock lock(slot.mutex);
      stream = slot.stream.get();
      if (stream == nullptr) {
        MaybeOpen(store, slot);
        return false;
      }
      const CallStream::Added added = stream->Add(*method, call);
      if (added != CallStream::Added::kMustWrite) return added == CallStream::Added::kYes;
    }
    stream->Write();
    return true;
  }

  bool FindRegion(const Aim& aim, Duration timeout, std::function<void(bool)> done) override {
    StartChecks();
    // Leave time to ask a store. The first question goes there, because it may have no scheduler.
    if (timeout < 2 * RegionLookup::kDeadline || !lookup_.IsAvailable() || !routes_.HasRegions()) {
      return false;
    }
    lookups_.Get().Post([this, aim, until = clock_.Now() + timeout / 2, done = std::move(done)] {
      done(clock_.Now() < until && lookup_.Find(aim));
    });
    return true;
  }

  bool LeaveScheduler(const StoreRoute& asked, std::function<void(bool)> done) override {
    if (!accepts_scheduler_ || !retries_ || !lookup_.MayHaveScheduler()) return false;
    lookups_.Get().Post([this, &asked, done = std::move(done)] {
      // Many calls may wait here, so they share one answer.
      Probe& probe = probes_[asked.place];
      if (clock_.Now() >= probe.valid_until) {
        // If the scheduler is between two leaders, a later attempt asks again.
        const absl::Status status = lookup_.LeaveScheduler(asked);
        probe = {status.ok() || absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status),
                 clock_.Now() + kProbeLifetime};
      }
      done(probe.is_worth_retrying);
    });
    return true;
  }

  void WatchLeader(const Aim& aim, const Place& place, Duration delay,
                   const std::shared_ptr<grpc::ClientContext>& context) override {
    if (!retries_ || aim.kind == Aim::Kind::kStore || !lookup_.MayHaveScheduler()) return;
    StartChecks();
    const bool lacks_key = aim.kind == Aim::Kind::kBefore || aim.kind == Aim::Kind::kRegion;
    std::string key(aim.key);
    if (lacks_key && place.region != nullptr) key = place.region->region.start_key();
    const Duration due = clock_.Now() + delay;
    MutexLock lock(mutex_);
    while (!watched_.empty() && watched_.back().context.expired()) watched_.pop_back();
    watched_.push_back({std::move(key), place.store, due, context});
  }

 private:
  struct Watched {
    std::string key;
    const StoreRoute* store;
    Duration due;
    std::weak_ptr<grpc::ClientContext> context;
  };

  struct Probe {
    bool is_worth_retrying = false;
    Duration valid_until = Duration::min();
  };

  // Slot has the stream to one store.
  struct Slot {
    // The last call may be done before Send() has released the lock.
    ~Slot() { MutexLock lock(mutex); }

    Mutex mutex;
    std::unique_ptr<CallStream> stream ABSL_GUARDED_BY(mutex);  // may be null
    int64_t calls ABSL_GUARDED_BY(mutex) = 0;                   // since the last stream
    Duration next_attempt ABSL_GUARDED_BY(mutex) = {};
  };

  Slot& SlotOf(const StoreRoute& store) {
    MutexLock lock(mutex_);
    return slots_[store.place];
  }

  void AbandonStream(const StoreRoute& store) {
    Slot& slot = SlotOf(store);
    MutexLock lock(slot.mutex);
    if (slot.stream != nullptr) slot.stream->Abandon();
  }

  // The checks begin with the first request for keys. Other requests are meant for certain stores.
  void StartChecks() {
    if (retries_ && !has_checks_ && !has_checks_.exchange(true)) CheckLater(lookups_.Get());
  }

  void CheckLater(Executor& thread) {
    thread.PostAfter(kRouteCheckInterval, [this, &thread] {
      lookup_.RefreshStores();
      CancelAtFormerLeaders();
      if (lookup_.MayHaveScheduler()) CheckLater(thread);
    });
  }

  std::vector<Watched> SlowAttempts() {
    const Duration now = clock_.Now();
    MutexLock lock(mutex_);
    std::erase_if(watched_, [](const Watched& attempt) { return attempt.context.expired(); });
    std::vector<Watched> slow;
    for (const Watched& attempt : watched_) {
      if (attempt.due <= now) slow.push_back(attempt);
    }
    return slow;
  }

  void CancelAtFormerLeaders() {
    RegionRoutes found;
    for (const Watched& attempt : SlowAttempts()) {
      const uint64_t asked = routes_.IdOf(*attempt.store);
      if (asked == 0 || attempt.context.expired()) continue;
      if (found.Find(attempt.key) == nullptr) {
        const absl::StatusOr<RegionRoute> answer = lookup_.FindLeader(attempt.key);
        if (!answer.ok()) return;  // The attempts continue, and the next check asks again.
        found.Learn(answer->region, &answer->leader);
      }
      const auto route = found.Find(attempt.key);
      const uint64_t leader = route == nullptr ? 0 : route->leader.store_id();
      if (leader == 0 || leader == asked) continue;
      if (const auto context = attempt.context.lock()) {
        AbandonStream(*attempt.store);  // The attempt may be part of a batch.
        context->TryCancel();
      }
    }
  }

  void MaybeOpen(const StoreRoute& store, Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(slot.mutex) {
    if (++slot.calls < kCallsBeforeStream || clock_.Now() < slot.next_attempt) return;
    slot.calls = 0;
    slot.next_attempt = clock_.Now() + kStreamRetryInterval;
    slot.stream = std::make_unique<CallStream>(*store.link->Get(), clock_);
    Watch(timers_.Get(), slot, *slot.stream);
  }

  // Ticks the stream until it has ended, and then destroys it.
  static void Watch(Executor& timers, Slot& slot, CallStream& stream) {
    timers.PostAfter(kStreamTick, [&timers, &slot, &stream] {
      if (stream.Tick()) return Watch(timers, slot, stream);
      std::unique_ptr<CallStream> ended;  // is destroyed after the lock is released
      MutexLock lock(slot.mutex);
      ended = std::move(slot.stream);
    });
  }

  const bool batches_;
  const bool retries_;
  const bool accepts_scheduler_;
  const Clock& clock_;
  ClusterRoutes& routes_;
  RegionLookup lookup_;
  std::atomic<bool> has_checks_ = false;
  Mutex mutex_;
  std::map<size_t, Slot> slots_ ABSL_GUARDED_BY(mutex_);  // by StoreRoute::place
  std::vector<Watched> watched_ ABSL_GUARDED_BY(mutex_);
  std::map<size_t, Probe> probes_;  // by StoreRoute::place; only the thread for lookups uses them
  // The threads come last, because their tasks use the other members.
  LazyThread timers_{"client-streams"};
  LazyThread lookups_{"client-regions"};
};

}  // namespace

std::unique_ptr<Shortcuts> Shortcuts::Make(const ClientOptions& options, ClusterRoutes& routes) {
  // The timeouts of gRPC follow this clock, too, whatever the options say.
  return std::make_unique<AllShortcuts>(options, routes, SystemClock());
}

}  // namespace tinykv
