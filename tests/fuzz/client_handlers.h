// ClientHandlers passes raw requests, requests of transactions and queries to their handlers.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "common/client/txn/cluster.h"
#include "database/raw/raw_key_space.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/server/verified_calls.h"
#include "stage4-txn/txn/txn_handlers.h"
#include "tests/fuzz/calls.h"

namespace tinykv::fuzz {

// RawKeys says where RawCommands keep their keys: anywhere as in stage 3, or apart from
// transactions. Only kApart is the database, so only it has pessimistic locks.
enum class RawKeys { kAnywhere, kApart };

// The handlers are also the whole cluster, for the requests that a store sends to other regions.
class ClientHandlers final : private Cluster {
 public:
  // The limits are so low that small inputs exceed them.
  static constexpr size_t kKeyBytesMax = 64;

  // `storage`, `clock` and `executor` must outlive this object.
  ClientHandlers(Storage& storage, const Clock& clock, Executor& executor, uint64_t safe_point,
                 RawKeys raw_keys = RawKeys::kAnywhere);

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

  // Returns the request with its plan or analysis. It lives as long as this object.
  const coprocessor::Request& RequestOf(const Query& query);
  // Returns what a server would decode from `sent` and its additions. It lives as long as this
  // object.
  template <typename Request>
  Request& Received(const google::protobuf::Message& sent,
                    const lockpb::ContextAdditions& additions = {});

  const Clock& clock_;
  Executor& executor_;
  const Duration began_ = clock_.Now();
  uint64_t timestamp_ = 10;  // the last one that the scheduler has given out
  uint64_t safe_point_;
  RawHandlers raw_;
  RawKeySpace raw_keys_;
  RawStorage expiring_;
  RawCommands commands_;
  const txn::StatusHandler check_ = std::bind_front(&txn::TxnHandlers::KvCheckTxnStatus, &txn_);
  txn::TxnHandlers txn_;
  txn::VerifiedCalls verified_;
  const txn::StatusHandler check_for_reader_ =
      std::bind_front(&txn::VerifiedCalls::CheckStatusForReader, &verified_);
  const txn::ResolveHandler resolve_for_reader_ =
      std::bind_front(&txn::VerifiedCalls::ResolveForReader, &verified_);
  sql::Coprocessor coprocessor_;
  google::protobuf::Arena received_;
};

}  // namespace tinykv::fuzz
