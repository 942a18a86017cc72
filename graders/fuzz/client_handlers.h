// ClientHandlers passes raw requests, requests of transactions and queries to their handlers.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <deque>

#include "graders/fuzz/calls.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage3-multiraft/raw/raw_commands.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/tikv/tikv_txn_calls.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::fuzz {

class ClientHandlers {
 public:
  // `storage`, `clock` and `executor` must outlive this object.
  ClientHandlers(Storage& storage, const Clock& clock, Executor& executor, uint64_t safe_point);

  // Starts the handler of `request`. The request and this object must outlive the call.
  void Start(const ClientRequest& request, Calls& calls);

 private:
  // These functions start the handler if `request` is one of theirs.
  void StartRaw(const ClientRequest& request, Calls& calls);
  void StartTxn(const ClientRequest& request, Calls& calls);
  void StartTikvTxn(const ClientRequest& request, Calls& calls);

  // Returns the request with its plan or analysis. It lives as long as this object.
  const coprocessor::Request& RequestOf(const Query& query);
  // Returns the request with its additions. It lives as long as this object.
  const kvrpcpb::GetRequest& RequestOf(const TikvGet& get);

  uint64_t timestamp_ = 10;  // the last one that the scheduler has given out
  RawHandlers raw_;
  RawStorage expiring_;
  RawCommands commands_;
  txn::TxnHandlers txn_;
  txn::TikvTxnCalls tikv_;
  sql::Coprocessor coprocessor_;
  std::deque<coprocessor::Request> queries_;
  std::deque<kvrpcpb::GetRequest> gets_;
};

}  // namespace tinykv::fuzz
