#include "stage3-multiraft/scheduler/service/records.h"

#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "common/base/status.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::scheduler {
namespace {

constexpr ColumnFamily kRecordFamily = ColumnFamily::kDefault;
constexpr char kStorePrefix[] = "store/";
constexpr char kStoreEnd[] = "store0";  // In ASCII, '0' follows '/'.

absl::Status DamagedRecord(std::string_view key) {
  return DataLoss("the scheduler's record ", Quote(key), " is damaged");
}

absl::StatusOr<Holds> LoadHolds(StorageReader& reader) {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader.Get(kRecordFamily, kHoldsKey));
  schedulerpb::SafePointHolds saved;
  if (bytes && !saved.ParseFromString(*bytes)) return DamagedRecord(kHoldsKey);
  Holds holds;
  for (const auto& hold : saved.holds()) holds[hold.timestamp()] = hold.until();
  return holds;
}

absl::Status LoadNamedHolds(StorageReader& reader, Records& records) {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader.Get(kRecordFamily, kNamedHoldsKey));
  schedulerpb::NamedHolds saved;
  if (bytes && !saved.ParseFromString(*bytes)) return DamagedRecord(kNamedHoldsKey);
  for (const auto& hold : saved.holds()) {
    records.named_holds[hold.name()] = {hold.timestamp(), hold.expires_ms()};
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<uint64_t> LoadNumber(StorageReader& reader, std::string_view key) {
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> text, reader.Get(kRecordFamily, key));
  if (!text) return 0;
  uint64_t number = 0;
  if (!absl::SimpleAtoi(*text, &number)) return DamagedRecord(key);
  return number;
}

absl::StatusOr<Records> LoadRecords(StorageReader& reader) {
  Records records;
  const auto pair = reader.NewIterator(
      kRecordFamily, {.lower_bound = std::string(kStorePrefix), .upper_bound = kStoreEnd});
  for (pair->SeekToFirst(); pair->Valid(); pair->Next()) {
    const std::string value(pair->value());
    if (!records.stores.emplace_back().ParseFromString(value)) return DamagedRecord(pair->key());
  }
  TKV_RETURN_IF_ERROR(pair->status());

  TKV_ASSIGN_OR_RETURN(records.first_store, LoadNumber(reader, kFirstStoreKey));
  TKV_ASSIGN_OR_RETURN(records.replicas, LoadNumber(reader, kReplicasKey));
  TKV_ASSIGN_OR_RETURN(records.id_bound, LoadNumber(reader, kIdBoundKey));
  TKV_ASSIGN_OR_RETURN(records.safe_point, LoadNumber(reader, kSafePointKey));
  TKV_ASSIGN_OR_RETURN(records.holds, LoadHolds(reader));
  TKV_ASSIGN_OR_RETURN(const uint64_t timestamp_bound, LoadNumber(reader, kTimestampBoundKey));
  records.timestamp_bound_ms = static_cast<int64_t>(timestamp_bound);
  TKV_ASSIGN_OR_RETURN(const auto clocks, reader.Get(kRecordFamily, kClockHistoryKey));
  if (clocks && !records.clock_history.ParseFromString(*clocks)) {
    return DamagedRecord(kClockHistoryKey);
  }
  TKV_ASSIGN_OR_RETURN(const auto roster, reader.Get(kRecordFamily, kRosterKey));
  records.roster = roster.value_or("");
  TKV_RETURN_IF_ERROR(LoadNamedHolds(reader, records));
  TKV_ASSIGN_OR_RETURN(const auto deleted, reader.Get(kRecordFamily, kDeletedRangesKey));
  records.deleted_ranges = deleted.value_or("");
  return records;
}

void SaveNumber(std::string_view key, uint64_t number, WriteSet& writes) {
  writes.Put(kRecordFamily, std::string(key), std::to_string(number));
}

void SaveHolds(const Holds& holds, WriteSet& writes) {
  schedulerpb::SafePointHolds saved;
  for (const auto& [timestamp, until] : holds) {
    schedulerpb::SafePointHold& hold = *saved.add_holds();
    hold.set_timestamp(timestamp);
    hold.set_until(until);
  }
  writes.Put(kRecordFamily, kHoldsKey, saved.SerializeAsString());
}

void SaveStore(const metapb::Store& store, WriteSet& writes) {
  writes.Put(kRecordFamily, Concat(kStorePrefix, store.id()), store.SerializeAsString());
}

WriteSet SafePointWrites(const Records& records) {
  WriteSet writes;
  SaveHolds(records.holds, writes);
  SaveNumber(kSafePointKey, records.safe_point, writes);
  schedulerpb::NamedHolds saved;
  for (const auto& [name, held] : records.named_holds) {
    schedulerpb::NamedHolds::Hold& hold = *saved.add_holds();
    hold.set_name(name);
    hold.set_timestamp(held.timestamp);
    hold.set_expires_ms(held.expires_ms);
  }
  saved.holds().empty() ? writes.Delete(kRecordFamily, kNamedHoldsKey)
                        : writes.Put(kRecordFamily, kNamedHoldsKey, saved.SerializeAsString());
  return writes;
}

}  // namespace tinykv::scheduler
