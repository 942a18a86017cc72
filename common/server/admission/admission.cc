// A server has two queues, because a request can be slow for two reasons.
//
// A write waits for Raft and the disk. It has a place from its start to its end.
//
// The first lock of a transaction is cheap, but leads to a write that cannot wait. So it books
// the place for this write. Otherwise, a server would grant more locks than it can commit, and
// their heartbeats would slow it down further.
//
// A read also has a place from its start, because it may wait for a round of heartbeats or for a
// thread. That wait says nothing about the load: the followers may be far away, or the read may be
// long. But if there are too many reads, they wait inside gRPC, where we cannot see them, and
// Raft's messages wait behind them. gRPC reports through the same queue that it has sent a
// response. So the time from an answer to this report tells us how long the hidden queue is.
//
// A request for timestamps is timed like a read. It gets its place only with its answer, because a
// stream has one request at a time, and a full round costs no more than an empty one.
#include "common/server/admission/admission.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <limits>
#include <string>

#include <grpc/support/time.h>
#include <grpcpp/server_context.h>

#include "common/base/limit.h"
#include "common/base/metrics.h"
#include "common/env/executor.h"
#include "common/server/admission/admission_queue.h"
#include "common/server/request_gate.h"
#include "common/storage/region_error.h"
#include "proto/kvextpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {
namespace {

using google::protobuf::Message;
using std::chrono::milliseconds;
using Place = AdmissionQueue::Place;
using Verdict = AdmissionQueue::Verdict;

constexpr Duration kReadTarget = milliseconds(50);
// If all running reads are long, or wait for a region without a majority, others wait this long.
constexpr Duration kReadWideningTime = milliseconds(200);
// A write passes gRPC's queue several times, in its leader and in the followers. But a lock and its
// write together must end well before the first heartbeat, which is sent after a second.
constexpr Duration kWriteTarget = milliseconds(150);
constexpr Limit<uint64_t> kFirstLimit = {"requests that a server first admits", 256};
// A client that gets no answer repeats its request, which would then wait twice.
constexpr Duration kAdmissionWaitMax = milliseconds(1000);
// A short burst must not lead to refusals, however short the timeouts are.
constexpr Duration kAdmissionWaitMin = milliseconds(10);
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

// Returns the field `name`, which is a bool or a uint64, or 0 if the request has no such field.
uint64_t NumberIn(const Message& request, const char* name) {
  using Field = google::protobuf::FieldDescriptor;
  const Field* const field = request.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr) return 0;
  return field->cpp_type() == Field::CPPTYPE_BOOL
             ? uint64_t{request.GetReflection()->GetBool(request, field)}
             : request.GetReflection()->GetUInt64(request, field);
}

// Returns whether others wait for this request, for example because its transaction has locks.
bool HoldsUpOthers(CallKind kind, const Message& request) {
  using enum CallKind;
  using google::protobuf::DynamicCastToGenerated;
  if (kind == kLocking) return NumberIn(request, "is_first_lock") == 0;
  if (kind == kTimestamp) return NumberIn(request, "is_from_store") != 0;
  if (kind == kReading) {  // Only the end of a reservation does.
    const auto* const ranges = DynamicCastToGenerated<kvextpb::RangesRequest>(&request);
    return ranges != nullptr && ranges->reservation().ttl_ms() == 0;
  }
  const auto* const own = DynamicCastToGenerated<kvrpcpb::PrewriteRequest>(&request);
  if (own == nullptr) return NumberIn(request, "for_update_ts") != 0;
  return std::ranges::any_of(own->mutations(), &kvrpcpb::Mutation::for_update_ts);
}

// Returns the start timestamp of the request's transaction, or 0.
uint64_t SnapshotOf(const Message& request) {
  // No clock reaches this timestamp. Clients use it and higher ones to read the newest version.
  constexpr uint64_t kAfterAllSnapshots = std::numeric_limits<int64_t>::max();
  for (const char* name : {"start_version", "version", "start_ts"}) {
    const uint64_t start = NumberIn(request, name);
    if (start != 0) return start < kAfterAllSnapshots ? start : 0;
  }
  return 0;
}

// Returns for how long the caller will wait for the answer. A call in a batch has no deadline of
// its own, so our clients and client-go say this in its context.
milliseconds TimeoutOf(const kvrpcpb::Context& context, const grpc::ServerContextBase& caller) {
  constexpr int kMaxExecutionDurationField = 14;  // of TiKV's kvrpcpb.Context
  const gpr_timespec deadline = caller.raw_deadline();
  // gRPC turns an endless time into the highest int.
  const int left_ms = gpr_time_to_millis(gpr_time_sub(deadline, gpr_now(deadline.clock_type)));
  uint64_t timeout_ms = std::max(left_ms, 0);
  if (context.timeout_ms() != 0) timeout_ms = std::min<uint64_t>(timeout_ms, context.timeout_ms());
  const auto& fields = kvrpcpb::Context::GetReflection()->GetUnknownFields(context);
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() == kMaxExecutionDurationField &&
        field.type() == google::protobuf::UnknownField::TYPE_VARINT && field.varint() != 0) {
      timeout_ms = std::min(timeout_ms, field.varint());
    }
  }
  return milliseconds(timeout_ms);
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
        reads_({kReadTarget, kFirstLimit, gate.requests_max() / 4 * 3, kReadWideningTime}, clock),
        writes_({kWriteTarget, kFirstLimit, gate.requests_max() / 4 * 3}, clock),
        collector_(metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {}

  bool TryEnter(const Message& request, Ticket& ticket) override {
    const CallKind kind = ticket.kind;
    if (kind == kUrgent) return true;
    AdmissionQueue& queue = QueueOf(ticket);
    static thread_local uint32_t requests = 0;
    if (++requests % kRequestsPerLook == 0 && kind != kLocking)
      queue.NoteWait(milliseconds(ContextIn(request).queued_ms()));
    // A transaction that waits with its locks sends heartbeats, which cost more than its write.
    if (!queue.HasRoom() && !HoldsUpOthers(kind, request)) return false;
    if (kind == kLocking && HoldsUpOthers(kind, request)) return true;
    const bool is_booked = kind == kWriting && HoldsUpOthers(kind, request) && queue.UseBooking();
    if (PlaceOf(kind) == Place::kOwn && !is_booked) queue.TakePlace();
    if (PlaceOf(kind) == Place::kBooked) queue.BookPlace();
    Begin(ticket);
    return true;
  }

  void Wait(const Message& request, const grpc::CallbackServerContext& caller, Ticket& ticket,
            absl::AnyInvocable<void(absl::Status)> done) override {
    AdmissionQueue::Waiter waiter = {.connection = caller.peer(), .place = PlaceOf(ticket.kind)};
    // A refusal would cost as much as a timestamp, and a stream has only one request at a time.
    if (ticket.kind != kTimestamp) {
      const kvrpcpb::Context& context = ContextIn(request);
      waiter.backs_off = context.timeout_ms() != 0;
      // The request must still have time to run, and a refusal must arrive before the timeout.
      const Duration spare = TimeoutOf(context, caller) - QueueOf(ticket).target();
      waiter.wait_max = std::clamp(spare / 2, kAdmissionWaitMin, kAdmissionWaitMax);
      // The rest of the gate is for urgent requests.
      waiter.is_queue_full = gate_.running() > gate_.requests_max() / 8 * 7;
      // The oldest transaction goes first, at all stores. A request without a snapshot gets the
      // number of the one before it, so it has the same chances as an average transaction.
      if (const uint64_t snapshot = SnapshotOf(request); snapshot != 0) last_snapshot_ = snapshot;
      waiter.number = last_snapshot_;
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
  using enum CallKind;

  static Place PlaceOf(CallKind kind) {
    if (kind == kTimestamp) return Place::kNone;
    return kind == kLocking ? Place::kBooked : Place::kOwn;
  }

  AdmissionQueue& QueueOf(const Ticket& ticket) {
    return ticket.kind == kWriting || ticket.kind == kLocking ? writes_ : reads_;
  }

  void Begin(Ticket& ticket) {
    if (ticket.kind == kLocking) return TickLater();  // The queue ends its booking.
    ticket.owner = this;
    ticket.has_place = PlaceOf(ticket.kind) == Place::kOwn;
    if (ticket.kind == kWriting) ticket.since = clock_.Now();
  }

  void NoteAnswer(Ticket& ticket, bool has_succeeded) override {
    // Writes that fail have usually not passed Raft.
    ticket.is_timed = ticket.kind != kWriting || has_succeeded;
    if (ticket.kind == kWriting) return;
    if (!std::exchange(ticket.has_place, true)) reads_.TakePlace();
    ticket.since = clock_.Now();
  }

  void Leave(Ticket& ticket) override {
    if (!std::exchange(ticket.has_place, false)) return;
    // The first request of a stream waits only inside gRPC, and Python's streams have no others.
    if (ticket.kind == kTimestamp) reads_.NoteWait(clock_.Now() - ticket.since);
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
  std::atomic<uint64_t> last_snapshot_ = 0;
  std::atomic<bool> is_ticking_ = false;
  // These come last, because they use the other members.
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "admission"});
};

}  // namespace

Duration CallerTimeout(const Message& request, const grpc::CallbackServerContext& caller) {
  return TimeoutOf(ContextIn(request), caller);
}

std::unique_ptr<Admission> Admission::Make(const RequestGate& gate, Metrics& metrics,
                                           const Clock& clock) {
  return std::make_unique<TwoQueues>(gate, metrics, clock);
}

}  // namespace tinykv
