// ClientHandlers passes raw requests, requests of transactions and queries to their handlers.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "common/client/txn/cluster.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/extras/tikv/tikv_txn_calls.h"
#include "stage4-txn/product/locks/locking_handlers.h"
#include "stage4-txn/product/raw/raw_key_space.h"
#include "stage4-txn/server/verified_calls.h"
#include "stage4-txn/txn/txn_handlers.h"
#include "tools/product/fuzz/calls.h"

namespace tinykv::fuzz {

// The product adds pessimistic locks, and keeps the keys of RawCommands apart from transactions.
enum class Edition { kCourse, kProduct };

// The handlers are also the whole cluster, for the requests that a store sends to other regions.
class ClientHandlers final : private Cluster {
 public:
  // The limits are so low that small inputs exceed them.
  static constexpr size_t kKeyBytesMax = 64;

  // `storage`, `clock` and `executor` must outlive this object.
  ClientHandlers(Storage& storage, const Clock& clock, Executor& executor, uint64_t safe_point,
                 Edition edition = Edition::kCourse);

  // Starts the handler of `request`. The request and this object must outlive the call.
  void Start(const ClientRequest& request, Calls& calls);

  // These functions return what the scheduler knows.
  uint64_t now() const;
  uint64_t safe_point() const { return safe_point_; }

 private:
  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  std::vector<Keys> GroupByRegion(Keys keys) override { return {std::move(keys)}; }
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

  // These functions start the handler if `request` is one of theirs.
  void StartForReader(const ClientRequest& request, Calls& calls);
  void StartRaw(const ClientRequest& request, Calls& calls);
  void StartTxn(const ClientRequest& request, Calls& calls);
  void StartTikvTxn(const ClientRequest& request, Calls& calls);
  void StartLocking(const ClientRequest& request, Calls& calls);

  std::unique_ptr<txn::TxnHandlers> NewTxnHandlers(Storage& storage);

  // Returns the request with its plan or analysis. It lives as long as this object.
  const coprocessor::Request& RequestOf(const Query& query);
  // Returns what a server would decode from `sent` and its additions. It lives as long as this
  // object.
  template <typename Request>
  Request& Received(const google::protobuf::Message& sent,
                    const lockpb::ContextAdditions& additions = {});

  const Edition edition_;
  const Clock& clock_;
  Executor& executor_;
  const Duration began_ = clock_.Now();
  uint64_t timestamp_ = 10;  // the last one that the scheduler has given out
  uint64_t safe_point_;
  RawHandlers raw_;
  RawKeySpace raw_keys_;
  RawStorage expiring_;
  RawCommands commands_;
  const std::unique_ptr<txn::TxnHandlers> owned_txn_;
  txn::TxnHandlers& txn_ = *owned_txn_;
  txn::VerifiedCalls verified_;
  const Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse> check_for_reader_;
  txn::TikvTxnCalls tikv_;
  sql::Coprocessor coprocessor_;
  google::protobuf::Arena received_;
};

}  // namespace tinykv::fuzz
