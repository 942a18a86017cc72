// These functions describe requests of transactions and their answers, and pass requests to the
// handlers.
#pragma once

#include <any>
#include <string>
#include <variant>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "graders/stage4/record_text.h"
#include "graders/stage4/txn_model.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

using TxnRequest = std::variant<kvrpcpb::GetRequest, kvrpcpb::BatchGetRequest, kvrpcpb::ScanRequest,
                                kvrpcpb::PrewriteRequest, kvrpcpb::TxnHeartBeatRequest,
                                kvrpcpb::CommitRequest, kvrpcpb::BatchRollbackRequest,
                                kvrpcpb::CheckTxnStatusRequest, kvrpcpb::ResolveLockRequest>;

// Answer is a response as text. Two answers are equal if a client would react equally.
struct Answer {
  std::string text = {};
  std::string reason = {};  // the text of an error, which is for people
  std::any response = {};   // the message itself

  bool operator==(const Answer& other) const { return text == other.text; }
};
std::string ToText(const Answer& answer);

// Returns a text such as: KvCommit of transaction 10 at 15 for "a", "b". The text has no verb of
// its own, so it can be the subject of a sentence.
std::string ToText(const TxnRequest& request);

// Returns a text such as: "a", "b". It names only the first of many keys.
std::string KeysText(const std::vector<std::string>& keys);

kvrpcpb::Context& ContextOf(TxnRequest& request);

// Passes the request to its handler. `request` must outlive the coroutine.
asio::awaitable<absl::StatusOr<Answer>> Serve(txn::TxnHandlers& handlers,
                                              const TxnRequest& request);

}  // namespace tinykv::grading
