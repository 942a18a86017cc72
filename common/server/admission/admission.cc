// A server has two queues, because a request can be slow for two reasons.
//
// A write waits for Raft and the disk. It has a place from its start to its end.
//
// The first lock of a transaction is cheap, but leads to a write that cannot wait. So it books
// the place for this write. Otherwise, a server would grant more locks than it can commit, and
// their heartbeats would slow it down further.
//
// A read needs only a processor, and runs on the thread of gRPC that has received it. If there are
// too many, they wait inside gRPC, where we cannot see them, and Raft's messages wait behind them.
// But gRPC reports through the same queue that it has sent a response. So a read has a place from
// its answer to this report, and this time tells us how long the hidden queue is.
#include "common/server/admission/admission.h"

#include <algorithm>
#include <atomic>
#include <chrono>

#include <grpcpp/server_context.h>

#include "common/base/limit.h"
#include "common/base/metrics.h"
#include "common/env/executor.h"
#include "common/server/admission/admission_queue.h"
#include "common/server/admission/request_kind.h"
#include "common/server/request_gate.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

using google::protobuf::Message;
using std::chrono::milliseconds;
using Place = AdmissionQueue::Place;
using Verdict = AdmissionQueue::Verdict;

constexpr Duration kReadTarget = milliseconds(50);
// A write passes gRPC's queue several times, in its leader and in the followers. But a lock and its
// write together must end well before the first heartbeat, which is sent after a second.
constexpr Duration kWriteTarget = milliseconds(150);
constexpr Limit<uint64_t> kFirstLimit = {"requests that a server first admits", 256};
// A client that gets no answer repeats its request, which would then wait twice.
constexpr Duration kAdmissionWaitMax = milliseconds(1000);
// A store looks at Context.queued_ms of one in so many requests.
constexpr uint32_t kRequestsPerLook = 16;

const kvrpcpb::Context& ContextIn(const Message& request) {
  const kvrpcpb::Context* context = nullptr;
  if (const auto* const field = request.GetDescriptor()->FindFieldByName("context")) {
    context = google::protobuf::DynamicCastToGenerated<kvrpcpb::Context>(
        &request.GetReflection()->GetMessage(request, field));
  }
  return context == nullptr ? kvrpcpb::Context::default_instance() : *context;
}

absl::Status Refusal(Verdict verdict, const AdmissionQueue& queue) {
  const auto backoff = std::chrono::duration_cast<milliseconds>(queue.backoff());
  return verdict == Verdict::kStalled ? ServerIsBusy("earlier requests make no progress")
                                      : ServerIsOverloaded("it is overloaded", backoff);
}

class TwoQueues final : public Admission {
 public:
  TwoQueues(const RequestGate& gate, Metrics& metrics, const Clock& clock)
      : gate_(gate),
        clock_(clock),
        reads_({kReadTarget, kFirstLimit, gate.requests_max()}, clock),
        writes_({kWriteTarget, kFirstLimit, gate.requests_max() / 4 * 3}, clock),
        collector_(metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {}

  bool TryEnter(const Message& request, Ticket& ticket) override {
    const RequestKind kind = KindOf(request);
    if (kind == RequestKind::kUrgent) return true;
    ticket.kind = static_cast<int>(kind);
    AdmissionQueue& queue = QueueOf(ticket);
    static thread_local uint32_t requests = 0;
    if (++requests % kRequestsPerLook == 0 && kind != RequestKind::kLock)
      queue.NoteWait(milliseconds(ContextIn(request).queued_ms()));
    // A transaction that waits with its locks sends heartbeats, which cost more than its write.
    if (!queue.HasRoom() && !HoldsUpOthers(request)) return false;
    if (kind == RequestKind::kWrite && !(HoldsUpOthers(request) && queue.UseBooking()))
      queue.TakePlace();
    if (kind == RequestKind::kLock && HoldsUpOthers(request)) return true;
    if (kind == RequestKind::kLock) queue.BookPlace();
    Begin(ticket);
    return true;
  }

  void Wait(const Message& request, const grpc::CallbackServerContext& caller, Ticket& ticket,
            absl::AnyInvocable<void(absl::Status)> done) override {
    AdmissionQueue::Waiter waiter = {.connection = caller.peer()};
    if (Is(ticket, RequestKind::kWrite)) waiter.place = Place::kOwn;
    if (Is(ticket, RequestKind::kLock)) waiter.place = Place::kBooked;
    // A refusal would cost as much as a timestamp, and a stream has only one request at a time.
    if (!Is(ticket, RequestKind::kTimestamp)) {
      const Duration timeout = milliseconds(ContextIn(request).timeout_ms());
      waiter.backs_off = timeout > Duration(0);
      waiter.wait_max =
          waiter.backs_off ? std::min(kAdmissionWaitMax, timeout / 2) : kAdmissionWaitMax;
      // The rest of the gate is for urgent requests.
      waiter.is_queue_full = gate_.running() > gate_.requests_max() / 8 * 7;
      MutexLock lock(mutex_);
      waiter.number = order_.NumberOf(request);
    }
    waiter.done = [this, &caller, &ticket, done = std::move(done)](Verdict verdict) mutable {
      if (caller.IsCancelled()) {
        done(ServerIsBusy("the caller has given up"));
        return false;
      }
      if (verdict == Verdict::kStart) Begin(ticket);
      done(verdict == Verdict::kStart ? absl::OkStatus() : Refusal(verdict, QueueOf(ticket)));
      return true;
    };
    QueueOf(ticket).Wait(std::move(waiter));
    TickLater();
  }

  Duration WaitOfReads() const override { return reads_.longest_wait(); }

  Duration OverloadWait() const override {
    return std::max(reads_.figures().overload_wait, writes_.figures().overload_wait);
  }

 private:
  static bool Is(const Ticket& ticket, RequestKind kind) {
    return ticket.kind == static_cast<int>(kind);
  }

  AdmissionQueue& QueueOf(const Ticket& ticket) {
    return Is(ticket, RequestKind::kWrite) || Is(ticket, RequestKind::kLock) ? writes_ : reads_;
  }

  void Begin(Ticket& ticket) {
    if (Is(ticket, RequestKind::kLock)) return TickLater();  // The queue ends its booking.
    ticket.owner = this;
    ticket.has_place = Is(ticket, RequestKind::kWrite);
    if (ticket.has_place) ticket.since = clock_.Now();
  }

  void NoteAnswer(Ticket& ticket, bool has_succeeded) override {
    AdmissionQueue& queue = QueueOf(ticket);
    // Writes that fail have usually not passed Raft.
    ticket.is_timed = &queue == &reads_ || has_succeeded;
    if (std::exchange(ticket.has_place, true)) return;
    queue.TakePlace();
    ticket.since = clock_.Now();
  }

  void Leave(Ticket& ticket) override {
    if (!std::exchange(ticket.has_place, false)) return;
    // The first request of a stream waits only inside gRPC, and Python's streams have no others.
    if (Is(ticket, RequestKind::kTimestamp)) reads_.NoteWait(clock_.Now() - ticket.since);
    QueueOf(ticket).Leave(ticket.is_timed ? std::optional(ticket.since) : std::nullopt);
  }

  void TickLater() {
    if (is_ticking_.exchange(true)) return;
    timers_->PostAfter(AdmissionQueue::kTickInterval, [this] {
      is_ticking_ = false;
      const bool reads_wait = reads_.Tick();
      if (writes_.Tick() || reads_wait) TickLater();
    });
  }

  void Collect(MetricSink& sink) const {
    sink.Gauge("tinykv_overloaded", "1 if new requests have had to wait for some seconds.",
               OverloadWait() > Duration(0) ? 1 : 0);
    for (const auto& [name, queue] : {std::pair("reads", &reads_), std::pair("writes", &writes_)}) {
      const AdmissionQueue::Figures figures = queue->figures();
      const MetricSink::Labels labels = {{"queue", name}};
      sink.Gauge("tinykv_admission_limit", "Requests that may run at the same time.",
                 static_cast<double>(figures.limit), labels);
      sink.Gauge("tinykv_admission_waiting_requests", "Requests that wait for their start.",
                 static_cast<double>(figures.waiting), labels);
      sink.Counter("tinykv_admission_refusals_total", "Requests that could not start in time.",
                   static_cast<double>(figures.refusals), labels);
    }
  }

  const RequestGate& gate_;
  const Clock& clock_;
  AdmissionQueue reads_;
  AdmissionQueue writes_;
  Mutex mutex_;
  RequestOrder order_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> is_ticking_ = false;
  // These come last, because they use the other members.
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "admission"});
};

}  // namespace

std::unique_ptr<Admission> Admission::Make(const RequestGate& gate, Metrics& metrics,
                                           const Clock& clock) {
  return std::make_unique<TwoQueues>(gate, metrics, clock);
}

}  // namespace tinykv
