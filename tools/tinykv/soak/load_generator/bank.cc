#include "tools/tinykv/soak/load_generator/bank.h"

#include <charconv>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <utility>

#include "common/base/status.h"

namespace tinykv::soak {
namespace {

constexpr std::string_view kJournalPrefix = "journal-";

// AuditPast() uses snapshots of up to this age. At least kPastInterval lies between them.
constexpr Duration kPastMax = std::chrono::seconds(30);
constexpr Duration kPastInterval = std::chrono::seconds(2);

std::string NumberedKey(std::string_view prefix, uint64_t number) {
  char digits[9];
  std::snprintf(digits, sizeof(digits), "%08u", static_cast<unsigned>(number));
  return Concat(prefix, digits);
}

int64_t IntegerOf(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

int64_t NumberAt(const std::map<std::string, std::string>& records, const std::string& key,
                 int64_t otherwise) {
  const auto found = records.find(key);
  return found == records.end() ? otherwise : IntegerOf(found->second);
}

absl::StatusOr<std::map<std::string, std::string>> ReadRecords(blocking::Transaction& txn,
                                                               TxnMode mode,
                                                               std::vector<std::string> keys) {
  if (mode == TxnMode::kOptimistic) return txn.GetMany(std::move(keys));
  std::map<std::string, std::string> records;
  for (const std::string& key : keys) {
    TKV_ASSIGN_OR_RETURN(const auto value, txn.GetForUpdate(key));
    if (value) records[key] = *value;
  }
  return records;
}

}  // namespace

Bank::Bank(Database& database, const Options& options, OnViolation on_violation)
    : database_(database),
      options_(options),
      on_violation_(std::move(on_violation)),
      acknowledged_(options.clerks) {}

std::string Bank::AccountKey(uint64_t account) { return NumberedKey("account-", account); }

absl::Status Bank::Transfer(uint32_t clerk, Random& random, TxnMode mode) {
  const uint64_t first = random.Uniform(options_.accounts);
  const std::string from = AccountKey(first);
  const std::string to =
      AccountKey((first + random.Between(1, options_.accounts - 1)) % options_.accounts);
  const std::string journal = NumberedKey(kJournalPrefix, clerk);
  const auto amount = static_cast<int64_t>(random.Between(1, 50));
  int64_t transfers = 0;
  const auto result = blocking::Run(database_, [&](blocking::Transaction& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto records, ReadRecords(txn, mode, {from, to, journal}));
    transfers = NumberAt(records, journal, 0) + 1;
    txn.Put(from, std::to_string(NumberAt(records, from, kStartBalance) - amount));
    txn.Put(to, std::to_string(NumberAt(records, to, kStartBalance) + amount));
    txn.Put(journal, std::to_string(transfers));
    return absl::OkStatus();
  });
  if (!result.ok()) return result.status();
  MutexLock lock(mutex_);
  acknowledged_[clerk] = static_cast<uint64_t>(transfers);
  return absl::OkStatus();
}

absl::Status Bank::Audit() {
  const std::vector<uint64_t> acknowledged = Acknowledged();
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, blocking::Read(database_));
  TKV_ASSIGN_OR_RETURN(std::vector<KeyValue> records, snapshot.Scan("", ""));
  Check(snapshot.timestamp(), records, acknowledged);
  Keep(snapshot.timestamp(), std::move(records));
  return absl::OkStatus();
}

absl::Status Bank::AuditPast(Random& random) {
  Past past;
  {
    MutexLock lock(mutex_);
    const Duration oldest = SystemClock().Now() - kPastMax;
    while (!past_.empty() && past_.front().at < oldest) past_.pop_front();
    if (past_.empty()) return absl::OkStatus();
    past = past_[random.Uniform(past_.size())];
  }
  const blocking::Snapshot snapshot(database_.ReadAt(past.timestamp));
  TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> records, snapshot.Scan("", ""));
  if (records != past.records) {
    on_violation_(Concat("two reads at timestamp ", past.timestamp, " have found different data"));
  }
  return absl::OkStatus();
}

std::vector<uint64_t> Bank::Acknowledged() const {
  MutexLock lock(mutex_);
  return acknowledged_;
}

void Bank::Check(uint64_t timestamp, const std::vector<KeyValue>& records,
                 const std::vector<uint64_t>& acknowledged) const {
  int64_t surplus = 0;
  std::map<std::string, std::string> journals;
  for (const KeyValue& record : records) {
    if (record.key.find(kForeignMark) != std::string::npos) continue;
    if (record.key.starts_with(kJournalPrefix)) {
      journals[record.key] = record.value;
    } else {
      surplus += IntegerOf(record.value) - kStartBalance;
    }
  }
  const std::string when = Concat("at timestamp ", timestamp, ", ");
  if (surplus != 0) {
    on_violation_(Concat(when, "the accounts have ", surplus, " coins more than at the beginning"));
  }
  for (size_t clerk = 0; clerk < acknowledged.size(); ++clerk) {
    const int64_t found = NumberAt(journals, NumberedKey(kJournalPrefix, clerk), 0);
    if (static_cast<uint64_t>(found) >= acknowledged[clerk]) continue;
    on_violation_(Concat(when, "clerk ", clerk, " has made ", found, " transfers, but ",
                         acknowledged[clerk], " were acknowledged before"));
  }
}

void Bank::Keep(uint64_t timestamp, std::vector<KeyValue> records) {
  const Duration now = SystemClock().Now();
  MutexLock lock(mutex_);
  if (!past_.empty() && now - past_.back().at < kPastInterval) return;
  past_.push_back({.timestamp = timestamp, .at = now, .records = std::move(records)});
}

}  // namespace tinykv::soak
