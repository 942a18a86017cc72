// Admission decides when a server starts a request. An overloaded server lets new work wait, or
// refuses it.
//
// Thread-safety: safe.
#pragma once

#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/env/clock.h"

namespace google::protobuf {
class Message;
}
namespace grpc {
class CallbackServerContext;
}

namespace tinykv {

class Metrics;
class RequestGate;

// CallKind says how a call waits during an overload. Each rpc names its kind.
enum class CallKind {
  // It never waits, because others depend on it: it ends a transaction, keeps its locks alive,
  // finds a region, or comes from a server or an operator.
  kUrgent,
  kReading,
  kWriting,
  kLocking,  // It may wait for another transaction, so its time says nothing about the load.
  kTimestamp,
  kBatch,  // Each call in this stream has its own kind.
};

// Returns for how long the caller will wait for the answer to `request`.
Duration CallerTimeout(const google::protobuf::Message& request,
                       const grpc::CallbackServerContext& caller);

class Admission {
 public:
  // A Ticket follows one request, from TryEnter() until gRPC has sent the response.
  struct Ticket {
    Ticket() = default;
    ~Ticket() { Return(); }
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    // Call this just before the response is passed to gRPC.
    void NoteAnswer(bool has_succeeded) {
      if (owner != nullptr) owner->NoteAnswer(*this, has_succeeded);
    }
    // May start other requests on this thread, so the caller must hold no lock.
    void Return() {
      if (owner != nullptr) std::exchange(owner, nullptr)->Leave(*this);
    }

    CallKind kind = CallKind::kUrgent;  // The call sets this before TryEnter().
    // Only the Admission uses the remaining members.
    Admission* owner = nullptr;
    bool has_place = false;
    bool is_timed = false;
    Duration since = {};
  };

  // All arguments must outlive the result, which must outlive its tickets.
  static std::unique_ptr<Admission> Make(const RequestGate& gate, Metrics& metrics,
                                         const Clock& clock);
  virtual ~Admission() = default;

  // Returns whether `request` may start at once. If not, call Wait() with the same arguments.
  virtual bool TryEnter(const google::protobuf::Message& request, Ticket& ticket) = 0;

  // Calls `done` with OK when the request may start, or with "server is busy". This may happen on
  // any thread, or before Wait() returns. The other arguments must live until then.
  virtual void Wait(const google::protobuf::Message& request,
                    const grpc::CallbackServerContext& caller, Ticket& ticket,
                    absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Returns how long a read or a request for timestamps would wait now.
  virtual Duration WaitOfReads() const = 0;

  // If the server has been overloaded for some seconds, returns how long requests wait. Otherwise,
  // returns zero.
  virtual Duration OverloadWait() const = 0;

 private:
  virtual void NoteAnswer(Ticket& ticket, bool has_succeeded) = 0;
  virtual void Leave(Ticket& ticket) = 0;
};

}  // namespace tinykv
