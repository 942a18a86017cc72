// Server is the gRPC server of all stages.
//
// It provides the service TinyKv. Before Start(), a stage installs its handlers with functions such
// as InstallRaw(). An rpc without a handler answers UNIMPLEMENTED and names the stage that adds it.
// Handlers are coroutines that start on the gRPC thread. They change threads only if they wait for
// an actor.
//
// The server also provides gRPC health checks (overall and by service name) and server reflection,
// so generic clients work without proto files. These two need no role, but an account that the
// guard admits.
//
// Thread-safety: call Start() and Shutdown() from one thread. The comments of the other methods say
// whether they are safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/base/monitor.h"
#include "common/env/clock.h"
#include "common/transport/stream_handlers.h"
#include "proto/coprocessor.pb.h"
#include "proto/kvextpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

class Credentials;
class Guard;
class HandlerRunner;
struct Rpc;

// Handler implements one rpc. `request` is valid until the coroutine ends. An error that carries a
// region error becomes the region_error of the response. Any other error becomes its `error` (or
// `other_error`) text. The gRPC status stays OK, because clients treat any other status as a failed
// store.
template <typename Request, typename Response>
using Handler = std::function<asio::awaitable<absl::StatusOr<Response>>(const Request& request)>;

// TinyKvHandlers holds the handlers that a stage installs. An empty member means that the rpc is
// not implemented.
struct TinyKvHandlers {
  Handler<kvrpcpb::RawGetRequest, kvrpcpb::RawGetResponse> raw_get;
  Handler<kvrpcpb::RawPutRequest, kvrpcpb::RawPutResponse> raw_put;
  Handler<kvrpcpb::RawDeleteRequest, kvrpcpb::RawDeleteResponse> raw_delete;
  Handler<kvrpcpb::RawScanRequest, kvrpcpb::RawScanResponse> raw_scan;
  Handler<kvextpb::RawPutWithTTLRequest, kvrpcpb::RawPutResponse> raw_put_with_ttl;
  Handler<kvextpb::RawGetKeyTTLRequest, kvextpb::RawGetKeyTTLResponse> raw_get_key_ttl;
  Handler<kvextpb::RawCASRequest, kvextpb::RawCASResponse> raw_compare_and_swap;
  Handler<kvrpcpb::GetRequest, kvrpcpb::GetResponse> kv_get;
  Handler<kvrpcpb::ScanRequest, kvrpcpb::ScanResponse> kv_scan;
  Handler<kvrpcpb::PrewriteRequest, kvrpcpb::PrewriteResponse> kv_prewrite;
  Handler<kvrpcpb::CommitRequest, kvrpcpb::CommitResponse> kv_commit;
  Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse> kv_check_txn_status;
  Handler<kvrpcpb::BatchRollbackRequest, kvrpcpb::BatchRollbackResponse> kv_batch_rollback;
  Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse> kv_resolve_lock;
  // Takes the place of kv_resolve_lock if the caller may only read. It must not trust the request.
  Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse> kv_resolve_lock_for_reader;
  Handler<coprocessor::Request, coprocessor::Response> coprocessor;
  Handler<kvrpcpb::BatchGetRequest, kvrpcpb::BatchGetResponse> kv_batch_get;
  Handler<kvrpcpb::TxnHeartBeatRequest, kvrpcpb::TxnHeartBeatResponse> kv_txn_heart_beat;
  Handler<kvextpb::ChangesRequest, kvextpb::ChangesResponse> kv_changes;
  Handler<kvrpcpb::ScanLockRequest, kvrpcpb::ScanLockResponse> kv_scan_lock;
  Handler<kvrpcpb::GCRequest, kvrpcpb::GCResponse> kv_gc;
  Handler<kvrpcpb::StoreStatusRequest, kvrpcpb::StoreStatusResponse> store_status;
  Handler<kvrpcpb::BackupRequest, kvrpcpb::BackupResponse> backup;
  Handler<kvrpcpb::CheckRequest, kvrpcpb::CheckResponse> check;
  Handler<kvrpcpb::ChangeRegionRequest, kvrpcpb::ChangeRegionResponse> change_region;
  // Takes the place of kv_check_txn_status in the same way as kv_resolve_lock_for_reader.
  Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>
      kv_check_txn_status_for_reader;
};

struct ServerOptions {
  std::string listen = {};  // HOST:PORT; port 0 selects a free port
  // If this is not empty, the streams between stores use a port of their own at this address.
  std::string cluster_listen = {};
  std::shared_ptr<const Guard> guard = {};  // If it is null, there is no TLS and no check of roles.
  std::string data_directory = {};          // Clients do not see this path in errors.

  uint64_t message_bytes_max = 16 << 20;   // the limit for one request
  uint64_t requests_in_flight_max = 4096;  // further ones get "server is busy"
  // Each of these may use this much memory, or one message if that is larger:
  // - Requests that are still arriving. Beyond the limit, gRPC cancels calls.
  // - Running requests. Further ones get "server is busy".
  // - Responses with data that are being sent. Further ones are replaced by "server is busy", and
  //   the calls that have been sending for `response_timeout` are cancelled.
  uint64_t buffer_bytes_max = 256 << 20;
  Duration response_timeout = std::chrono::seconds(3);

  uint64_t connections_max = 10'000;  // on each port; one host may have half of them
  // The server closes a connection that has had no call for this time. Clients open a new one.
  Duration idle_timeout = std::chrono::minutes(10);
  // The server closes a new connection if TLS and HTTP/2 are not set up within this time.
  Duration handshake_timeout = std::chrono::seconds(10);

  // The server pings a client that has been silent for `keepalive_interval`, and closes the
  // connection if no answer arrives within `keepalive_timeout`. So a client whose machine or
  // network has failed keeps its descriptor for less than a minute. An idle client costs two small
  // packets every 30 s.
  std::chrono::milliseconds keepalive_interval{30'000};
  std::chrono::milliseconds keepalive_timeout{20'000};

  Monitor* monitor = &Monitor::None();  // never null; it must outlive all that reports to it

  // Implements WaitForOthers() of server_main.h. It may be empty.
  std::function<absl::Status(std::string_view event, const absl::Status& why)> wait_for_others = {};
  // If this is not empty, only StoreStatus is served. All other calls get UNAVAILABLE with this
  // text.
  std::string unavailable_reason = {};
};

class Server {
 public:
  // Creates a server that is not started. `metrics` and `clock` must outlive the server.
  Server(const ServerOptions& options, Metrics& metrics, Clock& clock);
  ~Server();  // same as Shutdown() with a timeout of zero

  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Return the handlers, which a stage fills in. REQUIRES: not started.
  TinyKvHandlers& handlers();
  StreamHandlers& stream_handlers();

  // Adds an rpc of another service on the port of clients. REQUIRES: not started.
  void AddRpc(Rpc rpc);
  // Returns the object that turns handlers into such rpcs. REQUIRES: not started.
  HandlerRunner& runner();
  // Adds a port that is `offset` above that of clients. At the start, `adapt` gets a copy of each
  // added rpc, may change it, and returns whether the port serves it. REQUIRES: not started.
  void AddPort(uint64_t offset, std::function<bool(Rpc&)> adapt);

  // Makes all rpcs refuse the requests whose context names another cluster than `id`, which is 0 if
  // the server belongs to none. REQUIRES: not started.
  void SetCluster(uint64_t id);

  const ServerOptions& options() const;

  // Returns the credentials with which this server calls other servers. They may be null.
  const std::shared_ptr<const Credentials>& credentials() const;

  // Returns the monitor to which the background jobs of this server report. Thread-safety: safe.
  Monitor& monitor() const;

  // Starts to serve requests. Errors: kUnavailable if the address is taken or does not belong to
  // this machine; kInvalidArgument if it is malformed.
  absl::Status Start();

  // Returns HOST:PORT with the actual port. REQUIRES: started. Thread-safety: safe.
  const std::string& address() const;
  // Does the same for the port of other stores. The result is empty if they have no port.
  const std::string& cluster_address() const;

  // Sets whether health checks report SERVING or NOT_SERVING. After Start(), they report SERVING.
  // REQUIRES: started, and not shut down.
  void SetServing(bool serving);

  // Returns the number of running requests. Thread-safety: safe.
  uint64_t requests_in_flight() const;
  // Same as Admission::OverloadWait(). Thread-safety: safe.
  Duration OverloadWait() const;

  // Reports NOT_SERVING, stops accepting requests, and waits up to `timeout` for the running ones.
  // After a short grace period, cancels the remaining requests and all streams. Returns when no
  // handler is running. Cancelling wakes no handler that waits for something else, such as a
  // replica. So if any is left after the grace period, this first calls `give_up` to end its wait.
  void Shutdown(Duration timeout, const std::function<void()>& give_up = nullptr);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tinykv
