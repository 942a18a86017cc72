#include "graders/txn/txn_recorder.h"

#include <utility>

#include "common/base/status.h"
#include "graders/task/history_request.h"

namespace tinykv::grading {
namespace {

using check::RecordedTxn;
using Kind = check::TxnStep::Kind;

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<std::string>>> TxnSteps::Get(std::string key) {
  TKV_CO_ASSIGN_OR_RETURN(auto value, co_await snapshot_.Get(key));
  recorded_.push_back({.kind = Kind::kGet, .key = std::move(key), .value = value});
  co_return value;
}

asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> TxnSteps::GetMany(
    std::vector<std::string> keys) {
  TKV_CO_ASSIGN_OR_RETURN(auto values, co_await snapshot_.GetMany(keys));
  for (const std::string& key : keys) {
    const auto found = values.find(key);
    check::TxnStep step{.kind = Kind::kGet, .key = key};
    if (found != values.end()) step.value = found->second;
    recorded_.push_back(std::move(step));
  }
  co_return values;
}

asio::awaitable<absl::StatusOr<std::vector<KeyValue>>> TxnSteps::Scan(std::string start,
                                                                      std::string end, size_t limit,
                                                                      bool is_reverse) {
  auto reading =
      is_reverse ? snapshot_.ScanReverse(start, end, limit) : snapshot_.Scan(start, end, limit);
  TKV_CO_ASSIGN_OR_RETURN(auto pairs, co_await std::move(reading));
  check::TxnStep step{.kind = Kind::kScan,
                      .key = std::move(start),
                      .end = std::move(end),
                      .limit = limit,
                      .is_reverse = is_reverse};
  for (const KeyValue& pair : pairs) step.pairs.emplace_back(pair.key, pair.value);
  recorded_.push_back(std::move(step));
  co_return pairs;
}

asio::awaitable<absl::StatusOr<std::optional<std::string>>> TxnSteps::GetForUpdate(
    std::string key) {
  TKV_CO_ASSIGN_OR_RETURN(auto value, co_await txn_->GetForUpdate(key));
  recorded_.push_back({.kind = Kind::kGet, .key = key, .value = value, .is_for_update = true});
  recorded_.push_back({.kind = Kind::kLock, .key = std::move(key)});
  co_return value;
}

void TxnSteps::Put(const std::string& key, const std::string& value) {
  // Other checkers recognize a write by its value. The workloads ignore text after a number.
  const std::string written =
      HistoryWanted() ? Concat(value, " @", snapshot_.timestamp(), '.', recorded_.size()) : value;
  txn_->Put(key, written);
  recorded_.push_back({.kind = Kind::kPut, .key = key, .value = written});
}

void TxnSteps::Delete(const std::string& key) {
  txn_->Delete(key);
  recorded_.push_back({.kind = Kind::kDelete, .key = key});
}

void TxnSteps::Lock(const std::string& key) {
  txn_->Lock(key);
  recorded_.push_back({.kind = Kind::kLock, .key = key});
}

asio::awaitable<absl::Status> TxnRecorder::Run(Database& database, std::string client, Body body) {
  check::Moment began = ++now_;
  std::optional<size_t> last;  // the last call of the body
  const auto recorded_body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    // The transaction is only repeated if it has failed.
    if (last) End(*last, RecordedTxn::Told::kFailed, 0);
    last = Begin(client, txn.timestamp(), began);
    TxnSteps steps(txn, &txn, txns_[*last].steps);
    absl::Status status = co_await body(steps);
    began = ++now_;
    co_return status;
  };
  const absl::StatusOr<uint64_t> result = co_await database.Run(recorded_body);
  if (!last || MayHaveCommitted(result.status())) co_return result.status();
  End(*last, result.ok() ? RecordedTxn::Told::kCommitted : RecordedTxn::Told::kFailed,
      result.value_or(0));
  co_return result.status();
}

asio::awaitable<absl::Status> TxnRecorder::ReadAt(Database& database, uint64_t timestamp,
                                                  std::string client, Body body) {
  const size_t number = Begin(client, timestamp, ++now_);
  RecordedTxn& txn = txns_[number];
  txn.is_past = true;
  const Snapshot snapshot = database.ReadAt(timestamp);
  TxnSteps steps(snapshot, nullptr, txn.steps);
  absl::Status status = co_await body(steps);
  End(number, RecordedTxn::Told::kCommitted, timestamp);
  co_return status;
}

std::vector<RecordedTxn> TxnRecorder::transactions() const {
  std::vector<RecordedTxn> txns;
  for (const auto& [number, txn] : txns_) txns.push_back(txn);
  return txns;
}

std::optional<uint64_t> TxnRecorder::AnyTimestamp(Random& random) const {
  if (txns_.empty()) return std::nullopt;
  return txns_.at(random.Between(1, txns_.size())).start;
}

size_t TxnRecorder::Begin(const std::string& client, uint64_t start, check::Moment began) {
  const size_t number = txns_.size() + 1;
  txns_[number] = {
      .name = Concat("transaction ", number, " of ", client), .start = start, .began = began};
  return number;
}

void TxnRecorder::End(size_t number, RecordedTxn::Told told, uint64_t commit) {
  RecordedTxn& txn = txns_[number];
  txn.told = told;
  txn.commit = commit;
  txn.ended = ++now_;
}

}  // namespace tinykv::grading
