#include "benchmarks/txn_calls.h"

#include <exception>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/unary_calls.h"
#include "common/base/key_codec.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "proto/etcdserverpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::bench {
namespace {

using TxnResult = absl::StatusOr<uint64_t>;

// Returns calls that each run a new coroutine. `make` gets the random numbers of the slot.
StartCall CoroutineCalls(uint32_t in_flight,
                         std::function<asio::awaitable<TxnResult>(Random& random)> make) {
  auto randoms = std::make_shared<std::vector<Random>>();
  for (uint32_t i = 0; i < in_flight; ++i) randoms->push_back(Random(i + 1));
  return [randoms, make = std::move(make)](uint32_t slot, Done done) {
    StartCoroutine(
        InlineExecutor(), make((*randoms)[slot]),
        [done = std::move(done)](std::exception_ptr error, const TxnResult& result) mutable {
          if (error != nullptr) std::rethrow_exception(error);
          done(result.ok() ? "" : result.status().ToString());
        });
  };
}

asio::awaitable<TxnResult> FillKeys(Database& database, std::vector<std::string> keys,
                                    std::string value) {
  auto put_all = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    for (const std::string& key : keys) txn.Put(key, value);
    co_return absl::OkStatus();
  };
  co_return co_await database.Run(std::move(put_all));
}

asio::awaitable<TxnResult> ReadOnly(Database& database, std::string key) {
  TKV_CO_ASSIGN_OR_RETURN(const Snapshot snapshot, co_await database.Read());
  TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await snapshot.Get(key));
  if (!value) co_return NotFound("key ", key, " was loaded, but is not found");
  co_return snapshot.timestamp();
}

asio::awaitable<TxnResult> ReadAndWrite(Database& database, std::string key, std::string value) {
  auto replace = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    TKV_CO_ASSIGN_OR_RETURN(const auto old, co_await txn.Get(key));
    if (!old) co_return NotFound("key ", key, " was loaded, but is not found");
    txn.Put(key, value);
    co_return absl::OkStatus();
  };
  co_return co_await database.Run(std::move(replace));
}

// Changes the balance of one account. Returns an error if the account does not exist.
asio::awaitable<absl::Status> AddTo(Transaction& txn, const std::string& account, int64_t amount) {
  TKV_CO_ASSIGN_OR_RETURN(const auto balance, co_await txn.Get(account));
  if (!balance) co_return NotFound("account ", account, " was loaded, but is not found");
  txn.Put(account, std::to_string(std::stoll(*balance) + amount));
  co_return absl::OkStatus();
}

asio::awaitable<TxnResult> Transfer(Database& database, std::string from, std::string to) {
  auto move = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    TKV_CO_RETURN_IF_ERROR(co_await AddTo(txn, from, -1));
    if (from == to) co_return absl::OkStatus();
    co_return co_await AddTo(txn, to, 1);
  };
  co_return co_await database.Run(std::move(move));
}

// Names the region of `key` in a request, if the options have the regions.
template <typename Request>
void NameRegion(const CallOptions& options, const std::string& key, Request& request) {
  if (options.regions == nullptr) return;
  const std::string encoded = EncodeBytes(key);
  const Place place{.region = options.regions->Find(encoded), .names_peer = true};
  *request.mutable_context() =
      place.ContextFor(AimOf(request, {.first = encoded, .last = encoded}), {});
}

// EtcdTransactions holds the transactions in flight.
class EtcdTransactions {
 public:
  EtcdTransactions(UnaryClient& client, const CallOptions& options)
      : client_(client),
        keys_(KeysOf(options)),
        value_(options.value_bytes, 'v'),
        slots_(options.in_flight) {
    for (size_t i = 0; i < slots_.size(); ++i) slots_[i].random = Random(i + 1);
  }

  void Start(uint32_t index, Done done) {
    Slot& slot = slots_[index];
    slot.done = std::move(done);
    slot.key = keys_(slot.random);
    etcdserverpb::RangeRequest read;
    read.set_key(slot.key);
    client_.Call(index, "/etcdserverpb.KV/Range", read.SerializeAsString(),
                 [this, index](const absl::StatusOr<std::string>& answer) {
                   etcdserverpb::RangeResponse response;
                   const std::string error = Parse(answer, response);
                   if (!error.empty()) return End(index, error);
                   if (response.kvs_size() != 1) return End(index, "a loaded key is not found");
                   Write(index, response.kvs(0).mod_revision());
                 });
  }

 private:
  struct Slot {
    Random random{0};
    std::string key = {};
    Done done = nullptr;
  };

  // Returns "" or an error.
  template <typename Response>
  static std::string Parse(const absl::StatusOr<std::string>& answer, Response& response) {
    if (!answer.ok()) return std::string(answer.status().message());
    return response.ParseFromString(*answer) ? "" : "etcd's answer is not the expected message";
  }

  // Writes the key if it has not changed since `revision`.
  void Write(uint32_t index, int64_t revision) {
    const std::string& key = slots_[index].key;
    etcdserverpb::TxnRequest txn;
    etcdserverpb::Compare& compare = *txn.add_compare();
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_key(key);
    compare.set_mod_revision(revision);
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(key);
    put.set_value(value_);
    client_.Call(index, "/etcdserverpb.KV/Txn", txn.SerializeAsString(),
                 [this, index](const absl::StatusOr<std::string>& answer) {
                   etcdserverpb::TxnResponse response;
                   const std::string error = Parse(answer, response);
                   if (!error.empty()) return End(index, error);
                   if (response.succeeded()) return End(index, "");
                   Start(index, std::exchange(slots_[index].done, nullptr));  // Try another key.
                 });
  }

  void End(uint32_t index, std::string error) {
    std::exchange(slots_[index].done, nullptr)(std::move(error));
  }

  UnaryClient& client_;
  const KeySource keys_;
  const std::string value_;
  std::vector<Slot> slots_;
};

}  // namespace

StartCall FillCalls(Database& database, const CallOptions& options, uint32_t count) {
  CallOptions in_order = options;
  in_order.in_order = true;
  return CoroutineCalls(options.in_flight,
                        [&database, count, next = KeysOf(in_order),
                         value = std::string(options.value_bytes, '1')](Random& random) {
                          std::vector<std::string> keys;
                          for (uint32_t i = 0; i < count; ++i) keys.push_back(next(random));
                          return FillKeys(database, std::move(keys), value);
                        });
}

StartCall ReadCalls(Database& database, const CallOptions& options) {
  return CoroutineCalls(options.in_flight, [&database, next = KeysOf(options)](Random& random) {
    return ReadOnly(database, next(random));
  });
}

StartCall ReadWriteCalls(Database& database, const CallOptions& options) {
  return CoroutineCalls(
      options.in_flight,
      [&database, next = KeysOf(options), value = std::string(options.value_bytes, 'v')](
          Random& random) { return ReadAndWrite(database, next(random), value); });
}

StartCall TransferCalls(Database& database, const CallOptions& options) {
  return CoroutineCalls(options.in_flight, [&database, options](Random& random) {
    const uint64_t from = random.Uniform(options.keys);
    const uint64_t distance = options.keys == 1 ? 0 : 1 + random.Uniform(options.keys - 1);
    return Transfer(database, KeyOf(options, from),
                    KeyOf(options, (from + distance) % options.keys));
  });
}

StartCall KvGetCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<kvrpcpb::GetRequest, kvrpcpb::GetResponse>;
  return C::Make(client, options.in_flight,
                 {.path = "/tinykvpb.TinyKv/KvGet",
                  .fill =
                      [options, next = KeysOf(options)](Random& random, auto& request) {
                        request.set_key(next(random));
                        request.set_version(std::numeric_limits<uint64_t>::max());
                        NameRegion(options, request.key(), request);
                      },
                  .check = [options](const kvrpcpb::GetResponse& response) -> std::string {
                    if (response.has_region_error()) return "region error";
                    if (response.has_error()) return "a key is locked";
                    return response.value().size() == options.value_bytes ? "" : "wrong value";
                  }});
}

StartCall KvScanCalls(UnaryClient& client, const CallOptions& options, uint32_t rows) {
  using C = UnaryCalls<kvrpcpb::ScanRequest, kvrpcpb::ScanResponse>;
  return C::Make(client, options.in_flight,
                 {.path = "/tinykvpb.TinyKv/KvScan",
                  .fill =
                      [options, rows](Random& random, auto& request) {
                        const uint64_t first = random.Uniform(options.keys - rows + 1);
                        request.set_start_key(KeyOf(options, first));
                        request.set_limit(rows);
                        request.set_version(std::numeric_limits<uint64_t>::max());
                        NameRegion(options, request.start_key(), request);
                      },
                  .check = [rows](const kvrpcpb::ScanResponse& response) -> std::string {
                    if (response.has_region_error()) return "region error";
                    return std::cmp_equal(response.pairs_size(), rows) ? "" : "rows are missing";
                  }});
}

StartCall EtcdReadWriteCalls(UnaryClient& client, const CallOptions& options) {
  auto transactions = std::make_shared<EtcdTransactions>(client, options);
  return [transactions](uint32_t slot, Done done) { transactions->Start(slot, std::move(done)); };
}

}  // namespace tinykv::bench
