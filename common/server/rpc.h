// An Rpc is one method of a gRPC service, with the role that its callers need, and its kind.
//
// The server gets all messages as bytes, and parses them itself. So it can check the role and the
// size first, and can say what is wrong with a malformed request.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>
#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/security/role.h"
#include "common/server/admission/admission.h"
#include "common/server/call_budget.h"
#include "common/server/memory_budget.h"
#include "common/transport/stream_handlers.h"

namespace errorpb {
class Error;
}
namespace google::protobuf {
class Message;
}
namespace grpc {
class Service;
}

namespace tinykv {

class Guard;

// CallRules is what all calls to one server share.
struct CallRules {
  const Guard& guard;
  MemoryBudget requests;       // of the handlers that are running
  MemoryBudget responses;      // that are being sent
  std::string data_directory;  // Clients do not see this path in errors. It may be empty.
  uint64_t request_bytes_max = ~uint64_t{0};
  Admission* admission = nullptr;                     // If it is null, each request starts at once.
  std::optional<uint64_t> cluster_id = std::nullopt;  // See Server::SetCluster().
};

// UnaryCall is a call with one request and one response. It is a call of gRPC, or one of many in a
// stream. It exists until the client has received the response.
//
// Thread-safety: none.
class UnaryCall {
 public:
  // Translation changes a request after it is parsed, and a response before it is sent. Its
  // members may be empty.
  struct Translation {
    std::function<void(google::protobuf::Message&)> request = nullptr;
    std::function<void(google::protobuf::Message&)> response = nullptr;
    std::function<void(const UnaryCall&, errorpb::Error&)> region_error = nullptr;
  };

  explicit UnaryCall(CallRules& rules) : rules_(rules) {}
  virtual ~UnaryCall() = default;

  // Returns OK if the caller has `role`. Errors: those of Guard::Check().
  absl::Status CheckRole(Role role) const;

  // Makes this a call of `kind`. Returns OK if the caller has `role`, and the request is not too
  // large. Errors: those of CheckRole(); kResourceExhausted.
  absl::Status Admit(Role role, CallKind kind);

  // Returns the names that the caller's libraries give themselves.
  std::string_view user_agent() const;

  // `translation` must outlive the call.
  void Translate(const Translation& translation) { translation_ = &translation; }
  void TranslateError(errorpb::Error& error) const;

  // Parses the request. Errors: kInvalidArgument if it is malformed; ForeignCluster() if its
  // context is not for this cluster; "server is busy" if the running requests use up the memory.
  absl::Status Parse(google::protobuf::Message& request);

  // These pass the call to the methods of Admission. Unless the call is urgent, TryEnter() must
  // follow a successful Parse(), and Finish() checks this.
  bool TryEnter(const google::protobuf::Message& request);
  asio::awaitable<absl::Status> AwaitStart(const google::protobuf::Message& request);
  void NoteAnswer(bool has_succeeded) { ticket_.NoteAnswer(has_succeeded); }

  CallKind kind() const { return ticket_.kind; }
  const grpc::CallbackServerContext& caller() const { return *context_; }
  CallBudget& budget() { return budget_; }

  // Reserves memory for a response that may be large. Errors: "server is busy".
  absl::Status ReserveFor(const google::protobuf::Message& response);
  void SetResponse(const google::protobuf::Message& response);

  // Ends the call, and sends the response if `status` is OK. After this, the call may be gone.
  void Finish(const absl::Status& status);

  // Return their argument without the path of the data directory.
  std::string WithoutPaths(std::string text) const;
  absl::Status WithoutPaths(const absl::Status& status) const;

 protected:
  // Implements Finish().
  virtual void Send(const grpc::Status& status) = 0;

  grpc::CallbackServerContext* context_ = nullptr;  // The subclass sets it before all calls.
  grpc::ByteBuffer request_bytes_;
  grpc::ByteBuffer response_bytes_;

 private:
  CallRules& rules_;
  Admission::Ticket ticket_;  // Its end starts other calls, after the memory is free.
  const Translation* translation_ = nullptr;  // null for most calls
  bool must_enter_ = false;
  MemoryBudget::Reservation request_memory_;
  MemoryBudget::Reservation response_memory_;
  CallBudget budget_{rules_.responses, rules_.request_bytes_max};
};

struct Rpc {
  // Unary must call UnaryCall::Finish() once, on any thread.
  using Unary = std::function<void(UnaryCall& call)>;
  // Upload serves a stream of requests, which has an empty answer.
  using Upload = StreamHandlers::Handler;
  // Stream serves a stream in both directions. It returns a new reactor, which deletes itself.
  using StreamReactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;
  using Stream = std::function<StreamReactor*(grpc::CallbackServerContext&, CallRules&)>;

  std::string path;  // for example "/tinykvpb.TinyKv/RawGet"
  Role role;
  CallKind kind;
  std::variant<Unary, Upload, Stream> serve;
  // A message of this stream has many requests, so it may exceed the limit for one request.
  bool carries_batches = false;
};

// Returns an rpc that runs `trusted` for callers that have `role`, and `other` for all others.
Rpc::Unary ByRole(Role role, Rpc::Unary trusted, Rpc::Unary other);

// Parses `bytes`, which are empty afterwards. Errors: kInvalidArgument, naming the type.
absl::Status ParseMessage(grpc::ByteBuffer& bytes, google::protobuf::Message& message);
// Serializes `message` into the empty buffer `bytes`.
void SerializeMessage(const google::protobuf::Message& message, grpc::ByteBuffer& bytes);

// Returns the services that `rpcs` belong to. They refuse callers that lack the role of an rpc.
// If they are `for_other_accounts`, they also refuse callers without credentials. `rules` must
// outlive them.
std::vector<std::unique_ptr<grpc::Service>> MakeServices(std::vector<Rpc> rpcs, CallRules& rules,
                                                         bool for_other_accounts = false);

}  // namespace tinykv
