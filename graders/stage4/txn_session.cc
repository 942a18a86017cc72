#include "graders/stage4/txn_session.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <variant>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/txn_promises.h"

namespace tinykv::grading {
namespace txn_session {

// KvResolveLock changes at most this many keys in one write.
constexpr size_t kPortionKeysMax = 4096;

bool IsResolve(const TxnRequest& request) {
  return std::holds_alternative<kvrpcpb::ResolveLockRequest>(request);
}

// Returns a key of a command that `region` lacks.
std::optional<std::string> KeyOutside(const TxnRequest& request, const txn::KeyRange& region) {
  std::optional<std::string> outside;
  const auto check = [&](const std::string& key) {
    if (!IsInside(key, region)) outside = key;
  };
  if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
    for (const kvrpcpb::Mutation& mutation : prewrite->mutations()) check(mutation.key());
  } else if (const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
    std::ranges::for_each(commit->keys(), check);
  } else if (const auto* rollback = std::get_if<kvrpcpb::BatchRollbackRequest>(&request)) {
    std::ranges::for_each(rollback->keys(), check);
  } else if (const auto* status = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request)) {
    check(status->primary_key());
  }
  return outside;
}

bool IsInvalid(const TxnRequest& request) {
  if (const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&request)) {
    return resolve->commit_version() > 0 && resolve->commit_version() <= resolve->start_version();
  }
  const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request);
  return commit != nullptr && commit->commit_version() <= commit->start_version();
}

}  // namespace txn_session

TxnSession::TxnSession(TxnModel model) {
  Reset(std::move(model));
  parts_->storage.OnWrite([parts = parts_.get()](const WriteSet& writes) {
    std::set<std::string_view> keys;
    for (const Modify& modify : writes.modifies()) {
      if (modify.column_family == ColumnFamily::kLock) keys.insert(modify.key);
    }
    Portions& portions = parts->portions;
    portions.keys += keys.size();
    portions.keys_max = std::max(portions.keys_max, keys.size());
    // The storage answers at once, like that of stage 1. So only the handler can let this task run.
    if (std::exchange(portions.has_paused, false)) ++portions.pauses;
    parts->executor.Post([&portions] { portions.has_paused = true; });
  });
}

void TxnSession::Reset(TxnModel model) {
  model_ = std::move(model);
  parts_->storage.set_content(model_.ToContent());
}

Result TxnSession::Check(TxnRequest request, const StorageFault& fault) {
  ContextOf(request) = FaultyStorage::RequestContext();
  parts_->storage.Begin(fault);
  parts_->portions = {};
  const auto pending = sim::Spawn(parts_->executor, Serve(parts_->handlers, request));
  while (!pending->done() && parts_->executor.RunOne()) {
  }
  if (!pending->done()) {
    KeepForever(std::exchange(parts_, std::make_unique<Parts>()));  // content() must still work.
    return Stuck(Concat(ToText(request), " is never answered"));
  }
  parts_->executor.RunUntilIdle();
  const absl::StatusOr<Answer> answer = pending->Take();
  std::string wrong = WrongStatus(request, fault, answer.status());
  if (wrong.empty()) wrong = WrongEffect(request, answer);
  if (wrong.empty()) wrong = WrongUse(request);
  if (!wrong.empty()) {
    return Wrong(Concat(ToText(request), " was answered with: ",
                        answer.ok() ? ToText(*answer) : StatusText(answer.status()), "; but ",
                        wrong));
  }
  CountWork(answer.ok() ? "checked answers" : "returned errors");
  if (seen().writes == 0) return std::nullopt;
  CountWork("checked writes");
  if (parts_->portions.pauses + 1 == seen().writes) return std::nullopt;
  return Remark(Concat(ToText(request), " lets no other task run between two of its writes"));
}

std::string TxnSession::WrongStatus(const TxnRequest& request, const StorageFault& fault,
                                    const absl::Status& status) const {
  if (!seen().error.ok() && status == seen().error) return "";
  if (seen().must_fail)
    return Concat(seen().failure, ", and the client must get exactly this error");
  if (txn_session::IsInvalid(request)) {
    if (absl::IsInvalidArgument(status)) return "";
    return "a commit timestamp that is not greater than the start timestamp must be refused with "
           "kInvalidArgument";
  }
  if (const auto key = txn_session::KeyOutside(request, fault.region)) {
    const auto error = RegionErrorOf(status);
    if (error && error->has_key_not_in_region()) return "";
    return Concat("the region lacks key ", Shown(*key), ", so it must be the error of Covers()");
  }
  if (status.ok()) return "";
  if (seen().error.ok()) return "the storage has returned no error";
  return Concat(seen().failure, ", and the client must get exactly this error");
}

std::string TxnSession::WrongUse(const TxnRequest& request) const {
  if (!seen().misuse.empty()) return Concat("it ", seen().misuse);
  if (parts_->storage.open() > 0) return "it has left a reader or an iterator open";
  if (seen().writes > 1 && !txn_session::IsResolve(request)) {
    return Concat("it has used ", seen().writes, " writes, so a crash could leave a part of them");
  }
  if (!txn_session::IsResolve(request)) return "";
  const Portions& portions = parts_->portions;
  if (portions.keys_max > txn_session::kPortionKeysMax) {
    return Concat("it has changed ", portions.keys_max, " keys in one write; the limit is ",
                  txn_session::kPortionKeysMax);
  }
  const bool blocks = portions.keys > txn_session::kPortionKeysMax && portions.pauses == 0;
  return blocks ? Concat("no other task could run while it changed ", portions.keys, " keys") : "";
}

std::string TxnSession::WrongEffect(const TxnRequest& request,
                                    const absl::StatusOr<Answer>& answer) {
  const bool may_be_partial = txn_session::IsResolve(request) && !txn_session::IsInvalid(request);
  if (!answer.ok() && !may_be_partial) {
    const std::string difference =
        seen().writes == 0 ? "" : RecordDifference(model_.ToContent(), content());
    return difference.empty() ? "" : Concat("after this failure, ", difference);
  }
  if (answer.ok()) answer_ = *answer;
  std::optional<TxnModel> changed;
  if (seen().writes > 0) {
    absl::StatusOr<TxnModel> read = TxnModel::From(content());
    if (!read.ok()) return Concat("afterwards, ", MessageOf(read.status()));
    changed = *std::move(read);
  }
  const Answer none;
  std::string broken =
      BrokenPromise(model_, request, answer.ok() ? answer_ : none, changed ? *changed : model_);
  if (changed) model_ = *std::move(changed);
  if (!broken.empty() && !seen().error.ok()) broken += Concat("; ", seen().failure);
  return broken;
}

}  // namespace tinykv::grading
