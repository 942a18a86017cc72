// ClientHandlers passes raw requests, requests of transactions and queries to their handlers.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <deque>

#include "graders/fuzz/calls.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::fuzz {

class ClientHandlers {
 public:
  // `storage` and `executor` must outlive this object.
  ClientHandlers(Storage& storage, Executor& executor, uint64_t safe_point);

  // Starts the handler of `request`. The request and this object must outlive the call.
  void Start(const ClientRequest& request, Calls& calls);

 private:
  // Returns the request with its plan or analysis. It lives as long as this object.
  const coprocessor::Request& RequestOf(const Query& query);

  uint64_t timestamp_ = 10;  // the last one that the scheduler has given out
  RawHandlers raw_;
  txn::TxnHandlers txn_;
  sql::Coprocessor coprocessor_;
  std::deque<coprocessor::Request> queries_;
};

}  // namespace tinykv::fuzz
