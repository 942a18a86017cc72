// CallStream sends the calls of many callers to one store, over the rpc BatchCalls.
//
// A call never waits for others to fill a batch. Those that come during a write, or in one Burst,
// form the next batch.
//
// The stream takes calls only after the store has answered a ping. So a store that is old, down or
// refuses this client gets single rpcs, whose errors say exactly what has happened.
//
// gRPC 1.51 sends a window update for each read that follows a message without a write in between.
// So a stream without calls reads again only after its next write, or at its next tick.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/client/shortcuts.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {

class CallStream final : public grpc::ClientBidiReactor<kvextpb::CallBatch, kvextpb::CallBatch> {
 public:
  // Starts the rpc. `clock` must outlive the stream.
  CallStream(tinykvpb::TinyKv::Stub& stub, const Clock& clock);
  // Cancels the rpc and waits for its end. REQUIRES: not called on a thread of gRPC.
  ~CallStream() override;

  // Takes a call, unless the stream is not open or is full. The caller must call Write() if the
  // result is kMustWrite. The stream does not end before that.
  enum class Added { kNo, kYes, kMustWrite };
  Added Add(kvextpb::CallBatch::Method method, Shortcuts::Call& call);
  void Write() { StartWrite(&writing_); }

  // Fails the calls whose time is over, and closes a stream that is slow or unused. Returns false
  // after its end.
  bool Tick();

  // Makes the next Tick() end the stream. Its calls then fail with UNAVAILABLE.
  void Abandon();

 private:
  enum class State { kOpening, kOpen, kClosing, kBroken, kReleased, kEnded };

  struct Waiting {
    google::protobuf::Message* response = nullptr;
    Duration deadline = {};
    decltype(Shortcuts::Call::done) done = nullptr;
  };

  void OnWriteDone(bool ok) override;
  void OnReadDone(bool ok) override;
  void OnDone(const grpc::Status& status) override;

  // Ends the calls that `batch` answers.
  absl::Status Deliver(const kvextpb::CallBatch& batch);
  // Clears the member `busy`. Then starts the next write, or lets a broken stream end.
  void Continue(bool CallStream::*busy, bool ok);
  // Starts a read, unless one is running or the stream is broken.
  void Read();
  // Moves the next batch to `writing_`, if it can be written now.
  bool TakeBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  grpc::ClientContext context_;
  kvextpb::CallBatch writing_;   // belongs to the write in progress
  kvextpb::CallBatch received_;  // belongs to the read in progress

  Mutex mutex_;
  CondVar ended_;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kOpening;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_deferred_ ABSL_GUARDED_BY(mutex_) = false;  // The next write waits for a Burst.
  bool is_abandoned_ ABSL_GUARDED_BY(mutex_) = false;
  int last_method_ ABSL_GUARDED_BY(mutex_) = kvextpb::CallBatch::KvCommit;  // that the store knows
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  Duration last_use_ ABSL_GUARDED_BY(mutex_);
  std::string scratch_ ABSL_GUARDED_BY(mutex_);
  kvextpb::CallBatch next_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<uint64_t, Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv
