#include "graders/txn/cluster_call.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "graders/txn/client_plan.h"

namespace tinykv::grading {
namespace cluster_call {

constexpr std::array<std::string_view, kCallFaults + 1> kFaultTexts = {
    "",
    " (the request is slow)",
    " (the answer is slow)",
    " (the request is lost)",
    " (the store has handled it)",
    " (the request arrives later)",
    " (the request arrives again later)",
    " (the region has split)",
    " (the region is down)",
    "",
    "",
    " (another client has rolled the primary back)"};

std::string ResultText(const ClusterCall& call) {
  if (!call.status.ok()) return call.status.ToString();
  if (!call.request) return Concat(call.timestamp);
  for (const kvrpcpb::KeyError* error : call.KeyErrors()) {
    if (error->has_conflict()) return "conflict at " + Quote(error->conflict().key(), 16);
    if (!error->has_locked()) return ProtoText(*error);
  }
  if (!call.KeyErrors().empty()) {
    const kvrpcpb::LockInfo& lock = call.KeyErrors().front()->locked();
    return Concat(Quote(lock.key(), 16), " is locked by transaction ", lock.lock_version());
  }
  if (const auto* status = call.Got<kvrpcpb::CheckTxnStatusResponse>()) {
    if (status->lock_ttl() != 0) return "running";
    const uint64_t commit = status->commit_version();
    return commit == 0 ? "rolled back" : Concat("committed at ", commit);
  }
  const auto* locks = call.Got<kvrpcpb::PrewriteResponse>();
  if (locks == nullptr || locks->commit_version() == 0) return "ok";
  return Concat("committed at ", locks->commit_version());
}

}  // namespace cluster_call

std::vector<const std::string*> ClusterCall::NamedKeys() const {
  std::vector<const std::string*> keys;
  if (const auto* prewrite = As<kvrpcpb::PrewriteRequest>()) {
    for (const kvrpcpb::Mutation& mutation : prewrite->mutations()) keys.push_back(&mutation.key());
  } else if (const auto* commit = As<kvrpcpb::CommitRequest>()) {
    for (const std::string& name : commit->keys()) keys.push_back(&name);
  } else if (const auto* rollback = As<kvrpcpb::BatchRollbackRequest>()) {
    for (const std::string& name : rollback->keys()) keys.push_back(&name);
  } else if (const auto* question = As<kvrpcpb::CheckTxnStatusRequest>()) {
    keys.push_back(&question->primary_key());
  } else if (const auto* beat = As<kvrpcpb::TxnHeartBeatRequest>()) {
    keys.push_back(&beat->primary_lock());
  }
  return keys;
}

bool ClusterCall::Names(const std::string& wanted) const {
  return std::ranges::any_of(NamedKeys(), [&](const std::string* name) { return *name == wanted; });
}

uint64_t ClusterCall::Start() const {
  if (const auto* question = As<kvrpcpb::CheckTxnStatusRequest>()) return question->lock_ts();
  const auto start_of = [](const auto& typed) -> uint64_t {
    if constexpr (requires { typed.start_version(); }) return typed.start_version();
    return 0;
  };
  return request ? std::visit(start_of, *request) : 0;
}

std::vector<const kvrpcpb::KeyError*> ClusterCall::KeyErrors() const {
  std::vector<const kvrpcpb::KeyError*> errors;
  if (const auto* locks = Got<kvrpcpb::PrewriteResponse>()) {
    for (const kvrpcpb::KeyError& error : locks->errors()) errors.push_back(&error);
  }
  const auto add = [&](const auto& typed) {
    if constexpr (requires { typed.error().has_locked(); }) {
      if (typed.has_error()) errors.push_back(&typed.error());
    }
  };
  if (response) std::visit(add, *response);
  return errors;
}

bool ClusterCall::HasConflict() const {
  if (Got<kvrpcpb::TxnHeartBeatResponse>() != nullptr) return false;  // It may have come too early.
  return std::ranges::any_of(KeyErrors(), [](const kvrpcpb::KeyError* error) {
    return error->has_conflict() || !error->retryable().empty();
  });
}

bool ClusterCall::HasFailedForGood() const {
  if (!request) return !status.ok();  // Timestamp() repeats its request itself.
  return fault == CallFault::kRefused || fault == CallFault::kStoreError;
}

std::string ClusterCall::RequestText() const {
  if (!request) return "timestamp";
  const std::vector<const std::string*> keys = NamedKeys();
  std::string what = Quote(keys.empty() ? key : *keys.front(), 16);
  if (keys.size() > 1) what += " and " + Counted(keys.size() - 1, "more key");
  what += Concat(" of transaction ", Start());
  if (const auto* prewrite = As<kvrpcpb::PrewriteRequest>()) {
    return Concat("prewrite ", what, ", ttl ", prewrite->lock_ttl(), ", key_count ",
                  prewrite->key_count());
  }
  if (const auto* commit = As<kvrpcpb::CommitRequest>()) {
    return Concat("commit ", what, " at ", commit->commit_version());
  }
  if (const auto* resolve = As<kvrpcpb::ResolveLockRequest>()) {
    return Concat("resolve the locks near ", what, " at ", resolve->commit_version());
  }
  if (const auto* beat = As<kvrpcpb::TxnHeartBeatRequest>()) {
    return Concat("heartbeat for ", what, ", ttl ", beat->advise_lock_ttl());
  }
  if (As<kvrpcpb::BatchRollbackRequest>() != nullptr) return "roll back " + what;
  if (As<kvrpcpb::CheckTxnStatusRequest>() != nullptr) return "check the status at " + what;
  return "read " + Quote(key, 16);
}

std::string ClusterCall::Text(Duration origin) const {
  std::string begin = Concat(MillisText(sent - origin), ": ", RequestText());
  if (answered == Duration::max()) return begin;
  return Concat(begin, "; at ", MillisText(answered - origin), ": ",
                cluster_call::ResultText(*this),
                cluster_call::kFaultTexts.at(static_cast<size_t>(fault)));
}

}  // namespace tinykv::grading
