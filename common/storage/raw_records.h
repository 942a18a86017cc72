// A cluster with transactions stores each raw key as a raw record in the column family kDefault:
//
//   [encoded key] [column family of the raw key:1] [zeros:8]
//
// So a raw key is in the same region as the transactional key of the same name. Transactions never
// meet it, because their keys end 8 bytes after the encoded key, and they do not scan kDefault. The
// zeros take the place of a timestamp, which the Bloom filters of kDefault ignore.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/key_codec.h"
#include "common/storage/column_family.h"

namespace tinykv {

// A scan of the stored records with this name as its column family returns only the raw records.
inline constexpr char kRawRecordsName[] = "raw";

struct RawKey {
  ColumnFamily column_family = ColumnFamily::kDefault;
  std::string key = {};
};

inline std::string RawRecordKey(ColumnFamily column_family, std::string_view key) {
  std::string storage_key = EncodeBytes(key);
  storage_key.push_back(static_cast<char>(column_family));
  PutOrdered64(&storage_key, 0);
  return storage_key;
}

// Returns nothing if `storage_key`, a key in kDefault, is not that of a raw record.
inline std::optional<RawKey> DecodeRawRecordKey(std::string_view storage_key) {
  constexpr std::string_view kZeros("\0\0\0\0\0\0\0\0", 8);
  RawKey raw;
  if (!storage_key.ends_with(kZeros) || !GetEncodedBytes(&storage_key, &raw.key) ||
      storage_key.size() != 1 + kZeros.size() ||
      static_cast<uint8_t>(storage_key[0]) >= kColumnFamilyNames.size()) {
    return std::nullopt;
  }
  raw.column_family = static_cast<ColumnFamily>(storage_key[0]);
  return raw;
}

inline bool IsRawRecord(std::string_view storage_key) {
  return DecodeRawRecordKey(storage_key).has_value();
}

}  // namespace tinykv
