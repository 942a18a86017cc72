// TinyKV is called through the client library, with its default options.
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "tools/product/bench/apps/system.h"

namespace tinykv::bench::apps {
namespace {

asio::awaitable<absl::Status> ReadAndBuffer(Transaction& txn, const Work& work) {
  Values values;
  std::vector<std::string> keys;
  for (const Key key : work.AllKeys()) keys.push_back(TextOfKey(key));
  if (keys.size() == 1) {
    TKV_CO_ASSIGN_OR_RETURN(auto value, co_await txn.Get(std::move(keys[0])));
    if (value) values[work.changed[0]] = *std::move(value);
  } else if (!keys.empty()) {
    TKV_CO_ASSIGN_OR_RETURN(auto found, co_await txn.GetMany(std::move(keys)));
    for (auto& [key, value] : found) values[KeyOfText(key)] = std::move(value);
  }
  TKV_CO_ASSIGN_OR_RETURN(Writes writes, work.compute(values));
  for (Record& record : writes.updates) txn.Put(TextOfKey(record.key), std::move(record.value));
  for (Record& record : writes.inserts) txn.Put(TextOfKey(record.key), std::move(record.value));
  co_return absl::OkStatus();
}

class TinyKvSession final : public Session {
 public:
  TinyKvSession(Database& database, const bool& is_serializable)
      : database_(database), is_serializable_(is_serializable) {}

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    Database::Body body = [&work](Transaction& txn) { return ReadAndBuffer(txn, work); };
    auto run = is_serializable_ ? database_.RunWith(IsolationLevel::kSerializable, std::move(body))
                                : database_.Run(std::move(body));
    const absl::StatusOr<uint64_t> committed = co_await std::move(run);
    co_return committed.status();
  }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    TKV_CO_ASSIGN_OR_RETURN(const Snapshot snapshot, co_await database_.Read());
    TKV_CO_ASSIGN_OR_RETURN(auto pairs, co_await snapshot.Scan(TextOfKey(range.start),
                                                               TextOfKey(range.end), range.limit));
    Records records;
    records.reserve(pairs.size());
    for (KeyValue& pair : pairs) records.push_back({KeyOfText(pair.key), std::move(pair.value)});
    co_return records;
  }

 private:
  Database& database_;
  const bool& is_serializable_;  // belongs to the system
};

class TinyKvSystem final : public System {
 public:
  explicit TinyKvSystem(std::unique_ptr<Database> database) : database_(std::move(database)) {}

  absl::Status SetSerializable(bool is_serializable) override {
    is_serializable_ = is_serializable;
    return absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    return std::make_unique<TinyKvSession>(*database_, is_serializable_);
  }

 private:
  const std::unique_ptr<Database> database_;
  bool is_serializable_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenTinyKv(const Addresses& addresses) {
  std::string list;
  for (const std::string& address : addresses) list += Concat(list.empty() ? "" : ",", address);
  TKV_ASSIGN_OR_RETURN(auto database, Database::Open({.address = list}));
  return std::make_unique<TinyKvSystem>(std::move(database));
}

}  // namespace tinykv::bench::apps
