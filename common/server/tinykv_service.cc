#include "common/server/tinykv_service.h"

#include <array>
#include <exception>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <grpcpp/support/server_callback.h>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "common/base/your_code_here.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"
#include "common/server/response_budget.h"
#include "common/transport/wire_bytes.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {
namespace {

constexpr char kRaw[] = "raw requests come with stage 1";
constexpr char kStatus[] = "the status of stores comes with stage 2";
constexpr char kBackup[] = "backups come with stage 2";
constexpr char kCheck[] = "checks of tables come with stage 2";
constexpr char kChangeRegion[] = "regions change from stage 3 on";
constexpr char kStoreToStore[] = "messages between stores come with stage 2";
constexpr char kTransactions[] = "transactions come with stage 4";
constexpr char kCoprocessor[] = "the coprocessor is the last part of stage 4";

// Outcome is how a request ended, as the metrics show it.
enum class Outcome { kOk, kError, kRegionError, kBusy, kClosed, kUnimplemented, kFailed };
constexpr std::array kOutcomeNames = {"ok",     "error",         "region_error", "busy",
                                      "closed", "unimplemented", "failed"};

grpc::Status NotServedHere(const char* rpc, const char* comes_with) {
  return {grpc::StatusCode::UNIMPLEMENTED, Concat(rpc, " is not served here: ", comes_with)};
}

grpc::Status Dropped() {
  return {grpc::StatusCode::INTERNAL, "the handler was dropped before its end"};
}

// Method holds the name of an rpc, the stage that adds it, and its metrics, which it creates once.
struct Method {
  Method(const char* rpc, const char* comes_with_text, Metrics& metrics)
      : name(rpc),
        comes_with(comes_with_text),
        latency(metrics.AddLatency("tinykv_request_seconds", "Time a handler took, by method.",
                                   {{"method", name}})) {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      outcomes[i] =
          &metrics.AddCounter("tinykv_requests_total", "Requests answered, by method and outcome.",
                              {{"method", name}, {"outcome", kOutcomeNames[i]}});
    }
  }

  void Count(Outcome outcome) { outcomes[static_cast<size_t>(outcome)]->Add(); }

  const char* name;
  const char* comes_with;
  std::array<Counter*, kOutcomeNames.size()> outcomes;
  LatencyHistogram& latency;
};

// Call is a running request. Its destructor updates the metrics and sends the answer. So the client
// gets an answer even if the coroutine is destroyed while it waits for an actor that is gone.
struct Call {
  ~Call() {
    method.Count(outcome);
    method.latency.Observe(clock.Now() - start);
    gate.Leave();
    // This must be the last step. After it, the request, the response and the service may be gone.
    reactor->Finish(status.has_value() ? *std::move(status) : Dropped());
  }

  Method& method;
  RequestGate& gate;
  Clock& clock;
  grpc::ServerUnaryReactor* reactor;
  const Duration start = clock.Now();
  Outcome outcome = Outcome::kFailed;
  std::optional<grpc::Status> status = std::nullopt;
};

// These responses contain data, so they can be large. All others are small. A write must get its
// response in any case, because "server is busy" would mean that nothing was written.
template <typename Response>
constexpr bool kHasData = std::disjunction_v<std::is_same<Response, kvrpcpb::RawGetResponse>,
                                             std::is_same<Response, kvrpcpb::RawScanResponse>,
                                             std::is_same<Response, kvrpcpb::GetResponse>,
                                             std::is_same<Response, kvrpcpb::ScanResponse>,
                                             std::is_same<Response, kvrpcpb::BatchGetResponse>,
                                             std::is_same<Response, coprocessor::Response>>;

// Describes the current exception. REQUIRES: the caller is inside a catch clause.
std::string DescribeException() {
  try {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

// RefusedStream is a stream that the server refuses immediately. It deletes itself when gRPC has
// finished with it.
class RefusedStream final : public grpc::ServerReadReactor<grpc::ByteBuffer> {
 public:
  explicit RefusedStream(const grpc::Status& status) { Finish(status); }
  void OnDone() override { delete this; }
};

// With this base class, the handlers of streams between stores receive unparsed bytes.
using ServiceBase = tinykvpb::TinyKv::WithRawCallbackMethod_Raft<
    tinykvpb::TinyKv::WithRawCallbackMethod_RaftBatches<
        tinykvpb::TinyKv::WithRawCallbackMethod_Snapshot<tinykvpb::TinyKv::CallbackService>>>;

// TinyKvService runs the handlers. The path of a request is short on purpose: pass the gate, run
// the handler on the gRPC thread, fill in the response, and count it. It takes no lock.
//
// Thread-safety: safe.
class TinyKvService final : public ServiceBase {
 public:
  TinyKvService(TinyKvHandlers handlers, StreamHandlers stream_handlers, RequestGate& gate,
                uint64_t response_bytes_max, Metrics& metrics, Clock& clock)
      : handlers_(std::move(handlers)),
        stream_handlers_(std::move(stream_handlers)),
        gate_(gate),
        responses_(response_bytes_max),
        clock_(clock),
        raw_get_("RawGet", kRaw, metrics),
        raw_put_("RawPut", kRaw, metrics),
        raw_delete_("RawDelete", kRaw, metrics),
        raw_scan_("RawScan", kRaw, metrics),
        kv_get_("KvGet", kTransactions, metrics),
        kv_scan_("KvScan", kTransactions, metrics),
        kv_prewrite_("KvPrewrite", kTransactions, metrics),
        kv_commit_("KvCommit", kTransactions, metrics),
        kv_check_txn_status_("KvCheckTxnStatus", kTransactions, metrics),
        kv_batch_rollback_("KvBatchRollback", kTransactions, metrics),
        kv_resolve_lock_("KvResolveLock", kTransactions, metrics),
        kv_batch_get_("KvBatchGet", kTransactions, metrics),
        kv_txn_heart_beat_("KvTxnHeartBeat", kTransactions, metrics),
        kv_scan_lock_("KvScanLock", kTransactions, metrics),
        kv_gc_("KvGC", kTransactions, metrics),
        coprocessor_("Coprocessor", kCoprocessor, metrics),
        store_status_("StoreStatus", kStatus, metrics),
        backup_("Backup", kBackup, metrics),
        check_("Check", kCheck, metrics),
        change_region_("ChangeRegion", kChangeRegion, metrics) {
    SetMessageAllocatorFor_RawGet(&raw_get_messages_);
    SetMessageAllocatorFor_RawScan(&raw_scan_messages_);
    SetMessageAllocatorFor_KvGet(&kv_get_messages_);
    SetMessageAllocatorFor_KvScan(&kv_scan_messages_);
    SetMessageAllocatorFor_KvBatchGet(&kv_batch_get_messages_);
    SetMessageAllocatorFor_Coprocessor(&coprocessor_messages_);
  }

  using Context = grpc::CallbackServerContext;
  using Reactor = grpc::ServerUnaryReactor;
  using ByteStream = grpc::ServerReadReactor<grpc::ByteBuffer>;

  Reactor* RawGet(Context* context, const kvrpcpb::RawGetRequest* request,
                  kvrpcpb::RawGetResponse* response) override {
    return Run(context, raw_get_, handlers_.raw_get, request, response);
  }
  Reactor* RawPut(Context* context, const kvrpcpb::RawPutRequest* request,
                  kvrpcpb::RawPutResponse* response) override {
    return Run(context, raw_put_, handlers_.raw_put, request, response);
  }
  Reactor* RawDelete(Context* context, const kvrpcpb::RawDeleteRequest* request,
                     kvrpcpb::RawDeleteResponse* response) override {
    return Run(context, raw_delete_, handlers_.raw_delete, request, response);
  }
  Reactor* RawScan(Context* context, const kvrpcpb::RawScanRequest* request,
                   kvrpcpb::RawScanResponse* response) override {
    return Run(context, raw_scan_, handlers_.raw_scan, request, response);
  }
  Reactor* KvGet(Context* context, const kvrpcpb::GetRequest* request,
                 kvrpcpb::GetResponse* response) override {
    return Run(context, kv_get_, handlers_.kv_get, request, response);
  }
  Reactor* KvScan(Context* context, const kvrpcpb::ScanRequest* request,
                  kvrpcpb::ScanResponse* response) override {
    return Run(context, kv_scan_, handlers_.kv_scan, request, response);
  }
  Reactor* KvPrewrite(Context* context, const kvrpcpb::PrewriteRequest* request,
                      kvrpcpb::PrewriteResponse* response) override {
    return Run(context, kv_prewrite_, handlers_.kv_prewrite, request, response);
  }
  Reactor* KvCommit(Context* context, const kvrpcpb::CommitRequest* request,
                    kvrpcpb::CommitResponse* response) override {
    return Run(context, kv_commit_, handlers_.kv_commit, request, response);
  }
  Reactor* KvCheckTxnStatus(Context* context, const kvrpcpb::CheckTxnStatusRequest* request,
                            kvrpcpb::CheckTxnStatusResponse* response) override {
    return Run(context, kv_check_txn_status_, handlers_.kv_check_txn_status, request, response);
  }
  Reactor* KvBatchRollback(Context* context, const kvrpcpb::BatchRollbackRequest* request,
                           kvrpcpb::BatchRollbackResponse* response) override {
    return Run(context, kv_batch_rollback_, handlers_.kv_batch_rollback, request, response);
  }
  Reactor* KvResolveLock(Context* context, const kvrpcpb::ResolveLockRequest* request,
                         kvrpcpb::ResolveLockResponse* response) override {
    return Run(context, kv_resolve_lock_, handlers_.kv_resolve_lock, request, response);
  }
  Reactor* Coprocessor(Context* context, const coprocessor::Request* request,
                       coprocessor::Response* response) override {
    return Run(context, coprocessor_, handlers_.coprocessor, request, response);
  }
  Reactor* KvBatchGet(Context* context, const kvrpcpb::BatchGetRequest* request,
                      kvrpcpb::BatchGetResponse* response) override {
    return Run(context, kv_batch_get_, handlers_.kv_batch_get, request, response);
  }
  Reactor* KvTxnHeartBeat(Context* context, const kvrpcpb::TxnHeartBeatRequest* request,
                          kvrpcpb::TxnHeartBeatResponse* response) override {
    return Run(context, kv_txn_heart_beat_, handlers_.kv_txn_heart_beat, request, response);
  }
  Reactor* KvScanLock(Context* context, const kvrpcpb::ScanLockRequest* request,
                      kvrpcpb::ScanLockResponse* response) override {
    return Run(context, kv_scan_lock_, handlers_.kv_scan_lock, request, response);
  }
  Reactor* KvGC(Context* context, const kvrpcpb::GCRequest* request,
                kvrpcpb::GCResponse* response) override {
    return Run(context, kv_gc_, handlers_.kv_gc, request, response);
  }
  Reactor* StoreStatus(Context* context, const kvrpcpb::StoreStatusRequest* request,
                       kvrpcpb::StoreStatusResponse* response) override {
    return Run(context, store_status_, handlers_.store_status, request, response);
  }
  Reactor* Backup(Context* context, const kvrpcpb::BackupRequest* request,
                  kvrpcpb::BackupResponse* response) override {
    return Run(context, backup_, handlers_.backup, request, response);
  }
  Reactor* Check(Context* context, const kvrpcpb::CheckRequest* request,
                 kvrpcpb::CheckResponse* response) override {
    return Run(context, check_, handlers_.check, request, response);
  }
  Reactor* ChangeRegion(Context* context, const kvrpcpb::ChangeRegionRequest* request,
                        kvrpcpb::ChangeRegionResponse* response) override {
    return Run(context, change_region_, handlers_.change_region, request, response);
  }

  ByteStream* Raft(Context* context, grpc::ByteBuffer* response) override {
    return Open(context, stream_handlers_.raft, "Raft", response);
  }
  ByteStream* RaftBatches(Context* context, grpc::ByteBuffer* response) override {
    return Open(context, stream_handlers_.raft_batches, "RaftBatches", response);
  }
  ByteStream* Snapshot(Context* context, grpc::ByteBuffer* response) override {
    return Open(context, stream_handlers_.snapshot, "Snapshot", response);
  }

 private:
  template <typename Request, typename Response>
  Reactor* Run(Context* context, Method& method, const Handler<Request, Response>& handler,
               const Request* request, Response* response) {
    Reactor* reactor = context->DefaultReactor();
    if (!handler) {
      method.Count(Outcome::kUnimplemented);
      reactor->Finish(NotServedHere(method.name, method.comes_with));
      return reactor;
    }
    switch (gate_.Enter()) {
      case RequestGate::Verdict::kEntered:
        // Run the handler on this thread until it first suspends.
        asio::co_spawn(InlineExecutor(),
                       Handle(*context, method, handler, *request, response, reactor),
                       asio::detached);
        break;
      case RequestGate::Verdict::kFull:
        method.Count(Outcome::kBusy);
        SetError(*response, ServerIsBusy("too many requests are running"));
        reactor->Finish(grpc::Status::OK);
        break;
      case RequestGate::Verdict::kClosed:
        method.Count(Outcome::kClosed);
        reactor->Finish({grpc::StatusCode::UNAVAILABLE, "the server is shutting down"});
        break;
    }
    return reactor;
  }

  template <typename Request, typename Response>
  asio::awaitable<void> Handle(Context& context, Method& method,
                               const Handler<Request, Response>& handler, const Request& request,
                               Response* response, Reactor* reactor) {
    Call call{.method = method, .gate = gate_, .clock = clock_, .reactor = reactor};
    try {
      absl::StatusOr<Response> result = co_await handler(request);
      if constexpr (kHasData<Response>) {
        using Messages = CountedMessages<Request, Response>;
        if (result.ok() && !Messages::Reserve(context, result->ByteSizeLong())) {
          result = ServerIsBusy("the responses to other requests use up the memory");
        }
      }
      if (result.ok()) {
        *response = *std::move(result);
        call.outcome = Outcome::kOk;
      } else {
        SetError(*response, result.status());
        call.outcome = response->has_region_error() ? Outcome::kRegionError : Outcome::kError;
      }
      call.status = grpc::Status::OK;
    } catch (const NotStarted& missing) {
      call.outcome = Outcome::kUnimplemented;
      call.status = grpc::Status(grpc::StatusCode::UNIMPLEMENTED, missing.what());
    } catch (...) {
      const std::string text = DescribeException();
      log::Error("handler failed", {{"method", method.name}, {"exception", text}});
      call.status =
          grpc::Status(grpc::StatusCode::INTERNAL, Concat(method.name, " failed: ", text));
    }
  }

  static ByteStream* Open(Context* context, const StreamHandlers::Handler& handler, const char* rpc,
                          grpc::ByteBuffer* response) {
    if (!handler) return new RefusedStream(NotServedHere(rpc, kStoreToStore));
    *response = ToByteBuffer("");  // an empty Done message
    const absl::StatusOr<ByteStream*> stream = handler(*context);
    return stream.ok() ? *stream : new RefusedStream(ToGrpc(stream.status()));
  }

  const TinyKvHandlers handlers_;
  const StreamHandlers stream_handlers_;
  RequestGate& gate_;
  ResponseBudget responses_;
  CountedMessages<kvrpcpb::RawGetRequest, kvrpcpb::RawGetResponse> raw_get_messages_{responses_};
  CountedMessages<kvrpcpb::RawScanRequest, kvrpcpb::RawScanResponse> raw_scan_messages_{responses_};
  CountedMessages<kvrpcpb::GetRequest, kvrpcpb::GetResponse> kv_get_messages_{responses_};
  CountedMessages<kvrpcpb::ScanRequest, kvrpcpb::ScanResponse> kv_scan_messages_{responses_};
  CountedMessages<kvrpcpb::BatchGetRequest, kvrpcpb::BatchGetResponse> kv_batch_get_messages_{
      responses_};
  CountedMessages<coprocessor::Request, coprocessor::Response> coprocessor_messages_{responses_};
  Clock& clock_;
  Method raw_get_;
  Method raw_put_;
  Method raw_delete_;
  Method raw_scan_;
  Method kv_get_;
  Method kv_scan_;
  Method kv_prewrite_;
  Method kv_commit_;
  Method kv_check_txn_status_;
  Method kv_batch_rollback_;
  Method kv_resolve_lock_;
  Method kv_batch_get_;
  Method kv_txn_heart_beat_;
  Method kv_scan_lock_;
  Method kv_gc_;
  Method coprocessor_;
  Method store_status_;
  Method backup_;
  Method check_;
  Method change_region_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeTinyKvService(TinyKvHandlers handlers,
                                                 StreamHandlers stream_handlers, RequestGate& gate,
                                                 uint64_t response_bytes_max, Metrics& metrics,
                                                 Clock& clock) {
  return std::make_unique<TinyKvService>(std::move(handlers), std::move(stream_handlers), gate,
                                         response_bytes_max, metrics, clock);
}

}  // namespace tinykv
