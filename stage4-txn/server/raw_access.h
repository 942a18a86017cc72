// Raw requests and transactions store keys in different formats, so a cluster can't serve both. Raw
// reads are useful for tools that inspect the records of transactions.
#pragma once

#include "common/base/status.h"
#include "common/server/server.h"

namespace tinykv {

// Replaces the handlers for raw writes by ones that refuse all requests.
inline void RefuseRawWrites(Server& server) {
  static const absl::Status kRefusal = FailedPrecondition(
      "this cluster stores transactions, which a raw write could damage; write in a transaction, "
      "as "
      "tinykv-ctl put does, or start a cluster of stage 3 for raw keys");
  server.handlers().raw_put = [](const kvrpcpb::RawPutRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawPutResponse>> { co_return kRefusal; };
  server.handlers().raw_delete = [](const kvrpcpb::RawDeleteRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawDeleteResponse>> { co_return kRefusal; };
}

}  // namespace tinykv
