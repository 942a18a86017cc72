#include "graders/txn/txn_workload.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/txn_records.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace {

using Step = asio::awaitable<absl::Status>;

constexpr int kSharedKeys = 5;

std::string KeyOfNumber(uint64_t number) { return std::string(1, static_cast<char>('a' + number)); }

int NumberIn(const std::optional<std::string>& value, int otherwise) {
  int number = otherwise;
  if (value) std::from_chars(value->data(), value->data() + value->size(), number);
  return number;
}

// Returns different keys in random order.
std::vector<std::string> SomeKeys(size_t count, Random& random) {
  std::vector<std::string> keys;
  for (int i = 0; i < kSharedKeys; ++i) keys.push_back(KeyOfNumber(i));
  random.Shuffle(keys);
  keys.resize(count);
  return keys;
}

Step Transfer(TxnSteps& txn, Random& random) {
  const std::vector<std::string> keys = SomeKeys(2, random);
  TKV_CO_ASSIGN_OR_RETURN(const auto from, co_await txn.Get(keys[0]));
  TKV_CO_ASSIGN_OR_RETURN(const auto to, co_await txn.Get(keys[1]));
  const int amount = static_cast<int>(random.Between(1, 50));
  if (NumberIn(from, 100) < amount) co_return absl::OkStatus();
  txn.Put(keys[0], std::to_string(NumberIn(from, 100) - amount));
  txn.Put(keys[1], std::to_string(NumberIn(to, 100) + amount));
  co_return absl::OkStatus();
}

Step Audit(TxnSteps& txn, Random& random) {
  if (random.OneIn(2)) co_return (co_await txn.Scan("", "")).status();
  co_return (co_await txn.GetMany(SomeKeys(kSharedKeys, random))).status();
}

Step Append(TxnSteps& txn, const std::string& name, Random& random) {
  const std::vector<std::string> keys = SomeKeys(random.Between(1, 3), random);
  for (const std::string& key : keys) {
    TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await txn.Get(key));
    // Long values are stored in another place than short ones.
    const Values sizes = {
        .high = 1000, .usual = 0, .limits = {tinykv::txn::kShortValueBytesMax}, .rare = 4};
    const std::string end(Draw(random, sizes), '.');
    txn.Put(key, Concat(value.value_or(""), ' ', name, end));
  }
  co_return absl::OkStatus();
}

Step Count(TxnSteps& txn, Random& random) {
  const std::vector<std::string> keys = SomeKeys(random.Between(1, 2), random);
  TKV_CO_ASSIGN_OR_RETURN(auto values, co_await txn.GetMany(keys));
  for (const std::string& key : keys) {
    txn.Put(key, std::to_string(NumberIn(values[key], 0) + 1));
  }
  co_return absl::OkStatus();
}

Step InsertAndScan(TxnSteps& txn, const std::string& name, Random& random) {
  for (uint64_t i = Draw(random, {.high = 30, .usual = 3, .rare = 16}); i > 0; --i) {
    const std::string key =
        KeyOfNumber(random.Uniform(kSharedKeys)) + KeyOfNumber(random.Uniform(6));
    random.OneIn(4) ? txn.Delete(key) : txn.Put(key, name);
  }
  const std::string start = random.OneIn(2) ? KeyOfNumber(random.Uniform(kSharedKeys)) : "";
  const std::string end = random.OneIn(2) ? KeyOfNumber(random.Uniform(kSharedKeys)) : "";
  const size_t limit = random.OneIn(2) ? Draw(random, {.low = 1}) : Snapshot::kNoLimit;
  co_return (co_await txn.Scan(start, end, limit, random.OneIn(3))).status();
}

Step ChangeOneOfTwo(TxnSteps& txn, const std::string& name, Random& random) {
  const std::vector<std::string> keys = SomeKeys(2, random);
  TKV_CO_RETURN_IF_ERROR((co_await txn.GetMany(keys)).status());
  txn.Put(keys[0], name);
  if (random.OneIn(3)) txn.Lock(keys[1]);
  co_return absl::OkStatus();
}

Step RandomBody(TxnWorkload workload, TxnSteps& txn, const std::string& name, Random& random) {
  if (random.OneIn(5)) co_return co_await Audit(txn, random);
  switch (workload) {
    case TxnWorkload::kBank:
      co_return co_await Transfer(txn, random);
    case TxnWorkload::kAppend:
      co_return co_await Append(txn, name, random);
    case TxnWorkload::kCounters:
      co_return co_await Count(txn, random);
    case TxnWorkload::kScans:
      co_return co_await InsertAndScan(txn, name, random);
    case TxnWorkload::kOnCall:
      co_return co_await ChangeOneOfTwo(txn, name, random);
  }
  co_return absl::OkStatus();
}

}  // namespace

std::vector<std::string> TxnWorkloadBounds() {
  std::vector<std::string> bounds;
  for (int i = 0; i < kSharedKeys; ++i) bounds.push_back(EncodeBytes(KeyOfNumber(i)));
  for (int i = 0; i < kSharedKeys; ++i) bounds.push_back(EncodeBytes(KeyOfNumber(i) + "c"));
  return bounds;
}

asio::awaitable<absl::Status> RunRandomTxn(TxnWorkload workload, Database& database,
                                           TxnRecorder& recorder, std::string name, Random random) {
  const std::optional<uint64_t> past = recorder.AnyTimestamp(random);
  if (past && random.OneIn(10)) {
    co_return co_await recorder.ReadAt(database, *past, std::move(name),
                                       [&](TxnSteps& txn) { return Audit(txn, random); });
  }
  co_return co_await recorder.Run(
      database, name, [&](TxnSteps& txn) { return RandomBody(workload, txn, name, random); });
}

}  // namespace tinykv::grading
