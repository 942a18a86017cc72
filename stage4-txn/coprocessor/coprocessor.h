// Coprocessor answers the requests of a SQL layer, such as TinySQL. It filters and summarizes rows
// next to the data, so that only results are sent.
//
// Thread-safety: safe.
#pragma once

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/executor.h"
#include "proto/coprocessor.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::sql {

class Coprocessor {
 public:
  // Requests read what the transactions of `txn` have written. Long ones let other tasks of
  // `executor` run in between. The arguments must outlive the coprocessor, and it all requests.
  Coprocessor(txn::TxnHandlers& txn, Executor& executor) : txn_(txn), executor_(executor) {}

  // Returns the whole result, or the lock that stands in the way. What the user has done wrong is a
  // part of the result. Errors: those of the storage; kInvalidArgument for unknown requests;
  // kResourceExhausted.
  asio::awaitable<absl::StatusOr<coprocessor::Response>> Handle(
      const coprocessor::Request& request);

 private:
  txn::TxnHandlers& txn_;
  Executor& executor_;
};

}  // namespace tinykv::sql
