#include "graders/sql/driver/sql_txn.h"

#include <utility>

namespace tinykv::grading {
namespace {

using Store = SqlLink::Store;

constexpr size_t kBatchBytes = 16 << 10;
constexpr int kScanPairs = 256;

// Returns the end of the part of `range` that is in the region of its start.
std::string EndIn(const SqlLink::Region& region, const SqlRange& range) {
  return region.Contains(range.end) ? range.end : region.end;
}

}  // namespace

absl::StatusOr<SqlTxn> SqlTxn::Begin(SqlLink& link) {
  TKV_ASSIGN_OR_RETURN(const uint64_t start, link.Timestamp());
  return SqlTxn(link, start);
}

absl::StatusOr<std::string> SqlTxn::Get(const std::string& key) {
  kvrpcpb::GetRequest request;
  request.set_key(key);
  request.set_version(start_);
  kvrpcpb::GetResponse response;
  const auto attempt = [&]() -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto region, link_->Locate(key));
    TKV_ASSIGN_OR_RETURN(response, link_->Send(region, &Store::KvGet, request));
    return response.has_error() ? OnKeyError(response.error()) : absl::OkStatus();
  };
  TKV_RETURN_IF_ERROR(link_->Retry(attempt));
  return response.value();
}

absl::StatusOr<std::map<std::string, std::string>> SqlTxn::Scan(SqlRange range) {
  std::map<std::string, std::string> pairs;
  const auto read_page = [&]() -> absl::Status {
    kvrpcpb::ScanRequest request;
    request.set_start_key(range.start);
    request.set_limit(kScanPairs);
    request.set_version(start_);
    TKV_ASSIGN_OR_RETURN(const auto region, link_->Locate(range.start));
    TKV_ASSIGN_OR_RETURN(const auto page, link_->Send(region, &Store::KvScan, request));
    for (const kvrpcpb::KvPair& pair : page.pairs()) {
      if (pair.has_error() && !pair.error().has_locked()) return OnKeyError(pair.error());
      const std::string& key = pair.has_error() ? pair.error().locked().key() : pair.key();
      if (!region.Contains(key)) return Internal("KvScan has left its region at ", Quote(key));
      range.start = key + '\0';
      if (key >= range.end) return absl::OkStatus();
      TKV_ASSIGN_OR_RETURN(std::string value, pair.has_error() ? Get(key) : pair.value());
      if (!value.empty() || !pair.has_error()) pairs[key] = std::move(value);
    }
    if (page.pairs_size() < kScanPairs) range.start = EndIn(region, range);
    return absl::OkStatus();
  };
  while (range.start < range.end) TKV_RETURN_IF_ERROR(link_->Retry(read_page));
  return pairs;
}

absl::StatusOr<std::vector<std::vector<SqlValue>>> SqlTxn::Select(const tipb::DAGRequest& plan,
                                                                  SqlRange range) {
  std::vector<std::vector<SqlValue>> rows;
  const auto run_task = [&]() -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto region, link_->Locate(range.start));
    coprocessor::Request task = RequestOf(plan, {{range.start, EndIn(region, range)}});
    task.set_start_ts(start_);
    TKV_ASSIGN_OR_RETURN(const auto response, link_->Send(region, &Store::Coprocessor, task));
    if (response.has_locked()) return OnLock(response.locked());
    if (!response.other_error().empty()) return InvalidArgument(response.other_error());
    tipb::SelectResponse result;
    if (!result.ParseFromString(response.data())) return Internal("a result is malformed");
    if (result.has_error()) return InvalidArgument(result.error().msg());
    for (const std::string& row : RowsOf(result, static_cast<size_t>(plan.output_offsets_size()))) {
      rows.push_back(ValuesOf(row));
    }
    range.start = task.ranges(0).end();
    return absl::OkStatus();
  };
  while (range.start < range.end) TKV_RETURN_IF_ERROR(link_->Retry(run_task));
  return rows;
}

void SqlTxn::Write(kvrpcpb::Op op, const std::string& key, const std::string& value) {
  kvrpcpb::Mutation& mutation = writes_[key];
  mutation.set_op(op);
  mutation.set_key(key);
  mutation.set_value(value);
}

absl::Status SqlTxn::Prewrite(uint64_t ttl_ms) {
  const auto send = [&](const SqlLink::Region& region, const Keys& keys) -> absl::Status {
    kvrpcpb::PrewriteRequest request;
    request.set_primary_lock(writes_.begin()->first);
    request.set_start_version(start_);
    request.set_lock_ttl(ttl_ms);
    for (const std::string& key : keys) *request.add_mutations() = writes_.at(key);
    TKV_ASSIGN_OR_RETURN(const auto response, link_->Send(region, &Store::KvPrewrite, request));
    return response.errors().empty() ? absl::OkStatus() : OnKeyError(response.errors(0));
  };
  absl::Status status;
  for (Keys keys = AllKeys(); status.ok() && !keys.empty();) status = SendNext(keys, send);
  if (absl::IsAborted(status)) TKV_RETURN_IF_ERROR(RollBack());
  return status;
}

absl::Status SqlTxn::CommitPrimary() {
  TKV_ASSIGN_OR_RETURN(commit_, link_->Timestamp());
  uncommitted_ = AllKeys();
  return uncommitted_.empty() ? absl::OkStatus() : CommitNext();
}

absl::Status SqlTxn::CommitSecondaries() {
  while (!uncommitted_.empty()) TKV_RETURN_IF_ERROR(CommitNext());
  return absl::OkStatus();
}

SqlTxn::Keys SqlTxn::AllKeys() const {
  Keys keys;
  for (const auto& [key, mutation] : writes_) keys.push_back(key);
  return keys;
}

absl::Status SqlTxn::SendNext(Keys& keys, SendBatch send) {
  return link_->Retry([&]() -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto region, link_->Locate(keys.front()));
    auto end = keys.begin();
    for (size_t bytes = 0; end != keys.end() && region.Contains(*end) && bytes < kBatchBytes;
         ++end) {
      bytes += writes_.at(*end).ByteSizeLong();
    }
    TKV_RETURN_IF_ERROR(send(region, Keys(keys.begin(), end)));
    keys.erase(keys.begin(), end);
    return absl::OkStatus();
  });
}

absl::Status SqlTxn::CommitNext() {
  return SendNext(
      uncommitted_, [&](const SqlLink::Region& region, const Keys& keys) -> absl::Status {
        kvrpcpb::CommitRequest batch;
        batch.set_start_version(start_);
        batch.set_commit_version(commit_);
        batch.mutable_keys()->Assign(keys.begin(), keys.end());
        TKV_ASSIGN_OR_RETURN(const auto response, link_->Send(region, &Store::KvCommit, batch));
        return response.has_error() ? OnKeyError(response.error()) : absl::OkStatus();
      });
}

absl::Status SqlTxn::RollBack() {
  const auto send = [&](const SqlLink::Region& region, const Keys& keys) {
    kvrpcpb::BatchRollbackRequest batch;
    batch.set_start_version(start_);
    batch.mutable_keys()->Assign(keys.begin(), keys.end());
    return link_->Send(region, &Store::KvBatchRollback, batch).status();
  };
  for (Keys keys = AllKeys(); !keys.empty();) TKV_RETURN_IF_ERROR(SendNext(keys, send));
  return absl::OkStatus();
}

absl::Status SqlTxn::OnKeyError(const kvrpcpb::KeyError& error) {
  if (error.has_locked()) return OnLock(error.locked());
  const bool may_repeat = error.has_conflict() || !error.retryable().empty();
  return may_repeat ? absl::AbortedError(error.ShortDebugString()) : Internal(error.abort());
}

absl::Status SqlTxn::OnLock(const kvrpcpb::LockInfo& lock) {
  kvrpcpb::CheckTxnStatusRequest check;
  check.set_primary_key(lock.primary_lock());
  check.set_lock_ts(lock.lock_version());
  TKV_ASSIGN_OR_RETURN(const uint64_t now, link_->Timestamp());
  check.set_current_ts(now);
  TKV_ASSIGN_OR_RETURN(const auto primary, link_->Locate(lock.primary_lock()));
  TKV_ASSIGN_OR_RETURN(const auto state, link_->Send(primary, &Store::KvCheckTxnStatus, check));
  if (state.lock_ttl() == 0) {
    kvrpcpb::ResolveLockRequest resolve;
    resolve.set_start_version(lock.lock_version());
    resolve.set_commit_version(state.commit_version());
    TKV_ASSIGN_OR_RETURN(const auto region, link_->Locate(lock.key()));
    TKV_ASSIGN_OR_RETURN(const auto done, link_->Send(region, &Store::KvResolveLock, resolve));
    if (done.has_error()) return Internal(done.error().ShortDebugString());
    ++resolved_locks_;
  }
  return Unavailable("key ", Quote(lock.key()), " was locked");
}

}  // namespace tinykv::grading
