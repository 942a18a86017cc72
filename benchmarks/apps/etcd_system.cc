// In etcd, a transaction is two calls. The first reads all keys at one revision. The second writes,
// if the keys that it changes still have their revisions. This is snapshot isolation.
#include <utility>

#include "benchmarks/apps/system.h"
#include "benchmarks/unary_client.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "etcd_txn.pb.h"

namespace tinykv::bench::apps {
namespace {

constexpr uint32_t kEtcdConnections = 4;
constexpr char kRangePath[] = "/etcdserverpb.KV/Range";
constexpr char kTxnPath[] = "/etcdserverpb.KV/Txn";

class EtcdSession final : public Session {
 public:
  EtcdSession(UnaryClient& client, uint32_t connection)
      : client_(client), connection_(connection) {}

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

  asio::awaitable<absl::Status> Call(const char* path, const google::protobuf::Message& request,
                                     google::protobuf::Message& response) {
    const auto start = [&](Answer done) {
      client_.Call(connection_, path, request.SerializeAsString(), std::move(done));
    };
    TKV_CO_ASSIGN_OR_RETURN(const std::string answer,
                            co_await AwaitCallback<absl::StatusOr<std::string>>(start));
    if (response.ParseFromString(answer)) co_return absl::OkStatus();
    co_return Internal("etcd's answer is not the expected message");
  }

  UnaryClient& client_;
  const uint32_t connection_;
};

class EtcdSystem final : public System {
 public:
  explicit EtcdSystem(std::unique_ptr<UnaryClient> client) : client_(std::move(client)) {}

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    return std::make_unique<EtcdSession>(*client_, sessions_++);
  }

 private:
  const std::unique_ptr<UnaryClient> client_;
  uint32_t sessions_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenEtcd(const Addresses& addresses) {
  TKV_ASSIGN_OR_RETURN(auto client, UnaryClient::Connect(addresses[0], kEtcdConnections));
  return std::make_unique<EtcdSystem>(std::move(client));
}

}  // namespace tinykv::bench::apps
