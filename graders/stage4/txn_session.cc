#include "graders/stage4/txn_session.h"

#include <array>
#include <variant>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/stage4/txn_promises.h"

namespace tinykv::grading {
namespace {

using Call = ModelStorage::Call;

// The storage must get this id from the context of each request.
constexpr uint64_t kRegionId = 7;

// The names are in the order of ModelStorage::Call.
constexpr std::array<std::string_view, 5> kCalls = {"Storage::Write()", "Storage::Reader()",
                                                    "StorageReader::Get()",
                                                    "StorageReader::Covers()", "the iterator"};

absl::Status FailureOf(const TxnFault& fault) {
  switch (fault.kind) {
    case TxnFault::Kind::kNone:
      return absl::OkStatus();
    case TxnFault::Kind::kRegionError:
      return ServerIsBusy("a queue is full");
    case TxnFault::Kind::kDiskError:
      return Internal("the disk failed: input/output error");
  }
  return absl::OkStatus();
}

// Returns whether a handler needs to ask whether the region has the keys of this request.
bool NamesKeys(const TxnRequest& request) {
  if (const auto* scan = std::get_if<kvrpcpb::ScanRequest>(&request)) return !scan->reverse();
  if (const auto* get = std::get_if<kvrpcpb::BatchGetRequest>(&request)) {
    return !get->keys().empty();
  }
  if (const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
    return !commit->keys().empty();
  }
  if (const auto* rollback = std::get_if<kvrpcpb::BatchRollbackRequest>(&request)) {
    return !rollback->keys().empty();
  }
  if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
    return !prewrite->mutations().empty();
  }
  return !std::holds_alternative<kvrpcpb::ResolveLockRequest>(request);
}

bool IsInvalid(const TxnRequest& request) {
  if (const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&request)) {
    return resolve->commit_version() > 0 && resolve->commit_version() <= resolve->start_version();
  }
  const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request);
  return commit != nullptr && commit->commit_version() <= commit->start_version();
}

std::string StatusText(const absl::Status& status) {
  if (status.ok()) return "OK";
  return RegionErrorOf(status) ? Concat("the region error ", Quote(MessageOf(status)))
                               : Concat("the error ", status.ToString());
}

}  // namespace

std::string ToText(const TxnFault& fault) {
  if (fault.kind == TxnFault::Kind::kNone) return "";
  return Concat("; ", kCalls.at(static_cast<size_t>(fault.call)),
                " fails: ", MessageOf(FailureOf(fault)));
}

void TxnSession::Reset(TxnModel model) {
  model_ = std::move(model);
  content_ = model_.ToContent();
  parts_->storage.content() = content_;
}

Result TxnSession::Check(TxnRequest request, const TxnFault& fault) {
  const std::string what = ToText(request);
  const absl::Status failure = FailureOf(fault);
  ContextOf(request).set_region_id(kRegionId);
  parts_->storage.Fail(fault.call, failure);
  const auto pending = sim::Spawn(parts_->executor, Serve(parts_->handlers, request));
  while (!pending->done() && parts_->executor.RunOne()) {
  }
  if (!pending->done()) {
    KeepForever(std::move(parts_));
    return Stuck(Concat(what, " is never answered"));
  }
  const absl::StatusOr<Answer> answer = pending->Take();
  if (Result finding = CheckReaders(what)) return finding;

  // A handler may open an iterator that it does not need. Then the answer must be right.
  const bool must_fail = parts_->storage.seen().met_failure ||
                         (!failure.ok() && fault.call == Call::kCovers && NamesKeys(request));
  if (IsInvalid(request) && !parts_->storage.seen().met_failure) {
    if (answer.status().code() != absl::StatusCode::kInvalidArgument) {
      return Wrong(Concat(what, " was answered with ",
                          answer.ok() ? ToText(*answer) : answer.status().ToString(),
                          "; a commit timestamp that is not greater than the start timestamp must "
                          "be refused with kInvalidArgument"));
    }
  } else if (!answer.ok() || (must_fail && fault.call != Call::kIterator)) {
    if (Result finding =
            CheckFailure(what, must_fail ? failure : absl::OkStatus(), answer.status())) {
      return finding;
    }
  } else {
    answer_ = *answer;
    return CheckEffect(what, request);
  }
  const std::string difference = RecordDifference(content_, parts_->storage.content());
  return difference.empty() ? Result() : Wrong(Concat("after ", what, " has failed, ", difference));
}

Result TxnSession::CheckEffect(const std::string& what, const TxnRequest& request) {
  const auto wrong = [&](std::string_view why) {
    return Wrong(Concat(what, " was answered with: ", ToText(answer_), "; but ", why));
  };
  std::optional<TxnModel> changed;
  if (parts_->storage.content() != content_) {
    absl::StatusOr<TxnModel> read = TxnModel::From(parts_->storage.content());
    if (!read.ok()) return wrong(Concat("afterwards, ", MessageOf(read.status())));
    changed = *std::move(read);
  }
  const std::string broken = BrokenPromise(model_, request, answer_, changed ? *changed : model_);
  if (!broken.empty()) return wrong(broken);
  if (changed) {
    model_ = *std::move(changed);
    content_ = parts_->storage.content();
  }
  return std::nullopt;
}

Result TxnSession::CheckFailure(const std::string& what, const absl::Status& failure,
                                const absl::Status& status) const {
  if (status == failure) return std::nullopt;
  if (failure.ok()) {
    return Wrong(Concat(what, " was answered with ", StatusText(status),
                        ", although the storage has returned no error"));
  }
  return Wrong(Concat(what, " was answered with ", StatusText(status), "; the storage returns ",
                      StatusText(failure), ", and the client must get exactly this error"));
}

Result TxnSession::CheckReaders(const std::string& what) const {
  const ModelStorage::Seen& seen = parts_->storage.seen();
  if (seen.region_id.value_or(kRegionId) != kRegionId) {
    return Wrong(Concat(what, " did not pass the context of the request to the storage"));
  }
  if (seen.reader_closed_first) {
    return Wrong(Concat(what, " closed its reader before its iterator"));
  }
  if (seen.open_readers > 0 || seen.open_iterators > 0) {
    return Wrong(Concat(what, " was answered, but has left ", Counted(seen.open_readers, "reader"),
                        " and ", Counted(seen.open_iterators, "iterator"), " open"));
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
