// In etcd, a transaction is two calls. The first reads all keys at one revision. The second writes,
// if the keys that it changes still have their revisions. This is snapshot isolation.
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <chrono>
#include <utility>

#include "benchmarks/apps/system.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "etcd_txn.pb.h"

namespace tinykv::bench::apps {
namespace {

using google::protobuf::MessageLite;
using EtcdStub = grpc::TemplatedGenericStub<MessageLite, MessageLite>;

constexpr int kEtcdConnections = 4;
constexpr std::chrono::minutes kEtcdDeadline(1);
constexpr char kRangePath[] = "/etcdserverpb.KV/Range";
constexpr char kTxnPath[] = "/etcdserverpb.KV/Txn";

class EtcdSession final : public Session {
 public:
  explicit EtcdSession(EtcdStub& stub) : stub_(stub) {}

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    etcd::TxnResult read;
    TKV_CO_RETURN_IF_ERROR(co_await Read(work.AllKeys(), read));
    Values values;
    etcd::Txn txn;
    for (int i = 0; i < read.results_size(); ++i) {
      for (etcd::Pair& pair : *read.mutable_results(i)->mutable_range()->mutable_pairs()) {
        values[KeyOfText(pair.key())] = std::move(*pair.mutable_value());
        if (std::cmp_greater_equal(i, work.changed.size())) continue;
        etcd::Compare& compare = *txn.add_compare();
        compare.set_target(etcd::Compare::MOD);
        compare.set_key(pair.key());
        compare.set_mod_revision(pair.mod_revision());
      }
    }
    TKV_CO_ASSIGN_OR_RETURN(Writes writes, work.compute(values));
    AddPuts(writes.updates, txn);
    AddPuts(writes.inserts, txn);
    etcd::TxnResult written;
    TKV_CO_RETURN_IF_ERROR(co_await Call(kTxnPath, txn, written));
    co_return written.succeeded() ? absl::OkStatus() : absl::AbortedError("a key has changed");
  }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    etcd::Range request;
    request.set_key(TextOfKey(range.start));
    request.set_range_end(TextOfKey(range.end));
    request.set_limit(range.limit);
    etcd::RangeResult result;
    TKV_CO_RETURN_IF_ERROR(co_await Call(kRangePath, request, result));
    Records records;
    for (etcd::Pair& pair : *result.mutable_pairs()) {
      records.push_back({KeyOfText(pair.key()), std::move(*pair.mutable_value())});
    }
    co_return records;
  }

 private:
  static void AddPuts(Records& records, etcd::Txn& txn) {
    for (Record& record : records) {
      etcd::Put& put = *txn.add_success()->mutable_put();
      put.set_key(TextOfKey(record.key));
      put.set_value(std::move(record.value));
    }
  }

  // Adds one result for each key to `read`.
  asio::awaitable<absl::Status> Read(std::vector<Key> keys, etcd::TxnResult& read) {
    if (keys.empty()) co_return absl::OkStatus();
    etcd::Txn txn;
    for (const Key key : keys) txn.add_success()->mutable_range()->set_key(TextOfKey(key));
    if (keys.size() > 1) co_return co_await Call(kTxnPath, txn, read);
    etcd::RangeResult& result = *read.add_results()->mutable_range();
    co_return co_await Call(kRangePath, txn.success(0).range(), result);
  }

  asio::awaitable<absl::Status> Call(const char* path, const MessageLite& request,
                                     MessageLite& response) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kEtcdDeadline);
    absl::AnyInvocable<void(grpc::Status)> resume;  // gRPC needs a callback that it can copy.
    const auto start = [&](absl::AnyInvocable<void(grpc::Status)> done) {
      resume = std::move(done);
      stub_.UnaryCall(&context, path, {}, &request, &response, [&resume](grpc::Status status) {
        std::exchange(resume, nullptr)(std::move(status));
      });
    };
    const grpc::Status status = co_await AwaitCallback<grpc::Status>(start);
    if (status.ok()) co_return absl::OkStatus();
    co_return Internal("etcd has failed ", path, ": ", status.error_message());
  }

  EtcdStub& stub_;
};

class EtcdSystem final : public System {
 public:
  explicit EtcdSystem(const std::string& address) {
    for (int i = 0; i < kEtcdConnections; ++i) {
      grpc::ChannelArguments arguments;
      arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // The channel shares no connection.
      arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
      arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);  // They cost time even if no call fails.
      stubs_.emplace_back(
          grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments));
    }
  }

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    return std::make_unique<EtcdSession>(stubs_[sessions_++ % stubs_.size()]);
  }

 private:
  std::vector<EtcdStub> stubs_;
  size_t sessions_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenEtcd(const Addresses& addresses) {
  return std::make_unique<EtcdSystem>(addresses[0]);
}

}  // namespace tinykv::bench::apps
