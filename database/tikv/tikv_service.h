// TikvService is the service tikvpb.Tikv, which TiKV's clients expect on a store. A stage adds the
// calls that it supports, each of them once. Clients can then make them alone, or in a stream of
// batches.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <type_traits>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/server/handler_runner.h"
#include "common/server/rpc.h"
#include "common/server/server.h"
#include "proto/tikvpb.pb.h"

namespace tinykv {

// Returns a region error after which TiKV's clients give up at once, and report `text`. Use it for
// responses that have no other field for errors.
absl::Status FinalRegionError(const std::string& text);
bool IsFinal(const errorpb::Error& error);

// Returns `error` in a form that clients notice in a `Response`. They would take a response with
// pairs or regions and any other error than a region error for an empty result.
template <typename Response>
absl::Status NoticedError(const absl::Status& error) {
  constexpr bool kIsList = std::is_same_v<Response, tikvpb::RawPairsResponse> ||
                           (requires(Response response) { response.regions(); });
  const bool is_noticed = !kIsList || RegionErrorOf(error);
  return is_noticed ? error : FinalRegionError(std::string(MessageOf(error)));
}

class TikvService {
 public:
  // `server` must not be started yet.
  explicit TikvService(Server& server) : server_(server) {}

  // Adds the call `name` for callers that have `role`.
  void Add(const std::string& name, Role role, CallKind kind, Rpc::Unary serve);

  template <typename Request, typename Response>
  void Add(const std::string& name, Role role, CallKind kind, Handler<Request, Response> handler) {
    Add(name, role, kind, Serve(name, std::move(handler)));
  }

  // `object` must outlive the server.
  template <typename Object, typename Request, typename Response>
  void Add(const std::string& name, Role role, CallKind kind, Object& object,
           asio::awaitable<absl::StatusOr<Response>> (Object::*method)(const Request&)) {
    Add(name, role, kind, Handler<Request, Response>(std::bind_front(method, &object)));
  }

  // Adds a call that has another handler for the callers that may only read.
  template <typename Request, typename Response>
  void AddByRole(const std::string& name, CallKind kind, Handler<Request, Response> for_writer,
                 Handler<Request, Response> for_reader) {
    Add(name, Role::kRead, kind,
        ByRole(Role::kWrite, Serve(name, std::move(for_writer)),
               Serve(name, std::move(for_reader))));
  }

  // Returns an rpc that runs `handler`, unless the client uses a layout of keys that TinyKV lacks,
  // or the wrong port of the scheduler.
  template <typename Request, typename Response>
  Rpc::Unary Serve(const std::string& name, Handler<Request, Response> handler) {
    return server_.runner().Serve<Request, Response>(
        name,
        [handler = std::move(handler), accepts = AcceptsRawPort(name)](const Request& request) {
          absl::Status checked = CheckApiVersion(request.context());
          if (checked.ok() && !accepts) checked = CheckMainPort(request.context());
          return checked.ok() ? handler(request) : Fail<Response>(std::move(checked));
        });
  }

  // Adds a call that tikvpb.proto does not name, for all callers with a role. `batch_field` is its
  // number in a batch, or 0. If `name` is empty, it comes only in batches.
  void AddUnlisted(const std::string& name, int batch_field, CallKind kind,
                   const Rpc::Unary& serve);

  // Lets the raw calls that are added from now on serve clients of the raw port (raw_port_mark.h).
  void AcceptRawPort() { accepts_raw_port_ = true; }

  // Adds a call whose response always has the error `reason`.
  void Refuse(const std::string& name, const std::string& reason);

  // Adds the service to the server. All remaining calls are refused with `reason`.
  void Install(const std::string& reason) &&;

 private:
  struct Call {
    Role role;
    CallKind kind;
    Rpc::Unary serve;
  };

  bool AcceptsRawPort(const std::string& name) const {
    return accepts_raw_port_ && (name.starts_with("Raw") || name == "SplitRegion");
  }
  static absl::Status CheckMainPort(const kvrpcpb::Context& context);
  static absl::Status CheckApiVersion(const kvrpcpb::Context& context);

  template <typename Response>
  static asio::awaitable<absl::StatusOr<Response>> Fail(absl::Status error) {
    co_return NoticedError<Response>(error);
  }

  Server& server_;
  bool accepts_raw_port_ = false;
  std::map<std::string, Call> calls_;
  std::map<int, Rpc::Unary> unlisted_;  // by their numbers in a batch
};

// MoreTikvCalls adds calls just before the service is installed.
using MoreTikvCalls = std::function<void(TikvService&)>;

}  // namespace tinykv
