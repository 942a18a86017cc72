// TinyKV is called through the client library, with its default options.
#include <utility>

#include "benchmarks/apps/system.h"
#include "common/base/status.h"
#include "common/client/txn/database.h"

namespace tinykv::bench::apps {
namespace {

struct TransactionMode {
  bool is_serializable = false;
  bool is_locking = false;
};

std::vector<std::string> TextsOfKeys(const std::vector<Key>& keys) {
  std::vector<std::string> texts;
  texts.reserve(keys.size());
  for (const Key key : keys) texts.push_back(TextOfKey(key));
  return texts;
}

asio::awaitable<absl::Status> IncrementCounter(Transaction& txn, Key key) {
  const absl::StatusOr<int64_t> sum = co_await txn.Add(TextOfKey(key), 1);
  co_return sum.status();
}

asio::awaitable<absl::Status> ReadAndBuffer(Transaction& txn, const Work& work, bool is_locking) {
  Values values;
  const std::vector<Key> keys = work.AllKeys();
  if (is_locking && !keys.empty()) {
    auto both = txn.ReadAndLock(TextsOfKeys(work.unchanged), TextsOfKeys(work.changed));
    TKV_CO_ASSIGN_OR_RETURN(auto found, co_await std::move(both));
    for (auto& [key, value] : found) values[KeyOfText(key)] = std::move(value);
  } else if (keys.size() == 1) {
    TKV_CO_ASSIGN_OR_RETURN(auto value, co_await txn.Get(TextOfKey(keys[0])));
    if (value) values[keys[0]] = *std::move(value);
  } else if (!keys.empty()) {
    TKV_CO_ASSIGN_OR_RETURN(auto found, co_await txn.GetMany(TextsOfKeys(keys)));
    for (auto& [key, value] : found) values[KeyOfText(key)] = std::move(value);
  }
  TKV_CO_ASSIGN_OR_RETURN(Writes writes, work.compute(values));
  for (Record& record : writes.updates) txn.Put(TextOfKey(record.key), std::move(record.value));
  for (Record& record : writes.inserts) txn.Put(TextOfKey(record.key), std::move(record.value));
  co_return absl::OkStatus();
}

class TinyKvSession final : public Session {
 public:
  TinyKvSession(Database& database, const TransactionMode& mode)
      : database_(database), mode_(mode) {}

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    bool has_begun = false;
    Database::Body body = [this, &work, &has_begun](Transaction& txn) {
      if (std::exchange(has_begun, true)) ++retries_;
      if (work.counter) return IncrementCounter(txn, *work.counter);
      return ReadAndBuffer(txn, work, mode_.is_locking);
    };
    auto run = mode_.is_serializable
                   ? database_.RunWith(IsolationLevel::kSerializable, std::move(body))
                   : database_.Run(std::move(body));
    const absl::StatusOr<uint64_t> committed = co_await std::move(run);
    co_return committed.status();
  }

  uint64_t TakeRetries() override { return std::exchange(retries_, 0); }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    Records records;
    if (range.end == range.start + 1) {  // An application would not scan for a single key.
      TKV_CO_ASSIGN_OR_RETURN(auto value, co_await database_.Get(TextOfKey(range.start)));
      if (value) records.push_back({range.start, *std::move(value)});
      co_return records;
    }
    TKV_CO_ASSIGN_OR_RETURN(const Snapshot snapshot, co_await database_.Read());
    const auto add = [&records](std::string_view key, std::string_view value) {
      records.push_back({KeyOfText(key), std::string(value)});
    };
    const absl::Status status =
        co_await snapshot.ScanEach(TextOfKey(range.start), TextOfKey(range.end), add, range.limit);
    if (!status.ok()) co_return status;
    co_return records;
  }

 private:
  Database& database_;
  const TransactionMode& mode_;  // belongs to the system
  uint64_t retries_ = 0;
};

class TinyKvSystem final : public System {
 public:
  explicit TinyKvSystem(std::vector<std::unique_ptr<Database>> databases)
      : databases_(std::move(databases)) {}

  absl::Status SetSerializable(bool is_serializable) override {
    mode_.is_serializable = is_serializable;
    return absl::OkStatus();
  }

  void SetLocking(bool is_locking) override { mode_.is_locking = is_locking; }

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    return std::make_unique<TinyKvSession>(*databases_[sessions_++ % databases_.size()], mode_);
  }

 private:
  const std::vector<std::unique_ptr<Database>> databases_;
  size_t sessions_ = 0;
  TransactionMode mode_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenTinyKv(const ClientOptions& options,
                                                   uint32_t connections) {
  std::vector<std::unique_ptr<Database>> databases(connections);
  for (std::unique_ptr<Database>& database : databases) {
    TKV_ASSIGN_OR_RETURN(database,
                         Database::Open(options, {.isolation = IsolationLevel::kSnapshot}));
  }
  return std::make_unique<TinyKvSystem>(std::move(databases));
}

}  // namespace tinykv::bench::apps
