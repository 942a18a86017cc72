// In these workloads, all clients change the same few rows.
#include "benchmarks/apps/workload.h"
#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

// These keys are apart from those of the other workloads.
constexpr Key kFirstAccount = Key{0x20} << 56;
constexpr Key kCounterKey = Key{0x21} << 56;

constexpr uint64_t kAccounts = 8;
constexpr size_t kAccountBytes = 100;

// An account has its balance, and the number of transfers that it has paid.
class AccountWorkload final : public Workload {
 public:
  Records InitialRecords() const override {
    Records records;
    for (Key key = kFirstAccount; key < kFirstAccount + kAccounts; ++key) {
      records.push_back(MakeRecord(key, {0, 0}, kAccountBytes));
    }
    return records;
  }

  std::variant<Work, KeyRange> Next(Random& random) const override {
    const uint64_t first = random.Uniform(kAccounts);
    const Key from = kFirstAccount + first;
    const Key to = kFirstAccount + (first + random.Between(1, kAccounts - 1)) % kAccounts;
    const auto amount = static_cast<int64_t>(random.Between(1, 100));
    const auto compute = [from, to, amount](const Values& read) -> absl::StatusOr<Writes> {
      TKV_ASSIGN_OR_RETURN(const Fields payer, FieldsOf(read, from, 2));
      TKV_ASSIGN_OR_RETURN(const Fields payee, FieldsOf(read, to, 2));
      return Writes{.updates = {MakeRecord(from, {payer[0] - amount, payer[1] + 1}, kAccountBytes),
                                MakeRecord(to, {payee[0] + amount, payee[1]}, kAccountBytes)}};
    };
    return Work{.changed = {from, to}, .compute = compute};
  }

  absl::Status Check(const Reader& read, uint64_t commits) const override {
    int64_t sum = 0;
    uint64_t transfers = 0;
    const auto add = [&](const Record& record) -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const Fields fields, FieldsOf(record, 2));
      sum += fields[0];
      transfers += fields[1];
      return absl::OkStatus();
    };
    TKV_RETURN_IF_ERROR(read(kFirstAccount, kFirstAccount + kAccounts, add));
    if (sum != 0) return DataLoss("the sum of the balances is ", sum, " instead of 0");
    if (transfers == commits) return absl::OkStatus();
    return DataLoss("there are ", transfers, " transfers, but ", commits, " were committed");
  }
};

class CounterWorkload final : public Workload {
 public:
  Records InitialRecords() const override { return {Record{.key = kCounterKey, .value = "0"}}; }

  std::variant<Work, KeyRange> Next(Random& /*random*/) const override {
    const auto refuse = [](const Values&) -> absl::StatusOr<Writes> {
      return absl::UnimplementedError("the benchmark has no counter for this system");
    };
    return Work{.compute = refuse, .counter = kCounterKey};
  }

  absl::Status Check(const Reader& read, uint64_t commits) const override {
    std::string value;
    TKV_RETURN_IF_ERROR(read(kCounterKey, kCounterKey + 1, [&](const Record& record) {
      value = record.value;
      return absl::OkStatus();
    }));
    if (value == std::to_string(commits)) return absl::OkStatus();
    return DataLoss("the counter is ", Quote(value), " after ", commits, " commits");
  }
};

}  // namespace

Workloads HotRowWorkloads() {
  Workloads workloads;
  // Transactions transfer money between two of eight accounts.
  workloads["accounts"] = std::make_unique<AccountWorkload>();
  // All transactions add 1 to the same counter. Only TinyKV and PostgreSQL run them.
  workloads["counter"] = std::make_unique<CounterWorkload>();
  return workloads;
}

}  // namespace tinykv::bench::apps
