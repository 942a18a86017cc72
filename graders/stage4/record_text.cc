#include "graders/stage4/record_text.h"

#include <optional>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "graders/stage4/txn_model.h"

namespace tinykv::grading {
namespace {

std::string ValueText(const std::optional<std::string>& value) {
  return value ? Concat(", value ", Shown(*value)) : "";
}

constexpr std::string_view kKindNames[] = {"", "put", "delete", "rollback", "lock"};
std::string_view NameOfKind(txn::RecordKind kind) { return kKindNames[static_cast<size_t>(kind)]; }

std::string ContentText(ColumnFamily family, const std::string& bytes) {
  if (family == ColumnFamily::kDefault) return Shown(bytes);
  if (family == ColumnFamily::kLock) {
    const auto lock = txn::DecodeLock(bytes);
    return lock.ok() ? RecordText(*lock) : "damaged";
  }
  const auto write = txn::DecodeWrite(bytes);
  return write.ok() ? RecordText(*write) : "damaged";
}

}  // namespace

std::string Shown(std::string_view bytes) {
  constexpr size_t kShownBytes = 12;
  constexpr size_t kLastBytes = 3;
  if (bytes.size() <= 2 * kShownBytes) return Quote(bytes);
  return Concat(Quote(bytes, kShownBytes), " ending in ",
                Quote(bytes.substr(bytes.size() - kLastBytes)));
}

std::string TimeText(uint64_t timestamp) {
  if (timestamp == kLatest) return "the latest timestamp";
  const uint64_t counter = timestamp & ((uint64_t{1} << kLogicalBits) - 1);
  const std::string time = Concat(MillisecondsOf(timestamp));
  return counter == 0 ? time : Concat(time, '.', counter);
}

std::string StatusText(const absl::Status& status) {
  if (status.ok()) return "OK";
  return RegionErrorOf(status) ? Concat("the region error ", Quote(MessageOf(status)))
                               : Concat("the error ", status.ToString());
}

std::string PlaceText(const Place& place) {
  const auto& [family, bytes] = place;
  std::string_view input = bytes;
  std::string key;
  if (family == ColumnFamily::kLock && GetEncodedBytes(&input, &key) && input.empty()) {
    return Concat("the lock of key ", Shown(key));
  }
  const auto version = txn::DecodeVersionKey(bytes);
  if (family == ColumnFamily::kLock || !version.ok()) return ToText(place);
  return Concat(family == ColumnFamily::kWrite ? "the write record" : "the long value", " of key ",
                Shown(version->key), " at ", TimeText(version->timestamp));
}

std::string RecordText(const txn::LockRecord& lock) {
  const bool has_more = lock.min_commit_ts != 0 || lock.txn_size != 0 || lock.is_pessimistic();
  return Concat('(', NameOfKind(lock.kind), " by transaction ", TimeText(lock.start), ", ttl ",
                lock.ttl_ms, ", primary ", Shown(lock.primary), ValueText(lock.short_value),
                has_more ? ", and further fields)" : ")");
}

std::string RecordText(const txn::WriteRecord& write) {
  return Concat('(', NameOfKind(write.kind), " by transaction ", TimeText(write.start),
                ValueText(write.short_value), ')');
}

std::string RecordText(const Place& place, const std::string& bytes) {
  return Concat(PlaceText(place), ": ", ContentText(place.first, bytes));
}

std::string RecordDifference(const Content& expected, const Content& found) {
  if (expected == found) return "";
  for (const auto& [place, bytes] : found) {
    const auto at = expected.find(place);
    if (at == expected.end()) return Concat(PlaceText(place), " must not exist");
    if (at->second == bytes) continue;
    return Concat(PlaceText(place), " is ", ContentText(place.first, bytes), " and must be ",
                  ContentText(place.first, at->second));
  }
  for (const auto& [place, bytes] : expected) {
    if (!found.contains(place)) return Concat(PlaceText(place), " is missing");
  }
  return "";
}

}  // namespace tinykv::grading
