#include "database/client/call_stream.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/env/burst.h"
#include "common/server/call_batch.h"

namespace tinykv {
namespace {

constexpr uint64_t kPingId = 0;
// A larger request gains little from a batch, and would delay the others.
constexpr size_t kBatchedRequestBytesMax = 16 << 10;
// A read of many keys takes long, and its response may be large.
constexpr size_t kBatchedKeysBytesMax = 1 << 10;
// The store can work on these calls while the client makes the next ones.
constexpr int kCallsOfFullBatch = 64;
// An open stream needs a timer, and keeps the store from closing an idle connection.
constexpr Duration kUnusedStreamTime = std::chrono::seconds(2);

}  // namespace

CallStream::CallStream(tinykvpb::TinyKv::Stub& stub, const Clock& clock)
    : clock_(clock), last_use_(clock.Now()) {
  stub.async()->BatchCalls(&context_, this);
  AddHold();  // Writes also start outside of gRPC's callbacks.
  AddPart({.id = kPingId, .code = kvextpb::CallBatch::Ping}, writing_);
  Write();
  StartRead(&received_);
  StartCall();
}

CallStream::~CallStream() {
  {
    MutexLock lock(mutex_);
    state_ = std::max(state_, State::kClosing);  // From now on, each read is followed by another.
  }
  context_.TryCancel();
  Read();  // Its failure ends the stream.
  MutexLock lock(mutex_);
  while (state_ != State::kEnded) ended_.Wait(mutex_);
}

CallStream::Added CallStream::Add(kvextpb::CallBatch::Method method, Shortcuts::Call& call) {
  const size_t size = call.request.ByteSizeLong();
  const bool reads_keys =
      method == kvextpb::CallBatch::KvBatchGet || method == kvextpb::CallBatch::KvLock;
  if (size > (reads_keys ? kBatchedKeysBytesMax : kBatchedRequestBytesMax)) return Added::kNo;
  MutexLock lock(mutex_);
  if (state_ != State::kOpen || (reads_keys && method > last_method_) ||
      waiting_.size() >= kCallBatchCallsMax ||
      next_.bodies().size() > kCallBatchRequestBytesMax / 2) {
    return Added::kNo;
  }
  scratch_.resize(size);
  call.request.SerializeWithCachedSizesToArray(reinterpret_cast<uint8_t*>(scratch_.data()));
  AddPart({++last_id_, method, scratch_}, next_);
  last_use_ = clock_.Now();
  waiting_[last_id_] = {&call.response, last_use_ + call.timeout, std::move(call.done)};
  if (!is_deferred_) {
    is_deferred_ = Burst::Defer([this] { Continue(&CallStream::is_deferred_, true); });
  }
  return TakeBatch() ? Added::kMustWrite : Added::kYes;
}

bool CallStream::Tick() {
  std::map<uint64_t, Waiting> late;
  bool cancels = false;
  {
    MutexLock lock(mutex_);
    if (state_ == State::kEnded) return false;
    const Duration now = clock_.Now();
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      const auto call = at++;
      if (call->second.deadline > now) continue;
      auto found = waiting_.extract(call);
      late.emplace(found.key(), std::move(found.mapped()));
    }
    if (!late.empty() || now - last_use_ > kUnusedStreamTime) {
      state_ = std::max(state_, State::kClosing);
    }
    // A request must not be sent after its caller has given up. The other calls keep their time.
    const uint64_t late_id_max = late.empty() ? 0 : late.rbegin()->first;
    const bool has_unsent = late_id_max + next_.ids_size() > last_id_;
    cancels = state_ >= State::kClosing && (waiting_.empty() || has_unsent || is_abandoned_);
  }
  if (cancels) context_.TryCancel();
  Read();
  for (auto& [id, call] : late) call.done({grpc::DEADLINE_EXCEEDED, ""});
  return true;
}

void CallStream::Abandon() {
  MutexLock lock(mutex_);
  state_ = std::max(state_, State::kClosing);
  is_abandoned_ = true;
}

void CallStream::OnWriteDone(bool ok) {
  if (ok) Read();
  Continue(&CallStream::is_writing_, ok);
}

void CallStream::OnReadDone(bool ok) {
  if (ok) {
    const kvextpb::CallBatch batch = std::move(received_);
    if (Deliver(batch).ok()) return;
    context_.TryCancel();
  }
  Continue(&CallStream::is_reading_, false);
}

void CallStream::OnDone(const grpc::Status& status) {
  std::map<uint64_t, Waiting> failed;  // The callers continue in the order of their calls.
  {
    MutexLock lock(mutex_);
    for (auto& [id, call] : std::exchange(waiting_, {})) failed.emplace(id, std::move(call));
    state_ = State::kEnded;
    ended_.NotifyAll();
  }
  // This object may be gone. The text of `status` is left out, because it may be about another
  // call, and MayHaveArrived() would believe it.
  const grpc::Status error(grpc::UNAVAILABLE, Concat("the stream of requests has ended with code ",
                                                     static_cast<int>(status.error_code())));
  for (auto& [id, call] : failed) call.done(error);
}

absl::Status CallStream::Deliver(const kvextpb::CallBatch& batch) {
  TKV_ASSIGN_OR_RETURN(const std::vector<BatchPart> parts, PartsOf(batch));
  std::vector<std::pair<BatchPart, Waiting>> answered;
  answered.reserve(parts.size());
  bool reads = false;
  {
    MutexLock lock(mutex_);
    state_ = std::max(state_, State::kOpen);
    for (const BatchPart& part : parts) {
      if (part.id == kPingId && part.code == grpc::OK && part.body.size() == 1) {
        last_method_ = static_cast<uint8_t>(part.body[0]);
      } else if (auto call = waiting_.extract(part.id)) {
        answered.emplace_back(part, std::move(call.mapped()));
      }
    }
    // If the stream is broken, the failure of this read releases it.
    reads = is_reading_ = !waiting_.empty() || state_ > State::kOpen;
  }
  if (reads) StartRead(&received_);  // Another thread can deliver the next batch meanwhile.
  const Burst burst;
  for (auto& [part, call] : answered) {
    if (part.code > grpc::OK && part.code <= grpc::UNAUTHENTICATED) {
      call.done({static_cast<grpc::StatusCode>(part.code), std::string(part.body)});
    } else if (part.code == grpc::OK && call.response->ParseFromArray(
                                            part.body.data(), static_cast<int>(part.body.size()))) {
      call.done(grpc::Status::OK);
    } else {
      call.done({grpc::INTERNAL, "the response is malformed"});
    }
  }
  return absl::OkStatus();
}

void CallStream::Continue(bool CallStream::*busy, bool ok) {
  bool writes = false;
  bool releases = false;
  {
    MutexLock lock(mutex_);
    this->*busy = false;
    if (!ok) state_ = std::max(state_, State::kBroken);
    writes = TakeBatch();
    releases = state_ == State::kBroken && !is_writing_ && !is_deferred_ && !is_reading_;
    if (releases) state_ = State::kReleased;
  }
  if (writes) Write();
  if (releases) RemoveHold();
}

void CallStream::Read() {
  {
    MutexLock lock(mutex_);
    if (state_ >= State::kBroken || std::exchange(is_reading_, true)) return;
  }
  StartRead(&received_);
}

bool CallStream::TakeBatch() {
  const bool waits = is_deferred_ && next_.ids_size() < kCallsOfFullBatch;
  if (is_writing_ || waits || next_.ids().empty() || state_ >= State::kBroken) return false;
  is_writing_ = true;
  writing_.Swap(&next_);
  next_.Clear();
  return true;
}

}  // namespace tinykv
